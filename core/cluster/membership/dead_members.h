// DeadMembers handles members that have certainly ended, and earlier instances of this node. A proof declares the
// member down and marks it as dead. Its next instance becomes its successor, if it cannot have voted against this node.
// See docs/internals/split-brain-resolver.md.
#pragma once

#include "core/cluster/membership/gossip_scheduler.h"
#include "core/cluster/membership/takeover.h"

namespace motet {

class DeadMembers {
  public:
    DeadMembers(LocalNode &node, GossipScheduler &gossip, Takeover &takeover)
        : node_(node), gossip_(gossip), takeover_(takeover) {}

    // The process of an instance has ended. uid 0: of the member at that address. Errors: INVALID_STATE (this node is
    // not a member), INVALID (it is this node), NOT_FOUND.
    Status confirm(Now now, const UniqueAddress &instance);

    // Declares earlier instances of this node down, takes note of the marks in the state, and names the successors of
    // the marked members if that is safe now. Call it after every input. REQUIRES: this node is a member.
    void update(Now now);

  private:
    // proof: of its death; nullptr: there is none.
    void declare_down(Now now, Member member, const char *proof);
    bool address_proves_the_end_of(const Member &member) const;

    LocalNode &node_;
    GossipScheduler &gossip_;
    Takeover &takeover_;
    uint64_t followed_ = 0;      // the number of the last change that update() has seen
    std::set<uint64_t> marked_;  // until they are removed
};

}  // namespace motet
