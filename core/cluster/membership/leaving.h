// Leaving takes members out of the cluster in good order: others on request, and this node at its end.
#pragma once

#include "core/cluster/membership/gossip_scheduler.h"
#include "core/cluster/membership/takeover.h"

namespace motet {

class Leaving {
  public:
    Leaving(LocalNode &node, GossipScheduler &gossip, Takeover &takeover)
        : node_(node), gossip_(gossip), takeover_(takeover) {}

    // A member becomes Leaving as soon as all others have shown that they are here.
    void request(Now now, uint64_t uid);
    // Makes the requested members Leaving, if that is possible now. Call it often.
    void run(Now now);
    void on_leave_notice(Now now, const Packet &packet, const LeaveNotice &notice);

    // Ends the vote of this node once it is Leaving, and asks for the end of its work once it is Exiting. REQUIRES:
    // this node is a member.
    void follow_own_status(Now now);
    // Ends the membership of this node at its own request.
    void confirm_exit(Now now);
    // Ends the membership of this node, and notifies the others.
    void end(bool downed);

    // Ends the membership without a notice, because the instance goes on as another member.
    void step_down();

    // Whether this node has been asked to leave.
    bool is_requested() const { return requested_.contains(node_.self().uid); }

    // Sets whether this node now does work that no two nodes may do at once. If it still does at the end, others wait
    // until its quorum lease has expired.
    void set_acts(bool acts) { acts_ = acts; }

  private:
    void mark_leaving(Now now, uint64_t uid, bool by_itself);
    void send_leave_notice();

    static constexpr size_t kLeaveFanout = 16;  // the members that this node itself notifies of its end

    LocalNode &node_;
    GossipScheduler &gossip_;
    Takeover &takeover_;
    std::set<uint64_t> requested_;
    bool exiting_ = false;  // and has asked for the end of the work
    bool acts_ = false;
};

}  // namespace motet
