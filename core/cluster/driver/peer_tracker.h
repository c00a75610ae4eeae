// PeerTracker follows a membership, and keeps the MemberPeers of its node.
#pragma once

#include "core/cluster/membership/membership.h"
#include "core/cluster/state/available_nodes.h"

namespace motet {

class PeerTracker {
  public:
    explicit PeerTracker(const Membership &machine) : machine_(machine) {}

    void on_event(const ClusterEvent &event);

    // Call it after the events of each input. Returns whether the peers have changed since the last call.
    bool update();

    // This instance continues as another member. Until that is up, all others count as unreachable, because they have
    // forgotten this node.
    void begin_again();
    bool is_away() const { return is_away_ && standing_ == Standing::joining; }

    MemberPeers peers() const;

  private:
    const Membership &machine_;
    Standing standing_ = Standing::alone;
    std::map<UniqueAddress, MemberStatus> members_;  // the others, until they leave
    std::set<uint64_t> unreachable_;
    bool is_admitted_ = false;
    bool is_away_ = false;
    bool has_ended_ = false;
    bool has_changed_ = false;
};

}  // namespace motet
