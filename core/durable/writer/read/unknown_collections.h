// A key must not run on a release that lacks one of the collections in which it has rows. So if the store knows such a
// collection of a class, each load of a state is followed by a look at its table.
#pragma once

#include <functional>

#include "core/durable/step/durable_actor.h"

namespace motet::durable {

// Returns the tables of the collections that other hosts of its class have had, and that an actor may not ignore.
std::vector<store::TableRef> unknown_tables_of(DurableActor &actor);

// Calls `then` on the writer's thread with the name of a collection in which the actor has a row, or with an empty
// text. It is not called if the actor has lost its load meanwhile.
void find_unknown_rows(DurableActor &actor, std::vector<store::TableRef> tables,
                       const std::function<void(std::string)> &then);

}  // namespace motet::durable
