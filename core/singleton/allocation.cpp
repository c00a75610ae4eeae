#include "core/singleton/allocation.h"

#include <algorithm>
#include <numeric>

#include "core/base/hash.h"
#include "core/base/random.h"

namespace motet {

namespace {

constexpr size_t kNoCandidate = SIZE_MAX;

// How many further partitions each candidate takes. A quota is the candidate's part of the total weight. Candidates
// round it up in the order in which they reach it, until the quotas add up. Only integers are used, so that all
// processors get the same result.
class Quotas {
  public:
    // If all weights are 0, they count as equal: every partition needs an owner.
    Quotas(std::vector<size_t> weights, size_t partitions) : spare_(partitions) {
        size_t total = std::accumulate(weights.begin(), weights.end(), size_t{0});
        if (total == 0) {
            total = weights.size();
            weights.assign(total, 1);
        }
        for (const size_t weight : weights) {
            quotas_.push_back({partitions * weight / total, partitions * weight % total != 0});
            spare_ -= quotas_.back().left;
        }
    }

    bool is_open(size_t node) const { return quotas_[node].left > 0 || (quotas_[node].may_round_up && spare_ > 0); }

    // REQUIRES: is_open(node).
    void take(size_t node) {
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

// Returns the index of the accepted candidate with the highest hash for a partition, or kNoCandidate.
template <typename Accepts>
size_t highest_hash(const std::vector<uint64_t> &hashes, size_t partition, const Accepts &accepts) {
    size_t best = kNoCandidate;
    uint64_t highest = 0;
    for (size_t node = 0; node < hashes.size(); ++node) {
        if (!accepts(node)) {
            continue;
        }
        if (const uint64_t hash = Random::mix(hashes[node] + partition); best == kNoCandidate || hash > highest) {
            best = node;
            highest = hash;
        }
    }
    return best;
}

}  // namespace

void Allocation::follow(const State &state) {
    if (version_ == state.version()) {
        return;
    }
    version_ = state.version();
    others_.clear();
    const Member *oldest = participation_.oldest_participant(state);
    const bool fits = !oldest || participation_.layout_at(*oldest) == participation_.layout;
    overruled_by_ = fits ? std::nullopt : std::optional(*oldest);
    std::vector<Candidate> candidates;
    for (const Member *member : state.by_address()) {
        if (member->uid() != state.self() && !member->arriving()) {
            others_.push_back(member->node);
        }
        if (!of_singleton_ && fits && participation_.is_candidate(*member, role_)) {
            candidates.push_back({member->node, Share::of(*member, participation_.path)});
        }
    }
    if (const Member *one = of_singleton_ && fits ? participation_.oldest_candidate(state, role_) : nullptr) {
        candidates.push_back({one->node, Share()});
    }
    if (candidates != candidates_) {
        candidates_ = std::move(candidates);
        distribute();
    }
}

// Each partition goes to the candidate with the highest hash of both: of those that prefer it, or else of those below
// their quota. The hash uses the address, so that a restarted node gets what it had.
void Allocation::distribute() {
    owners_.clear();
    if (candidates_.empty()) {
        return;
    }
    std::vector<uint64_t> hashes;
    std::vector<size_t> weights;
    for (const Candidate &candidate : candidates_) {
        hashes.push_back(stable_hash(candidate.node.address.text()));
        weights.push_back(static_cast<size_t>(candidate.share.weight));
    }
    for (size_t partition = 0; partition < partitions_; ++partition) {
        owners_.push_back(
            highest_hash(hashes, partition, [&](size_t node) { return candidates_[node].share.prefers(partition); }));
    }
    Quotas quotas(std::move(weights), static_cast<size_t>(std::count(owners_.begin(), owners_.end(), kNoCandidate)));
    for (size_t partition = 0; partition < partitions_; ++partition) {
        if (owners_[partition] == kNoCandidate) {
            owners_[partition] = highest_hash(hashes, partition, [&](size_t node) { return quotas.is_open(node); });
            quotas.take(owners_[partition]);
        }
    }
}

static bool is_seen_by_all_reachable(const View &view) {
    return view.state.each_unaware([&](uint64_t uid) { return !view.reachable(uid) || view.state.find(uid)->gone(); });
}

// The node that runs the actor continues until no member sends it messages.
Assignment Allocation::assignment(const Membership &machine, Now now, size_t partition) {
    const View view = machine.view();
    const Member *own = view.state.own();
    if (!own || machine.ended()) {
        return {};
    }
    follow(view.state);
    const UniqueAddress *node = owner(partition);
    const bool is_own = node && *node == own->node;
    Assignment result;
    result.fits = !overruled_by_;
    result.leaves = own->status >= MemberStatus::exiting;
    result.keeps = !result.leaves && (is_own || !is_seen_by_all_reachable(view));
    if (node) {
        result.owner = *node;
        result.reachable = view.reachable(node->uid);
        result.over = participation_.layout_at(*view.state.find(node->uid)) == Participation::kEnded;
    }
    if (node && !is_own && result.reachable) {
        result.successor = *node;
    } else if (result.leaves) {
        result.successor = any_other_candidate(view);
    }
    if (is_own) {
        result.wait = machine.exclusive_wait(now);
    }
    return result;
}

std::optional<UniqueAddress> Allocation::any_other_candidate(const View &view) const {
    for (const Member *member : view.state.by_address()) {
        if (member->uid() != view.self && participation_.is_candidate(*member, role_) &&
            view.reachable(member->uid())) {
            return member->node;
        }
    }
    return std::nullopt;
}

}  // namespace motet
