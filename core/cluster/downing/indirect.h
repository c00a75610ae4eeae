// Indirect connections: members that only some others can reach. The smallest set of members with a part in every
// broken link is a minimum vertex cover. Without it, all members reach each other.
// Knows: members and their suspicions. Must never know: strategies, time.
#pragma once

#include <set>
#include <vector>

#include "core/cluster/state/state.h"

namespace motet {

// Two members, of which at least one suspects the other. A refuted suspicion also counts, because its observer has not
// received the refutation.
struct BadLink {
    uint64_t one;
    uint64_t other;
};

// Returns the unreachable members that are connected through others. Either they have seen the present state, in which
// they are unreachable. Or their suspicion of a reachable member has arrived here.
std::set<uint64_t> indirectly_connected(const Members &members, const std::set<uint64_t> &unreachable,
                                        const std::set<uint64_t> &seen);

// Returns the broken links, without those of members that are gone or in `apart`.
std::vector<BadLink> bad_links(const Members &members, const std::set<uint64_t> &apart);

// Returns the fewest members that touch every link. The result is exact for up to 20 members. Beyond that, it takes the
// members with the most links first. Of several such sets, it returns the one that spares the oldest.
std::set<uint64_t> minimum_cover(const std::vector<BadLink> &links, const Members &members);

}  // namespace motet
