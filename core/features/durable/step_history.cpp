#include "core/features/durable/step_history.h"

#include <algorithm>

namespace motet::durable {

// To bound the memory, the two oldest ranges become one. The steps between them then count as dropped too. That errs on
// the safe side: a late message is refused, and its sender is told.
void StepHistory::drop_since(StepNumber first) {
    while (!dropped_.empty() && dropped_.back().last + 1 >= first) {
        first = std::min(first, dropped_.back().first);
        dropped_.pop_back();
    }
    if (dropped_.size() == kMaxRanges) {
        dropped_[1].first = dropped_[0].first;
        dropped_.erase(dropped_.begin());
    }
    dropped_.push_back({first, last_});
}

bool StepHistory::is_dropped(StepNumber step) const {
    const auto range = std::ranges::lower_bound(dropped_, step, {}, &Range::last);
    return range != dropped_.end() && range->first <= step;
}

}  // namespace motet::durable
