// Stall measures for how long something has had work, but has made no progress. Pure.
// Knows: a count, times. Must never know: the work.
#pragma once

#include <cstdint>

#include "core/base/clock.h"

namespace motet {

class Stall {
  public:
    // Returns the time since the first of the ticks in a row that have seen work and this count of progress.
    Nanos tick(Nanos now, bool has_work, uint64_t progress) {
        if (!has_work || !had_work_ || progress != progress_) {
            since_ = now;
        }
        had_work_ = has_work;
        progress_ = progress;
        return now - since_;
    }

  private:
    Nanos since_ = 0;
    uint64_t progress_ = 0;
    bool had_work_ = false;
};

}  // namespace motet
