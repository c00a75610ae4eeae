// Timers runs short functions at given times.
//
// Timers has no thread. Its owner calls advance() at next_deadline(). TimerThread does this with the clock of the
// operating system, and a simulation with its own clock.
//
// Threads that schedule timers are distributed over shards. Each shard has its own wheel and lock. Two threads with one
// shard are as fast as one thread. With two shards they are three times as fast.
//
// Knows: deadlines. Must never know: actors.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/spin_lock.h"
#include "core/base/status.h"
#include "core/local/dispatch/timing_wheel.h"

namespace motet {

// The longest delay of a timer, 146 years. Added to any present time, the result is still valid.
constexpr Nanos kMaxDelay = INT64_MAX / 2;

// The work of a timer: a function with an object and two numbers. The timer holds a reference to the object while it is
// pending. The function must be short, because it runs on the thread that calls Timers::advance().
struct TimerWork {
    void (*run)(RefCounted &object, int64_t key, uint64_t number) = nullptr;
    Ptr<RefCounted> object = nullptr;
    int64_t key = 0;
    uint64_t number = 0;
};

// One timer. It is part of its owner's object, so scheduling needs no memory. When its work begins, the owner can use
// the timer again.
class Timer : private TimerNode {
  public:
    Timer() = default;
    Timer(const Timer &) = delete;
    Timer &operator=(const Timer &) = delete;

    // Returns the time at which it runs, or ran.
    Nanos due() const { return deadline; }

  private:
    friend class Timers;
    TimerWork work_;
    uint32_t shard_ = 0;
};

class Timers {
  public:
    // shards: with one shard, the order of execution depends only on the scheduled timers.
    explicit Timers(const Clock &clock, size_t shards = 1);
    ~Timers() { close(); }

    // Runs work once, after a delay or at a time. Has no effect after close(). REQUIRES: timer is not pending. One
    // thread at a time schedules or cancels it. It is not moved until its work has run or cancel() has returned.
    void schedule(Timer &timer, Nanos delay, TimerWork work);
    void schedule_at(Timer &timer, Nanos deadline, TimerWork work);

    // Cancels a timer, and destroys its work. Returns false if it has run, is running, or was not pending.
    bool cancel(Timer &timer);

    // Runs all due timers in the order of their deadlines. With equal deadlines, the order is that in which a thread
    // has scheduled them. REQUIRES: one thread at a time.
    void advance();

    // Returns when advance() must be called next.
    std::optional<Nanos> next_deadline();

    // Sets a function that is called when a new timer can be due before the last result of next_deadline().
    void on_earlier(std::function<void()> callback) { on_earlier_ = std::move(callback); }

    const Clock &clock() const { return clock_; }

    // Returns the number of pending timers.
    size_t size() const;

    // Drops all timers, and accepts no further ones.
    void close();

  private:
    struct alignas(64) Shard {
        explicit Shard(Nanos now) : wheel(now) {}

        mutable SpinLock lock;
        bool closed MOTET_GUARDED_BY(lock) = false;
        Nanos told MOTET_GUARDED_BY(lock) = INT64_MAX;  // the last result of next_deadline() for this shard
        TimingWheel wheel MOTET_GUARDED_BY(lock);
        Nanos due = INT64_MAX;  // for the thread in advance(): the earliest due deadline
    };

    uint32_t own_shard() const;
    static void find_due(Shard &shard, Nanos now);
    static void run_due(Shard &shard, Nanos now);

    const Clock &clock_;
    std::vector<std::unique_ptr<Shard>> shards_;
    std::function<void()> on_earlier_;
};

// Runs timers on its own thread, which sleeps until the next deadline.
class TimerThread {
  public:
    static Result<std::unique_ptr<TimerThread>> start(Timers &timers);
    ~TimerThread() { stop(); }
    void stop();

  private:
    explicit TimerThread(Timers &timers) : timers_(timers) {}
    void work();

    Timers &timers_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool earlier_ MOTET_GUARDED_BY(mutex_) = false;
    bool stopping_ MOTET_GUARDED_BY(mutex_) = false;
    std::thread thread_;
};

}  // namespace motet
