// Partitions are a fixed number of actors that share work by the keys of messages. Each runs on one member. They are
// distributed evenly, and move when members join or leave.
//
// A router on each node sends a message to that node's proxy for the partition of its key.
#pragma once

#include "core/sharding/partition/partition_host.h"
#include "core/sharding/partition/starter.h"

namespace motet {

// Creates the proxies of this node for the partitions of some props, below parent. Errors: those of Spawner::create().
Result<Ptr<Cell>> spawn_partitions(Ptr<PartitionHost> all, Ptr<Cluster> cluster, const Ptr<Allocator> &allocator,
                                   Cell &parent, const Props &of, const std::shared_ptr<const Starter> &starter,
                                   ActorName name);

}  // namespace motet
