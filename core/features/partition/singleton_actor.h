// The part of one node in a singleton or partition. On the member that must run it, this actor creates and supervises
// the actor itself, as its child "singleton". On other nodes, it forwards messages to that actor. Messages wait while
// it does not know one.
#pragma once

#include "core/features/partition/singletons.h"
#include "core/features/partition/starter.h"
#include "core/local/actor/props.h"

namespace motet {

// maker: its Props::for_maker() are the props of this part.
Ptr<const Props> singleton_props(Ptr<Singletons> all, Ptr<Cluster> cluster, Ptr<LocalPartition> local,
                                 const Props &maker, std::shared_ptr<const Starter> starter);

// Subscribes an actor to all events after which an assignment can be another one.
void subscribe_to_changes(Context &context);

}  // namespace motet
