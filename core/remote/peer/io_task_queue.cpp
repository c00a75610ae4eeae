#include "core/remote/peer/io_task_queue.h"

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <utility>

#include "core/local/actor/system.h"
#include "core/remote/peer/peer.h"
#include "core/remote/transport/transport.h"

namespace motet {

IoTaskQueue::IoTaskQueue(System &system, Transport &transport) : system_(system), transport_(transport) {}

IoTaskQueue::~IoTaskQueue() = default;

bool IoTaskQueue::post(Job job) {
    {
        const std::lock_guard lock(mutex_);
        if (closed_) {
            return false;
        }
        jobs_.push_back(std::move(job));
    }
    transport_.wake();
    return true;
}

Status IoTaskQueue::run(Job job) {
    constexpr Nanos kTimeout = 10 * kSecond;
    struct Shared {
        std::mutex mutex;
        std::condition_variable changed;
        bool done = false;
        bool over = false;
    };
    const auto shared = std::make_shared<Shared>();
    // The wait is over when the job is destroyed: after it has run, or when a stopping transport drops it.
    std::shared_ptr<void> end(nullptr, [shared](void *) {
        const std::lock_guard lock(shared->mutex);
        shared->over = true;
        shared->changed.notify_all();
    });
    post([shared, job = std::move(job), end = std::move(end)](Now now) {
        job(now);
        const std::lock_guard lock(shared->mutex);
        shared->done = true;
    });
    std::unique_lock lock(shared->mutex);
    if (!system_.await(lock, shared->changed, kTimeout, [&] { return shared->over; })) {
        return Status(Code::TIMEOUT, "remoting is too busy to answer");
    }
    return shared->done ? Status() : Status(Code::CLOSED, "remoting has ended");
}

void IoTaskQueue::send_soon(Peer &peer) {
    if (!peer.ready.exchange(true)) {
        const std::lock_guard lock(mutex_);
        if (!closed_) {
            ready_.push_back(Ptr<Peer>(&peer));
        }
    }
    transport_.wake();
}

void IoTaskQueue::hold(Peer &peer, Nanos until) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(held_, &peer, [](const Held &held) { return held.peer.get(); });
    if (found != held_.end()) {
        found->until = until;
    } else if (!closed_) {
        held_.push_back({Ptr<Peer>(&peer), until});
    }
    set_alarm();
}

void IoTaskQueue::end_hold(const Peer &peer) {
    const std::lock_guard lock(mutex_);
    std::erase_if(held_, [&peer](const Held &held) { return held.peer.get() == &peer; });
    set_alarm();
}

void IoTaskQueue::set_alarm() {
    const Nanos earliest = held_.empty() ? INT64_MAX : std::ranges::min_element(held_, {}, &Held::until)->until;
    if (std::exchange(alarm_, earliest) != earliest) {
        transport_.set_alarm(earliest);
    }
}

void IoTaskQueue::close() {
    Waiting dropped;  // destroyed without the lock, like held
    std::vector<Held> held;
    const std::lock_guard lock(mutex_);
    closed_ = true;
    dropped.jobs.swap(jobs_);
    dropped.peers.swap(ready_);
    held.swap(held_);
}

IoTaskQueue::Waiting IoTaskQueue::take() {
    Waiting waiting;
    const std::lock_guard lock(mutex_);
    waiting.jobs.swap(jobs_);
    waiting.peers.swap(ready_);
    if (transport_.take_alarm()) {
        for (Held &held : held_) {
            waiting.peers.push_back(std::move(held.peer));
        }
        held_.clear();
        set_alarm();
    }
    return waiting;
}

}  // namespace motet
