// EntityParent is the actor that runs one partition of entities. Its children are their instances: the first message
// for a key creates one, and it stops after some time without messages.
#pragma once

#include "core/local/actor/entity_ref.h"
#include "core/local/actor/props.h"
#include "core/sharding/placement/allocator.h"

namespace motet {

// Why a message that was sent to one of the actors of a host is refused.
inline constexpr const char *kNeedsEntity = "it names no entity: get the reference of one from the system, by the name "
                                            "of the entities and its key, and send to that";

// Returns props of the actor that creates the entities and forwards messages to them. entity: the props of each entity.
// most_waiting: the largest number of messages that wait for the end of entities.
Ptr<const Props> entity_parent_props(const PartitionSettings &settings, Ptr<EntityGroup> group,
                                     Ptr<LocalPartition> local, Ptr<const Props> entity, int64_t most_waiting,
                                     Nanos grace_period);

}  // namespace motet
