// AvailableMembers follows the events of a cluster, and keeps the members that others can send work to: they are up and
// reachable.
#pragma once

#include <set>

#include "core/cluster/state/available_nodes.h"
#include "core/cluster/state/events.h"

namespace motet {

class AvailableMembers {
  public:
    // Returns whether the nodes have changed.
    bool update(const ClusterEvent &event);

    // Returns their instances.
    AvailableNodes::Nodes nodes() const;

  private:
    std::set<uint64_t> unreachable_;
    AvailableNodes::Nodes nodes_;
};

}  // namespace motet
