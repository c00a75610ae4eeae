// TaskHosts is what this node knows about the others that serve tasks, from its last listing.
// Knows: members, and when a node counts as lost. Must never know: tasks.
#pragma once

#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet::durable {

class TaskHosts {
  public:
    static constexpr Nanos kLease = 12 * kSecond;

    TaskHosts(System &system, std::string node) : system_(system), node_(std::move(node)) {}

    void note_listing(std::vector<store::TaskHost> hosts, Nanos now);
    bool is_older(Nanos age, Nanos now) const { return !listed_at_ || now - *listed_at_ >= age; }

    // Follows each exchange that has succeeded. Returns whether the last one was long ago.
    bool note_exchange(Nanos now);

    // Returns whether another node serves a kind, and is not failing.
    bool has_sound(const std::string &kind) const;

    // Returns the nodes whose tasks must run again, once. A member only counts as lost when it has been removed. And no
    // node could renew its lease while the store was away, so this one must have reached that for as long as a lease.
    std::vector<std::string> take_lost(Nanos now);
    bool has_lost() const { return !lost_.empty(); }

    // The addresses of the reachable members among them.
    const std::vector<std::string> &addresses() const { return addresses_; }

  private:
    System &system_;
    const std::string node_;
    std::vector<store::TaskHost> others_;
    std::vector<std::string> addresses_;
    std::vector<std::string> lost_;
    std::optional<Nanos> listed_at_;
    std::optional<Nanos> works_since_;
    Nanos worked_at_ = 0;
};

}  // namespace motet::durable
