#include "core/cluster/table/member_table.h"

#include <algorithm>

namespace motet {

const MemberRow *TableContent::find(uint64_t uid) const {
    const auto found = std::ranges::find(rows, uid, &MemberRow::uid);
    return found == rows.end() ? nullptr : &*found;
}

void apply_round(TableContent &table, const TableRound &round, const std::string &era, Nanos wall) {
    // The version follows the time of day, so that one that was lost in a failover is not given again.
    const auto raise_version = [&] {
        table.version = std::max(table.version + 1, static_cast<uint64_t>(std::max<Nanos>(wall / kMillisecond, 0)));
    };
    if (table.era != era) {
        table.era = era;
        table.settled = false;
        raise_version();
    }
    table.founded = table.founded != 0 ? table.founded : table.version;
    const auto own = std::ranges::find(table.rows, round.uid, &MemberRow::uid);
    if (own == table.rows.end()) {
        if (round.kind == TableRound::Kind::join) {
            raise_version();
            table.rows.push_back({round.uid, round.address, table.version, 0, round.wait, false, {}, false});
        }
        return;
    }
    if (round.kind == TableRound::Kind::leave) {  // the others remove the row after a shorter wait
        ++own->beat;
        own->wait = round.wait;
        own->evicted = true;
    }
    if (round.kind != TableRound::Kind::renew || own->evicted) {
        return;  // so two nodes cannot evict each other
    }
    ++own->beat;
    own->unreachable = round.unreachable;
    if (round.era != era) {
        return;
    }
    if (round.settle && !table.settled) {
        table.settled = true;
        raise_version();
    }
    table.version = std::max(table.version, round.min_version);
    for (MemberRow &row : table.rows) {
        row.evicted = row.evicted || std::ranges::count(round.evict, row.uid) > 0;
    }
    const auto is_removed = [&](const MemberRow &row) {
        return std::ranges::count(round.remove, TableRound::Removal{row.uid, row.beat}) > 0;
    };
    if (std::erase_if(table.rows, is_removed) > 0) {
        raise_version();
    }
}

}  // namespace motet
