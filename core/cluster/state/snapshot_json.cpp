#include "core/cluster/state/snapshot_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace motet {

using nlohmann::ordered_json;

static std::vector<std::string> addresses_in(const ClusterSnapshot &snapshot, const auto &uids) {
    std::vector<std::string> addresses;
    for (const uint64_t uid : uids) {
        const auto found = std::ranges::find(snapshot.members, uid, &Member::uid);
        addresses.push_back(found == snapshot.members.end() ? "" : found->node.address.text());
    }
    return addresses;
}

// A uid is a text, because many readers of JSON would round it.
ordered_json json_of(const ClusterSnapshot &snapshot, const Member &member) {
    ordered_json sizes = ordered_json::object();
    for (const auto &[key, value] : member.data) {
        sizes[key] = value.size();
    }
    return {{"address", member.node.address.text()},
            {"uid", std::to_string(member.uid())},
            {"status", status_name(member.status)},
            {"roles", member.roles},
            {"version", member.version},
            {"motet_version", member.motet_version},
            {"up_number", member.up_number},
            {"incarnation", member.incarnation},
            {"reachable", !snapshot.unreachable.contains(member.uid())},
            {"seen", snapshot.seen.contains(member.uid())},
            {"data", sizes}};
}

ordered_json json_of(const ClusterSnapshot &snapshot) {
    ordered_json leaders = ordered_json::object(), members = ordered_json::array(), suspicions = ordered_json::array();
    for (const auto &[role, leader] : snapshot.role_leaders) {
        leaders[role] = leader.text();
    }
    for (const Member &member : snapshot.members) {
        members.push_back(json_of(snapshot, member));
    }
    for (const Suspicion &each : snapshot.suspicions()) {
        suspicions.push_back({{"monitor", each.observer.text()},
                              {"subject", each.subject.text()},
                              {"silence_ms", each.silence_ms},
                              {"reason", each.reason()}});
    }
    const Member *own = snapshot.own();
    return {{"self", snapshot.self.address.text()},
            {"uid", std::to_string(snapshot.self.uid)},
            {"status", status_name(own ? own->status : MemberStatus::removed)},
            {"cluster", snapshot.cluster.zero() ? ordered_json() : ordered_json(snapshot.cluster.text())},
            {"joining", snapshot.joining.empty() ? ordered_json() : ordered_json(snapshot.joining)},
            {"leader", snapshot.leader ? ordered_json(snapshot.leader->text()) : ordered_json()},
            {"role_leaders", leaders},
            {"converged", own && snapshot.blockers.empty()},
            {"blockers", addresses_in(snapshot, snapshot.blockers)},
            {"members", members},
            {"unreachable", addresses_in(snapshot, snapshot.unreachable)},
            {"suspicions", suspicions},
            {"local_health", snapshot.local_health},
            {"ignored", snapshot.ignored}};
}

std::string to_json(const ClusterSnapshot &snapshot) {
    return json_of(snapshot).dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

}  // namespace motet
