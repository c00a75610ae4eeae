#include "core/cluster/state/available_nodes.h"

#include <algorithm>

#include "core/local/actor/system.h"

namespace motet {

AvailableNodes &AvailableNodes::of(System &system) { return system.extensions().get<AvailableNodes>(); }

void AvailableNodes::set(Nodes nodes, MemberPeers peers) {
    std::lock_guard lock(mutex_);
    nodes_ = std::move(nodes);
    peers_ = std::move(peers);
    version_.fetch_add(1, std::memory_order_release);
}

void AvailableNodes::set(Nodes nodes, bool is_untrusted) {
    MemberPeers peers{.standing = nodes.empty() ? Standing::joining : Standing::up, .is_untrusted = is_untrusted};
    for (const auto &[node, roles] : nodes) {
        peers.reachable[node.address] = node.uid;
    }
    set(std::move(nodes), std::move(peers));
}

MemberPeers AvailableNodes::peers() const {
    std::lock_guard lock(mutex_);
    return peers_;
}

bool AvailableNodes::has_peer(const Address &node) const {
    std::lock_guard lock(mutex_);
    return peers_.reachable.contains(node) || peers_.unreachable.contains(node) || peers_.joining.contains(node);
}

AvailableNodes::Nodes AvailableNodes::all() const {
    std::lock_guard lock(mutex_);
    return nodes_;
}

std::set<Address> AvailableNodes::with(const std::vector<std::string> &roles) const {
    std::set<Address> found;
    std::lock_guard lock(mutex_);
    for (const auto &[node, its_roles] : nodes_) {
        const auto held = [&has = its_roles](const std::string &role) {
            return std::find(has.begin(), has.end(), role) != has.end();
        };
        if (std::all_of(roles.begin(), roles.end(), held)) {
            found.insert(node.address);
        }
    }
    return found;
}

}  // namespace motet
