// The commands with which an operator moves all entities, partitions and singletons off a member that keeps running.
#pragma once

#include <set>

#include "core/cluster/driver/cluster.h"

namespace motet {

// Begins or ends a drain, and does not wait for the moves. Errors: TOO_LARGE, CLOSED.
Status set_drained(Cluster &cluster, Logger &log, bool drained);

// Returns the uids of the members that an operator has drained. They may still run some actors.
std::set<uint64_t> drained_members(Cluster &cluster);

// Returns how many partitions and singletons still have to move. Errors: INVALID_STATE (this node is not drained, or
// all that is left has no other host).
Result<size_t> drain_status(Cluster &cluster, System &system);

}  // namespace motet
