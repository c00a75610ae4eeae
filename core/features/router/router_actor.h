// The actor of a router creates and supervises the routees of a pool, handles the end of routees, and executes the
// messages that manage a router. Its handler runs on a separate dispatcher, so a pool can grow while all of its routees
// are busy.
#pragma once

#include <functional>
#include <memory>

#include "core/features/router/cluster_routees.h"
#include "core/features/router/router.h"
#include "core/local/actor/event_stream.h"
#include "core/local/actor/props.h"

namespace motet {

// Creates a routee of a pool, on this node or another one.
using RouteeFactory = std::function<Result<Routee>(Cell &router)>;

// Creates routees of a pool, and adds them. After an error, the created ones remain.
Status grow(Cell &self, Router &router, const RouteeFactory &make_routee, int64_t count);

// make_routee: for a pool. cluster: for a router whose routees are on the members of a cluster.
std::unique_ptr<Behavior> make_router_actor(Cell &self, const RouterSettings &settings, RouteeFactory make_routee,
                                            std::shared_ptr<ClusterRoutees> cluster);

}  // namespace motet
