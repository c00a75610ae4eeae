#include "core/cluster/membership/membership.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/cluster/membership/gossip.h"

namespace motet {

using Ignored = IgnoredPackets::Reason;

Membership::Membership(UniqueAddress self, ClusterSettings settings, Random random,
                       std::shared_ptr<MemberVersions> versions)
    : Membership(Successor{std::move(self), std::move(settings), std::move(versions)}, random) {}

Membership::Membership(Successor next, Random random)
    : node_(std::move(next.self), std::move(next.settings), random, std::move(next.versions), next.rejoin),
      gossip_(node_), suspicions_(node_, gossip_), reachability_(node_, suspicions_),
      events_(node_, std::move(next.events)), own_entry_(node_), takeover_(node_), downing_(node_, gossip_),
      dead_(node_, gossip_, takeover_), leader_(node_, takeover_), leaving_(node_, gossip_, takeover_),
      seeds_(node_, takeover_), admission_(node_, takeover_), merge_(node_, takeover_, seeds_, downing_),
      joining_(node_, own_entry_, takeover_, seeds_, admission_, merge_),
      table_(node_, own_entry_, takeover_, admission_), succession_(node_, events_, own_entry_, leaving_, table_) {}

void Membership::start(Now now) {
    started_ = true;
    next_tick_ = now.mono;
    const auto interval = static_cast<uint64_t>(settings().monitor.interval);
    next_heartbeat_ = now.mono + static_cast<Nanos>(node_.random().below(interval));
    joining_.start(now);
}

Nanos Membership::next_deadline() const {
    if (!started_ || ended()) {
        return INT64_MAX;
    }
    const Nanos next = node_.table() ? std::min(next_tick_, node_.table()->next_round()) : next_tick_;
    return node_.own() ? std::min({next, next_heartbeat_, suspicions_.next_update()}) : next;
}

// A node that was paused has missed the packets of others, and must not suspect them for that. It logs the pause once,
// even if hundreds of packets have waited for it.
void Membership::notice_stop(Now now) {
    // Not next_deadline(), because the next round is overdue after one that took long.
    const Nanos since = std::max(std::min({next_tick_, next_heartbeat_, suspicions_.next_update()}), noticed_stop_);
    if (node_.own() && !ended() && now.mono > since + settings().pause_guard) {
        noticed_stop_ = now.mono;
        node_.log(LogLevel::warning, "this node was stopped or starved for " +
                                         std::to_string((now.mono - since) / kMillisecond) +
                                         " ms: it suspects no other node for now");
        downing_.restart(suspicions_.restart(now));
        table_.restart();
    }
}

void Membership::on_packet(Now now, const Address &from, std::span<const uint8_t> bytes) {
    if (!started_ || ended()) {
        return;
    }
    notice_stop(now);
    const Result<Packet> packet = decode(bytes);
    if (!packet.ok()) {
        const Code code = packet.status().code();
        node_.ignore(now,
                     code == Code::TOO_LARGE          ? Ignored::oversized
                     : code == Code::VERSION_MISMATCH ? Ignored::unknown_kind
                                                      : Ignored::malformed,
                     from, packet.status().message());
        return;
    }
    const bool is_intercepted = node_.table() && table_.intercepts(now, packet.value(), from);
    if (is_intercepted && table_.is_banned()) {
        leaving_.end(true);
    } else if (!is_intercepted && check_sender(now, packet.value(), from)) {
        pass_on(now, packet.value(), from);
    }
    settle(now);
}

// Returns the cluster that the sender is a member of; zero: the packet does not contain it.
static Id128 cluster_of(const Body &body) {
    return std::visit(
        Overloaded{[](const Hello &hello) { return hello.cluster; }, [](const Offer &offer) { return offer.cluster; },
                   [](const Gossip &gossip) { return gossip.cluster; }, [](const auto &) { return Id128(); }},
        body);
}

// A member must send from its own address. Other nodes may only try to join, or find out their status here.
bool Membership::check_sender(Now now, const Packet &packet, const Address &from) {
    const Member *sender = state().find(packet.from);
    const bool known = sender && sender->node.address == from;
    if (sender && !known) {
        node_.ignore(now, Ignored::not_a_member, from, "it speaks for the member at " + sender->node.address.text());
        return false;
    }
    if (packet.to != 0 && packet.to != self().uid) {
        joining_.on_packet_for_previous_instance(now, from);
        node_.ignore(now, Ignored::not_for_us, from, "a packet for an earlier instance of this node");
        return false;
    }
    const PacketKind kind = kind_of(packet.body);
    const Id128 theirs = cluster_of(packet.body);
    if (known && !sender->gone() && !theirs.zero() && !(theirs == cluster())) {
        // It was admitted, but founded another cluster before the admission arrived. An instance has one cluster at
        // most.
        downing_.declare_down(now, {packet.from}, describe_other_cluster(theirs));
    } else if (known) {
        if (kind != PacketKind::hello) {  // its sender does not count this node as a member
            suspicions_.on_traffic(packet.from, now.mono);
        }
    } else if (is_for_members_only(kind)) {
        node_.ignore(now, Ignored::not_a_member, from, "it is not a member of this cluster, or not at that address");
        return false;
    }
    return true;
}

void Membership::pass_on(Now now, const Packet &packet, const Address &from) {
    std::visit(Overloaded{
                   [&](const Hello &hello) { joining_.on_hello(now, packet, from, hello); },
                   [&](const Offer &offer) { joining_.on_offer(now, from, offer); },
                   [&](const Join &join) { admission_.on_join(now, packet, from, join); },
                   [&](const Refusal &refusal) {
                       downing_.on_refused(from, refusal.code);
                       if (joining_.on_refusal(now, packet, from, refusal)) {
                           leaving_.end(true);
                       }
                   },
                   [&](const Gossip &gossip) {
                       if (node_.table() ? table_.check_gossip(now, packet, from, gossip)
                           : node_.own() ? merge_.check_gossip(now, packet, from, gossip)
                                         : joining_.check_welcome(now, packet, from, gossip)) {
                           gossip_.receive(now, packet, from, gossip);
                       }
                   },
                   [&](const Heartbeat &heartbeat) { suspicions_.on_heartbeat(now, packet, from, heartbeat); },
                   [&](const HeartbeatReply &reply) {
                       suspicions_.on_heartbeat_reply(now, packet, reply);
                       downing_.on_heartbeat_reply(packet, reply);
                   },
                   [&](const ProbeRequest &request) { suspicions_.on_probe_request(packet, request); },
                   [&](const LeaveNotice &notice) {
                       leaving_.on_leave_notice(now, packet, notice);
                       settled_ = {};  // the state may be the same, but the departed member no longer counts
                   },
                   [&](const QuorumLeaseRequest &request) { takeover_.on_quorum_lease_request(now, packet, request); },
                   [&](const QuorumLeaseReply &reply) { takeover_.on_quorum_lease_reply(now, packet, reply); },
                   [&](const MergeRequest &request) { merge_.on_merge_request(now, packet, from, request); },
               },
               packet.body);
}

void Membership::on_vetted(Now now, const VetJoiner &request, const Status &decision) {
    if (!ended() && node_.own()) {
        notice_stop(now);
        admission_.on_vetted(now, request, decision);
        settle(now);
    }
}

void Membership::on_round(Now now, Result<TableContent> result) {
    if (ended()) {
        return;
    }
    notice_stop(now);
    if (!table_.on_round(now, std::move(result))) {
        succession_.on_removed(now);
    }
    settle(now);
}

void Membership::on_timer(Now now) {
    if (!started_ || ended()) {
        return;
    }
    notice_stop(now);
    if (node_.table() && now.mono >= node_.table()->next_round()) {
        table_.begin_round(now);
    }
    const bool tick = now.mono >= next_tick_;
    if (tick) {
        next_tick_ = now.mono + std::min(settings().gossip_interval, settings().leader_interval);
        node_.table() ? table_.run(now) : joining_.run(now);
    }
    if (node_.own()) {
        suspicions_.update(now);
        settle(now);
    }
    if (tick && node_.own() && !ended()) {
        run_parts(now);
    }
    if (!ended() && now.mono >= next_heartbeat_) {
        next_heartbeat_ = now.mono + settings().monitor.interval;
        if (node_.own()) {  // a node that joins later must not seem to be late, see notice_stop()
            suspicions_.send_heartbeats(now);
        }
    }
    settle(now);
}

void Membership::run_parts(Now now) {
    leader_.run(now, downing_.silent(), seeds_.lack_majority());
    merge_.run(now);
    own_entry_.run(now);
    leaving_.run(now);
    if (!node_.table()) {
        const View found = reachability_.view();
        downing_.run(now, found,
                     !SplitBrainResolver::is_whole(found) && reachability_.misses_another(now, downing_.silent()));
    }
    gossip_.run(now);
    takeover_.renew_quorum_lease(now);
    if (!node_.table()) {
        takeover_.mark_expired(now);
        seeds_.find_lost_nodes(now);
    }
    node_.state().retire_tombstones(now.mono);
    events_.report_convergence(now);
}

// Works out the consequences of the state, until there are no more.
void Membership::settle(Now now) {
    if (!ended() && node_.own() && !node_.own()->gone() && !node_.own()->dead) {
        dead_.update(now);  // it also depends on the quorum lease
    }
    const bool holds_back = reachability_.holds_back() || events_.holds_back();
    if (ended() || (settled_ == state().fingerprint() && !holds_back && !state().members().empty())) {
        return;
    }
    const Member *own = node_.own();
    if (own ? own->gone() || own->dead : state().was_removed(self().uid)) {
        return succession_.on_removed(now);
    }
    if (!own) {
        return;
    }
    leaving_.follow_own_status(now);
    suspicions_.refute(now);
    own_entry_.publish(now);
    if (reachability_.update(now)) {
        next_tick_ = std::min(next_tick_, gossip_.hurry(now));
    }
    reachability_.publish(now, downing_.silent());
    node_.forget_departed();
    suspicions_.choose_subjects(now, reachability_.found());
    suspicions_.update_by(next_tick_);  // the monitored members may be different now
    settled_ = state().fingerprint();
    if (events_.report(now)) {
        next_tick_ = now.mono;  // this node is Up: it requests the quorum lease
    }
}

void Membership::on_refused(Now now, const Address &by, Code code, const std::string &reason, Reason detail) {
    if (code == Code::UNREACHABLE) {
        if (!node_.own() && !ended()) {
            node_.explain(now, "this node cannot reach " + by.text() + ": " + reason);
        }
        suspicions_.on_link_lost(now, by);
        joining_.on_link_lost(now, by, reason);
        return;
    }
    if (node_.table() && !ended() && !table_.on_refused(now, by, code, reason, detail)) {
        succession_.on_removed(now);
    }
    downing_.on_refused(by, code);
    joining_.on_refused(now, by, code, reason);
}

Status Membership::join(Now now, const std::vector<Address> &seeds) {
    if (node_.table()) {
        return Status(Code::INVALID_STATE, "this node joins by itself, through the table of members (cluster.url)");
    }
    Status status = joining_.join(now, seeds);
    next_tick_ = status.ok() ? now.mono : next_tick_;
    return status;
}

Status Membership::leave(Now now, const Address &address) {
    if (address == self().address && !node_.own() && !ended()) {
        joining_.cancel();
        leaving_.end(false);
        return {};
    }
    Result<uint64_t> uid = node_.find_living(address);
    if (!uid.ok()) {
        return std::move(uid.status());
    }
    leaving_.request(now, uid.value());
    settle(now);
    return {};
}

void Membership::confirm_exit(Now now) {
    if (!ended()) {
        joining_.cancel();
        leaving_.confirm_exit(now);
    }
}

Status Membership::down(Now now, const Address &address) {
    Status status = downing_.declare_down_by_hand(now, address);
    settle(now);
    return status;
}

Status Membership::confirm_dead(Now now, const UniqueAddress &instance) {
    Status status = dead_.confirm(now, instance);
    settle(now);
    return status;
}

Status Membership::prepare_for_shutdown(Now now) {
    if (ended() || !node_.own()) {
        return Status(Code::INVALID_STATE, "this node is not a member of a cluster");
    }
    std::vector<Member> up;
    for (const MemberRef &member : state().members()) {
        if (member->status == MemberStatus::up) {
            up.push_back(*member);
        }
    }
    for (Member &member : up) {
        member.status = MemberStatus::preparing_for_shutdown;
        node_.state().apply(member, now.mono);
    }
    gossip_.send_to_some(3);
    settle(now);
    return {};
}

ClusterSnapshot Membership::snapshot(Now now) const {
    ClusterSnapshot snapshot = events_.snapshot();
    snapshot.self = self();
    snapshot.cluster = cluster();
    snapshot.joining = node_.own() ? "" : node_.table() ? table_.situation() : joining_.situation();
    snapshot.seen = state().seen();
    snapshot.blockers = convergence_blockers(view());
    snapshot.local_health = suspicions_.health_score(now);
    snapshot.ignored = ignored().counts();
    snapshot.links = suspicions_.links();
    snapshot.other_cluster = ignored().other_cluster(now.mono);
    snapshot.table_failure = table_.failure();
    return snapshot;
}

static std::string describe_missing_members(const Members &members, const UpConditions &conditions) {
    const auto describe = [](size_t found, size_t wanted, const std::string &which, const std::string &setting) {
        return "the cluster has " + std::to_string(found) + " of the " + std::to_string(wanted) + " members" + which +
               " that " + setting + " requires before any is up";
    };
    for (const auto &[role, wanted] : conditions.min_members_by_role) {
        const auto has_role = [&role](const MemberRef &member) { return member->has_role(role); };
        if (const auto found = static_cast<size_t>(std::count_if(members.begin(), members.end(), has_role));
            found < wanted) {
            return describe(found, wanted, " with the role \"" + role + "\"", "cluster.role." + role + ".min-members");
        }
    }
    return members.size() < conditions.min_members
               ? describe(members.size(), conditions.min_members, "", "cluster.min-members")
               : "";
}

std::string Membership::hindrance(Now now) const {
    if (!ended() && node_.own() && node_.own()->status == MemberStatus::joining) {
        return describe_missing_members(state().members(), settings().up);
    }
    if (node_.table() && !ended() && !node_.own()) {
        return "the node is not a member yet: " + table_.situation();
    }
    if (takeover_.is_cut_off(now) && node_.table()) {
        return "the node may not act: " + table_.situation();
    }
    if (takeover_.is_cut_off(now)) {
        return "the node may not act: it has not reached enough members recently, so the others may continue without "
               "it";
    }
    const Monitor::Reach reach = suspicions_.reach();
    if (node_.own() && node_.own()->full() && 2 * reach.missed > reach.watched) {
        return "the node does not reach " + std::to_string(reach.missed) + " of " + std::to_string(reach.watched) +
               " other members, though others do";
    }
    return {};
}

Result<Nanos> Membership::takeover_wait(Now now, uint64_t uid) const {
    if (ended() || !node_.own()) {
        return Status(Code::INVALID_STATE, "this node is not a member of a cluster");
    }
    return takeover_.wait_for(now, uid);
}

Status Membership::set_data(Now now, const std::string &key, std::optional<std::string> value) {
    Status status = own_entry_.set_data(key, std::move(value));
    own_entry_.publish(now);
    settle(now);
    return status;
}

Status Membership::update_reserved_data(Now now, const std::string &key, const DataUpdate &update) {
    Status status = own_entry_.update_reserved(key, update);
    own_entry_.publish(now);
    settle(now);
    return status;
}

}  // namespace motet
