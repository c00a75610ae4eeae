// EventLoop is a dispatcher without threads. The program runs its actors from an event loop of its own, whenever a
// descriptor is readable. Unlike with a polled dispatcher, the engine calls the handlers, so they have a context.
// Knows: runnables, the thread that runs them. Must never know: actors, the library of the loop.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "core/base/lock_check.h"
#include "core/base/status.h"
#include "core/local/dispatch/dispatcher.h"
#include "core/local/dispatch/polled_queue.h"

namespace motet {

class EventLoop final : public Dispatcher {
  public:
    // driver, seed: see PolledQueue.
    EventLoop(Slice slice, Driver *driver, uint64_t seed);

    // Dispatcher
    void schedule(Runnable *runnable) override { (void)queue_.offer(runnable); }
    bool shut_down(Nanos timeout) override;
    Progress progress() const override { return queue_.progress(); }

    // See PolledQueue::descriptor().
    Result<int> descriptor() { return queue_.descriptor(); }

    bool is_closed() const { return queue_.closed(); }

    // Lets run() call a function once. If the loop is no longer run, shut_down() calls it instead, or this thread.
    void call(std::function<void()> function);

    // Runs a few slices on the calling thread, and returns their number. It is 0 if nothing is ready, or if another
    // call is running. Errors, as a negative number: CLOSED.
    int64_t run() MOTET_OUTWARD;

    // Returns whether no other thread is expected to call run(): the caller is the last one that did, or that thread
    // has ended. Until the first call, the loop belongs to the thread that created it.
    bool depends_on_caller() const;
    bool is_of_caller() const;
    bool has_run() const { return has_run_; }

    // Return whether the caller is inside run() of any loop, and whether it has ever created or run one.
    static bool is_inside();
    static bool has_caller_had_one();

  private:
    // Is scheduled while functions wait.
    struct Caller final : Runnable {
        explicit Caller(EventLoop &of) : loop(of) {}
        bool run(int throughput) override;

        EventLoop &loop;
    };

    void call_the_rest() MOTET_OUTWARD;

    const Slice slice_;
    std::atomic<bool> has_run_{false};
    PolledQueue queue_;
    mutable std::mutex mutex_;
    std::condition_variable ended_;
    Caller caller_{*this};
    std::deque<std::function<void()>> functions_ MOTET_GUARDED_BY(mutex_);
    bool is_caller_scheduled_ MOTET_GUARDED_BY(mutex_) = false;
    bool has_ended_ MOTET_GUARDED_BY(mutex_) = false;  // shut_down() has called the rest
    bool is_running_ MOTET_GUARDED_BY(mutex_) = false;
    std::weak_ptr<const void> thread_ MOTET_GUARDED_BY(mutex_);  // expires when that thread ends
};

}  // namespace motet
