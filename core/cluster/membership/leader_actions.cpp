#include "core/cluster/membership/leader_actions.h"

#include <algorithm>
#include <iterator>

#include "core/base/assertion.h"

namespace motet {

void LeaderActions::run(Now now, const std::set<uint64_t> &silent, bool lacks_seeds) {
    MOTET_ASSERT(node_.own());
    if (now.mono < next_run_) {
        return;
    }
    next_run_ = now.mono + node_.settings().leader_interval;
    std::vector<Member> actions = next_actions(now, silent);
    std::erase_if(actions, [lacks_seeds](const Member &action) { return lacks_seeds && takes_work(action.status); });
    if (std::any_of(actions.begin(), actions.end(), [](const Member &action) { return action.removed(); })) {
        node_.state().raise_epoch(node_.state().epoch() + 1);
    }
    for (const Member &action : actions) {
        node_.state().apply(action, now.mono);
    }
}

std::vector<Member> LeaderActions::next_actions(Now now, const std::set<uint64_t> &silent) {
    const View view = node_.view();
    const ClusterSettings &settings = node_.settings();
    if (leader_of(view) != view.self || has_just_risen(now)) {
        blocked_since_.reset();
        return {};
    }
    if (converged(view)) {
        blocked_since_.reset();
        std::set<uint64_t> missing = view.unreachable;  // and those that were declared down because they were silent
        std::copy_if(silent.begin(), silent.end(), std::inserter(missing, missing.end()), [&](uint64_t uid) {
            const Member *known = view.state.known(uid);
            return known && known->gone();
        });
        if (node_.table()) {  // no change needs a quorum
            return leader_actions(view, settings.up);
        }
        return allowed_actions(settings.downing, view, leader_actions(node_.view_without(missing), settings.up),
                               takeover_.is_up_to_date(now));
    }
    if (view.unreachable.empty()) {
        blocked_since_.reset();
        return {};
    }
    blocked_since_ = blocked_since_.value_or(now.mono);
    const bool is_long = settings.weakly_up_after >= 0 && now.mono - *blocked_since_ >= settings.weakly_up_after;
    return is_long ? weakly_up_actions(view, settings.up) : std::vector<Member>();
}

// A node that knows that it is Up, but not yet which others became Up with it, would consider itself the leader. It
// waits until all have seen its new status. The wait is limited, because that change may have been lost with the
// leader.
bool LeaderActions::has_just_risen(Now now) {
    constexpr Nanos kLongest = 3 * kSecond;
    if (node_.own()->up_number <= node_.state().settled_up_number()) {
        risen_at_.reset();
        return false;
    }
    risen_at_ = risen_at_.value_or(now.mono);
    return now.mono - *risen_at_ < kLongest;
}

}  // namespace motet
