// ClusterRoutees keeps the routees of a group in a cluster: each of its paths on each member.
#pragma once

#include <mutex>
#include <set>

#include "core/features/router/router.h"

namespace motet {

// Returns the members on which a router with router.cluster can have routees now.
std::set<Address> members_for_routees(System &system, const RouterSettings &settings);

class ClusterRoutees {
  public:
    explicit ClusterRoutees(RouterSettings settings) : settings_(std::move(settings)) {}

    // Adds the routees of new members to the router, and removes those of former ones.
    void follow(Cell &self, Router &router);

  private:
    const RouterSettings settings_;
    std::mutex mutex_;  // for the thread that spawns the router, while its actor already runs
    std::set<Address> members_;
};

}  // namespace motet
