// A LocalNode for the tests of the parts of a membership.
#pragma once

#include "core/cluster/membership/local_node.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {

// Returns the node with this number, in the cluster {5, 5}. It knows these members.
inline LocalNode make_node(uint64_t number, ClusterSettings settings = {}) {
    return LocalNode({address_of(number), number}, std::move(settings), Random(number));
}

inline void enter(LocalNode &node, std::initializer_list<Member> members) {
    node.set_cluster({5, 5});
    for (const Member &member : members) {
        node.state().apply(member, 0);
    }
}

template <typename Wanted> std::vector<Wanted> take(LocalNode &node) {
    std::vector<Wanted> found;
    for (Effect &effect : node.take_effects()) {
        if (auto *wanted = std::get_if<Wanted>(&effect)) {
            found.push_back(std::move(*wanted));
        }
    }
    return found;
}

// Returns the packets of one kind that the node sends.
template <typename Wanted> std::vector<std::pair<Address, Wanted>> take_sent(LocalNode &node) {
    std::vector<std::pair<Address, Wanted>> found;
    for (const SendPacket &packet : take<SendPacket>(node)) {
        Result<Packet> decoded = decode(packet.bytes);
        if (auto *wanted = std::get_if<Wanted>(&decoded.value().body)) {
            found.emplace_back(packet.to, std::move(*wanted));
        }
    }
    return found;
}

inline Now at(Nanos time) { return {time, time}; }

inline MemberStatus status_at(const LocalNode &node, uint64_t uid) {
    const Member *member = node.state().find(uid);
    return member ? member->status : MemberStatus::removed;
}

}  // namespace motet
