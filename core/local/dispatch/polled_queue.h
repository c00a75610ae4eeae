// PolledQueue holds the ready work of a dispatcher without threads, until a thread of the program takes it.
// Knows: a queue and a descriptor. Must never know: the language of the program.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>

#include "core/base/lock_check.h"
#include "core/base/random.h"
#include "core/base/status.h"
#include "core/local/dispatch/dispatcher.h"
#include "core/local/dispatch/driver.h"
#include "core/local/dispatch/shared_io.h"

namespace motet {

class PolledQueue {
  public:
    // driver: runs the rest of the system while the program waits. The seed then determines the order of the work.
    // nullptr: the system has threads, and the order is that of arrival.
    PolledQueue(Driver *driver, uint64_t seed) : driver_(driver), order_(seed) {}
    ~PolledQueue();

    // Queues a ready runnable. Returns false if the queue is closed.
    bool offer(Runnable *runnable);

    // Closes the queue. From now on, every wait ends at once.
    void shut_down();
    bool closed() const { return closed_.load(std::memory_order_acquire); }

    // Returns the next ready runnable; nullptr if there is none. The caller runs it, and schedules it again if it has
    // more work. is_idle: the caller has no other work. Only then does the descriptor become unreadable, so a busy
    // program makes no system calls for it.
    Runnable *take(bool is_idle);

    // The progress of the threads that take work.
    Dispatcher::Progress progress() const;

    // Waits until work is ready, the queue is closed, wake() was called, or the time has passed (negative: without
    // limit). Returns true if wake() was called or the queue is closed. If the last work came from input, the caller
    // reads input meanwhile, and may return without a reason.
    bool wait(Nanos timeout);

    // Ends one wait: the present one or the next one.
    void wake();

    // Returns a descriptor. It is readable while work is ready, a wake() is pending, or the queue is closed. After
    // work, it stays readable until an idle caller finds none. The first call creates it.
    Result<int> descriptor();

    // Closes it, since the refs of actors can keep the queue for much longer. REQUIRES: no event loop waits for it.
    void close_descriptor();

  private:
    void raise() MOTET_REQUIRES(mutex_);
    void lower() MOTET_REQUIRES(mutex_);

    Driver *const driver_;
    mutable std::mutex mutex_;
    std::condition_variable ready_condition_;
    IdleReader reader_ MOTET_GUARDED_BY(mutex_);
    Random order_ MOTET_GUARDED_BY(mutex_);
    ReadyList ready_ MOTET_GUARDED_BY(mutex_);
    uint64_t count_ MOTET_GUARDED_BY(mutex_) = 0;  // of ready runnables
    uint64_t taken_ MOTET_GUARDED_BY(mutex_) = 0;
    bool woken_ MOTET_GUARDED_BY(mutex_) = false;
    bool raised_ MOTET_GUARDED_BY(mutex_) = false;  // the descriptor is readable
    int descriptor_ = -1;
    std::atomic<bool> closed_{false};
};

}  // namespace motet
