// DeadMembers handles members that have certainly ended. A proof marks the member as dead. It is declared down without
// a vote as soon as all living members have seen the mark. See docs/internals/split-brain-resolver.md.
// Knows: which members are marked. Must never know: how a proof was found, the strategy of downing.
#pragma once

#include "core/cluster/membership/downing_actions.h"
#include "core/cluster/membership/takeover.h"

namespace motet {

class DeadMembers {
  public:
    DeadMembers(LocalNode &node, GossipScheduler &gossip, Takeover &takeover, DowningActions &downing)
        : node_(node), gossip_(gossip), takeover_(takeover), downing_(downing) {}

    // The process of an instance has ended. uid 0: of the member at that address. Errors: INVALID_STATE (this node is
    // not a member), INVALID (it is this node), NOT_FOUND.
    Status confirm(Now now, const UniqueAddress &instance);

    // Takes note of the marks in the state, and declares the marked members down if that is safe now. Call it after
    // every input. REQUIRES: this node is a member.
    void update(Now now);

  private:
    void mark(Now now, Member member, const char *proof);
    void follow_changes(Now now);
    bool is_next_instance_of(const Member &member) const;
    bool decides() const;

    LocalNode &node_;
    GossipScheduler &gossip_;
    Takeover &takeover_;
    DowningActions &downing_;
    uint64_t followed_ = 0;      // the number of the last change that follow_changes() has seen
    std::set<uint64_t> marked_;  // until they are removed
};

}  // namespace motet
