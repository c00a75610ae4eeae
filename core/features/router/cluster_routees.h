// ClusterRoutees manages the routees of a router on the members of a cluster. It follows the members that join and
// leave.
// Knows: which nodes exist, the wanted number of routees. Must never know: which one gets a message, and the membership
// protocol.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <vector>

#include "core/features/router/router.h"

namespace motet {

class ClusterRoutees {
  public:
    // Creates or finds a routee on a node. number: how many routees are there already.
    using Factory = std::function<Result<Routee>(Cell &router, const Address &node, size_t number)>;

    // most_on_node: the number of routees on each node, unless there is a limit for all.
    ClusterRoutees(const RouterSettings &settings, size_t most_on_node, Factory make_routee);

    // Adds missing routees to the router, and removes others. Returns the removed ones.
    std::vector<Routee> follow(Cell &self, Router &router);

    // Handles the end of a routee.
    void forget(const ActorRef &gone);

    // Changes the wanted number of routees; at least one stays.
    void adjust(int64_t change);

  private:
    using Places = std::map<Address, std::vector<Ref>>;

    std::set<Address> nodes(System &system) const;
    std::vector<Routee> make_missing(Cell &self);
    size_t count() const;

    const std::vector<std::string> roles_;
    const bool here_too_;
    const size_t most_on_node_;
    const Factory make_routee_;

    std::mutex mutex_;  // for the thread that spawns the router, while its actor already runs
    size_t most_;
    Places places_;
};

}  // namespace motet
