#include "core/cluster/membership/table_splits.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/cluster/downing/indirect.h"

namespace motet {

std::set<uint64_t> TableSplits::resolve(Now now, const TableContent &table) {
    std::map<uint64_t, uint64_t> beats;
    for (const MemberRow &row : table.rows) {
        if (!row.evicted) {
            beats[row.uid] = row.beat;
        }
    }
    Links links;
    if (std::ranges::find(table.rows, false, &MemberRow::evicted)->uid == node_.self().uid) {
        for (const MemberRow &row : table.rows) {
            for (const uint64_t other : row.unreachable) {
                if (!row.evicted && beats.contains(other)) {
                    links.insert(std::minmax(row.uid, other));
                }
            }
        }
    }
    if (links != links_) {
        links_ = std::move(links);
        changed_at_ = now.mono;
        beats_ = std::move(beats);
        return {};
    }
    // The nodes notice a split within one heartbeat interval of each other. A node that no longer renews is not a party
    // to a split: its row is about to be removed, and a living node must not be evicted in its place.
    const auto renews = [&](uint64_t uid) { return beats.at(uid) >= beats_.at(uid) + 2; };
    if (links_.empty() || now.mono - changed_at_ < node_.settings().monitor.interval * 3 / 2 ||
        !std::ranges::all_of(links_, [&](const auto &link) { return renews(link.first) && renews(link.second); })) {
        return {};
    }
    const std::set<uint64_t> chosen = choose();
    const std::string names = joined(chosen, ", ", [&](uint64_t uid) { return table.find(uid)->address; });
    node_.log(LogLevel::warning, "nodes that all reach the table of members do not reach each other (broken links: " +
                                     std::to_string(links_.size()) + "); this node evicts " + names);
    return chosen;
}

// Nodes that were never admitted go first, so that new nodes with a wrong address or key cannot outnumber the members.
std::set<uint64_t> TableSplits::choose() const {
    std::set<uint64_t> strangers;
    std::vector<BadLink> links;
    for (const auto &[one, other] : links_) {
        links.push_back({one, other});
        for (const uint64_t uid : {one, other}) {
            if (!node_.state().find(uid)) {
                strangers.insert(uid);
            }
        }
    }
    return strangers.empty() ? minimum_cover(links, node_.state().members()) : strangers;
}

}  // namespace motet
