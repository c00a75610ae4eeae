// Mailbox is the queue of an actor. It also decides which thread must schedule the actor.
//
// Many threads push. Only the thread that has the turn of the actor takes nodes. The newest node stays in the queue
// while it is handled, so that one atomic operation removes it and makes the actor idle. A message to an idle actor
// then costs two atomic operations in all.
//
// The values of last_:
//   kIdle     nothing is queued and the actor does not run; the thread that pushes must schedule it
//   kRunning  nothing is queued, but the actor is scheduled or runs
//   kClosed   the actor has stopped
//   a node    the newest one; the actor is scheduled or runs
//
// Knows: nodes, a bound. Must never know: the content of a node, the dispatcher.
// Source of the idea: D. Vyukov, "Intrusive MPSC node-based queue", 2010.
#pragma once

#include <atomic>
#include <cstdint>

#include "core/local/message/message.h"

namespace motet {

class Mailbox {
  public:
    enum class Pushed : uint8_t { queued, woken, full, closed };

    // bound: how many messages may wait behind the one that makes the actor ready; kNoBound: any number.
    explicit Mailbox(uint32_t bound) : limit_(bound), bound_(bound) {}

    static constexpr uint32_t kNoBound = INT32_MAX;

    // Appends a node, from any thread. woken: the caller must schedule the actor. full, closed: the caller keeps the
    // node. Without kCounts, the node does not count as waiting. Without kBounded, the bound does not apply to it.
    template <bool kCounts = true, bool kBounded = kCounts, typename Node> Pushed push(Node &node) {
        static_assert(kCounted<Node> || !kCounts);
        QueueNode *last = last_.load(std::memory_order_relaxed);
        bool counted = false;
        do {
            if (last == kClosed) [[unlikely]] {
                uncount(counted);
                return Pushed::closed;
            }
            if (kCounts && !counted) {
                counted = last != kIdle;
                const uint32_t before = counted ? accepted_.fetch_add(1, std::memory_order_relaxed)
                                                : accepted_.load(std::memory_order_relaxed);
                if (kBounded && !is_below(before, limit_.load(std::memory_order_relaxed)) && !update_limit(before))
                    [[unlikely]] {
                    uncount(counted);
                    return Pushed::full;
                }
            }
            if constexpr (kCounted<Node>) {
                node.counted = counted;
            }
            node.next.store(nullptr, std::memory_order_relaxed);
        } while (!last_.compare_exchange_weak(last, &node, std::memory_order_acq_rel, std::memory_order_relaxed));
        (is_mark(last) ? first_ : last->next).store(&node, std::memory_order_release);
        return last == kIdle ? Pushed::woken : Pushed::queued;
    }

    // Returns about how many messages wait, from any thread.
    uint32_t waiting() const {
        auto waiting =
            static_cast<int32_t>(accepted_.load(std::memory_order_relaxed) - taken_.load(std::memory_order_relaxed));
        return waiting > 0 ? static_cast<uint32_t>(waiting) : 0;
    }

    // Returns whether a message would be refused now, from any thread.
    bool full() const { return waiting() >= bound_; }

    // Returns true before one of so many counted messages, and stays true until one is pushed. It is cheap for senders.
    bool is_at_multiple(uint32_t count) const { return accepted_.load(std::memory_order_relaxed) % count == count - 1; }

    uint32_t bound() const { return bound_; }
    bool closed() const { return last_.load(std::memory_order_acquire) == kClosed; }
    bool is_idle() const { return last_.load(std::memory_order_relaxed) == kIdle; }

    // The following functions are for a turn of the actor.

    // Returns the oldest node, or nullptr. It stays in the queue until it is removed.
    QueueNode *front() const { return first_.load(std::memory_order_acquire); }

    void remove(QueueNode &front) { (void)remove(front, kRunning); }

    // Removes the front, and becomes idle if nothing is behind it. Returns true in this case: the turn has ended.
    bool remove_and_idle(QueueNode &front) { return remove(front, kIdle); }

