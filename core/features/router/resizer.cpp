#include "core/features/router/resizer.h"

#include <algorithm>
#include <cmath>

namespace motet {

static bool is_pressed(const Load &load, int threshold) {
    switch (threshold) {
    case 0:
        return load.busy;
    case 1:
        return load.busy && load.queued > 0;
    default:
        return load.queued >= threshold;
    }
}

int64_t size_change(const ResizerSettings &settings, const std::vector<Load> &loads) {
    const auto size = static_cast<int64_t>(loads.size());
    const int64_t pressed = std::count_if(
        loads.begin(), loads.end(), [&](const Load &load) { return is_pressed(load, settings.pressure_threshold); });
    double change = 0;
    if (pressed == size) {
        change = std::ceil(settings.rampup_rate * static_cast<double>(size));
    } else if (static_cast<double>(pressed) < settings.backoff_threshold * static_cast<double>(size)) {
        change = -std::ceil(settings.backoff_rate * static_cast<double>(size));
    }
    return std::clamp<int64_t>(size + static_cast<int64_t>(change), settings.lower_bound, settings.upper_bound) - size;
}

}  // namespace motet
