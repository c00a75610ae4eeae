#include "core/cluster/driver/available_members.h"

#include <utility>

namespace motet {

bool AvailableMembers::update(const ClusterEvent &event) {
    const Member &member = event.member;
    if (event.kind == ClusterEvent::Kind::shutting_down) {
        return !std::exchange(nodes_, {}).empty();
    }
    if (event.kind == ClusterEvent::Kind::member_unreachable) {
        unreachable_.insert(member.uid());
    } else if (event.kind == ClusterEvent::Kind::member_reachable || member.removed()) {
        unreachable_.erase(member.uid());
    } else if (!event.of_member()) {
        return false;
    }
    return takes_work(member.status) && !unreachable_.contains(member.uid())
               ? nodes_.emplace(member.node, member.roles).second
               : nodes_.erase(member.node) > 0;
}

AvailableNodes::Nodes AvailableMembers::nodes() const {
    AvailableNodes::Nodes instances;
    for (const auto &[member, roles] : nodes_) {
        instances.emplace_hint(instances.end(), instance_of(member), roles);
    }
    return instances;
}

}  // namespace motet
