// Knowledge is what one process knows of all members, collected from its changes alone. So the cost of a check depends
// on the number of changes, not on the size of the cluster.
// Knows: what the rules count. Must never know: the rules.
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include "core/cluster/state/members.h"

namespace motet {

// Numbers, and how often each was added.
class Numbers {
  public:
    void count(uint32_t number, bool add);     // adds or removes one
    std::optional<uint32_t> repeated() const;  // a number that was added more than once

  private:
    std::vector<uint32_t> numbers_;  // ascending; small, because thousands of processes have one
    int repeats_ = 0;
};

class Knowledge {
  public:
    // Stores a version of a member. Returns the previous one, or nullptr.
    MemberRef put(const MemberRef &version);

    // A hash over all members except removed ones. Independent of the code of Member::digest().
    uint64_t hash() const { return hash_; }
    // Returns a port with two running instances. Each node has its own port.
    std::optional<uint32_t> port_of_two() const { return living_.repeated(); }
    std::optional<uint32_t> age_of_two() const { return ages_.repeated(); }
    int unrefuted_suspecters_of(uint64_t uid) const;

  private:
    void count(const Member &member, bool add);

    std::unordered_map<uint64_t, MemberRef> versions_;  // including removed members
    uint64_t hash_ = 0;
    Numbers living_;
    Numbers ages_;
    std::unordered_map<uint64_t, int> suspecters_;  // the number of suspecters of each member
};

}  // namespace motet
