// Joining brings this node into a cluster: it asks the seeds for one, asks to be admitted, or founds one.
#pragma once

#include "core/cluster/membership/admission.h"
#include "core/cluster/membership/cluster_merge.h"
#include "core/cluster/membership/join.h"
#include "core/cluster/membership/own_entry.h"

namespace motet {

class Joining {
  public:
    Joining(LocalNode &node, const OwnEntry &own_entry, const Takeover &takeover, Seeds &seeds, Admission &admission,
            ClusterMerge &merge)
        : node_(node), own_entry_(own_entry), takeover_(takeover), seeds_(seeds), admission_(admission), merge_(merge),
          process_(node.settings().join) {}

    // Begins with the seeds of the configuration, or with the discovery.
    void start(Now now);
    // Errors: as Membership::join().
    Status join(Now now, const std::vector<Address> &seeds);
    void on_discovered(Now now, std::vector<Address> addresses);
    void cancel() { process_.cancel(); }

    // Does what is due. Call it often.
    void run(Now now);

    void on_hello(Now now, const Packet &packet, const Address &from, const Hello &hello);
    void on_offer(Now now, const Address &from, const Offer &offer);
    // Whether gossip admits this node. REQUIRES: it is not a member.
    bool check_welcome(Now now, const Packet &packet, const Address &from, const Gossip &gossip);
    // A packet has arrived for an earlier instance of this node: its sender may be a member of the cluster.
    void on_packet_for_previous_instance(Now now, const Address &from) { process_.remembered(from, now); }
    // Returns whether the membership of this node must end.
    bool on_refusal(Now now, const Packet &packet, const Address &from, const Refusal &refusal);
    void on_refused(Now now, const Address &by, Code code, const std::string &reason);
    void on_link_lost(Now now, const Address &to, const std::string &reason) { process_.unreachable(to, reason, now); }

    // Whether this node does not join now, or all that it could ask have refused it.
    bool is_stuck() const { return process_.refused_by_all() || !process_.active(); }
    // Returns which nodes were asked, and what each has replied. Empty: this node does not join now.
    std::string situation() const { return process_.active() ? process_.situation() : ""; }

  private:
    void found_cluster(Now now);
    Join request() const;

    LocalNode &node_;
    const OwnEntry &own_entry_;
    const Takeover &takeover_;
    Seeds &seeds_;
    Admission &admission_;
    ClusterMerge &merge_;
    JoinProcess process_;
    LogRestraint refusals_logged_{5, 600 * kSecond};
};

}  // namespace motet
