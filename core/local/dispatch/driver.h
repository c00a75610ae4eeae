// Driver runs a system without threads on the thread that waits for it.
#pragma once

#include <functional>

#include "core/base/clock.h"

namespace motet {

class Driver {
  public:
    virtual ~Driver() = default;

    // Runs the system until a condition holds, for at most timeout of simulated time; 0: only steps that take no time.
    // Returns whether the condition holds.
    virtual bool run_until(Nanos timeout, const std::function<bool()> &condition) = 0;

    // Returns whether the caller is itself part of a step.
    virtual bool inside() const = 0;

    // Runs a function as the next step, outside of all others.
    virtual void later(std::function<void()> what) = 0;
};

}  // namespace motet
