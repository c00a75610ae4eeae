#include "core/cluster/membership/takeover.h"

#include <algorithm>

#include "core/base/assertion.h"

namespace motet {

// Of any two nodes, the younger one has seen the row of the older one. If it also has that node in its state, it asks
// it before it begins any work.
bool Takeover::knows_older_nodes() const {
    for (const MemberRow &row : node_.table()->content().rows) {
        const Member *member = node_.state().known(row.uid);
        if (!member || member->arriving()) {
            return false;
        }
        if (row.uid == node_.self().uid) {
            return member->up_number != 0;
        }
    }
    return false;
}

void Takeover::renew_quorum_lease(Now now) {
    if (const TableRule *table = node_.table()) {
        if (knows_older_nodes()) {
            quorum_lease_.extend(table->valid_until(), table->epoch());
        }
        return;
    }
    for (const QuorumLease::Sending &sending : quorum_lease_.renew(now.mono, node_.view())) {
        node_.send(sending.to, sending.body);
    }
}

void Takeover::on_quorum_lease_request(Now now, const Packet &packet, const QuorumLeaseRequest &request) {
    node_.send(packet.from, quorum_lease_.answer(packet.from, request, now.mono, node_.view()));
}

void Takeover::on_quorum_lease_reply(Now now, const Packet &packet, const QuorumLeaseReply &reply) {
    quorum_lease_.answered(packet.from, reply, now.mono);
}

bool Takeover::is_cut_off(Now now) const {
    const Member *own = node_.own();
    return own && own->full() && quorum_lease_.valid_until() <= now.mono;
}

bool Takeover::is_up_to_date(Now now) const {
    const Nanos quorum_at = quorum_lease_.valid_until() - node_.settings().quorum_lease.duration;
    const auto may_have_decided = [&](const MemberRef &member) {
        return now.mono >= quorum_at + member->decision_ms * kMillisecond;
    };
    const Members &members = node_.state().members();
    return quorum_lease_.valid_until() > 0 && std::none_of(members.begin(), members.end(), may_have_decided);
}

void Takeover::mark_expired(Now now) {
    std::vector<uint64_t> expired;
    node_.state().tombstones().each([&](const MemberRef &member, const Removal &removal) {
        if (!member->inactive && now.mono < quorum_lease_.valid_until() && wait_for(now, *member, removal) == 0) {
            expired.push_back(member->uid());
        }
    });
    for (const uint64_t uid : expired) {
        node_.state().mark_inactive(uid);
    }
}

Result<Nanos> Takeover::wait_for(Now now, uint64_t uid) const {
    if (const Member *member = node_.state().find(uid)) {
        return Status(Code::INVALID_STATE, member->node.address.text() + " has not been removed");
    }
    const std::optional<Removal> removal = node_.state().tombstones().removal(uid);
    if (!removal) {
        return Status(Code::NOT_FOUND, "no member with uid " + std::to_string(uid) + " has been removed lately");
    }
    return wait_for(now, *node_.state().known(uid), *removal);
}

// An inactive member had stopped acting before. All others may continue until their quorum lease has expired, and for
// one more action.
Nanos Takeover::wait_for(Now now, const Member &removed, const Removal &removal) const {
    if (const TableRule *table = node_.table()) {  // the removal of the row has ended the wait, and raised the epoch
        const bool is_over = table->is_gone(removed.uid()) && quorum_lease_.epoch() == table->epoch();
        return is_over ? 0 : node_.settings().gossip_interval;
    }
    const QuorumLeaseSettings &quorum_lease = node_.settings().quorum_lease;
    const Nanos wait = removed.inactive ? quorum_lease.margin : quorum_lease.wait();
    const Nanos left = std::max<Nanos>(removal.at + wait - now.mono, 0);
    // The epoch that it gave to storage must be lower than the one of this node.
    return quorum_lease_.epoch() < removal.epoch ? std::max(left, node_.settings().gossip_interval) : left;
}

Nanos Takeover::exclusive_wait(Now now) const {
    MOTET_ASSERT(node_.own());
    // When all have seen that this node is Up, every member that becomes Up later is younger, and knows of it.
    const uint32_t age = node_.own()->up_number;
    if (age == 0 || age > node_.state().settled_up_number() || is_ending(node_.state().members()) ||
        quorum_lease_.valid_until() <= now.mono) {
        return node_.settings().gossip_interval;
    }
    Nanos wait = 0;
    node_.state().tombstones().each([&](const MemberRef &member, const Removal &removal) {
        wait = std::max(wait, wait_for(now, *member, removal));
    });
    return wait;
}

std::vector<uint64_t> Takeover::may_still_act(Now now) const {
    std::vector<uint64_t> uids;
    node_.state().tombstones().each([&](const MemberRef &member, const Removal &removal) {
        if (wait_for(now, *member, removal) > 0) {
            uids.push_back(member->uid());
        }
    });
    return uids;
}

}  // namespace motet
