// ChangeLog numbers the changes of all members, and keeps the last version of each member that has changed.
#pragma once

#include <vector>

#include "core/cluster/state/members.h"

namespace motet {

class ChangeLog {
  public:
    // The number of changes so far, which is also the number of the last one.
    uint64_t count() const { return count_; }

    // Adds a change, and returns its number. previous: the number of the same member's change before; 0: none.
    uint64_t add(const MemberRef &version, uint64_t previous);
    // Drops the version of this change, so that gossip no longer spreads it.
    void forget(uint64_t number);

    // Calls visit with the versions that changed after a number, newest first, until one call returns false. A removed
    // member is a version with that status.
    template <typename Visit> void each_since(uint64_t number, Visit visit) const {
        for (auto at = changes_.rbegin(); at != changes_.rend() && at->number > number; ++at) {
            if (at->version && !visit(at->version)) {
                return;
            }
        }
    }

    // All members have seen the changes so far. The recent changes are those after this call.
    void settle() { settled_ = count_; }
    template <typename Visit> void each_recent(Visit visit) const { each_since(settled_, visit); }

  private:
    struct Change {
        uint64_t number;
        MemberRef version;  // nullptr: it was forgotten
    };

    uint64_t count_ = 0;
    uint64_t settled_ = 0;
    std::vector<Change> changes_;  // ascending; forgotten ones are dropped now and then
    size_t forgotten_ = 0;
};

}  // namespace motet
