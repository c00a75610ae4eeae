#include "core/cluster/membership/leaving.h"

#include <algorithm>
#include <utility>

#include "core/base/assertion.h"

namespace motet {

void Leaving::request(Now now, uint64_t uid) {
    requested_.insert(uid);
    Member own = *node_.own();
    ++own.observed;  // a new state: a member that has seen it is here
    node_.state().apply(own, now.mono);
    run(now);
}

// A leaving member ends its vote. So it waits until all have shown that they are here. If one is
// missing, the cluster deals with that first, with the vote of the leaving member. That includes the removal,
// which needs a quorum too. A side that is stranded cannot remove a member, so it does not wait.
void Leaving::run(Now now) {
    if (requested_.empty() || !converged(node_.view()) ||
        (node_.state().any_down_voter() && !is_stranded(node_.settings().downing, node_.state()))) {
        return;
    }
    for (const uint64_t uid : std::exchange(requested_, {})) {
        mark_leaving(now, uid, uid == node_.self().uid);
        gossip_.send_to({uid});
    }
    gossip_.send_to_some(3);
}

// Only a member itself may end its vote: no other one knows that it will not vote again.
void Leaving::mark_leaving(Now now, uint64_t uid, bool by_itself) {
    if (const Member *known = node_.state().find(uid)) {
        Member member = *known;
        member.status = std::max(member.status, MemberStatus::leaving);
        member.vote_ended = member.vote_ended || by_itself;
        node_.state().apply(member, now.mono);
    }
}

// The sender has left, even if its change to Leaving has not arrived here. It has not voted against this node, because
// it notifies no member that it considers Down.
void Leaving::on_leave_notice(Now now, const Packet &packet, const LeaveNotice &notice) {
    mark_leaving(now, packet.from, true);
    node_.add_departed(packet.from);
    if (!notice.acts) {
        node_.state().mark_inactive(packet.from);
    }
}

void Leaving::follow_own_status(Now now) {
    MOTET_ASSERT(node_.own());
    if (node_.own()->status >= MemberStatus::leaving && !node_.own()->vote_ended) {
        mark_leaving(now, node_.self().uid, true);
    }
    if (node_.own()->status == MemberStatus::exiting && !std::exchange(exiting_, true)) {
        node_.want(BeginExit{});
    }
}

void Leaving::confirm_exit(Now now) {
    mark_leaving(now, node_.self().uid, true);
    end(false);
}

void Leaving::step_down() {
    node_.end();
    if (!acts_) {  // else its quorum lease expires, and the others wait for that
        takeover_.close_quorum_lease();
        if (const TableRule *table = node_.table()) {
            node_.want(RunRound{table->leave()});
        }
    }
}

// The last packets carry this node's state to enough members that it is not lost. One goes to a member that this node
// cannot reach, because that member may still receive it.
void Leaving::end(bool downed) {
    if (!node_.state().was_removed(node_.self().uid)) {
        gossip_.send_to_some(kLeaveFanout);
        gossip_.send_to_unreachable();
        send_leave_notice();
    }
    step_down();
    node_.set_unreachable({});
    ClusterEvent shutting_down{ClusterEvent::Kind::shutting_down};
    shutting_down.downed = downed;
    node_.want(EmitEvent{std::move(shutting_down)});
    if (const Member *own = node_.own()) {
        Member removed = *own;
        const MemberStatus previous = own->status;
        removed.status = MemberStatus::removed;
        node_.want(EmitEvent{{ClusterEvent::Kind::member_removed, std::move(removed), previous}});
    }
    node_.want(EndMembership{downed});
}

// Receivers: the leader, which waits for the notice, and the members that may lead next. A member that joins may be Up
// already. All others get the content of the notice with the tombstone.
void Leaving::send_leave_notice() {
    const View view = node_.view();
    size_t notified[2][2] = {};  // by whether they are reachable, and whether they can lead now
    for (const Member *member : view.state.by_address()) {
        const uint64_t uid = member->uid();
        if (uid != view.self && view.departed.count(uid) == 0 && !member->gone() &&
            ++notified[view.reachable(uid)][member->full()] <= kLeaveFanout) {
            node_.send(uid, LeaveNotice{acts_});
        }
    }
}

}  // namespace motet
