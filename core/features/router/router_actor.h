// The actor of a router executes the messages that manage it, and supervises the routees of a pool. Its handler runs on
// a separate dispatcher, so a pool can grow while all of its routees are busy.
#pragma once

#include <memory>

#include "core/features/router/cluster_routees.h"
#include "core/features/router/pool_reconciler.h"
#include "core/local/actor/props.h"

namespace motet {

// pool: nullptr for a group. cluster: only for a group in a cluster.
std::unique_ptr<Behavior> make_router_actor(Cell &self, std::shared_ptr<PoolReconciler> pool,
                                            std::shared_ptr<ClusterRoutees> cluster);

}  // namespace motet
