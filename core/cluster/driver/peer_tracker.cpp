#include "core/cluster/driver/peer_tracker.h"

#include <utility>

namespace motet {

void PeerTracker::on_event(const ClusterEvent &event) {
    const bool ends = event.kind == ClusterEvent::Kind::shutting_down;
    if (has_ended_ || !(ends || event.of_member())) {
        return;
    }
    has_changed_ = true;
    has_ended_ = ends;
    const Member &member = event.member;
    if (ends && is_admitted_) {
        standing_ = event.downed ? Standing::downed : Standing::left;
    } else if (ends) {
        standing_ = standing_ == Standing::alone ? Standing::alone : Standing::failed;
    } else if (member.node == machine_.self()) {
        is_admitted_ = true;
        standing_ = takes_work(member.status) ? Standing::up : standing_;
    } else if (member.status < MemberStatus::leaving) {
        members_[member.node] = member.status;
    } else {
        members_.erase(member.node);
    }
}

void PeerTracker::begin_again() {
    standing_ = is_admitted_ ? Standing::joining : standing_;
    is_away_ = is_admitted_;
    has_changed_ = true;
}

bool PeerTracker::update() {
    if (!has_ended_ && standing_ == Standing::alone && (machine_.settings().has_table || !machine_.refused())) {
        standing_ = Standing::joining;
        has_changed_ = true;
    }
    if (!has_ended_ && unreachable_ != machine_.view().unreachable) {
        unreachable_ = machine_.view().unreachable;
        has_changed_ = true;
    }
    return std::exchange(has_changed_, false);
}

MemberPeers PeerTracker::peers() const {
    MemberPeers peers{standing_};
    for (const auto &[node, status] : members_) {
        MemberPeers::Uids &uids = !takes_work(status)                            ? peers.joining
                                  : unreachable_.contains(node.uid) || is_away() ? peers.unreachable
                                                                                 : peers.reachable;
        uids[node.address] = instance_of(node.uid);
    }
    return peers;
}

}  // namespace motet
