#include "core/cluster/state/change_log.h"

#include <algorithm>

namespace motet {

uint64_t ChangeLog::add(const MemberRef &version, uint64_t previous) {
    forget(previous);
    changes_.push_back({++count_, version});
    return count_;
}

void ChangeLog::forget(uint64_t number) {
    const auto found = std::lower_bound(changes_.begin(), changes_.end(), number,
                                        [](const Change &change, uint64_t wanted) { return change.number < wanted; });
    if (found != changes_.end() && found->number == number && found->version) {
        found->version = nullptr;
        ++forgotten_;
    }
    constexpr size_t kFew = 64;
    if (forgotten_ > changes_.size() / 2 + kFew) {
        std::erase_if(changes_, [](const Change &change) { return !change.version; });
        forgotten_ = 0;
    }
}

}  // namespace motet
