#include "core/sharding/placement/allocation.h"

#include <algorithm>
#include <map>

#include "core/base/hash.h"
#include "core/base/random.h"

namespace motet {

uint64_t Assignment::digest(const UniqueAddress &self) const {
    if (is_owned_by(self) || !fits || leaves || awaits_start) {
        return 0;
    }
    return Random::mix(owner ? owner->uid : 0) << 3 | (reachable ? 4 : 0) | (over ? 2 : 0) | 1;
}

void Allocation::follow(const State &state, bool postpones) {
    constexpr size_t kMaxMoves = 16;  // that were not taken
    if (version_ != state.version()) {
        read(state);
    }
    if (!next_candidates_ || (postpones && may_postpone(state))) {
        return;
    }
    const Owners before = owners();
    const std::vector<Candidate> earlier = std::exchange(candidates_, *std::exchange(next_candidates_, std::nullopt));
    distribute(state.self());
    for (size_t partition = 0; partition < std::min(owners_.size(), before.of_partitions.size()); ++partition) {
        const Candidate &from = earlier[before.of_partitions[partition]], &to = candidates_[owners_[partition]];
        returned_ += to.node.uid == state.self() && to.release.number < from.release.number ? 1 : 0;
    }
    std::string moves = of_singleton_ ? "" : describe_moves(before, owners(), state.self());
    if (!moves.empty() && moves_.size() < kMaxMoves) {
        moves_.push_back(std::move(moves));
    }
}

// A member that leaves must hand over its partitions, and cannot wait.
bool Allocation::may_postpone(const State &state) const {
    auto next = next_candidates_->begin();  // both are in the order of addresses
    const auto stays_or_is_lost = [&](const Candidate &earlier) {
        const Member *member = state.find(earlier.node.uid);
        if (!member || member->gone()) {
            return true;
        }
        next =
            std::find_if(next, next_candidates_->end(), [&](const Candidate &one) { return one.node == earlier.node; });
        return next != next_candidates_->end();
    };
    return !of_singleton_ && !candidates_.empty() &&
           std::all_of(candidates_.begin(), candidates_.end(), stays_or_is_lost);
}

void Allocation::read(const State &state) {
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
            candidates.push_back({member->node, Share::of(*member, family_.empty() ? participation_.path : family_[0]),
                                  release_of(*member)});
        }
    }
    if (const Member *one = of_singleton_ && fits ? choose_for_singleton(state) : nullptr) {
        candidates.push_back({one->node, Share(), release_of(*one)});
    }
    next_candidates_ = candidates != candidates_ ? std::optional(std::move(candidates)) : std::nullopt;
    drains_ = state.own() && is_drained(*state.own());
    yields_ = drains_ && of_singleton_ && has_other_host(state);
}

// The answer must not depend on whether this node takes part at present, or it would withdraw and return forever.
bool Allocation::has_other_host(const State &state) const {
    const auto has_other_layout = [this](const MemberRef &member) {
        const uint32_t layout = participation_.layout_at(*member).value_or(Participation::kEnded);
        return layout != Participation::kEnded && layout != participation_.layout;
    };
    const Member *next = oldest_host(state, [](const Member &member) { return !is_drained(member); });
    return next && participation_.layout_at(*next) != Participation::kEnded &&
           std::none_of(state.members().begin(), state.members().end(), has_other_layout);
}

