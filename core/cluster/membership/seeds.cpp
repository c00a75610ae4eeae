#include "core/cluster/membership/seeds.h"

#include <algorithm>
#include <set>

#include "core/base/assertion.h"
#include "core/base/hash.h"
#include "core/cluster/membership/gossip.h"

namespace motet {

namespace {

uint64_t hash_of_seed(const Address &seed) { return stable_hash(seed.text()); }

std::vector<uint64_t> hashes_of(const std::vector<Address> &seeds) {
    std::vector<uint64_t> hashes;
    for (size_t i = 0; i < std::min(seeds.size(), kMaxSeedsTold); ++i) {
        hashes.push_back(hash_of_seed(seeds[i]));
    }
    return hashes;
}

bool is_in(const std::vector<uint64_t> &seeds, const Address &node) {
    return std::find(seeds.begin(), seeds.end(), hash_of_seed(node)) != seeds.end();
}

}  // namespace

Hello Seeds::hello(Now now) const {
    return {kClusterProtocol, node_.self().address.system, node_.cluster(), takeover_.is_cut_off(now),
            hashes_of(addresses_)};
}

// Nodes that look for their cluster at the same places, at each other's address or at a third one, belong to the same
// cluster. Otherwise, one of them may be a new node at an address that the cluster of the other one remembers.
bool Seeds::are_shared_with(const Address &other, const std::vector<uint64_t> &theirs) const {
    const Address &self = node_.self().address;
    const std::vector<uint64_t> own = hashes_of(addresses_);
    const bool share_a_third = std::any_of(own.begin(), own.end(), [&](uint64_t seed) {
        return seed != hash_of_seed(self) && seed != hash_of_seed(other) &&
               std::find(theirs.begin(), theirs.end(), seed) != theirs.end();
    });
    return (own == theirs && !own.empty()) || share_a_third || (is_in(own, other) && is_in(theirs, self));
}

bool Seeds::is_sought_by(const Address &other, const std::vector<uint64_t> &theirs) const {
    return is_in(theirs, node_.self().address) || are_shared_with(other, theirs);
}

// An instance is a member of one cluster at most. The leader acts only when all members have seen its state, so those
// that it counts here are in no other cluster.
bool Seeds::lack_majority() const {
    const State &state = node_.state();
    if (!node_.own() || state.last_up_number() != 0 || addresses_.empty()) {
        return false;
    }
    const std::set<Address> seeds(addresses_.begin(), addresses_.end());
    const auto is_member = [&state](const Address &seed) {
        const Member *member = state.living_at(seed);
        return member && member->arriving();
    };
    return 2 * static_cast<size_t>(std::count_if(seeds.begin(), seeds.end(), is_member)) <= seeds.size();
}

// This never ends: a removed node that is alive must be notified of its removal, and a seed without a cluster must be
// notified that there is one.
//
// - A seed can found its own cluster if none contacts it within JoinSettings::listening. So a few members try the
//   seeds twice per second. Any other member tries them now and then, because its seeds may be different ones.
// - One member of the whole cluster at a time tries the others.
void Seeds::find_lost_nodes(Now now) {
    constexpr Nanos kInterval = 500 * kMillisecond;
    constexpr uint64_t kSeedsMoreOften = 12;
    MOTET_ASSERT(node_.own());
    if (now.mono < next_search_) {
        return;
    }
    next_search_ = now.mono + kInterval;
    Random &random = node_.random();
    const State &state = node_.state();
    const bool is_turn = random.below(state.members().size()) == 0;
    for (const Address &seed : addresses_) {
        if (!(seed == node_.self().address) && !state.living_at(seed) && (is_turn || contacts_seeds())) {
            node_.send(seed, 0, hello(now));
        }
    }
    if (!is_turn || random.below(kSeedsMoreOften) != 0) {
        return;
    }
    if (node_.settings().join.discovery_interval > 0) {  // the nodes that it finds become the seeds
        node_.want(LookUp{});
    }
    const std::vector<UniqueAddress> removed = state.removed_places();
    if (!removed.empty()) {
        const UniqueAddress &place = removed[random.below(removed.size())];
        node_.send(place.address, place.uid, compose_tombstone(state, node_.cluster(), place.uid));
    }
}

// Whether this node is one of the first reachable members, in the order of addresses.
bool Seeds::contacts_seeds() const {
    int before = 0;
    for (const Member *member : node_.state().by_address()) {
        if (member->uid() == node_.self().uid) {
            return true;
        }
        if (node_.is_target(member->uid()) && ++before == 3) {
            return false;
        }
    }
    return false;
}

}  // namespace motet
