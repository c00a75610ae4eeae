// EventReporter reports to users what has changed in the cluster.
#pragma once

#include "core/cluster/membership/flap_damping.h"
#include "core/cluster/membership/local_node.h"
#include "core/cluster/state/events.h"

namespace motet {

class EventReporter {
  public:
    explicit EventReporter(LocalNode &node) : node_(node), damping_(node.settings().flap_damping) {}

    // Emits the events since the last call. Returns whether this node has become Up.
    bool report(Now now);
    // Whether report() must be called again without a new state.
    bool holds_back() const { return damping_.holding(); }

    // Reports which members keep the cluster from converging. Call it often.
    void report_convergence(Now now);

    ClusterSnapshot snapshot() const { return events_.snapshot(); }

  private:
    std::set<uint64_t> damp(Now now);

    LocalNode &node_;
    FlapDamping damping_;
    EventSource events_;
    ConvergenceWatch convergence_;
};

}  // namespace motet
