#include "core/cluster/membership/joining.h"

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/cluster/membership/gossip.h"

namespace motet {

void Joining::start(Now now) {
    if (node_.settings().join.discovery_interval > 0) {
        process_.start_discovery(now);
    } else {
        process_.start(node_.self().address, seeds_.addresses(), now);
    }
}

Status Joining::join(Now now, const std::vector<Address> &seeds) {
    const Address &self = node_.self().address;
    if (node_.ended() || node_.own()) {
        return Status(Code::INVALID_STATE, node_.ended()
                                               ? "this node has left its cluster; a new instance of it can join again"
                                               : "this node is a member of a cluster already");
    }
    if (seeds.empty()) {
        return Status(Code::BAD_ADDRESS,
                      "no seed nodes to join; expected at least one address of a node of the system " + self.system);
    }
    if (Status status = check_seeds(seeds, self); !status.ok()) {
        return status;
    }
    seeds_.set(seeds);
    if (seeds == std::vector{self}) {  // a request to found a cluster
        process_.cancel();
        node_.explain(now, "this node starts a cluster, because it joins only itself");
        found_cluster(now);
    } else {
        process_.start(self, seeds, now);
    }
    return {};
}

void Joining::on_discovered(Now now, std::vector<Address> addresses) {
    if (seeds_.lack_majority()) {  // a lookup that finds fewer nodes must not make a minority enough
        return;
    }
    if (process_.active()) {
        const std::string found = joined(addresses, ", ", [](const Address &address) { return address.text(); });
        node_.explain(now, "the discovery has found " + (found.empty() ? "no node" : found));
    }
    seeds_.set(std::move(addresses));
    process_.discovered(node_.self().address, seeds_.addresses(), now);
}

void Joining::run(Now now) {
    const JoinProcess::Effects effects = process_.advance(now);
    if (effects.takes_long) {
        const std::string hint = "; the nodes that it asks must be able to reach it at " + node_.self().address.text();
        node_.log(LogLevel::warning, "no cluster has admitted this node yet: " + process_.situation() +
                                         (process_.reaches_none() ? "" : hint));
    }
    if (effects.look_up) {
        node_.want(LookUp{});
    }
    if (effects.found) {
        node_.explain(
            now,
            "this node starts a cluster, because it is the first seed node that answers, and most of them have none");
        found_cluster(now);
    }
    for (const Address &seed : effects.hello) {
        node_.send(seed, 0, seeds_.hello(now));
    }
    if (!effects.found && !effects.hello.empty()) {
        const std::string asked = joined(effects.hello, ", ", [](const Address &seed) { return seed.text(); });
        node_.explain(now, "this node asks for a cluster at " + asked);
        node_.explain(now, "this node does not start a cluster itself, because " + process_.reason_to_wait(now));
    }
    if (effects.join) {
        node_.explain(now, "this node asks " + effects.join->text() + " to admit it");
        node_.send(*effects.join, 0, request());
    }
    if (effects.given_up) {
        const std::string text = "no cluster has admitted this node within " +
                                 std::to_string(node_.settings().join.give_up / kMillisecond) +
                                 " ms: " + process_.situation();
        process_.cancel();
        node_.log(LogLevel::error, text);
        node_.report_refusal(node_.self().address, Code::TIMEOUT, text);
        node_.want(GiveUpJoining{false});
    }
}

Join Joining::request() const { return {kClusterProtocol, own_entry_.newcomer(), node_.settings().requirements}; }

void Joining::found_cluster(Now now) {
    const auto time = static_cast<uint64_t>(std::max<Nanos>(now.wall / kMillisecond, 0));
    const uint64_t high = time << 16 | node_.random().next() >> 48;
    node_.set_cluster({high, node_.random().next()});
    node_.state().apply(own_entry_.newcomer(), now.mono);
    // Storage may remember an earlier cluster. The epoch begins above any value that such a cluster can have reached.
    node_.state().raise_epoch(static_cast<uint64_t>(std::max<Nanos>(now.wall / kMillisecond, 1)));
    node_.log(LogLevel::info, "founded cluster " + node_.cluster().text());
}

void Joining::on_hello(Now now, const Packet &packet, const Address &from, const Hello &hello) {
    if (!admission_.check_hello(now, packet, from, hello)) {
        return;
    }
    const Member *own = node_.own();
    if (!hello.cluster.zero() && !own && process_.active()) {
        if (process_.asks(from) || seeds_.are_shared_with(from, hello.seeds)) {
            node_.explain(now, from.text() + " invites this node to the cluster " + hello.cluster.text());
            process_.invited(from, hello.cut_off, now);  // a cluster has found this node first
            run(now);
        }
    } else if (!hello.cluster.zero() && hello.cluster != node_.cluster()) {
        merge_.on_foreign_hello(now, packet, from, hello);
    } else if (own && own->up_number == 0 && !hello.cluster.zero() && node_.state().find(packet.from)) {
        // The sender is a member that does not know this node yet. This node cannot leave before it does. An unknown
        // sender must not admit it: it may be on another side of a split, and would get no answer to its gossip.
        node_.send(from, packet.from, request());
    } else {
        if (own && !hello.cluster.zero() && !node_.state().known(packet.from)) {
            merge_.on_hello_of_stranger(now, packet, from, hello);
        }
        process_.asked(from);
        const bool can_admit = own && seeds_.is_sought_by(from, hello.seeds);
        if (hello.cluster.zero()) {
            node_.explain(now, from.text() + " asks for a cluster, and this node " +
                                   (can_admit ? "offers its own"
                                    : own     ? "does not offer its own, because the two have no seed node in common"
                                              : "has none"));
        }
        node_.send(from, packet.from, Offer{can_admit, node_.cluster(), {}, takeover_.is_cut_off(now)});
    }
}

void Joining::on_offer(Now now, const Address &from, const Offer &offer) {
    if (!offer.note.empty() && process_.asks(from)) {
        admission_.warn(now, "the configuration of this node differs from that of " + from.text() + ": " + offer.note);
    }
    if (process_.asks(from)) {
        node_.explain(now, from.text() + (offer.member ? " offers the cluster " + offer.cluster.text() +
                                                             (offer.cut_off ? ", but is cut off from its quorum" : "")
                                          : offer.cluster.zero() ? " has no cluster"
                                                                 : " has a cluster with other seed nodes"));
    }
    if (offer.member) {
        process_.offered(from, offer.cut_off, now);
    } else {
        process_.has_none(from, now);
    }
    run(now);
}

bool Joining::check_welcome(Now now, const Packet &packet, const Address &from, const Gossip &gossip) {
    MOTET_ASSERT(!node_.own());
    const auto has = [&](uint64_t uid) {
        const std::optional<Member> member = member_in(gossip, uid);
        return member && !member->gone();
    };
    if (!gossip.welcome || !process_.asks(from) || !has(node_.self().uid) || !has(packet.from)) {
        node_.ignore(now, IgnoredPackets::Reason::not_a_member, from,
                     "gossip, but this node is not a member of a cluster");
        return false;
    }
    process_.cancel();
    node_.set_cluster(gossip.cluster);
    node_.explain(now, from.text() + " has admitted this node");
    return true;
}

// There are two cases in which a refusal ends the membership of this node:
//
// - It was admitted but never received the admission. Then it was removed, because it was silent.
// - The members that admitted it have ended, and the others no longer admit nodes.
bool Joining::on_refusal(Now now, const Packet &packet, const Address &from, const Refusal &refusal) {
    const Member *own = node_.own();
    const bool removed = refusal.code == Code::QUARANTINED && process_.asks(from);
    const bool left_over = refusal.code == Code::JOIN_REFUSED && own != nullptr && own->arriving();
    on_refused(now, from, refusal.code, refusal.reason);
    if (packet.to != node_.self().uid || (!removed && !left_over)) {
        return false;
    }
    node_.log(LogLevel::warning,
              "this node ends, because it is not a member for " + from.text() + ": " + refusal.reason);
    process_.cancel();
    return true;
}

void Joining::on_refused(Now now, const Address &by, Code code, const std::string &reason) {
    if (!process_.active() || node_.ended()) {
        return;
    }
    process_.refused(by, now);
    const bool over = process_.refused_by_all();
    const std::string text = by.text() + " refused this node: " + reason;
    if (const std::optional<std::string> addition = refusals_logged_.admit(now.mono)) {
        node_.log(LogLevel::error, text + (over ? "; no other node is left to ask, for now" : "") + *addition);
    }
    node_.report_refusal(by, code, text);
    if (over && code == Code::INCOMPATIBLE) {
        process_.cancel();
        node_.want(GiveUpJoining{true});
    }
}

}  // namespace motet
