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

    Now now() const override { return {now_, kEpoch + now_}; }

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

    // Runs all events up to a time, which becomes the present; see kMaxAtOnce.
    void run_until(Nanos time);
    void run_for(Nanos duration) { run_until(now_ + duration); }

    // Runs events until a condition holds, the time is reached, or kMaxAtOnce events have run without passing time.
    // Returns whether the condition holds.
    bool run_until(Nanos time, const std::function<bool()> &condition);

    uint64_t steps() const { return steps_; }

  private:
    static constexpr Nanos kEpoch = 1'700'000'000 * kSecond;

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

    Nanos now_ = 0;
    uint64_t sequence_ = 0;
    uint64_t steps_ = 0;
    int depth_ = 0;  // of nested steps
    bool closed_ = false;
    std::priority_queue<Event, std::vector<Event>, Later> events_;
};

}  // namespace motet
