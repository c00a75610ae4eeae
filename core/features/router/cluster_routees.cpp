#include "core/features/router/cluster_routees.h"

#include "core/cluster/state/available_nodes.h"
#include "core/local/actor/system.h"

namespace motet {

std::set<Address> members_for_routees(System &system, const RouterSettings &settings) {
    std::set<Address> members = AvailableNodes::of(system).with(settings.use_roles);
    if (!settings.allow_local_routees) {
        members.erase(system.address());
    }
    return members;
}

static std::optional<Routee> find_on_member(Cell &router, const Address &member, const std::string &path) {
    Result<Routee> routee = Routee::find(router.system(), member.text() + path);
    if (!routee.ok()) {
        router.system().log().warning(router.public_full_path() + ": no routee at " + member.text() + ": " +
                                      routee.status().message());
        return std::nullopt;
    }
    routee.value().node = member.text();
    return std::move(routee.value());
}

void ClusterRoutees::follow(Cell &self, Router &router) {
    const std::lock_guard lock(mutex_);
    std::set<Address> before = std::exchange(members_, members_for_routees(self.system(), settings_));
    std::vector<Routee> added;
    for (const std::string &path : settings_.paths) {
        for (const Address &member : members_) {
            if (auto routee = before.contains(member) ? std::nullopt : find_on_member(self, member, path)) {
                added.push_back(std::move(*routee));
            }
        }
    }
    std::set<std::string> gone;
    for (const Address &member : before) {
        if (!members_.contains(member)) {
            gone.insert(member.text());
        }
    }
    if (!added.empty() || !gone.empty()) {
        router.replace([&](const Routee &routee) { return gone.contains(routee.node); }, added);
    }
}

}  // namespace motet
