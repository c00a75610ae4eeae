// EventReporter reports to users what has changed in the cluster.
#pragma once

#include "core/cluster/membership/flap_damping.h"
#include "core/cluster/membership/local_node.h"
#include "core/cluster/state/events.h"

namespace motet {

class EventReporter {
  public:
    // events: those that were reported for the earlier members of this instance.
    explicit EventReporter(LocalNode &node, EventSource events = {})
        : node_(node), damping_(node.settings().flap_damping), events_(std::move(events)) {}

    // Reports the removal of this member, and returns the events for the next one.
    EventSource hand_over();

    // Emits the events since the last call. Returns whether this node has become Up.
    bool report(Now now);
    // Whether report() must be called again without a new state.
    bool holds_back() const { return damping_.holding() || events_.has_earlier_members(); }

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
