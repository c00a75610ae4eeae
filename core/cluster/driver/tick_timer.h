// TickTimer sends one actor an empty message at a time that can change.
#pragma once

#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"

namespace motet {

// The caller makes sure that only one thread at a time uses it.
class TickTimer {
  public:
    TickTimer(Ptr<System> system, TypeId type) : system_(std::move(system)), type_(type) {}

    // Replaces the time. deadline: INT64_MAX for none.
    void set(const Ptr<Cell> &receiver, Nanos deadline);
    // The message has arrived.
    void arrived() { deadline_ = INT64_MAX; }
    void cancel() { system_->timers().cancel(timer_); }

  private:
    const Ptr<System> system_;
    const TypeId type_;
    Timer timer_;
    Nanos deadline_ = INT64_MAX;
};

}  // namespace motet
