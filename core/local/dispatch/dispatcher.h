// Dispatcher decides on which thread a ready actor runs. It is one of the three replaceable interfaces of a node.
// Knows: runnables. Must never know: actors, messages.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/clock.h"

namespace motet {

// Something that has work, such as an actor. It is scheduled when it becomes ready, and not again before it has run.
// run() does a part of its work, a slice.
class Runnable {
  public:
    // Does at most throughput pieces of work. Returns true if there is more work. It then runs again after others.
    virtual bool run(int throughput) = 0;

    Runnable *next_ready = nullptr;  // belongs to the dispatcher while scheduled

  protected:
    ~Runnable() = default;
};

// Limits the work of a runnable in one slice.
struct Slice {
    int throughput = 64;  // pieces of work
    Nanos deadline = 0;   // or this time, if it ends first; 0: no limit

    // Runs a slice, and checks the deadline after each piece of work. Returns true if there is more work.
    bool run_timed(Runnable &runnable) const;
};

class Dispatcher {
  public:
    virtual ~Dispatcher() = default;

    // Queues a ready runnable. Can be called from any thread, also in run().
    virtual void schedule(Runnable *runnable) = 0;

    // Ends the threads of the dispatcher after their present slices. Queued runnables do not run. Returns false if a
    // slice has not ended within timeout. Its thread then continues, and the dispatcher must never be destroyed.
    // Further calls have no effect. REQUIRES: the caller is not one of these threads.
    virtual bool shut_down(Nanos timeout) = 0;

    // Returns whether the calling thread belongs to this dispatcher.
    virtual bool runs_here() const { return false; }

    // The number of finished slices, and whether any slice runs or waits. If the number does not change while there is
    // work, the runnables are stuck.
    struct Progress {
        uint64_t slices = 0;
        bool working = false;
    };
    virtual Progress progress() const { return {}; }
};

// ProgressWatch measures how long a dispatcher has had work without progress, between its own calls.
class ProgressWatch {
  public:
    Nanos age(const Dispatcher &dispatcher, Nanos now) {
        const Dispatcher::Progress progress = dispatcher.progress();
        if (!progress.working || progress.slices != seen_slices_ || seen_at_ == 0) {
            seen_slices_ = progress.slices;
            seen_at_ = now;
        }
        return now - seen_at_;
    }

  private:
    uint64_t seen_slices_ = 0;
    Nanos seen_at_ = 0;
};

// Runnables in the order of arrival. For one thread, or under a lock.
class ReadyList {
  public:
    bool empty() const { return head_ == nullptr; }

    void push_back(Runnable *runnable) {
        runnable->next_ready = nullptr;
        *(head_ ? &tail_->next_ready : &head_) = runnable;
        tail_ = runnable;
    }

    // Moves all runnables of another list to this one.
    void append(ReadyList &other) {
        if (!other.empty()) {
            *(head_ ? &tail_->next_ready : &head_) = other.head_;
            tail_ = other.tail_;
            other.head_ = nullptr;
        }
    }

    Runnable *pop_front() {
        Runnable *first = head_;
        if (first) {
            head_ = first->next_ready;
        }
        return first;
    }

  private:
    Runnable *head_ = nullptr;
    Runnable *tail_ = nullptr;
};

}  // namespace motet
