#include "core/features/partition/allocation.h"

#include <algorithm>

#include "core/base/hash.h"

namespace motet {

void Allocation::follow(const State &state) {
    constexpr size_t kMaxMoves = 16;  // that were not taken
    if (version_ == state.version()) {
        return;
    }
    version_ = state.version();
    others_.clear();
    const Member *oldest = participation_.oldest_participant(state);
    const bool fits = !oldest || participation_.layout_at(*oldest) == participation_.layout;
    overruled_by_ = fits ? std::nullopt : std::optional(*oldest);
    own_ = {participation_, ChosenStore::in(state, participation_.path, role_)};
    family_layouts_.clear();
    for (const uint32_t path : family_) {
        const Participation other{path};
        const Member *first = other.oldest_participant(state);
        family_layouts_.push_back(
            {{path, first ? *other.layout_at(*first) : Participation::kEnded}, ChosenStore::in(state, path, role_)});
    }
    std::vector<Candidate> candidates;
    for (const Member *member : state.by_address()) {
        if (member->uid() != state.self() && !member->arriving()) {
            others_.push_back(member->node);
        }
        if (!of_singleton_ && fits && is_candidate(*member)) {
            candidates.push_back(
                {member->node, Share::of(*member, family_.empty() ? participation_.path : family_[0])});
        }
    }
    const auto has_store = [this](const Member &member) { return is_candidate(member); };
    if (const Member *one =
            of_singleton_ && fits ? participation_.oldest_candidate(state, role_, has_store) : nullptr) {
        candidates.push_back({one->node, Share()});
    }
    if (candidates != candidates_) {
        const Owners before = owners();
        candidates_ = std::move(candidates);
        distribute();
        std::string moves = of_singleton_ ? "" : describe_moves(before, owners(), state.self());
        if (!moves.empty() && moves_.size() < kMaxMoves) {
            moves_.push_back(std::move(moves));
        }
    }
}

Owners Allocation::owners() const {
    Owners result{{}, owners_};
    for (const Candidate &candidate : candidates_) {
        result.candidates.push_back(candidate.node);
    }
    return result;
}

bool Allocation::is_candidate(const Member &member) const {
    const auto meets = [&](const Terms &terms) {
        return terms.participation.is_candidate(member, role_) &&
               (!terms.store || terms.store->admits(StoreRecord::of(member, terms.participation.path)));
    };
    return meets(own_) && std::all_of(family_layouts_.begin(), family_layouts_.end(), meets);
}

// A partition that candidates prefer goes to the one with the highest score. If all weights are 0, they count as equal,
// because every partition needs an owner.
void Allocation::distribute() {
    owners_.clear();
    if (candidates_.empty()) {
        return;
    }
    const bool has_weights =
        std::any_of(candidates_.begin(), candidates_.end(), [](const Candidate &one) { return one.share.weight > 0; });
    std::vector<AllocationStrategy::Candidate> weighted;
    for (const Candidate &candidate : candidates_) {
        weighted.push_back({stable_hash(candidate.node.address.text()),
                            has_weights ? static_cast<uint64_t>(candidate.share.weight) : 1});
    }
    for (size_t partition = 0; partition < partitions_; ++partition) {
        owners_.push_back(AllocationStrategy::highest(weighted.size(), [&](size_t node) {
            return candidates_[node].share.prefers(partition) ? std::optional(weighted[node].score(partition))
                                                              : std::nullopt;
        }));
    }
    strategy_.assign(weighted, owners_);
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
    result.state = view.state.fingerprint().low;
    result.fits = !overruled_by_;
    result.leaves = own->status >= MemberStatus::exiting;
    result.keeps = !result.leaves && (is_own || !is_seen_by_all_reachable(view));
    if (node) {
        result.owner = *node;
        result.reachable = view.reachable(node->uid);
        result.over = participation_.layout_at(*view.state.find(node->uid)) == Participation::kEnded;
        result.awaits_start = own->status >= MemberStatus::leaving && !result.over && view.unreachable.empty() &&
                              !is_ending(view.state.members());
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
        if (member->uid() != view.self && is_candidate(*member) && view.reachable(member->uid())) {
            return member->node;
        }
    }
    return std::nullopt;
}

}  // namespace motet
