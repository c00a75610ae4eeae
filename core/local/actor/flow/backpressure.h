// Backpressure knows whether any receiver of this node's messages is full, and wakes the senders that wait for room.
// See docs/internals/backpressure.md.
//
// Any thread can use it. Waiters are examined and woken on the thread of the timers.
// Knows: refs, and numbers that stand for queues. Must never know: what kind of queue is full.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/dispatch/timers.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Backpressure {
    // Waiters with messages of a similar size, which the same queues hold up.
    using Cause = std::pair<std::vector<uint64_t>, int>;

  public:
    // One question for room, which outlives the message that it is about.
    class Waiter final : public RefCounted {
      public:
        // asked: a question that target has answered with a lack of room.
        Waiter(ActorRef &target, const Room &asked);

      private:
        friend class Backpressure;
        Code check(Room &room) const MOTET_OUTWARD;

        const Ref target_;
        const size_t size_;
        const TypeId type_;
        const std::vector<uint8_t> payload_;
        const std::string entity_;

        // Under the lock.
        std::function<void(Code)> done_;
        std::list<Ptr<Waiter>> *line_ = nullptr;  // in which it stands
        std::list<Ptr<Waiter>>::iterator place_;
        bool is_canceled_ = false;
    };

    explicit Backpressure(System &system) : system_(system) {}

    // Returns whether a receiver may be full. Only then must a station look ahead before it accepts a message.
    bool is_strained() const { return is_strained_.load(std::memory_order_relaxed); }

    // Make the node strained: for as long as a receiver has no room for such a message, or until a time.
    void note_full(ActorRef &receiver, const Room &room);
    void strain_until(Nanos time);

    // Calls done once, unless cancel() comes first: with OK when there is room, or with the reason why there will be
    // none. Waiters for the same receiver are woken in their order, and only as many as there is room for.
    void wait(const Ptr<Waiter> &waiter, std::function<void(Code)> done) MOTET_OUTWARD;
    void cancel(Waiter &waiter);

    // A queue that was asked by a waiter may have room now. It calls nothing back, so the caller can hold locks.
    void changed(uint64_t queue);

    // Ends all waits with CLOSED. REQUIRES: the timers have stopped.
    void close() MOTET_OUTWARD;

  private:
    using Line = std::list<Ptr<Waiter>>;

    void run_by(Nanos time) MOTET_REQUIRES(mutex_);
    void run() MOTET_OUTWARD;
    void serve(const Cause &cause) MOTET_OUTWARD;
    void sweep(Nanos now) MOTET_OUTWARD;
    Ptr<Waiter> first_in(const Cause &cause);
    void line_up(const Ptr<Waiter> &waiter, const Cause &cause) MOTET_REQUIRES(mutex_);
    static std::function<void(Code)> take_out(Waiter &waiter);

    System &system_;
    std::atomic<bool> is_strained_{false};
    std::mutex mutex_;
    std::map<uint64_t, Ptr<Waiter>> full_ MOTET_GUARDED_BY(mutex_);  // see note_full()
    Nanos strained_until_ MOTET_GUARDED_BY(mutex_) = 0;
    std::map<Cause, Line> lines_ MOTET_GUARDED_BY(mutex_);
    std::set<std::pair<uint64_t, Cause>> by_queue_ MOTET_GUARDED_BY(mutex_);  // the keys of lines_
    std::set<Cause> due_ MOTET_GUARDED_BY(mutex_);                            // the lines to serve next
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    std::optional<Nanos> run_at_ MOTET_GUARDED_BY(mutex_);  // the time of the timer
    Nanos sweep_at_ MOTET_GUARDED_BY(mutex_) = 0;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
