// AvailableNodes are the nodes on which actors can be reached and created, including this one. The module that manages
// the membership sets them: they are the members that are up and reachable.
// Knows: addresses, roles. Must never know: how members agree on the membership.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/message/address.h"

namespace motet {

class AvailableNodes {
  public:
    using Nodes = std::map<UniqueAddress, std::vector<std::string>>;  // with their roles

    // Replaces all at once, so a reader never misses both a node and its replacement.
    void set(Nodes nodes);

    Nodes all() const;

    // Changes with each call of set().
    uint64_t version() const { return version_.load(std::memory_order_acquire); }

    // Returns the nodes that have all of these roles.
    std::set<Address> with(const std::vector<std::string> &roles) const;

  private:
    mutable std::mutex mutex_;
    Nodes nodes_ MOTET_GUARDED_BY(mutex_);
    std::atomic<uint64_t> version_{0};
};

}  // namespace motet
