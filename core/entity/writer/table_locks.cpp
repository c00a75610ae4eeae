#include "core/entity/writer/table_locks.h"

#include <algorithm>

#include "core/entity/step/durable_actor.h"
#include "core/local/actor/system.h"

namespace motet::durable {

std::set<const store::Table *> tables_written_by(const Request &request) {
    std::set<const store::Table *> tables;
    if (request.step->rows) {
        const Layout &layout = *DurableActor::of(request.cell.get())->partition->layout;
        for (const auto &[place, row] : request.step->rows->changes) {
            tables.insert(layout.tables[place.first].get());
        }
        for (const auto &[table, through] : request.step->rows->cleared) {
            tables.insert(layout.tables[table].get());
        }
    }
    return tables;
}

// Each attempt holds up all commits for a moment, so the pauses grow with the age of the lock.
void TableLocks::note(const store::Table &table, Use use) {
    const Nanos now = system_.clock().mono();
    last_ = {table.name, report(now).name.empty() ? now : last_.since};
    locked_.emplace(table.name, use);
    until_ = now + std::clamp((now - last_.since) / 4, 50 * kMillisecond, kSecond);
    if (now - last_.since >= StoreReport::kSlowAfter) {
        if (const std::optional<std::string> more = system_.log().admit("table lock", now)) {
            system_.log().warning("some steps of " + table.path + " wait, because " + last_.describe(now) + *more);
        }
    }
}

// An earlier step that stayed behind could meet another lock, and would then lose its place before the later ones.
void TableLocks::set_aside(std::deque<Request> &steps) {
    if (locked_.empty()) {
        return;
    }
    const auto is_stopped = [this](const store::Table *table) { return is_locked(*table, Use::write); };
    for (const Request &each : steps) {
        if (std::ranges::any_of(tables_written_by(each), is_stopped)) {
            actors_.insert(each.cell.get());
        }
    }
    for (Request &each : std::exchange(steps, {})) {
        if (actors_.contains(each.cell.get())) {
            DurableActor::of(each.cell.get())->output().set_locked_out(until_ + kSecond);
            steps_.push_back(std::move(each));
        } else {
            steps.push_back(std::move(each));
        }
    }
}

void TableLocks::advance(std::deque<Request> &steps, Nanos now) {
    if (now >= next_time()) {
        steps.insert(steps.begin(), std::move_iterator(steps_.begin()), std::move_iterator(steps_.end()));
        steps_.clear();
        actors_.clear();
        locked_.clear();
    }
}

StoreReport::LockedTable TableLocks::report(Nanos now) const {
    return now < until_ + kSecond ? last_ : StoreReport::LockedTable();
}

}  // namespace motet::durable
