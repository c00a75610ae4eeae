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
        known->second = {now, std::nullopt, 0};
    }
}

void LinkCheck::restart() {
    for (auto &[uid, link] : links_) {
        link.first_ping.reset();
    }
}

// In a large cluster, a quiet link is tried less often, so that a node sends about kPings in an interval. Once a ping
// is unanswered, all are tried, because a split must be seen as a whole before the smaller side can be chosen.
std::vector<uint64_t> LinkCheck::due(Nanos now) {
    constexpr Nanos kPings = 20;
    const bool has_trouble = std::ranges::any_of(links_, [&](const auto &entry) {
        return entry.second.first_ping && now - *entry.second.first_ping >= interval_;
    });
    const Nanos quiet =
        has_trouble ? interval_ : interval_ * std::max(static_cast<Nanos>(links_.size()), kPings) / kPings;
    std::vector<uint64_t> uids;
    for (auto &[uid, link] : links_) {
        if (link.first_ping ? now - link.last_ping >= interval_ : now - link.heard >= quiet) {
            link.first_ping = link.first_ping.value_or(now);
            link.last_ping = now;
            uids.push_back(uid);
        }
    }
    return uids;
}

std::vector<uint64_t> LinkCheck::unreachable(Nanos now) const {
    std::vector<uint64_t> uids;
    for (const auto &[uid, link] : links_) {
        if (link.first_ping && now - *link.first_ping >= patience_) {
            uids.push_back(uid);
        }
    }
    return uids;
}

}  // namespace motet
