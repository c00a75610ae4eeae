#include "core/cluster/downing/resolver.h"

#include <algorithm>
#include <utility>

#include "core/base/random.h"
#include "core/cluster/state/reachability.h"

namespace motet {

void ChangeSpread::observe(Nanos now, const State &state) {
    if (!(known_ == state.fingerprint())) {
        known_ = state.fingerprint();
        since_ = std::max(since_.value_or(now), now);  // which may be later, see restart()
    }
    if (!since_ || !state.seen_bits().all()) {
        return;
    }
    if (samples_.size() < kSamples) {
        samples_.push_back(0);
    }
    samples_[next_] = std::max<Nanos>(now - *since_, 0);
    next_ = (next_ + 1) % kSamples;
    since_.reset();
}

Nanos ChangeSpread::longest() const {
    return samples_.empty() ? 0 : *std::max_element(samples_.begin(), samples_.end());
}

bool StabilityWindow::due(Nanos now, Nanos window, Nanos quiet, const Members &members,
                          const std::set<uint64_t> &unreachable, bool stranded) {
    Id128 picture;
    if (unreachable.empty() && !stranded) {
        picture_ = picture;
        unrest_since_.reset();
        return false;
    }
    bool unrest = stranded;
    for (const MemberRef &member : members) {
        const uint64_t uid = member->uid();
        const bool missing = unreachable.count(uid) != 0;
        unrest = unrest || (missing && !member->gone());
        // A member that joins or starts to leave does not change which members reach each other.
        const bool counted = member->full();
        const uint64_t state = (counted ? 1u : member->status >= MemberStatus::exiting ? 2u : 0u) + (missing ? 4u : 0u);
        if (state != 0 &&
            (!stranded || member->up_number != 0)) {  // else nodes that give up their join would never let it end
            picture.add({Random::mix(uid ^ state), Random::mix(uid + state)});
        }
    }
    if (!(picture == picture_)) {
        picture_ = picture;
        since_ = std::max(since_, now);  // which may be later, see restart()
    }
    unrest_since_ = unrest ? unrest_since_.value_or(std::max(since_, now)) : std::optional<Nanos>();
    return unrest && now - since_ >= quiet && now - *unrest_since_ >= window;
}

void StabilityWindow::restart(Nanos since) {
    since_ = since;
    unrest_since_.reset();
}

Nanos SplitBrainResolver::stable_after() const {
    if (settings_.stable_after > 0) {
        return settings_.stable_after;
    }
    const Nanos shortest = DowningSettings::shortest_window(silence_);
    return std::clamp(2 * spread_.longest() + round_, shortest, std::max(kLongest, shortest));
}

// Members that fail together are found within about one round of the detection. If the window is configured, nothing
// may change during all of it.
Nanos SplitBrainResolver::quiet() const {
    return settings_.stable_after > 0 ? settings_.stable_after : stable_after() / 2;
}

void SplitBrainResolver::restart(Nanos since) {
    window_.restart(since);
    spread_.restart(since);
    silent_.clear();
    unaware_since_.clear();
}

bool SplitBrainResolver::is_whole(const View &view) {
    const Member *own = view.state.own();
    return view.unreachable.empty() && (!own || own->suspicions.empty());
}

// A member may seem reachable but be on the other side, if its observers are there too. New observers take over then,
// but need the time of a whole detection. Meanwhile, all members here send it every new state. A member that is here
// confirms one of them, within the silence that the failure detector allows.
std::set<uint64_t> SplitBrainResolver::find_missing(Now now, const View &view) {
    const State &state = view.state;
    const auto knows = [&](uint64_t uid) { return !state.find(uid) || state.has_seen(uid); };
    std::erase_if(silent_, knows);
    if (is_whole(view)) {
        unaware_since_.clear();
        return {};
    }
    std::erase_if(unaware_since_, [&](const auto &entry) { return knows(entry.first); });
    const bool gossiped = spread_.gossiped_for(now.mono) >= quiet();
    state.each_unaware([&](uint64_t uid) {
        Nanos &since = unaware_since_.try_emplace(uid, now.mono).first->second;
        if (!view.reachable(uid)) {  // the gossip has probably not reached it
            since = now.mono;
        }
        if (gossiped && now.mono - since >= silence_ && view.departed.count(uid) == 0 && !state.find(uid)->gone()) {
            silent_.insert(uid);
        }
        return true;
    });
    std::set<uint64_t> missing = view.unreachable;
    if (!missing.empty() || most_are_silent(state)) {
        missing.insert(silent_.begin(), silent_.end());
    }
    return missing;
}

std::vector<uint64_t> SplitBrainResolver::doubted(Now now, const View &view) {
    const Nanos ahead = quiet() / 2;
    if (unaware_since_.empty() || now.mono < next_question_ || spread_.gossiped_for(now.mono) < quiet() - ahead) {
        return {};
    }
    next_question_ = now.mono + ahead / 2;
    std::vector<uint64_t> doubted;
    std::set<uint64_t> missing = view.unreachable;
    for (const auto &[uid, since] : unaware_since_) {
        const Member *member = view.state.find(uid);
        if (member && !member->gone() && now.mono - since >= silence_ - ahead && view.reachable(uid)) {
            doubted.push_back(uid);
            missing.insert(uid);
        }
    }
    return decides({view.state, view.self, missing, view.departed}) ? doubted : std::vector<uint64_t>();
}

// If few members of a side are left, each monitors so many that no two of them may suspect the same one.
bool SplitBrainResolver::most_are_silent(const State &state) const {
    const auto stays = [](const MemberRef &member) { return !member->gone(); };
    const auto is_silent = [&](const MemberRef &member) { return stays(member) && silent_.count(member->uid()) != 0; };
    const Members &members = state.members();
    return !silent_.empty() && 2 * std::count_if(members.begin(), members.end(), is_silent) >
                                   std::count_if(members.begin(), members.end(), stays);
}

// Whether each member is missing or has seen the present state.
bool SplitBrainResolver::knows_its_side(const View &view) {
    return view.state.each_unaware([&](uint64_t uid) {
        return !view.reachable(uid) || view.departed.count(uid) != 0 || view.state.find(uid)->gone();
    });
}

// Whether this node is the one to decide. That is the first reachable member in address order that suspects no member
// that the others reach. All members know the suspicions, so all choose the same one.
bool SplitBrainResolver::decides(const View &view) {
    const Members &members = view.state.members();
    // Members that seem to be on this side suspect this node, or have not received its refutation. Either they withdraw
    // that soon, or this node finds that it cannot reach them either. Until then, it does not know its side.
    const std::vector<uint64_t> suspecters = suspecters_of(view.self, view.state);
    const auto is_here = [&](uint64_t uid) { return view.reachable(uid) && view.departed.count(uid) == 0; };
    const auto here = static_cast<size_t>(std::count_if(suspecters.begin(), suspecters.end(), is_here));
    const auto others = static_cast<size_t>(std::count_if(members.begin(), members.end(), [&](const MemberRef &member) {
        return member->uid() != view.self && !member->gone() && is_here(member->uid());
    }));
    if (here > 0 && here >= std::min(kCorroboration, others)) {
        return false;
    }
    const auto has_lone_opinion = [&](const Member &member) {
        return std::any_of(member.suspicions.begin(), member.suspicions.end(), [&](const SuspicionRecord &suspicion) {
            return stands(suspicion, members) && view.reachable(suspicion.subject) &&
                   !members.find(suspicion.subject)->gone();
        });
    };
    const Member *first = nullptr;
    const bool any_full = std::any_of(members.begin(), members.end(), [&](const MemberRef &member) {
        return member->full() && is_here(member->uid());
    });
    for (const MemberRef &member : members) {
        const bool fit = any_full ? member->full() : !member->gone();
        if (fit && is_here(member->uid()) && !has_lone_opinion(*member) && (!first || member->node < first->node)) {
            first = member.get();
        }
    }
    return first && first->uid() == view.self;
}

SplitBrainResolver::Step SplitBrainResolver::step(Now now, const View &found, bool receives_from_all) {
    spread_.observe(now.mono, found.state);
    const std::set<uint64_t> missing = find_missing(now, found);
    const View view{found.state, found.self, missing, found.departed};
    const Nanos patience = knows_its_side(view) ? stable_after() : std::max(stable_after(), kLongest);
    const std::set<uint64_t> &apart = found.unreachable.empty() ? missing : found.unreachable;
    const bool due =
        window_.due(now.mono, patience, quiet(), found.state.members(), apart, is_stranded(settings_, found.state));
    if (!window_.unrest_since()) {
        lost_at_.reset();
        excluded_by_.reset();
    }
    Step step;
    // An operator can also let a side continue. That side can inform this node only by refusing it.
    if (settings_.strategy == DowningStrategy::manual && due && excluded_by_ && !view.reachable(*excluded_by_)) {
        conclude({view.self}, "the others have removed this node", step);
        return step;
    }
    // If the only evidence against the others is silence, they must have had time to confirm the present state.
    const bool gossiped = !found.unreachable.empty() || spread_.gossiped_for(now.mono) >= quiet();
    if (due && gossiped && receives_from_all && decides(view)) {
        apply_strategy(now.mono, view, patience, step);
    }
    return step;
}

void SplitBrainResolver::apply_strategy(Nanos now, const View &view, Nanos patience, Step &step) {
    const State &state = view.state;
    std::vector<uint64_t> down = decide_downing(settings_, view.self, state.members(), view.unreachable, state.seen(),
                                                state.settled_up_number());
    const bool loses = std::find(down.begin(), down.end(), view.self) != down.end();
    const bool had_lost = lost_at_.has_value();
    if (!waits_for_the_others(now, loses, patience) && !down.empty()) {
        conclude(std::move(down), "the strategy says so", step);
    } else if (loses && !had_lost) {
        step.why = "this side is not a quorum, and ends if that lasts for cluster.downing.grace-period "
                   "(docs/membership.md)";
    }
}

void SplitBrainResolver::conclude(std::vector<uint64_t> down, const char *why, Step &step) {
    window_.decided();
    step.down = std::move(down);
    step.why = why;
}

// Perhaps no side has won: the whole network has failed, or the missing nodes are being restarted. Then all continue if
// they return in time. A node that the others have removed meanwhile is notified when it sends them a packet, and ends
// its wait. Until then it has no quorum lease, see QuorumLease. The first nodes that return must not remove the rest,
// whose connections may need longer.
bool SplitBrainResolver::waits_for_the_others(Nanos now, bool loses, Nanos window) {
    if (loses) {
        lost_at_ = now;
        return !excluded_by_ && now < window_.stable_since() + window + settings_.grace_period;
    }
    return lost_at_ && now < *lost_at_ + std::min(settings_.grace_period, kLongest);
}

}  // namespace motet
