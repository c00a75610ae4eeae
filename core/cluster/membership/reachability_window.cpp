#include "core/cluster/membership/reachability_window.h"

#include <algorithm>

namespace motet {

bool ReachabilityWindow::update(Now now) {
    const Reachability::Change change = reachability_.update(node_.state());
    if (change.unreachable) {
        found_at_ = now.mono;
    }
    return change.newly_suspected;
}

// If several are newly unreachable, others may follow within a heartbeat interval, as monitors differ in time.
void ReachabilityWindow::publish(Now now, const std::set<uint64_t> &silent) {
    constexpr Nanos kLongest = 2 * kSecond;
    const auto is_new = [this](uint64_t uid) { return node_.unreachable().count(uid) == 0; };
    const auto fresh = std::count_if(found().begin(), found().end(), is_new);
    held_since_ = fresh > 0 ? std::optional<Nanos>(held_since_.value_or(now.mono)) : std::nullopt;
    const Nanos held = held_since_ ? now.mono - *held_since_ : 0;
    const bool just_found = fresh > 1 && now.mono - found_at_ < node_.settings().monitor.interval;
    const auto more_may_be_missing = [&] {
        return held < node_.settings().gossip_interval ||  // a suspicion takes that long to be known here
               reachability_.any_suspected() || misses_another(now, silent);
    };
    if (fresh > 0 && held < kLongest && (just_found || more_may_be_missing())) {
        std::set<uint64_t> unreachable = node_.unreachable();
        std::erase_if(unreachable, [this](uint64_t uid) { return found().count(uid) == 0; });
        node_.set_unreachable(std::move(unreachable));
        return;
    }
    held_since_.reset();
    node_.set_unreachable(found());
}

}  // namespace motet
