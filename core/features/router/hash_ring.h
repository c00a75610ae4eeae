// HashRing assigns each key to one of several names. If a name is added or removed, few keys change their names. Each
// name has many virtual nodes on a ring of hashes, and a key belongs to the next virtual node after its hash.
//
// The hashes depend only on bytes. So the same names give the same ring in every process and on every platform.
//
// Knows: hashes. Must never know: actors.
// Source: D. Karger et al., "Consistent Hashing and Random Trees", 1997.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/assertion.h"

namespace motet {

class HashRing {
  public:
    HashRing() = default;
    HashRing(const std::vector<std::string> &names, int places_for_each);

    // Returns the index of the name for a hash. REQUIRES: there is a name.
    size_t owner(uint64_t hash) const {
        MOTET_ASSERT(!virtual_nodes_.empty());
        return virtual_nodes_[place_of(hash)].name;
    }

    // Returns the first name from there on that is accepted, or the owner if none is.
    size_t owner(uint64_t hash, const auto &accepts) const {
        const size_t first = place_of(hash);
        for (size_t step = 0; step < virtual_nodes_.size(); ++step) {
            if (const size_t name = virtual_nodes_[(first + step) % virtual_nodes_.size()].name; accepts(name)) {
                return name;
            }
        }
        return virtual_nodes_[first].name;
    }

  private:
    size_t place_of(uint64_t hash) const;

    struct VirtualNode {
        uint64_t hash;
        uint32_t name;
    };
    std::vector<VirtualNode> virtual_nodes_;  // in order
};

}  // namespace motet
