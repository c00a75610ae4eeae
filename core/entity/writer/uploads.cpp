#include "core/entity/writer/uploads.h"

#include <set>

#include "core/base/random.h"
#include "core/base/thread.h"
#include "core/store/rules.h"

namespace motet::durable {

// PostgreSQL needs about 10 ms to compress and write a state of this size.
static bool has_large_state(const Step &step) {
    return step.save && *step.save && (*step.save)->data.size() >= size_t{128} << 10;
}

Uploads::~Uploads() {
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        if (store_) {
            store_->interrupt();
        }
    }
    changed_.notify_one();
    if (thread_.joinable()) {
        thread_.join();
    }
}

bool Uploads::take(Request &step) {
    const auto away = away_.find(step.cell.get());
    if (step.kind == Request::Kind::uploaded) {
        if (--away->second == 0) {
            away_.erase(away);
        }
        return false;
    }
    if (!is_possible_ || (away == away_.end() && !has_large_state(*step.step))) {
        return false;
    }
    if (!thread_.joinable()) {
        Result<std::thread> thread = start_thread("motet-uploads", [this] { work(); });
        if (!thread.ok()) {
            return false;
        }
        thread_ = std::move(thread.value());
    }
    int32_t &count = away_[step.cell.get()];
    {
        const std::lock_guard lock(mutex_);
        waiting_.push_back(std::move(step));
    }
    ++count;
    changed_.notify_one();
    return true;
}

// After a long pause it gives the connection back. Its last request, without states, lets the store delete the uploads
// that no commit has used.
void Uploads::work() {
    constexpr size_t kMaxBytes = size_t{4} << 20;
    constexpr std::chrono::milliseconds kPause(3 * store::kUploadLife);
    std::unique_lock lock(mutex_);
    while (!is_closed_) {
        const bool has_work = changed_.wait_for(
            lock, kPause, [this]() MOTET_REQUIRES(mutex_) { return is_closed_ || !waiting_.empty(); });
        if (is_closed_ || (!has_work && !store_)) {
            continue;
        }
        std::deque<Request> steps;
        for (size_t bytes = 0; !waiting_.empty() && bytes < kMaxBytes; waiting_.pop_front()) {
            bytes += steps.emplace_back(std::move(waiting_.front())).step->bytes;
        }
        store_ = store_ ? store_ : original_.connect_again();
        const std::shared_ptr<store::Store> store = store_;
        lock.unlock();
        upload(steps, *store);
        for (; !steps.empty(); steps.pop_front()) {
            steps.front().kind = Request::Kind::uploaded;
            queue_.push(std::move(steps.front()));
        }
        lock.lock();
        if (!has_work) {
            store_.reset();
            is_open_ = false;
        }
    }
}

// A batch has only the last state of each actor, so the earlier ones need no upload.
void Uploads::upload(std::deque<Request> &steps, store::Store &store) {
    try {
        std::vector<store::Save> saves;
        std::set<const Cell *> savers;
        for (auto each = steps.rbegin(); each != steps.rend(); ++each) {
            if (each->step->save && savers.insert(each->cell.get()).second && has_large_state(*each->step)) {
                each->upload = static_cast<int64_t>(random_number() | 1);
                saves.push_back({{}, *each->step->save, each->upload});
            }
        }
        if (!saves.empty() || steps.empty()) {
            is_open_ = (is_open_ || store.open("").ok()) && store.queries().upload(saves).ok();
        }
    } catch (const std::bad_alloc &) {
        is_open_ = false;
    }
    for (Request &step : steps) {
        step.upload = is_open_ ? step.upload : 0;
    }
}

}  // namespace motet::durable
