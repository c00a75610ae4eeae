#include "core/cluster/membership/cluster_merge.h"

#include "core/base/assertion.h"
#include "core/cluster/membership/gossip.h"

namespace motet {

namespace {

bool is_older(const MergeRequest &one, const MergeRequest &other) {
    return one.cluster != other.cluster ? one.cluster < other.cluster : older(one.oldest, other.oldest);
}

}  // namespace

std::string describe_other_cluster(const Id128 &cluster) { return "it belongs to another cluster, " + cluster.text(); }

// Returns nothing until a member is Up.
std::optional<MergeRequest> ClusterMerge::own_request() const {
    const View view = node_.view();
    const Member *oldest = nullptr;
    for (const MemberRef &member : view.state.members()) {
        if (member->full() && view.reachable(member->uid()) && (!oldest || older(*member, *oldest))) {
            oldest = member.get();
        }
    }
    if (!oldest) {
        return std::nullopt;
    }
    MergeRequest request{node_.cluster(), *oldest};
    request.oldest.suspicions.clear();
    return request;
}

void ClusterMerge::send_request(const Packet &packet, const Address &from) {
    if (const std::optional<MergeRequest> own = own_request()) {
        node_.send(from, packet.from, *own);
    }
}

// Two nodes that do not reach each other can each found a cluster, and share the seeds so that neither has enough.
void ClusterMerge::run(Now now) {
    constexpr Nanos kPatience = 30 * kSecond;
    MOTET_ASSERT(node_.own());
    lacks_seeds_since_ = seeds_.lack_majority() ? std::optional(lacks_seeds_since_.value_or(now.mono)) : std::nullopt;
    if (lacks_seeds_since_ && now.mono - *lacks_seeds_since_ >= kPatience &&
        leader_of(node_.view()) == node_.self().uid) {
        end_all(now, "this new cluster cannot start, because more than half of its seed nodes must join it");
    }
}

void ClusterMerge::end_all(Now now, const std::string &why) {
    const State &state = node_.state();
    std::vector<uint64_t> all = state.members().uids();
    std::erase_if(all, [&state](uint64_t uid) { return state.find(uid)->gone(); });
    downing_.declare_down(now, all, why);
}

void ClusterMerge::on_foreign_hello(Now now, const Packet &packet, const Address &from, const Hello &hello) {
    node_.ignore(now, IgnoredPackets::Reason::other_cluster, from, describe_other_cluster(hello.cluster));
    if (seeds_.are_shared_with(from, hello.seeds)) {
        send_request(packet, from);
    }
}

// Each side has replaced all members that the other one knows. Unlike a newcomer whose admission is on its way, the
// other side has an oldest member that this one does not know.
void ClusterMerge::on_hello_of_stranger(Now now, const Packet &packet, const Address &from, const Hello &hello) {
    const bool both_act = !hello.cut_off && takeover_.quorum_lease().valid_until() > now.mono;
    if (both_act && seeds_.are_shared_with(from, hello.seeds)) {
        send_request(packet, from);
    }
}

// Both sides of a split may have admitted the same node. Its gossip can then have later changes of the winning side
// without the removal of this node, and what is left may seem to be a quorum. A voter of that side which this node
// knows would tell it only that it is Down.
bool ClusterMerge::may_hide_own_removal(Now now, const Member &sender, const Gossip &gossip) const {
    const Member &own = *node_.own();
    const bool may_know_of_a_removal = gossip.epoch > takeover_.quorum_lease().epoch();
    if (own.up_number == 0 || sender.up_number != 0 || !may_know_of_a_removal || takeover_.is_up_to_date(now)) {
        return false;
    }
    const std::optional<Member> told = member_in(gossip, own.uid());
    return !(told && told->gone()) && changes_votes(node_.state(), gossip) &&
           !is_seen_by_enough(node_.settings().downing, node_.state());
}

bool ClusterMerge::check_gossip(Now now, const Packet &packet, const Address &from, const Gossip &gossip) {
    MOTET_ASSERT(node_.own());
    const State &state = node_.state();
    if (!(gossip.cluster == node_.cluster())) {
        node_.ignore(now, IgnoredPackets::Reason::other_cluster, from, describe_other_cluster(gossip.cluster));
        node_.send(from, packet.from, seeds_.hello(now));  // it wrongly counts this node as a member
        return false;
    }
    if (const Member *sender = state.find(packet.from)) {
        if (sender->gone() && gossip.answers == 0) {
            node_.send(from, packet.from, compose_tombstone(state, node_.cluster(), packet.from));
        }
        // The last changes of a member that is Down may contradict what the others have agreed on.
        return !sender->gone() && !may_hide_own_removal(now, *sender, gossip);
    }
    const bool removed = state.was_removed(packet.from);
    node_.ignore(now, IgnoredPackets::Reason::not_a_member, from,
                 removed ? "it is no longer a member of this cluster"
                         : "this node does not know it as a member; it may have joined just now");
    const std::optional<Member> own = member_in(gossip, node_.self().uid);
    if (removed && gossip.answers == 0) {
        node_.send(from, packet.from, compose_tombstone(state, node_.cluster(), packet.from));
    } else if (own && own->removed() && (removed || takeover_.quorum_lease().valid_until() > now.mono)) {
        send_request(packet, from);  // another side, which may have no members left that this one knows
    } else if (!removed) {           // the member that admitted it may have ended before any gossip: invite it again
        node_.send(from, packet.from, seeds_.hello(now));
    }
    return false;
}

void ClusterMerge::on_merge_request(Now now, const Packet &packet, const Address &from, const MergeRequest &theirs) {
    constexpr Nanos kStands = 10 * kSecond;
    const std::optional<MergeRequest> own = own_request();
    const State &state = node_.state();
    if (node_.own() && state.last_up_number() == 0 && theirs.cluster != node_.cluster()) {
        return end_all(now,
                       "this new cluster has not started, and has found that of " + theirs.oldest.node.address.text());
    }
    if (!own || state.find(theirs.oldest.uid())) {
        return;
    }
    if (own->oldest.uid() != node_.self().uid) {
        if (!state.find(packet.from)) {  // else two members would send it back and forth until they agree
            node_.send(own->oldest.uid(), theirs);
        }
        return;
    }
    if (theirs.cluster == node_.cluster() && !state.was_removed(theirs.oldest.uid()) && takeover_.is_cut_off(now)) {
        return;  // this side has lost, and the other one has replaced its members since
    }
    const bool is_from_oldest = packet.from == theirs.oldest.uid() && from == theirs.oldest.node.address;
    const bool stays = is_older(*own, theirs);
    if (stays || !is_from_oldest) {
        node_.send(theirs.oldest.node.address, theirs.oldest.uid(), *own);
    }
    const std::string met = "cluster " + theirs.cluster.text() + " of " + theirs.oldest.node.address.text() +
                            (theirs.cluster == node_.cluster() ? ", another side of this one" : "");
    if (!node_.settings().downing.merge) {
        node_.ignore(now, IgnoredPackets::Reason::other_cluster, from,
                     met + "; restart the nodes of one of them, or set cluster.downing.merge");
    } else if (stays) {
        announced_at_ = now.mono;
    } else if (is_from_oldest && (!announced_at_ || now.mono - *announced_at_ >= kStands)) {
        end_all(now, "found an older one, " + met);
    }
}

}  // namespace motet
