// Decides how many routees of a pool each of its nodes should have.
#pragma once

#include <cstdint>
#include <vector>

namespace motet {

// Returns the counts for a pool of this size, from the present ones. New routees go to the nodes with the fewest, and
// surplus ones leave those with the most. may_move: routees also move, until no two nodes differ by more than one.
// REQUIRES: there is a node, or the size is 0.
std::vector<int64_t> spread_routees(std::vector<int64_t> counts, int64_t size, bool may_move);

}  // namespace motet
