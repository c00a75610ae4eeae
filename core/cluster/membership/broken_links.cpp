#include "core/cluster/membership/broken_links.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/cluster/downing/indirect.h"
#include "core/cluster/state/ring.h"

namespace motet {

// The links of a member that joins or leaves decide nothing: it is not asked yet, or soon no longer.
static bool is_up_and_stays(const Member *member) {
    return member && member->full() && member->status < MemberStatus::leaving;
}

// This is longer than the failure detector needs, so that a crash or a split is known as such before.
Nanos BrokenLinks::patience() const {
    const MonitorSettings &monitor = node_.settings().monitor;
    return monitor.phi.acceptable_pause + 5 * monitor.interval;
}

void BrokenLinks::check(Now now, const View &view) {
    MOTET_ASSERT(view.state.own());
    if (now.mono < next_round_) {
        return;
    }
    next_round_ = now.mono + node_.settings().monitor.interval;
    if (view.unreachable.empty() && is_up_and_stays(node_.own())) {
        std::erase_if(unanswered_since_,
                      [&](const auto &entry) { return !is_up_and_stays(view.state.find(entry.first)); });
        send_heartbeats(now);
    } else {
        unanswered_since_.clear();
    }
    publish(now);
}

bool BrokenLinks::is_end_of_a_link() const {
    const uint64_t self = node_.self().uid;
    return std::any_of(links_.begin(), links_.end(),
                       [self](const auto &link) { return link.first == self || link.second == self; });
}

// The monitored members get heartbeats anyway. Of the others, one is tried in each round, and again until it answers.
// An end of a broken link tries all, because the choice depends on which end has more of them.
void BrokenLinks::send_heartbeats(Now now) {
    const uint64_t self = node_.self().uid;
    const Members &members = node_.state().members();
    const std::vector<uint64_t> monitored = subjects_of(self, members, {}, node_.settings().monitors_per_member);
    const auto is_monitored = [&](uint64_t uid) {
        return std::find(monitored.begin(), monitored.end(), uid) != monitored.end();
    };
    const auto await = [&](uint64_t uid) {
        if (uid != self && is_up_and_stays(members.find(uid))) {
            unanswered_since_.try_emplace(uid, now.mono);
        }
    };
    const std::vector<uint64_t> &all = members.uids();
    const std::vector<uint64_t> &always = is_end_of_a_link() ? all : monitored;
    std::for_each(always.begin(), always.end(), await);
    const auto next = std::upper_bound(all.begin(), all.end(), last_tried_);
    last_tried_ = next == all.end() ? all.front() : *next;
    await(last_tried_);
    for (const auto &[uid, since] : unanswered_since_) {
        if (!is_monitored(uid)) {
            node_.send(uid, Heartbeat{0, self});
        }
    }
}

void BrokenLinks::publish(Now now) {
    std::vector<uint64_t> broken;
    for (const auto &[uid, since] : unanswered_since_) {
        if (now.mono - since >= patience() && broken.size() < kMaxBrokenLinks) {
            broken.push_back(uid);
        }
    }
    if (broken == node_.own()->broken_links) {
        return;
    }
    Member own = *node_.own();
    for (const uint64_t uid : broken) {
        if (!std::binary_search(own.broken_links.begin(), own.broken_links.end(), uid)) {
            node_.log(LogLevel::warning, node_.state().find(uid)->node.address.text() +
                                             " has not answered this node for " +
                                             std::to_string(patience() / kMillisecond) +
                                             " ms, though other members reach it; check the route and the firewall "
                                             "between the two (docs/membership.md)");
        }
    }
    own.broken_links = std::move(broken);
    ++own.observed;
    node_.state().apply(own, now.mono);
}

// The wait gives both ends the time to try all of their other links.
std::vector<uint64_t> BrokenLinks::decide(Now now, const View &view, Nanos window) {
    Links links;
    for (const MemberRef &member : view.state.members()) {
        for (const uint64_t other : member->broken_links) {
            if (other != member->uid() && is_up_and_stays(member.get()) && is_up_and_stays(view.state.find(other))) {
                links.emplace(std::min(member->uid(), other), std::max(member->uid(), other));
            }
        }
    }
    if (links != links_ || !view.unreachable.empty() || view.state.any_down_voter()) {
        links_ = std::move(links);
        changed_at_ = now.mono;
    }
    const bool is_due = !links_.empty() && now.mono - changed_at_ >= window + patience();
    if (!is_due || node_.settings().downing.strategy == DowningStrategy::manual || leader_of(view) != view.self ||
        !converged(view)) {
        return {};
    }
    return choose(view);
}

// The rest must be a quorum to remove them. If it is not, one goes first, which makes the next quorum smaller.
std::vector<uint64_t> BrokenLinks::choose(const View &view) const {
    const Members &members = view.state.members();
    const auto can_be_removed = [&](const std::vector<uint64_t> &uids) {
        std::set<uint64_t> rest(members.uids().begin(), members.uids().end());
        std::for_each(uids.begin(), uids.end(), [&rest](uint64_t uid) { rest.erase(uid); });
        return is_quorum(node_.settings().downing, members, rest, view.state.settled_up_number());
    };
    std::vector<BadLink> links;
    for (const auto &[one, other] : links_) {
        links.push_back({one, other});
    }
    const std::set<uint64_t> cover = minimum_cover(links, members);
    std::vector<uint64_t> chosen(cover.begin(), cover.end());
    if (can_be_removed(chosen)) {
        return chosen;
    }
    for (const auto &[one, other] : links_) {  // with cluster.downing.role, the rest may need all of the cover
        chosen.insert(chosen.end(), {one, other});
    }
    const auto first = std::find_if(chosen.begin(), chosen.end(), [&](uint64_t uid) { return can_be_removed({uid}); });
    return first == chosen.end() ? std::vector<uint64_t>() : std::vector{*first};
}

}  // namespace motet
