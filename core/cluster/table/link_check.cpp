#include "core/cluster/table/link_check.h"

#include <algorithm>

namespace motet {

void LinkCheck::follow(Nanos now, const std::vector<MemberRow> &rows) {
    std::map<uint64_t, Link> links;
    for (const MemberRow &row : rows) {
        if (row.uid != self_ && !row.evicted) {
            const auto known = links_.find(row.uid);
            links[row.uid] = known != links_.end() ? known->second : Link{now, std::nullopt, 0};
        }
    }
    links_ = std::move(links);
}

void LinkCheck::heard(Nanos now, uint64_t uid) {
    if (const auto known = links_.find(uid); known != links_.end()) {
        known->second = {now, std::nullopt, 0, true};
    }
}

void LinkCheck::restart() {
    for (auto &[uid, link] : links_) {
        link.first_ping.reset();
    }
}

// Returns a time that is as given for up to ten links, and grows with their number from there.
Nanos LinkCheck::for_its_size(Nanos time) const { return time * std::max<Nanos>(std::ssize(links_), 10) / 10; }

// In a large cluster, a quiet link is tried less often, so that the pings of a node do not grow with it. Once a ping is
// unanswered, each link that has been quiet since then is tried, because a split must be seen as a whole before the
// smaller side can be chosen. It is tried only once: if overload has made the answer late, more pings would add to it.
std::vector<uint64_t> LinkCheck::due(Nanos now) {
    Nanos quiet_since = now - for_its_size(interval_);
    Nanos oldest_ping = now;
    for (const auto &[uid, link] : links_) {
        oldest_ping = std::min(oldest_ping, link.first_ping.value_or(now));
    }
    if (now - oldest_ping >= interval_) {
        quiet_since = std::max(quiet_since, oldest_ping);
    }
    std::vector<uint64_t> uids;
    for (auto &[uid, link] : links_) {
        if (link.first_ping ? now - link.last_ping >= interval_ : link.heard <= quiet_since) {
            link.first_ping = link.first_ping.value_or(now);
            link.last_ping = now;
            uids.push_back(uid);
        }
    }
    return uids;
}

// A new node makes its connections to all others at once, so in a large cluster its first answer takes longer.
std::vector<uint64_t> LinkCheck::unreachable(Nanos now) const {
    std::vector<uint64_t> uids;
    for (const auto &[uid, link] : links_) {
        if (link.first_ping && now - *link.first_ping >= (link.has_answered ? patience_ : for_its_size(patience_))) {
            uids.push_back(uid);
        }
    }
    return uids;
}

bool LinkCheck::has_answered(uint64_t uid) const {
    const auto link = links_.find(uid);
    return link != links_.end() && link->second.has_answered;
}

bool LinkCheck::is_silent(Nanos now, uint64_t uid) const {
    const auto link = links_.find(uid);
    return link != links_.end() && now - link->second.first_ping.value_or(now) >= interval_;
}

}  // namespace motet
