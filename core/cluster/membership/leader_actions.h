// LeaderActions move the members on while this node is the leader: from Joining to Up, from Leaving to removed.
#pragma once

#include "core/cluster/membership/takeover.h"

namespace motet {

class LeaderActions {
  public:
    LeaderActions(LocalNode &node, const Takeover &takeover) : node_(node), takeover_(takeover) {}

    // Does the actions that are due. Call it often. REQUIRES: this node is a member. silent: see DowningActions.
    // lacks_seeds: see Seeds::lack_majority(); then no member becomes Up or WeaklyUp.
    void run(Now now, const std::set<uint64_t> &silent, bool lacks_seeds = false);

  private:
    std::vector<Member> next_actions(Now now, const std::set<uint64_t> &silent);
    bool has_just_risen(Now now);

    LocalNode &node_;
    const Takeover &takeover_;
    Nanos next_run_ = 0;
    std::optional<Nanos> risen_at_;       // when this node became Up; kept until all have seen that
    std::optional<Nanos> blocked_since_;  // by unreachable members
};

}  // namespace motet
