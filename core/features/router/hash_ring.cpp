#include "core/features/router/hash_ring.h"

#include <algorithm>

#include "core/base/hash.h"

namespace motet {

HashRing::HashRing(const std::vector<std::string> &names, int places_for_each) {
    virtual_nodes_.reserve(names.size() * static_cast<size_t>(places_for_each));
    for (size_t name = 0; name < names.size(); ++name) {
        for (int place = 0; place < places_for_each; ++place) {
            virtual_nodes_.push_back(
                {stable_hash(names[name] + ' ' + std::to_string(place)), static_cast<uint32_t>(name)});
        }
    }
    // If two names have the same hash, the result must not depend on the order of the list.
    std::sort(virtual_nodes_.begin(), virtual_nodes_.end(), [&](const VirtualNode &left, const VirtualNode &right) {
        return left.hash != right.hash ? left.hash < right.hash : names[left.name] < names[right.name];
    });
}

size_t HashRing::place_of(uint64_t hash) const {
    auto place =
        std::lower_bound(virtual_nodes_.begin(), virtual_nodes_.end(), hash,
                         [](const VirtualNode &candidate, uint64_t wanted) { return candidate.hash < wanted; });
    return place == virtual_nodes_.end() ? 0 : static_cast<size_t>(place - virtual_nodes_.begin());
}

}  // namespace motet
