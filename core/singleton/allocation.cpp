#include "core/singleton/allocation.h"

#include "core/base/hash.h"
#include "core/base/random.h"

namespace motet {

void Allocation::follow(const State &state) {
    if (version_ == state.version()) {
        return;
    }
    version_ = state.version();
    others_.clear();
    const Member *oldest = participation_.oldest_participant(state);
    const bool fits = !oldest || participation_.layout_at(*oldest) == participation_.layout;
    overruled_by_ = fits ? std::nullopt : std::optional(*oldest);
    std::vector<UniqueAddress> nodes;
    for (const Member *member : state.by_address()) {
        if (member->uid() != state.self() && !member->arriving()) {
            others_.push_back(member->node);
        }
        if (!of_singleton_ && fits && participation_.is_candidate(*member, role_)) {
            nodes.push_back(member->node);
        }
    }
    if (const Member *one = of_singleton_ && fits ? participation_.oldest_candidate(state, role_) : nullptr) {
        nodes.push_back(one->node);
    }
    if (nodes != nodes_) {
        nodes_ = std::move(nodes);
        distribute();
    }
}

// Each goes to the node with the highest hash of both, of those that are not full. By address, so that a node that is
// started again gets what it had.
void Allocation::distribute() {
    owners_.clear();
    if (nodes_.empty()) {
        return;
    }
    std::vector<uint64_t> hashes;
    for (const UniqueAddress &node : nodes_) {
        hashes.push_back(stable_hash(node.address.text()));
    }
    const size_t share = partitions_ / nodes_.size();
    size_t with_one_more = partitions_ % nodes_.size();
    std::vector<size_t> counts(nodes_.size());
    for (size_t partition = 0; partition < partitions_; ++partition) {
        size_t best = nodes_.size();
        uint64_t highest = 0;
        for (size_t node = 0; node < nodes_.size(); ++node) {
            const uint64_t hash = Random::mix(hashes[node] + partition);
            const bool has_space = counts[node] < share || (counts[node] == share && with_one_more > 0);
            if (has_space && (best == nodes_.size() || hash > highest)) {
                best = node;
                highest = hash;
            }
        }
        with_one_more -= counts[best] == share ? 1 : 0;
        ++counts[best];
        owners_.push_back(best);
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
