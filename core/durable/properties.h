// The properties of durable actors and of those that serve tasks, and the strategy that spawns a plain one.
// Knows: the properties and their valid combinations. Must never know: members.
#pragma once

#include "core/durable/step/layout.h"
#include "core/local/actor/spawn/modules.h"

namespace motet::durable {

extern const Module kDurableModule;

// Returns nullptr unless the props describe a durable actor.
const Durability *find_durability(const Props &props);

bool serves_tasks(const Props &props);

// Declares that this node runs the class of these props, if they have one; see contract::Hosting. Returns
// store::Release::names, or 0 if they are not durable. open: see the property entities.open-to-clients.
int64_t declare_host(System &system, const Props &props, const std::string &spawned_as, bool replaces,
                     const std::vector<std::string> &open = {});

// Checks durable props and their place, and opens the store if this node can run the actors. Errors: BAD_VALUE,
// BAD_NAME, and those of Durables::open().
Status prepare_spawn(const Cell &parent, const Props &props, const ActorName &name, bool can_run, bool has_entities);

// Returns the props for the actors of a partition that starts on this node.
Ptr<Props> props_for(System &system, const Props &props, const std::shared_ptr<ClaimGroup> &partition);

}  // namespace motet::durable
