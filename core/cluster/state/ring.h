// Ring assigns members to monitors. The members form a circle in the order of their uids, which are random. The next
// few members on the circle monitor each one. So the cost for a node does not depend on the size of the cluster.
#pragma once

#include <set>
#include <vector>

#include "core/cluster/state/state.h"

namespace motet {

// Returns the members that self has to monitor. observers: the number of monitors per member. A member that is
// unreachable, leaving or gone monitors no others: the next one replaces it.
std::vector<uint64_t> subjects_of(uint64_t self, const Members &members, const std::set<uint64_t> &unfit,
                                  size_t observers);

}  // namespace motet
