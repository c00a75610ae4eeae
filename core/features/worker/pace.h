// Pace is the number of jobs that a process has lately finished in two milliseconds. A process that gets so many ahead
// never waits for its next short job, and one with long jobs still gets one at a time. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/clock.h"

namespace motet {

class Pace {
  public:
    static constexpr Nanos kPeriod = 2 * kMillisecond;
    static constexpr int64_t kMax = 1000;

    // finished: since the start of the process. Returns at least 1.
    int64_t update(Nanos now, int64_t finished) {
        if (now - since_ >= kPeriod) {
            jobs_ = std::clamp<int64_t>((finished - finished_) * kPeriod / (now - since_), 1, kMax);
            since_ = now;
            finished_ = finished;
        }
        return jobs_;
    }

  private:
    Nanos since_ = 0;
    int64_t finished_ = 0;  // until then
    int64_t jobs_ = 1;
};

}  // namespace motet
