#include "core/node/manage/change_recorder.h"

#include <chrono>

#include "core/base/config/cluster_use.h"
#include "core/base/text.h"
#include "core/base/thread.h"
#include "core/durable/report/actor_names.h"
#include "core/local/actor/system.h"
#include "core/store/rules.h"

namespace motet {

static std::string describe_change(const store::Change &change) {
    const std::string of = change.actor.path.empty() ? "" : " on " + durable::name_in_text(change.actor);
    return printable(change.who + ": " + change.what + of);
}

ChangeRecorder::~ChangeRecorder() {
    std::unique_lock lock(mutex_);
    is_closed_ = true;
    if (in_use_ != nullptr) {
        in_use_->interrupt();
    }
    changed_.notify_all();
    lock.unlock();
    if (thread_.joinable()) {
        thread_.join();
    }
    lock.lock();
    const std::deque<store::Change> left = std::move(waiting_);
    lock.unlock();
    for (const store::Change &change : left) {
        give_up(change, "the node ends, and the store has not answered");
    }
}

void ChangeRecorder::add(std::string who, std::string what, store::ActorId actor) {
    constexpr size_t kMostWaiting = 1000;
    const store::Change change{std::move(who), std::move(what), system_.clock().now().wall / kMillisecond,
                               std::move(actor)};
    system_.log().info("an operator, " + describe_change(change));
    if (system_.driver() || system_.config().text("store.url") == kMemoryUrl) {
        return;
    }
    std::unique_lock lock(mutex_);
    Status status =
        waiting_.size() < kMostWaiting ? Status() : Status(Code::QUEUE_FULL, "too many changes wait for it");
    if (status.ok() && !thread_.joinable()) {
        Result<std::thread> thread = start_thread("motet-record", [this] { work(); });
        thread_ = thread.ok() ? std::move(thread.value()) : std::thread();
        status = std::move(thread.status());
    }
    if (!status.ok()) {
        lock.unlock();
        return give_up(change, status.message());
    }
    waiting_.push_back(change);
    changed_.notify_all();
    const size_t own = ended_ + waiting_.size();
    changed_.wait_for(lock, std::chrono::seconds(1), [&]() MOTET_REQUIRES(mutex_) { return ended_ >= own; });
}

// An error leaves open whether the store has the entry, so it can get one twice.
void ChangeRecorder::work() {
    std::unique_lock lock(mutex_);
    for (bool has_failed = false; !is_closed_;) {
        if (waiting_.empty()) {
            changed_.wait(lock);
            continue;
        }
        const store::Change change = waiting_.front();
        lock.unlock();
        const Status status = write(change);
        if (!std::exchange(has_failed, !status.ok()) && has_failed) {
            system_.log().warning("the store has not recorded the change of an operator yet (" +
                                  describe_change(change) + "): " + status.message());
        }
        lock.lock();
        if (status.ok()) {
            waiting_.pop_front();
            ++ended_;
            changed_.notify_all();
        } else {
            changed_.wait_for(lock, std::chrono::seconds(1), [this]() MOTET_REQUIRES(mutex_) { return is_closed_; });
        }
    }
}

// It keeps no connection between these rare changes. A cluster of plain actors has no store, and gets none by this.
Status ChangeRecorder::write(const store::Change &change) {
    auto made = store::make_store(system_.config().text("store.url"), system_.config().duration("store.timeout"));
    if (!made.ok()) {
        return std::move(made.status());
    }
    store::Store &store = *made.value();
    std::unique_lock lock(mutex_);
    if (is_closed_) {
        return store::store_is_interrupted();
    }
    in_use_ = &store;
    lock.unlock();
    Result<std::string> opened = store.open("");
    Status status = opened.ok() ? store.admin().record(change) : std::move(opened.status());
    lock.lock();
    in_use_ = nullptr;
    return status.code() == Code::NOT_FOUND ? Status() : std::move(status);
}

void ChangeRecorder::give_up(const store::Change &change, const std::string &why) {
    system_.log().error("the record in the store lacks the change of an operator (" + describe_change(change) +
                        "): " + why);
}

}  // namespace motet
