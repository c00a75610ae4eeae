// The cluster decides which nodes exist, and remoting applies this. A node that loses its membership shuts down.
// Knows: the cluster's hooks, remoting, the shutdown. Must never know: the protocol of the cluster.
#pragma once

#include "core/cluster/driver/cluster.h"
#include "core/local/shutdown/coordinated_shutdown.h"
#include "core/remote/peer/remoting.h"

namespace motet {

// when_downed: whether the node also shuts down if it is declared down.
ClusterHooks make_cluster_hooks(const Ptr<Remoting> &remoting, const Ptr<CoordinatedShutdown> &shutdown,
                                bool when_downed);

}  // namespace motet
