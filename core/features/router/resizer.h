// A resizer decides how many routees a pool should have. The pool asks it at intervals, and makes the change.
// Knows: how busy routees are. Must never know: actors, and how routees are created.
#pragma once

#include <cstdint>
#include <vector>

namespace motet {

// The load of one routee.
struct Load {
    bool busy = false;   // it runs, or will run next
    int64_t queued = 0;  // messages that wait for it
};

enum class ResizerKind { off, pressure };

struct ResizerSettings {
    ResizerKind kind = ResizerKind::off;
    int lower_bound = 1;
    int upper_bound = 10;
    int messages_per_resize = 10;
    int pressure_threshold = 1;      // a routee is busy: 0: if it runs; n: if n messages also wait
    double rampup_rate = 0.2;        // the share by which the pool grows if all are busy
    double backoff_threshold = 0.3;  // the pool shrinks if a smaller share is busy
    double backoff_rate = 0.1;       // by this share
};

// Returns by how many routees a pool should grow, or shrink if it is negative. It grows if all routees are busy, and
// shrinks if few are. The result keeps the pool within its bounds.
int64_t size_change(const ResizerSettings &settings, const std::vector<Load> &loads);

}  // namespace motet
