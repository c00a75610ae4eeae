// TableSplits resolves broken links between nodes that all reach the table. Each node writes into its row which nodes
// it cannot reach, so the oldest one sees both sides of a split. It evicts the fewest nodes that end the trouble. A
// wrong choice is never unsafe, because an evicted node loses its work by the same rule as a dead one.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "core/cluster/membership/local_node.h"

namespace motet {

class TableSplits {
  public:
    explicit TableSplits(LocalNode &node) : node_(node) {}

    // Returns the nodes to evict. Call it after each round that has succeeded.
    std::set<uint64_t> resolve(Now now, const TableContent &table);
    // Call it after each round that has failed.
    void restart() { links_.clear(); }

  private:
    using Links = std::set<std::pair<uint64_t, uint64_t>>;

    std::set<uint64_t> choose() const;

    LocalNode &node_;
    Links links_;                         // that are broken
    Nanos changed_at_ = 0;                // when they last changed
    std::map<uint64_t, uint64_t> beats_;  // of all rows at that time
};

}  // namespace motet
