// Scheduler is the core of a simulation: a simulated clock, and all future events in the order of (time, sequence). The
// same calls always have the same result.
// Knows: times and functions. Must never know: threads, real clocks.
#pragma once

#include <cstdint>
#include <functional>
#include <queue>
#include <vector>

#include "core/base/clock.h"

namespace motet {

class Scheduler final : public Clock {
  public:
    static constexpr uint64_t kMaxAtOnce = 10'000'000;

    Now now() const override { return {now_, start_ + elapsed()}; }

    // Returns the time since the start. Unlike the monotonic clock, it includes the jumps.
    Nanos elapsed() const { return now_ + jumped_; }

    // Sets the wall clock at the start.
    void set_start(Nanos wall) { start_ = wall; }

    // Sets a function that is asked whenever time is about to pass. It returns how far the wall clock jumps instead,
    // while the monotonic clock and the events stand still; mostly 0. pause: until the next event. most: see skip().
    using Jump = std::function<Nanos(Nanos pause, Nanos most)>;
    void set_jump(Jump jump) { jump_ = std::move(jump); }

    // Calls a function at a time, or now if that time has passed.
    void at(Nanos time, std::function<void()> what);
    void after(Nanos delay, std::function<void()> what) { at(now_ + delay, std::move(what)); }

    // Runs the next event. Returns false if there is none.
    bool step();

    // Does the same with an event that is due now.
    bool step_now();

    // Passes time until the next event is due, but at most this long. Returns the time that has passed.
    Nanos skip(Nanos most);

    // Returns whether an event is running, and the caller is a part of it.
    bool stepping() const { return depth_ > 0; }

    // Drops all future events, and accepts no further ones.
    void close();

    // Runs all events up to a value of elapsed(), which becomes the present; see kMaxAtOnce.
    void run_until(Nanos time);
    void run_for(Nanos duration) { run_until(elapsed() + duration); }

    // Runs events until a condition holds, the time is reached, or kMaxAtOnce events have run without passing time.
    // Returns whether the condition holds.
    bool run_until(Nanos time, const std::function<bool()> &condition);

    uint64_t steps() const { return steps_; }

  private:
    struct Event {
        Nanos time;
        uint64_t sequence;
        std::function<void()> what;
    };
    struct Later {
        bool operator()(const Event &a, const Event &b) const {
            return a.time != b.time ? a.time > b.time : a.sequence > b.sequence;
        }
    };

    Nanos start_ = 1'700'000'000 * kSecond;
    Nanos now_ = 0;
    Nanos jumped_ = 0;
    Jump jump_;
    uint64_t sequence_ = 0;
    uint64_t steps_ = 0;
    int depth_ = 0;  // of nested steps
    bool closed_ = false;
    std::priority_queue<Event, std::vector<Event>, Later> events_;
};

}  // namespace motet
