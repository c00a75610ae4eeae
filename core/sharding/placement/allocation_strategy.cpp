#include "core/sharding/placement/allocation_strategy.h"

#include <algorithm>
#include <bit>
#include <optional>

#include "core/base/assertion.h"

namespace motet {

namespace {

using WeightedCandidates = std::span<const AllocationStrategy::Candidate>;

// How many further partitions each candidate takes. A quota is the candidate's part of the total weight. Candidates
// round it up in the order in which they reach it, until the quotas add up.
class Quotas {
  public:
    Quotas(WeightedCandidates candidates, size_t partitions) : spare_(partitions) {
        size_t total = 0;
        for (const auto &candidate : candidates) {
            total += candidate.weight;
        }
        for (const auto &candidate : candidates) {
            quotas_.push_back({partitions * candidate.weight / total, partitions * candidate.weight % total != 0});
            spare_ -= quotas_.back().left;
        }
    }

    bool is_open(size_t node) const { return quotas_[node].left > 0 || (quotas_[node].may_round_up && spare_ > 0); }

    // REQUIRES: is_open(node).
    void take(size_t node) {
        MOTET_ASSERT(is_open(node));
        Quota &quota = quotas_[node];
        if (quota.left > 0) {
            --quota.left;
        } else {
            quota.may_round_up = false;
            --spare_;
        }
    }

  private:
    struct Quota {
        size_t left;
        bool may_round_up;
    };

    std::vector<Quota> quotas_;
    size_t spare_;  // partitions beyond the quotas that are rounded down
};

// Each partition goes to the candidate with the highest score, of those below their quota.
void assign_balanced(WeightedCandidates candidates, std::vector<size_t> &owners) {
    Quotas quotas(candidates,
                  static_cast<size_t>(std::count(owners.begin(), owners.end(), AllocationStrategy::kNoOwner)));
    for (size_t partition = 0; partition < owners.size(); ++partition) {
        if (owners[partition] == AllocationStrategy::kNoOwner) {
            owners[partition] = AllocationStrategy::highest(candidates.size(), [&](size_t node) {
                return quotas.is_open(node) ? std::optional(candidates[node].score(partition)) : std::nullopt;
            });
            quotas.take(owners[partition]);
        }
    }
}

// Returns -log2(score / 2^64) in units of 2^-16, rounded up. Each squaring yields one further bit of the logarithm.
uint64_t distance_of_score(uint64_t score) {
    const int zeros = std::countl_zero(score | 1);
    uint64_t mantissa = (score | 1) << zeros >> 32;  // 1 to 2, in units of 2^-31
    uint64_t fraction = 0;
    for (int bit = 0; bit < 16; ++bit) {
        mantissa = mantissa * mantissa >> 31;
        const uint64_t carry = mantissa >> 32;
        fraction = fraction << 1 | carry;
        mantissa >>= carry;
    }
    return (static_cast<uint64_t>(zeros + 1) << 16) - fraction;
}

// The rank of a candidate does not depend on the others. So a partition moves only to or from the one that has changed.
void assign_stable(WeightedCandidates candidates, std::vector<size_t> &owners) {
    for (size_t partition = 0; partition < owners.size(); ++partition) {
        if (owners[partition] == AllocationStrategy::kNoOwner) {
            owners[partition] = AllocationStrategy::highest(candidates.size(), [&](size_t node) {
                return std::optional((candidates[node].weight << 48) /
                                     distance_of_score(candidates[node].score(partition)));
            });
        }
    }
}

}  // namespace

std::span<const AllocationStrategy> AllocationStrategy::all() {
    static constexpr AllocationStrategy kStrategies[] = {{"balanced", assign_balanced}, {"stable", assign_stable}};
    return kStrategies;
}

}  // namespace motet