    // Becomes idle, unless something is queued. REQUIRES: there was no front.
    bool idle() {
        if (try_idle()) {
            return true;
        }
        await(first_);
        return false;
    }

    // Does the same, but does not wait until what is queued has become the front.
    bool try_idle() {
        QueueNode *running = kRunning;
        return last_.compare_exchange_strong(running, kIdle, std::memory_order_acq_rel, std::memory_order_relaxed);
    }

    // Gives the caller a turn, if the actor is idle. Any thread can call it.
    bool seize() {
        QueueNode *idle = kIdle;
        return last_.compare_exchange_strong(idle, kRunning, std::memory_order_acq_rel, std::memory_order_relaxed);
    }

    // Refuses further nodes. Returns false instead if something is queued.
    bool close() {
        QueueNode *running = kRunning;
        return last_.compare_exchange_strong(running, kClosed, std::memory_order_acq_rel, std::memory_order_relaxed);
    }

    // Counts a message that has found the actor idle, because it must wait after all. Each message finds it idle
    // while it sets them aside, so the bound would otherwise never apply.
    void count_waiting(Envelope &message) {
        accepted_.fetch_add(message.counted ? 0 : 1, std::memory_order_relaxed);
        message.counted = true;
    }

    // Counts a message that was pushed as handled, or as waiting again.
    template <typename Node> void count_taken(const Node &node) { count(node, 1); }
    template <typename Node> void count_returned(const Node &node) { count(node, UINT32_MAX); }

  private:
    static inline QueueNode *const kIdle = reinterpret_cast<QueueNode *>(1);
    static inline QueueNode *const kRunning = reinterpret_cast<QueueNode *>(2);
    static inline QueueNode *const kClosed = reinterpret_cast<QueueNode *>(3);

    static bool is_mark(const QueueNode *last) { return reinterpret_cast<uintptr_t>(last) <= 3; }

    void uncount(bool counted) {
        if (counted) {
            accepted_.fetch_sub(1, std::memory_order_relaxed);
        }
    }

    // The numbers wrap around. Messages that came later may have been taken already.
    static bool is_below(uint32_t accepted, uint32_t limit) { return static_cast<int32_t>(accepted - limit) < 0; }

    // Reads the progress of the actor. Senders do this rarely, because it moves a cache line between the cores.
    bool update_limit(uint32_t accepted) {
        uint32_t limit = taken_.load(std::memory_order_relaxed) + bound_;
        limit_.store(limit, std::memory_order_relaxed);
        return is_below(accepted, limit);
    }

    // Whether nodes of this type record that they were counted.
    template <typename Node> static constexpr bool kCounted = requires(Node node) { node.counted; };

    template <typename Node> void count(const Node &node, uint32_t taken) {
        if (node.counted) {
            taken_.store(taken_.load(std::memory_order_relaxed) + taken, std::memory_order_relaxed);
        }
    }

    bool remove(QueueNode &front, QueueNode *mark) {
        QueueNode *after = front.next.load(std::memory_order_acquire);
        if (!after) {
            first_.store(nullptr, std::memory_order_relaxed);
            QueueNode *last = &front;
            if (last_.compare_exchange_strong(last, mark, std::memory_order_acq_rel, std::memory_order_relaxed)) {
                return mark == kIdle;
            }
            after = await(front.next);
        }
        first_.store(after, std::memory_order_relaxed);
        return false;
    }

    // Waits for another thread that is between the two steps of a push.
    static QueueNode *await(const std::atomic<QueueNode *> &link);

    // Senders write these.
    std::atomic<QueueNode *> last_{kRunning};  // the thread that creates an actor schedules it
    std::atomic<uint32_t> accepted_{0};        // counted messages that ever came
    std::atomic<uint32_t> limit_;              // up to this number, senders need not read taken_

    // Turns of the actor write these.
    std::atomic<QueueNode *> first_{nullptr};  // also the sender that finds the queue empty
    std::atomic<uint32_t> taken_{0};           // counted messages that were handled
    const uint32_t bound_;
};

}  // namespace motet
