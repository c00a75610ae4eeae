// PhiAccrual computes how unlikely the silence of a peer is, compared with its earlier heartbeats.
// Knows: the latest intervals between heartbeats. Must never know: anything but times.
// Source: N. Hayashibara, X. Defago, R. Yared, T. Katayama, "The phi accrual failure detector", 2004; logistic
// approximation of the normal distribution: S. R. Bowling and others, 2009.
#pragma once

#include <vector>

#include "core/base/status.h"
#include "core/remote/detect/failure_detector.h"

namespace motet {

struct PhiAccrualSettings {
    double threshold = 8.0;
    int max_samples = 1000;
    Nanos min_deviation = 100 * kMillisecond;
    Nanos acceptable_pause = 3 * kSecond;
    Nanos first_estimate = 1 * kSecond;  // the expected interval between heartbeats

    Status check() const;
};

// Returns the phi of a silence of this length, if intervals have this mean (including the pause) and deviation. All
// three have the same unit.
double phi_of(double elapsed, double mean, double deviation);

// The inverse function: returns how many deviations beyond the mean a silence with this phi is.
double deviations_of(double phi);

class PhiAccrual final : public FailureDetector {
  public:
    explicit PhiAccrual(const PhiAccrualSettings &settings);

    void heartbeat(Nanos now) override;
    Nanos available_until() const override;
    double phi(Nanos now) const override;
    bool monitored() const override { return monitored_; }

    double mean() const;       // of the stored intervals, in milliseconds
    double deviation() const;  // of the same, never below min_deviation

  private:
    void record(Nanos interval);

    PhiAccrualSettings settings_;
    double deviations_;            // beyond the mean, at which the threshold is reached
    std::vector<double> history_;  // a ring of intervals in milliseconds
    size_t oldest_ = 0;
    double sum_ = 0;
    double sum_of_squares_ = 0;
    Nanos last_ = 0;
    bool monitored_ = false;
};

}  // namespace motet
