// The end of a system: actors of users, actors of the engine, threads.
#include <algorithm>

#include "core/actor/catch_up.h"
#include "core/actor/cell.h"
#include "core/actor/polled_dispatcher.h"
#include "core/actor/system.h"
#include "core/actor/terminate.h"

namespace motet {

void System::begin_close(const std::string &reason) {
    log_.error("closing: " + reason);
    if (close_request_) {
        close_request_();
    }
}

bool System::wait_terminated(const Cell &cell, Nanos deadline) {
    std::unique_lock lock(mutex_);
    const Nanos left = std::max<Nanos>(deadline - system_clock_.now().mono, 0);
    return await(lock, terminated_, left, [&] { return cell.stopped(); });
}

void System::begin_stop(std::function<void()> stopped) {
    CatchUp::begin(*this, [this, stopped = std::move(stopped)]() mutable {
        closing_.store(true);
        Ptr<Cell> user;
        {
            std::lock_guard lock(mutex_);
            if (user_ && !user_->stopped()) {
                user = user_;
                users_stopped_ = std::move(stopped);
            }
        }
        if (user) {
            user->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        } else {
            stopped();
        }
    });
}

Status System::stop_actors(Nanos timeout) {
    closing_.store(true);
    Ptr<Cell> user = user_guardian();
    bool stopped = true;
    (void)stall_times();  // so that those below tell of the time since now
    if (user) {
        Nanos deadline = system_clock_.now().mono + timeout;
        user->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        stopped = wait_terminated(*user, deadline);
    }
    for (const Ref &ask : patiently([&] { return asks_.close(); })) {
        ask->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
    if (!stopped) {
        const bool is_polled = stall_times()["polled"] < timeout / 2;
        return Status(Code::TIMEOUT, "system \"" + name_ + "\": its actors had not stopped after " +
                                         std::to_string(timeout / kMillisecond) + " ms" +
                                         (is_polled ? ""
                                                    : "; nothing polls their polled dispatcher: if that is over, call "
                                                      "motet_dispatcher_close() before the system is closed"));
    }
    return {};
}

Status System::shut_down(Nanos timeout) {
    Nanos begun = system_clock_.now().mono;
    Ptr<Cell> root = this->root();
    std::vector<Ptr<PolledDispatcher>> polled;
    {
        std::lock_guard lock(mutex_);
        polled.swap(polled_);
    }
    for (const Ptr<PolledDispatcher> &dispatcher : polled) {
        dispatcher->close();
    }
    if (root) {
        root->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        wait_terminated(*root, begun + timeout / 2);  // the threads have the rest
    }
    {
        std::lock_guard lock(mutex_);
        if (std::exchange(shut_down_, true)) {
            return {};
        }
    }
    timers_.close();
    if (timer_thread_) {
        timer_thread_->stop();
    }
    // A thread that runs no handler ends within moments, which it has also where the time is over.
    constexpr Nanos kMoment = kSecond / 2;
    const Nanos deadline = std::max(begun + timeout, system_clock_.now().mono + kMoment);
    bool ended = dispatchers_.shut_down(system_clock_, deadline);
    if (!ended) {
        cut_off_.store(true);
        retain();  // a handler that does not end still stands on all of this
        return Status(Code::TIMEOUT, "system \"" + name_ + "\": a handler has not ended");
    }
    if (root) {
        abandon_actor(*root);
    }
    actor_types_.clear();
    std::lock_guard lock(mutex_);
    root_ = user_ = system_guardian_ = nullptr;
    return {};
}

Status System::close(Nanos timeout) {
    Nanos deadline = system_clock_.now().mono + timeout;
    Status stopped = stop_actors(timeout / 2);
    Status ended = shut_down(std::max<Nanos>(deadline - system_clock_.now().mono, 0));
    return stopped.ok() ? std::move(ended) : std::move(stopped);
}

}  // namespace motet
