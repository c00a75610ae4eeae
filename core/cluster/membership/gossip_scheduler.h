// GossipScheduler decides when this node sends its delta, the recent changes, and to which members. These are the
// members that lag behind, and those that others may have forgotten.
#pragma once

#include "core/cluster/membership/gossip.h"
#include "core/cluster/membership/local_node.h"

namespace motet {

class GossipScheduler {
  public:
    explicit GossipScheduler(LocalNode &node) : node_(node) {}

    // Sends the delta to a few members, if a round is due.
    void run(Now now);
    // Makes the next round urgent. Returns when it is due.
    Nanos hurry(Now now);

    // Sends the delta at once: to some random members, to given ones, or to one that is unreachable.
    void send_to_some(size_t most);
    void send_to_all() { send_to_some(SIZE_MAX); }
    void send_to(const std::vector<uint64_t> &members);
    void send_to_unreachable();

    // Merges the gossip of another member, and replies.
    void receive(Now now, const Packet &packet, const Address &from, const Gossip &gossip);

  private:
    Body make_delta() const { return compose_gossip(node_.state(), node_.cluster()); }
    void send(uint64_t uid, const Body &delta);
    void send_to_unreachable(const Body &delta);
    double share_of_round(size_t few) const;

    static constexpr Nanos kUrgency = 4;  // how much faster urgent rounds are
    // Differences are repaired at a limited rate, as each costs several full packets: one request per gossip interval,
    // and a few replies.
    static constexpr size_t kMaxDifferencesTold = 4;

    LocalNode &node_;
    Nanos last_round_ = 0;
    Nanos next_idle_round_ = 0;
    bool urgent_ = false;  // the next round is urgent
    Nanos next_request_ = 0;
    size_t differences_sent_ = 0;
};

}  // namespace motet
