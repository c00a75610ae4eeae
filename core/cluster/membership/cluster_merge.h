// ClusterMerge unites clusters that have met: two that were founded apart, or two sides of one that have removed each
// other.
//
// The oldest member of each side represents it. When the two have found each other, the older side announces that it
// stays, and the younger side declares itself down. The older side is the one founded earlier, or else the one with the
// older member. The nodes of the younger side join the older one when they are started again. A side that has recently
// announced that it stays does not yield: its oldest member may have just left, and one side must survive.
//
// A cluster that has never started has nothing to lose. It always yields, and also ends if its seeds do not join it.
#pragma once

#include "core/cluster/membership/downing_actions.h"
#include "core/cluster/membership/seeds.h"

namespace motet {

std::string describe_other_cluster(const Id128 &cluster);

class ClusterMerge {
  public:
    ClusterMerge(LocalNode &node, const Takeover &takeover, const Seeds &seeds, DowningActions &downing)
        : node_(node), takeover_(takeover), seeds_(seeds), downing_(downing) {}

    // Call it often. REQUIRES: this node is a member.
    void run(Now now);

    // Handles a packet with which a node of another cluster contacts this node.
    void on_foreign_hello(Now now, const Packet &packet, const Address &from, const Hello &hello);
    // The same for a node that has the identity of this cluster, but is not known here.
    void on_hello_of_stranger(Now now, const Packet &packet, const Address &from, const Hello &hello);
    // Returns whether gossip may be merged. It must come from a member of this cluster that is not Down; any other
    // sender is notified of its status here. REQUIRES: this node is a member.
    bool check_gossip(Now now, const Packet &packet, const Address &from, const Gossip &gossip);
    void on_merge_request(Now now, const Packet &packet, const Address &from, const MergeRequest &theirs);

  private:
    bool may_hide_own_removal(Now now, const Member &sender, const Gossip &gossip) const;
    std::optional<MergeRequest> own_request() const;
    void end_all(Now now, const std::string &why);
    void send_request(const Packet &packet, const Address &from);

    LocalNode &node_;
    const Takeover &takeover_;
    const Seeds &seeds_;
    DowningActions &downing_;
    std::optional<Nanos> lacks_seeds_since_;
    std::optional<Nanos> announced_at_;  // when this side last announced that it stays
};

}  // namespace motet
