// Deadline suspects a peer if its last heartbeat is older than a fixed time.
// Knows: the time of the last heartbeat. Must never know: anything but times.
#pragma once

#include "core/remote/detect/failure_detector.h"

namespace motet {

class Deadline final : public FailureDetector {
  public:
    // interval: the time between heartbeats. pause: the additional silence that is accepted.
    Deadline(Nanos interval, Nanos pause) : limit_(interval + pause) {}

    void heartbeat(Nanos now) override {
        last_ = now;
        monitored_ = true;
    }
    Nanos available_until() const override { return monitored_ ? last_ + limit_ : INT64_MAX; }

    // The silence as a share of the accepted one. From 1 on, the peer is not available.
    double phi(Nanos now) const override {
        return monitored_ ? static_cast<double>(now - last_) / static_cast<double>(limit_) : 0.0;
    }
    bool monitored() const override { return monitored_; }

  private:
    Nanos limit_;
    Nanos last_ = 0;
    bool monitored_ = false;
};

}  // namespace motet
