#include "core/cluster/membership/table_copy.h"

#include <algorithm>

namespace motet {

void TableCopy::follow(Nanos now, const TableContent &table, uint64_t self) {
    std::erase_if(older_, [&](const auto &each) { return !table.find(each.first); });
    for (auto row = table.rows.begin(); row != table.rows.end() && row->uid != self; ++row) {
        older_.try_emplace(row->uid, Row{row->beat, now});
    }
}

void TableCopy::heard(Nanos now, uint64_t uid) {
    if (const auto found = older_.find(uid); found != older_.end()) {
        found->second.heard_at = now;
    }
}

// A copy begins a new era. Elsewhere a silent member that runs has only
// lost its way to the database, and must be removed.
//
// A member that has run elsewhere for long still counts after its end, or the next deployment of the original would
// start the copy.
bool TableCopy::runs_elsewhere(Nanos now, const TableContent &table, const MemberRow &row) const {
    constexpr Nanos kRecent = 10 * kSecond, kCertain = 30 * kSecond;
    const auto found = older_.find(row.uid);
    if (found == older_.end() || row.evicted || table.settled) {
        return false;
    }
    const auto [first_beat, first_seen, heard_at] = found->second;
    return row.beat == first_beat && heard_at >= 0 && (now - heard_at < kRecent || heard_at - first_seen >= kCertain);
}

const MemberRow *TableCopy::restrain(Nanos now, const TableContent &table, TableRound &round) const {
    const MemberRow *spared = nullptr;
    for (const MemberRow &row : table.rows) {
        if (runs_elsewhere(now, table, row)) {
            round.settle = false;
            spared = std::erase(round.remove, TableRound::Removal{row.uid, row.beat}) > 0 ? &row : spared;
        }
    }
    return spared;
}

}  // namespace motet
