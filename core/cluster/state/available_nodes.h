// AvailableNodes are the nodes on which actors can be reached and created, including this one. The driver of
// the membership sets them: they are the members that are up and reachable. It also sets the peers, with which modules
// exchange their data.
// Knows: addresses, roles. Must never know: how members agree on the membership.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/extensions.h"
#include "core/local/message/address.h"

namespace motet {

// How far the membership of this node has come.
enum class Standing {
    alone,    // it has not tried to join
    joining,  // and is not up yet
    up,       // also while it leaves
    left,     // its membership has ended in order, so the members still accept its messages
    downed,
    failed,  // it has stopped joining, and was never admitted
};

// The other members, with their uids. Their reachability is not damped. After the end of this node's membership, they
// stay as they were.
struct MemberPeers {
    using Uids = std::map<Address, uint64_t>;

    Standing standing = Standing::alone;
    Uids reachable = {};    // and up
    Uids unreachable = {};  // and up
    Uids joining = {};
    bool is_untrusted = false;  // this node is a client, and they do not give it the rights of a member
};

class AvailableNodes final : public Extension {
  public:
    using Nodes = std::map<UniqueAddress, std::vector<std::string>>;  // with their roles

    // They last as long as the system. This searches its extensions, so a caller that needs them often keeps the
    // result.
    static AvailableNodes &of(System &system);

    // Replaces all at once, so a reader never misses both a node and its replacement.
    void set(Nodes nodes, MemberPeers peers);
    // For a client, which is not a member. These nodes are its peers.
    void set(Nodes nodes, bool is_untrusted = false);

    Nodes all() const;
    MemberPeers peers() const;
    bool has_peer(const Address &node) const;  // in any state

    // Changes with each call of set().
    uint64_t version() const { return version_.load(std::memory_order_acquire); }

    // Returns the nodes that have all of these roles.
    std::set<Address> with(const std::vector<std::string> &roles) const;

  private:
    mutable std::mutex mutex_;
    Nodes nodes_ MOTET_GUARDED_BY(mutex_);
    MemberPeers peers_ MOTET_GUARDED_BY(mutex_);
    std::atomic<uint64_t> version_{0};
};

}  // namespace motet
