#include "core/durable/task/task_hosts.h"

#include <algorithm>
#include <map>

#include "core/cluster/state/available_nodes.h"

namespace motet::durable {

void TaskHosts::note_listing(std::vector<store::TaskHost> hosts, Nanos now) {
    listed_at_ = now;
    others_ = std::move(hosts);
    std::erase_if(others_, [&](const store::TaskHost &host) { return host.node == node_; });
    addresses_.clear();
    lost_.clear();
    std::map<std::string, bool> lasting;
    for (const store::TaskHost &host : others_) {
        lasting[host.node] |= host.lasts;
    }
    const MemberPeers peers = lasting.empty() ? MemberPeers() : AvailableNodes::of(system_).peers();
    for (const MemberPeers::Uids *members : {&peers.reachable, &peers.joining, &peers.unreachable}) {
        for (const auto &[address, uid] : *members) {
            if (lasting.erase(address.text() + "#" + std::to_string(instance_of(uid))) > 0 &&
                members != &peers.unreachable) {
                addresses_.push_back(address.text());
            }
        }
    }
    for (const auto &[node, lasts] : lasting) {
        if (!lasts) {
            lost_.push_back(node);
        }
    }
}

bool TaskHosts::note_exchange(Nanos now) {
    const bool was_away = works_since_ && now - worked_at_ > kLease / 3;  // a shorter outage lets no lease expire
    if (!works_since_ || was_away) {
        works_since_ = now;
    }
    worked_at_ = now;
    return was_away;
}

bool TaskHosts::has_sound(const std::string &kind) const {
    return std::ranges::any_of(
        others_, [&](const store::TaskHost &host) { return host.kind == kind && host.lasts && !host.is_failing; });
}

std::vector<std::string> TaskHosts::take_lost(Nanos now) {
    const bool may_judge = works_since_ && now - *works_since_ >= kLease && now - worked_at_ <= kLease / 3;
    return may_judge ? std::exchange(lost_, {}) : std::vector<std::string>();
}

}  // namespace motet::durable
