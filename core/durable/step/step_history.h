// StepHistory numbers the handlers of one actor, and remembers whose steps were dropped or lost. A task can outlive its
// handler by any time, so the fate of a step is needed long after the step itself is gone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace motet::durable {

// Counts the handlers of an actor from 1.
using StepNumber = int64_t;

// Stands for the handler that runs now, if there is one.
constexpr StepNumber kCurrentStep = 0;

class StepHistory {
  public:
    static constexpr size_t kMaxRanges = 256;

    StepNumber last() const { return last_; }

    void begin(bool starts_instance = false) {
        ++last_;
        start_ = starts_instance ? last_ : start_;
        is_running_ = true;
    }
    void end() { is_running_ = false; }
    bool is_running() const { return is_running_; }

    // Notes that this step and all later ones so far do not count.
    void drop_since(StepNumber first);

    bool is_current(StepNumber step) const { return step == kCurrentStep || (is_running_ && step == last_); }
    bool is_dropped(StepNumber step) const;

  private:
    struct Range {
        StepNumber first;
        StepNumber last;
    };

    StepNumber last_ = 0;
    StepNumber start_ = 0;  // of the present instance
    bool is_running_ = false;
    std::vector<Range> dropped_;  // in their order
};

}  // namespace motet::durable
