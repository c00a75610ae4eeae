// An AllocationStrategy assigns the partitions that no member prefers. The property partitions.strategy selects one.
//
// Every member runs it with the same input, and must get the same result. So a strategy uses only its arguments, and
// only integers.
//
// Knows: hashes and weights. Must never know: members, clocks, earlier allocations.
// Source: D. G. Thaler, C. V. Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", 1998 (rendezvous
// hashing); C. Schindelhauer, G. Schomaker, "Weighted Distributed Hash Tables", 2005.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/random.h"

namespace motet {

struct AllocationStrategy {
    static constexpr size_t kNoOwner = SIZE_MAX;

    struct Candidate {
        uint64_t hash;  // of its address, so that a restarted node gets what it had
        uint64_t weight;

        uint64_t score(size_t partition) const { return Random::mix(hash + partition); }
    };

    std::string_view name;

    // Replaces each kNoOwner by the index of a candidate. REQUIRES: a candidate has a weight above 0.
    void (*assign)(std::span<const Candidate> candidates, std::vector<size_t> &owners);

    // Returns all strategies, in the order of properties.def. The first one is the default.
    static std::span<const AllocationStrategy> all();

    // Returns the first of the candidates with the highest rank, or kNoOwner. rank(index) returns an optional number;
    // nothing leaves the candidate out.
    template <typename Rank> static size_t highest(size_t candidates, const Rank &rank) {
        size_t best = kNoOwner;
        uint64_t best_rank = 0;
        for (size_t index = 0; index < candidates; ++index) {
            if (const auto own = rank(index); own && (best == kNoOwner || *own > best_rank)) {
                best = index;
                best_rank = *own;
            }
        }
        return best;
    }
};

}  // namespace motet
