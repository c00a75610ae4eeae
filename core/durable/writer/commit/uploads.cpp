#include "core/durable/writer/commit/uploads.h"

#include <set>

#include "core/base/random.h"
#include "core/store/rules.h"

namespace motet::durable {

// PostgreSQL needs about 10 ms to compress and write a state of this size.
static bool has_large_state(const Step &step) {
    return step.save && *step.save && (*step.save)->data.size() >= size_t{128} << 10;
}

bool Uploads::take(Request &step) {
    if (!is_possible_ || (!away_.contains(step.cell.get()) && !has_large_state(*step.step))) {
        return false;
    }
    steps_.push_back(std::move(step));
    ++away_[steps_.back().cell.get()];
    return true;
}

// A batch has only the last state of each actor, so the earlier ones need no upload. A last request without states,
// after a long pause, lets the store delete the uploads that no commit has used.
void Uploads::send(Round &round) {
    if (job_.any() || (steps_.empty() && round.now < clean_at_)) {
        return;
    }
    clean_at_ = steps_.empty() ? INT64_MAX : round.now + 3 * store::kUploadLife * kMillisecond;
    size_t count = 0;
    for (size_t bytes = 0; count < steps_.size() && bytes < kMaxBytesOfBatch; ++count) {
        bytes += steps_[count].step->bytes;
    }
    std::vector<store::Save> saves;
    std::set<const Cell *> savers;
    for (size_t at = count; at-- > 0;) {
        Request &each = steps_[at];
        const bool needs_one = each.step->save && savers.insert(each.cell.get()).second && has_large_state(*each.step);
        each.upload = needs_one ? static_cast<int64_t>(random_number() | 1) : 0;
        if (needs_one) {
            saves.push_back({{}, *each.step->save, each.upload});
        }
    }
    const auto ask = [](store::StoreQueries &store, const std::vector<store::Save> &own) { return store.upload(own); };
    const auto take_answer = [this, count](const std::vector<store::Save> &, Status status) {
        for (size_t left = count; left > 0; --left, steps_.pop_front()) {
            Request &step = steps_.front();
            if (--away_.at(step.cell.get()) == 0) {
                away_.erase(step.cell.get());
            }
            step.upload = status.ok() ? step.upload : 0;
            on_ready_(std::move(step));
        }
        return status;
    };
    round.jobs.add(Lane::callers, std::move(saves), ask, take_answer, job_.token());
}

}  // namespace motet::durable
