#include "core/features/router/cluster_routees.h"

#include <algorithm>

#include "core/cluster/state/available_nodes.h"
#include "core/local/actor/system.h"

namespace motet {

ClusterRoutees::ClusterRoutees(const RouterSettings &settings, size_t most_on_node, Factory make_routee)
    : roles_(settings.use_roles), here_too_(settings.allow_local_routees), most_on_node_(most_on_node),
      make_routee_(std::move(make_routee)),
      most_(static_cast<size_t>(settings.given.contains("router.instances") ? settings.instances : kMaxPoolSize)) {}

std::set<Address> ClusterRoutees::nodes(System &system) const {
    std::set<Address> nodes = AvailableNodes::of(system).with(roles_);
    if (!here_too_) {
        nodes.erase(system.address());
    }
    return nodes;
}

size_t ClusterRoutees::count() const {
    size_t count = 0;
    for (const auto &[node, routees] : places_) {
        count += routees.size();
    }
    return count;
}

std::vector<Routee> ClusterRoutees::follow(Cell &self, Router &router) {
    std::lock_guard lock(mutex_);
    const std::set<Address> nodes = this->nodes(self.system());
    std::set<const ActorRef *> leaving;  // the router holds references to them
    std::erase_if(places_, [&](const auto &place) {
        if (nodes.contains(place.first)) {
            return false;
        }
        for (const Ref &routee : place.second) {
            leaving.insert(routee.get());
        }
        return true;
    });
    for (const Address &node : nodes) {
        places_.try_emplace(node);
    }
    for (size_t all = count(); all > most_; --all) {
        std::vector<Ref> &fullest = std::max_element(places_.begin(), places_.end(), [](const auto &a, const auto &b) {
                                        return a.second.size() < b.second.size();
                                    })->second;
        leaving.insert(fullest.back().get());
        fullest.pop_back();
    }
    // Adds the new ones first. Otherwise there could be none for a moment.
    if (const std::vector<Routee> made = make_missing(self); !made.empty()) {
        router.employ(made, self);
    }
    return leaving.empty() ? std::vector<Routee>()
                           : router.take([&](const Routee &routee) { return leaving.contains(routee.ref.get()); });
}

// Begins with the nodes that have the fewest. If one cannot be created, it is tried again after a change of the
// cluster.
std::vector<Routee> ClusterRoutees::make_missing(Cell &self) {
    std::vector<Routee> made;
    size_t all = count();
    for (size_t number = 0; number < most_on_node_ && all < most_; ++number) {
        for (auto &[node, routees] : places_) {
            if (routees.size() != number || all >= most_) {
                continue;
            }
            Result<Routee> routee = make_routee_(self, node, number);
            if (!routee.ok()) {
                self.system().log().warning(self.public_full_path() + ": no routee at " + node.text() + ": " +
                                            routee.status().message());
                continue;
            }
            routee.value().node = node.text();
            routees.push_back(routee.value().ref);
            made.push_back(std::move(routee.value()));
            ++all;
        }
    }
    return made;
}

void ClusterRoutees::forget(const ActorRef &gone) {
    std::lock_guard lock(mutex_);
    for (auto &[node, routees] : places_) {
        std::erase_if(routees, [&](const Ref &routee) { return ActorRef::same(*routee, gone); });
    }
}

void ClusterRoutees::adjust(int64_t change) {
    std::lock_guard lock(mutex_);
    most_ = static_cast<size_t>(std::clamp<int64_t>(static_cast<int64_t>(count()) + change, 1, kMaxPoolSize));
}

}  // namespace motet
