// Membership is one node's part in the cluster, as a pure machine: packets, timers and commands go in, effects come
// out. It passes each input to the part that handles it, and then works out what follows from the new state.
// Knows: its parts, and their order. Must never know: threads, clocks, sockets, actors; it receives its randomness.
#pragma once

#include <span>

#include "core/cluster/membership/dead_members.h"
#include "core/cluster/membership/event_reporter.h"
#include "core/cluster/membership/joining.h"
#include "core/cluster/membership/leader_actions.h"
#include "core/cluster/membership/leaving.h"
#include "core/cluster/membership/reachability_window.h"
#include "core/cluster/membership/succession.h"
#include "core/cluster/membership/suspicions.h"
#include "core/cluster/membership/table_actions.h"

namespace motet {

class Membership {
  public:
    // settings have been checked. versions: of members, see State.
    Membership(UniqueAddress self, ClusterSettings settings, Random random,
               std::shared_ptr<MemberVersions> versions = std::make_shared<MemberVersions>());

    Membership(Successor next, Random random);

    Succession &succession() { return succession_; }

    // Begins to join the table of members or the seeds, if there are any.
    void start(Now now);

    // from: the address from which the packet comes, according to the transport.
    void on_packet(Now now, const Address &from, std::span<const uint8_t> bytes);
    void on_timer(Now now);
    // Returns when on_timer() must be called next.
    Nanos next_deadline() const;
    std::vector<Effect> take_effects() { return node_.take_effects(); }

    // Records that something other than a packet of the cluster arrived from a member at that time.
    void on_traffic(uint64_t uid, Nanos at) { suspicions_.on_traffic(uid, at); }
    // The result of RunRound.
    void on_round(Now now, Result<TableContent> result);
    // Whether a node may join, after VetJoiner.
    void on_vetted(Now now, const VetJoiner &request, const Status &decision);
    // A node has permanently refused the transport's connection: it has another system name or protocol version, or
    // this instance is quarantined there. UNREACHABLE: the connection broke or was refused, perhaps by a firewall.
    void on_refused(Now now, const Address &by, Code code, const std::string &reason, Reason detail = Reason::none);

    // Begins to join through seeds, as start() does. Errors: INVALID_STATE (a member already, or has ended),
    // BAD_ADDRESS (none, or not of this system).
    Status join(Now now, const std::vector<Address> &seeds);
    // The nodes that the discovery has found. This node has its own address, if it is among them.
    void discovered(Now now, std::vector<Address> addresses) { joining_.on_discovered(now, std::move(addresses)); }

    // Errors: INVALID_STATE (not a member), NOT_FOUND. A member becomes Leaving when all others have shown that they
    // are here.
    Status leave(Now now, const Address &address);
    Status down(Now now, const Address &address);  // see DowningActions::declare_down_by_hand()
    // See DeadMembers::confirm().
    Status confirm_dead(Now now, const UniqueAddress &instance);
    // All members that are Up prepare for the end of the whole cluster. Errors: INVALID_STATE.
    Status prepare_for_shutdown(Now now);
    // Ends the membership, because this node has finished its work as a member or has no more time for it. If it is not
    // Exiting yet, it notifies the others that it leaves.
    void confirm_exit(Now now);

    // Whether this node is not a member, and there is no node left that it could ask now.
    bool refused() const { return !node_.own() && joining_.is_stuck(); }

    // For users: the result of the events so far.
    ClusterSnapshot snapshot(Now now) const;
    // How strongly this node suspects a member that it monitors; 0 for others.
    double phi(uint64_t uid, Now now) const { return suspicions_.phi(uid, now); }
    // Returns why this member should not receive work: it may not act, or it does not reach most members while others
    // do. Empty: there is no reason.
    std::string hindrance(Now now) const;

    // The quorum lease: whether this node may do work that no two nodes may do at once.
    const QuorumLease &quorum_lease() const { return takeover_.quorum_lease(); }
    // Begins an epoch without a removal. It spreads with the next gossip.
    void raise_epoch(uint64_t epoch) { node_.state().raise_epoch(epoch); }
    // Sets whether this node does such work now. If it still does when its membership ends, the others wait until its
    // quorum lease has expired.
    void set_acts(bool acts) { leaving_.set_acts(acts); }
    // Returns how long this node must wait until it may continue the work of a removed member; 0: it may now, if its
    // quorum lease is valid. Errors: INVALID_STATE (that is still a member, or this node is not one), NOT_FOUND.
    Result<Nanos> takeover_wait(Now now, uint64_t uid) const;
    // See Takeover.
    Nanos exclusive_wait(Now now) const { return takeover_.exclusive_wait(now); }

    // See OwnEntry.
    Status set_data(Now now, const std::string &key, std::optional<std::string> value);
    Status update_reserved_data(Now now, const std::string &key, const DataUpdate &update);

    // For higher modules and checkers.
    const State &state() const { return node_.state(); }

    const Id128 &cluster() const { return node_.cluster(); }
    const UniqueAddress &self() const { return node_.self(); }
    bool ended() const { return node_.ended(); }
    const ClusterSettings &settings() const { return node_.settings(); }
    View view() const { return node_.view(); }
    const IgnoredPackets &ignored() const { return node_.ignored(); }

  private:
    void notice_stop(Now now);
    bool check_sender(Now now, const Packet &packet, const Address &from);
    void pass_on(Now now, const Packet &packet, const Address &from);
    void run_parts(Now now);
    void settle(Now now);

    // Each part uses only parts above it.
    LocalNode node_;
    GossipScheduler gossip_;
    Suspicions suspicions_;
    ReachabilityWindow reachability_;
    EventReporter events_;
    OwnEntry own_entry_;
    Takeover takeover_;
    DowningActions downing_;
    DeadMembers dead_;
    LeaderActions leader_;
    Leaving leaving_;
    Seeds seeds_;
    Admission admission_;
    ClusterMerge merge_;
    Joining joining_;
    TableActions table_;
    Succession succession_;

    bool started_ = false;
    Id128 settled_;  // the fingerprint of the last state whose consequences settle() has worked out
    Nanos next_tick_ = 0;
    Nanos next_heartbeat_ = 0;
    Nanos noticed_stop_ = INT64_MIN / 2;  // when this node last found that it had been stopped
};

}  // namespace motet
