// The property "remote", and the strategy that creates an actor on the node that it names.
// Knows: the address of that node. Must never know: how the actor is created there; that is RemoteDeployment.
#pragma once

#include "core/local/actor/spawn/modules.h"
#include "core/local/message/address.h"

namespace motet {

extern const Module kRemoteModule;

// Sets the node on which actors of these props are created.
void place_on(Props &props, Address node);

// Checks that the props have no property that would be ignored if the actor runs on another node. Errors: BAD_VALUE.
Status check_for_other_node(const Props &props);

// Returns that node; nullptr if none is set.
const Address *node_of(const Props &props);

}  // namespace motet
