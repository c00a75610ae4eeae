// Metrics returns the metrics of a node in the text format of Prometheus, version 0.0.4.
// Knows: the source of each number. Must never know: its readers.
#pragma once

#include <string>

#include "core/cluster/driver/cluster.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remoting.h"

namespace motet {

// cluster, remoting: nullptr if the node has none. peers: all other known nodes.
std::string metrics_text(System &system, const Ptr<Cluster> &cluster, const Ptr<Remoting> &remoting,
                         const std::vector<PeerReport> &peers);

}  // namespace motet
