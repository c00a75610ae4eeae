// Takeover decides when a node may continue the work of another one. It uses the quorum lease: that of a removed
// member expires after a known time.
#pragma once

#include "core/cluster/downing/quorum_lease.h"
#include "core/cluster/membership/local_node.h"

namespace motet {

class Takeover {
  public:
    explicit Takeover(LocalNode &node)
        : node_(node),
          quorum_lease_(node.settings().quorum_lease, node.settings().downing, node.settings().soonest_decision()) {}

    const QuorumLease &quorum_lease() const { return quorum_lease_; }
    // Renews this node's quorum lease. Call it often.
    void renew_quorum_lease(Now now);
    void on_quorum_lease_request(Now now, const Packet &packet, const QuorumLeaseRequest &request);
    void on_quorum_lease_reply(Now now, const Packet &packet, const QuorumLeaseReply &reply);
    void close_quorum_lease() { quorum_lease_.close(); }

    // Whether this node reaches too few members for any of them to act. A node that joins does not know that.
    bool is_cut_off(Now now) const;

    // Whether a quorum was with this node so recently that no other side of a split can have decided anything.
    bool is_up_to_date(Now now) const;

    // Marks the removed members whose quorum leases have expired, so that no node that joins later waits for them. Call
    // it often.
    void mark_expired(Now now);

    // Returns how long this node must wait until it may continue the work of a removed member. Errors: INVALID_STATE
    // (it is still a member), NOT_FOUND.
    Result<Nanos> wait_for(Now now, uint64_t uid) const;

    // Returns the members that were removed too recently. These are the only ones that a joining node has to wait for.
    std::vector<uint64_t> may_still_act(Now now) const;

    // Returns how long this node must wait until it may begin work that no two nodes may do at once; 0: it may now.
    // Then no removed member can still act, and all other members that can are known here. Ask again after a wait.
    // REQUIRES: this node is a member.
    Nanos exclusive_wait(Now now) const;

  private:
    bool knows_older_nodes() const;
    Nanos wait_for(Now now, const Member &removed, const Removal &removal) const;

    LocalNode &node_;
    QuorumLease quorum_lease_;
};

}  // namespace motet