bool Allocation::gives_any_to(const UniqueAddress &node) const {
    return std::ranges::any_of(owners_, [&](size_t owner) { return candidates_[owner].node == node; });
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

// The paths of a family must keep the same owners, so a newer release of any of them counts for all.
ReleaseRecord Allocation::release_of(const Member &member) const {
    ReleaseRecord all = family_.empty() ? ReleaseRecord::of(member, participation_.path) : ReleaseRecord();
    for (const uint32_t path : family_) {
        const ReleaseRecord one = ReleaseRecord::of(member, path);
        all = {all.number + one.number, std::max(all.reach, one.reach)};
    }
    return all;
}

// Returns the oldest candidate, but none with an older release than the singleton has already had.
const Member *Allocation::oldest_host(const State &state, bool (*counts)(const Member &)) const {
    uint32_t least = 0;
    for (const MemberRef &member : state.members()) {
        if (const ReleaseRecord release = release_of(*member);
            release.reach > 0 && is_candidate(*member) && counts(*member)) {
            least = std::max(least, release.number);
        }
    }
    return participation_.oldest_candidate(state, role_, [&](const Member &member) {
        return is_candidate(member) && counts(member) && release_of(member).number >= least;
    });
}

const Member *Allocation::choose_for_singleton(const State &state) {
    const Member *one = oldest_host(state, [](const Member &) { return true; });
    const Member *own = state.own();
    const bool is_reached = one && own && is_candidate(*own) && release_of(*one).number >= release_of(*own).number;
    reach_ = is_reached ? ReleaseRecord::kAll : 0;
    return one;
}

// The newest release has the partitions with the lowest numbers, in proportion to the weight of its members, and so on
// downward. In a rolling update that range only grows, so no partition returns to an older release, and no member has
// more than its part. The range would shrink if a new member crashed or an old one joined. So it stays as large as any
// member of that release has seen it, but only up to twice their part. Otherwise the last member of a release that is
// being rolled back would have all partitions.
void Allocation::distribute(uint64_t self) {
    const bool has_weights =
        std::any_of(candidates_.begin(), candidates_.end(), [](const Candidate &one) { return one.share.weight > 0; });
    const auto weight_of = [&](size_t node) {
        return has_weights ? static_cast<uint64_t>(candidates_[node].share.weight) : 1;
    };
    std::map<uint32_t, std::vector<size_t>, std::greater<>> groups;  // of candidates, by their release
    uint64_t total = 0;
    for (size_t node = 0; node < candidates_.size(); ++node) {
        groups[candidates_[node].release.number].push_back(node);
        total += weight_of(node);
    }
    owners_.assign(candidates_.empty() ? 0 : partitions_, 0);
    reach_ = of_singleton_ ? reach_ : 0;
    uint64_t weight = 0;
    uint32_t reach = 0;
    size_t begin = 0;
    for (const auto &[number, group] : groups) {
        bool is_own = false;
        for (const size_t node : group) {
            weight += weight_of(node);
            reach = std::max(reach, candidates_[node].release.reach);
            is_own = is_own || candidates_[node].node.uid == self;
        }
        reach = std::max(reach, static_cast<uint32_t>(ReleaseRecord::kAll * weight / total));
        reach_ = is_own ? reach : reach_;
        const size_t end = std::min((partitions_ * reach + ReleaseRecord::kAll - 1) / ReleaseRecord::kAll,
                                    (partitions_ * 2 * weight + total - 1) / total);
        distribute_range(group, std::exchange(begin, end), end);
    }
}

// A partition that candidates prefer goes to the one with the highest score. If all weights are 0, they count as equal,
// because every partition needs an owner.
void Allocation::distribute_range(const std::vector<size_t> &group, size_t begin, size_t end) {
    const bool has_weights =
        std::any_of(group.begin(), group.end(), [this](size_t node) { return candidates_[node].share.weight > 0; });
    std::vector<AllocationStrategy::Candidate> weighted;
    for (const size_t node : group) {
        weighted.push_back({stable_hash(candidates_[node].node.address.text()),
                            has_weights ? static_cast<uint64_t>(candidates_[node].share.weight) : 1});
    }
    std::vector<size_t> chosen(end);  // in the group; the strategy leaves those before the range alone
    for (size_t partition = begin; partition < end; ++partition) {
        chosen[partition] = AllocationStrategy::highest(group.size(), [&](size_t at) {
            return candidates_[group[at]].share.prefers(partition) ? std::optional(weighted[at].score(partition))
                                                                   : std::nullopt;
        });
    }
    strategy_.assign(weighted, chosen);
    for (size_t partition = begin; partition < end; ++partition) {
        owners_[partition] = group[chosen[partition]];
    }
}

static bool is_seen_by_all_reachable(const View &view) {
    return view.state.each_unaware([&](uint64_t uid) { return !view.reachable(uid) || view.state.find(uid)->gone(); });
}

// Returns for how long a member that was lost keeps all partitions from starting. The removal of one that is Down has
// no known time, but comes with an event.
static Nanos wait_for_lost_members(const Membership &machine, Now now) {
    const State &state = machine.state();
    if (!state.own()->full()) {  // it has no quorum lease, by which it would know the end of the wait
        return 0;
    }
    const auto is_down = [](const MemberRef &member) { return member->gone(); };
    Nanos wait = std::any_of(state.members().begin(), state.members().end(), is_down) ? kSecond : 0;
    state.tombstones().each([&](const MemberRef &member, const Removal &) {
        if (!member->inactive) {
            const Result<Nanos> left = machine.takeover_wait(now, member->uid());
            wait = std::max(wait, left.ok() ? left.value() : 0);
        }
    });
    return wait;
}

// A member that has never been Up is not asked in a handover.
static bool misses_an_answer(const View &view) {
    return std::ranges::any_of(view.unreachable, [&view](uint64_t uid) {
        const Member *member = view.state.find(uid);
        return member && !member->arriving();
    });
}

// The node that runs the actor continues until no member sends it messages.
Assignment Allocation::assignment(const Membership &machine, Now now, size_t partition) {
    const View view = machine.view();
    const Member *own = view.state.own();
    if (!own || machine.ended()) {
        return {.keeps = !machine.ended()};  // see Term::follow()
    }
    const Nanos blocked = wait_for_lost_members(machine, now);
    follow(view.state, blocked > 0);
    const UniqueAddress *node = owner(partition);
    const bool is_own = node && *node == own->node;
    Assignment result;
    result.state = view.state.fingerprint().low;
    result.postponed = next_candidates_ ? blocked : 0;
    result.fits = !overruled_by_;
    result.leaves = own->status >= MemberStatus::exiting;
    result.keeps = !result.leaves && (is_own || own->arriving() || !is_seen_by_all_reachable(view));
    if (node) {
        const Member *member = view.state.find(node->uid);  // while a change is postponed, it can be removed
        result.owner = *node;
        result.reachable = member && !member->gone() && view.reachable(node->uid);
        result.over = member && participation_.layout_at(*member) == Participation::kEnded;
        result.is_blocked = !result.over && (blocked > 0 || misses_an_answer(view));
        result.awaits_start = own->status >= MemberStatus::leaving && !result.over && view.unreachable.empty() &&
                              !is_ending(view.state.members());
    }
    if (node && !is_own && result.reachable) {
        result.successor = *node;
    } else if (result.leaves) {
        result.successor = any_other_candidate(view);
    }
    if (is_own) {
        result.wait = std::max(machine.exclusive_wait(now), result.postponed);
    }
    return result;
}

// Partitions with the same owner have the same assignment.
std::vector<uint64_t> Allocation::digests(const Membership &machine, Now now) {
    const Assignment first = assignment(machine, now, 0);
    std::vector<uint64_t> digests(partitions_, first.digest(machine.self()));
    if (!first.owner) {
        return digests;
    }
    std::vector<std::optional<uint64_t>> by_owner(candidates_.size());
    for (size_t partition = 0; partition < partitions_; ++partition) {
        std::optional<uint64_t> &digest = by_owner[owners_[partition]];
        digest = digest ? *digest : assignment(machine, now, partition).digest(machine.self());
        digests[partition] = *digest;
    }
    return digests;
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
