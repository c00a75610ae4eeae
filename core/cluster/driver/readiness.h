// Readiness follows whether this node has become a working member, or why it never will. Cluster::wait_up() waits for
// it.
// Knows: the effects that concern this node. Must never know: locks, the callers that wait.
#pragma once

#include <optional>

#include "core/cluster/membership/membership.h"

namespace motet {

class Readiness {
  public:
    explicit Readiness(const Membership &machine) : machine_(machine) {}

    // Call it for each effect of the machine, before that is carried out.
    void on_effect(const Effect &effect);
    // The node begins another attempt to join.
    void on_join() { refusal_ = {}; }

    // The node continues as another member.
    void begin_again() {
        up_at_.reset();
        ready_ = false;
    }

    // Returns true once: when this node has just become ready. holds_lease: it has its quorum lease, and its extensions
    // are ready.
    bool update(Nanos now, bool holds_lease);

    // Returns the result of a wait for this node; nothing while it is open. closed: the cluster was stopped.
    std::optional<Status> outcome(bool closed) const;

  private:
    const Membership &machine_;
    std::optional<Nanos> up_at_;  // since when this node is Up
    bool ready_ = false;
    Status refusal_;  // why this node was not admitted
};

}  // namespace motet
