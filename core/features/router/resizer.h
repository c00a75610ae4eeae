// Resizer decides how many routees a pool should have. The pool asks it at intervals, and makes the change.
// Knows: how busy routees are. Must never know: actors, and how routees are created.
#pragma once

#include <memory>
#include <vector>

#include "core/base/clock.h"

namespace motet {

// The load of one routee.
struct Load {
    bool busy = false;   // it runs, or will run next
    int64_t queued = 0;  // messages that wait for it
};

enum class ResizerKind { off, pressure, optimal_size };

struct ResizerSettings {
    ResizerKind kind = ResizerKind::off;
    int lower_bound = 1;
    int upper_bound = 10;
    int messages_per_resize = 10;

    // For pressure.
    int pressure_threshold = 1;      // a routee is busy: 0: if it runs; n: if n messages also wait
    double rampup_rate = 0.2;        // the share by which the pool grows if all are busy
    double backoff_threshold = 0.3;  // the pool shrinks if a smaller share is busy
    double backoff_rate = 0.1;       // by this share

    // For optimal-size-exploring.
    Nanos action_interval = 5 * kSecond;
    Nanos downsize_after_underutilized_for = 72 * 3600 * kSecond;
    double downsize_ratio = 0.8;         // of the largest number of busy routees meanwhile
    double chance_of_exploration = 0.4;  // otherwise the pool moves towards the best known size nearby
    double explore_step_size = 0.1;      // the largest change, as a share
    double chance_of_ramping_down_when_full = 0.2;
    int optimization_range = 16;           // the number of compared sizes, half of them on each side
    double weight_of_latest_metric = 0.5;  // compared with earlier measurements
};

class Resizer {
  public:
    virtual ~Resizer() = default;

    // Returns by how many routees the pool should grow, or shrink if it is negative. messages: the number of all
    // messages to the pool.
    virtual int64_t change(const std::vector<Load> &loads, uint64_t messages, Nanos now) = 0;
};

// Returns nullptr if there is none. seed: for random choices.
std::unique_ptr<Resizer> make_resizer(const ResizerSettings &settings, uint64_t seed);

}  // namespace motet
