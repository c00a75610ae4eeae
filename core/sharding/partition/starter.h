// Starter creates the actor of a singleton or partition, each time that it comes to this node.
#pragma once

#include "core/durable/step/layout.h"
#include "core/sharding/partition/entity_route.h"
#include "core/sharding/placement/allocator.h"
#include "core/sharding/placement/partition_settings.h"

namespace motet {

struct Starter {
    PartitionSettings settings;
    Ptr<const Props> actor;                         // the singleton, each partition, or each entity
    std::shared_ptr<const durable::Layout> layout;  // nullptr unless that is durable
    Ptr<EntityRoute> route;                         // nullptr unless they are entities
    int64_t most_waiting = 0;                       // messages for one partition, while no node runs it
    Nanos grace_period = 0;                         // the setting

    // Errors: those of Spawner::spawn_from().
    Result<Ptr<Cell>> start(Cell &parent, const Ptr<LocalPartition> &local, ActorName name) const;
};

std::shared_ptr<const Starter> make_starter(System &system, const PartitionSettings &settings, Ptr<const Props> actor,
                                            const Ptr<Cluster> &cluster, const Ptr<Allocator> &allocator,
                                            Ptr<EntityRoute> route);

}  // namespace motet
