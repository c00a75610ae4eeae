// Seeds are the addresses where this node looks for its cluster. After it has joined, it still looks there for nodes
// that belong to the cluster but do not know it.
#pragma once

#include "core/cluster/membership/local_node.h"
#include "core/cluster/membership/takeover.h"

namespace motet {

class Seeds {
  public:
    Seeds(LocalNode &node, const Takeover &takeover)
        : node_(node), takeover_(takeover), addresses_(node.settings().seeds) {}

    // Replaces the seeds of the configuration: by those of the last join(), or of the discovery.
    void set(std::vector<Address> addresses) { addresses_ = std::move(addresses); }
    const std::vector<Address> &addresses() const { return addresses_; }

    // Returns the packet that asks a node for its cluster, and names the one of this node.
    Hello hello(Now now) const;

    // Whether this node and another one look for their cluster at the same places. theirs: as in Hello.
    bool are_shared_with(const Address &other, const std::vector<uint64_t> &theirs) const;
    // Whether this node is one of the seeds of another one, or they share them.
    bool is_sought_by(const Address &other, const std::vector<uint64_t> &theirs) const;

    // Whether this node is a member of a cluster that has never had a member that was Up, and that does not have more
    // than half of the seeds. Such a cluster must not start: the other seeds may be members of another one.
    bool lack_majority() const;

    // Sends packets to nodes that members no longer contact. Call it often. REQUIRES: this node is a member.
    void find_lost_nodes(Now now);

  private:
    bool contacts_seeds() const;

    LocalNode &node_;
    const Takeover &takeover_;
    std::vector<Address> addresses_;
    Nanos next_search_ = 0;
};

}  // namespace motet
