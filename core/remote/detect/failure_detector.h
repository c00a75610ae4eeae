// FailureDetector decides from the heartbeats of one peer whether this peer is still alive.
// Knows: the times of heartbeats. Must never know: the peer, the clock, the consequences.
#pragma once

#include "core/base/clock.h"

namespace motet {

// All times are monotonic, and given by the caller.
class FailureDetector {
  public:
    virtual ~FailureDetector() = default;

    virtual void heartbeat(Nanos now) = 0;

    // Returns when the peer becomes suspicious if nothing more arrives. Before the first heartbeat this is never,
    // INT64_MAX: a peer that is not monitored is not suspected.
    virtual Nanos available_until() const = 0;
    bool available(Nanos now) const { return now < available_until(); }

    // Returns the level of suspicion. Its relation to available() depends on the detector.
    virtual double phi(Nanos now) const = 0;

    virtual bool monitored() const = 0;
};

}  // namespace motet
