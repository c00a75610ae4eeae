#include "core/durable/step/step_history.h"

#include <algorithm>

#include "core/base/assertion.h"

namespace motet::durable {

// To bound the memory, the two oldest ranges become one. The steps between them then count as dropped too. That errs on
// the safe side: a late message is refused, and its sender is told. The start of the present instance is spared,
// because the tasks that it has begun often live as long as the actor.
void StepHistory::drop_since(StepNumber first) {
    MOTET_ASSERT(first <= last_);
    while (!dropped_.empty() && dropped_.back().last + 1 >= first) {
        first = std::min(first, dropped_.back().first);
        dropped_.pop_back();
    }
    if (dropped_.size() == kMaxRanges) {
        const auto older = dropped_.begin() + (dropped_[0].last < start_ && start_ < dropped_[1].first ? 1 : 0);
        std::next(older)->first = older->first;
        dropped_.erase(older);
    }
    dropped_.push_back({first, last_});
}

bool StepHistory::is_dropped(StepNumber step) const {
    const auto range = std::ranges::lower_bound(dropped_, step, {}, &Range::last);
    return range != dropped_.end() && range->first <= step;
}

}  // namespace motet::durable
