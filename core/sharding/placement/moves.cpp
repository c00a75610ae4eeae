#include "core/sharding/placement/moves.h"

#include <algorithm>
#include <set>

namespace motet {

namespace {

// The partitions that move in one direction.
struct Moves {
    std::vector<size_t> partitions;
    std::set<Address> others;  // the nodes at the other end

    void add(size_t partition, const UniqueAddress *other) {
        partitions.push_back(partition);
        if (other) {
            others.insert(other->address);
        }
    }

    // "gets 2 partitions (1, 7) from motet.tcp://S@host:2552"
    std::string describe(const std::string &verb, const std::string &direction) const {
        constexpr size_t kNamed = 8;
        std::string text = verb + " " + std::to_string(partitions.size()) +
                           (partitions.size() == 1 ? " partition (" : " partitions (");
        for (size_t i = 0; i < std::min(partitions.size(), kNamed); ++i) {
            text += (i == 0 ? "" : ", ") + std::to_string(partitions[i]);
        }
        text += partitions.size() > kNamed ? ", ...)" : ")";
        return others.empty()
                   ? text
                   : text + " " + direction + " " +
                         (others.size() == 1 ? others.begin()->text() : std::to_string(others.size()) + " nodes");
    }
};

const UniqueAddress *owner_in(const Owners &owners, size_t partition) {
    return owners.of_partitions.empty() ? nullptr : &owners.candidates[owners.of_partitions[partition]];
}

// Returns the name of a candidate that only the first has; empty: none.
std::string name_of_extra(const Owners &first, const Owners &second, uint64_t own) {
    const std::set<UniqueAddress> known(second.candidates.begin(), second.candidates.end());
    std::string name;
    for (const UniqueAddress &node : first.candidates) {
        if (!known.contains(node) && (name.empty() || node.uid == own)) {
            name = node.uid == own ? "it" : node.address.text();
        }
    }
    return name;
}

}  // namespace

std::string describe_moves(const Owners &before, const Owners &after, uint64_t uid) {
    const size_t count = std::max(before.of_partitions.size(), after.of_partitions.size());
    Moves in;
    Moves out;
    size_t own = 0;
    for (size_t partition = 0; partition < count; ++partition) {
        const UniqueAddress *from = owner_in(before, partition);
        const UniqueAddress *to = owner_in(after, partition);
        const bool had = from && from->uid == uid;
        const bool has = to && to->uid == uid;
        own += has ? 1 : 0;
        if (had != has) {
            (has ? in : out).add(partition, has ? from : to);
        }
    }
    if (in.partitions.empty() && out.partitions.empty()) {
        return "";
    }
    const std::string gone = name_of_extra(before, after, uid);
    const std::string added = name_of_extra(after, before, uid);
    return "this node " + (in.partitions.empty() ? "" : in.describe("gets", "from")) +
           (in.partitions.empty() || out.partitions.empty() ? "" : " and ") +
           (out.partitions.empty() ? "" : out.describe("gives up", "to")) + ", because " +
           (!gone.empty()    ? gone + " no longer takes part"
            : !added.empty() ? added + " takes part"
                             : "a share has changed") +
           "; its part is " + std::to_string(own) + " of " + std::to_string(count);
}

}  // namespace motet
