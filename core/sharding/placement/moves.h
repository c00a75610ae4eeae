// Describes for the log how the partitions of one node have changed.
#pragma once

#include <string>
#include <vector>

#include "core/local/message/address.h"

namespace motet {

struct Owners {
    std::vector<UniqueAddress> candidates;
    std::vector<size_t> of_partitions;  // in candidates; empty: there is none
};

// Returns an empty text if the node with this uid neither gets nor loses a partition.
std::string describe_moves(const Owners &before, const Owners &after, uint64_t uid);

}  // namespace motet
