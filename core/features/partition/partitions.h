// Partitions are a fixed number of actors that share work by the keys of messages. Each runs on one member. They are
// distributed evenly, and move when members join or leave.
//
// A router on each node sends a message to the node's part of the partition of its key.
#pragma once

#include "core/features/partition/singletons.h"
#include "core/features/partition/starter.h"

namespace motet {

// Creates the parts of this node in the partitions of some props, below parent. Errors: those of Spawner::create().
Result<Ptr<Cell>> spawn_partitions(Ptr<Singletons> all, Ptr<Cluster> cluster, const Ptr<Allocator> &allocator,
                                   Cell &parent, const Props &of, const std::shared_ptr<const Starter> &starter,
                                   ActorName name);

}  // namespace motet
