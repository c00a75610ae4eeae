#include "core/durable/writer/upkeep/index_upkeep.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/report/actor_names.h"
#include "core/durable/step/stored_message.h"
#include "core/durable/writer/upkeep/table_upkeep.h"

namespace motet::durable {

namespace {

// Returns whether the class has states, or a host that can store one at any moment.
Result<bool> is_in_use(store::StoreQueries &store, const IndexBuild &build) {
    Result<bool> has_host = store.has_host(build.table->path, build.now);
    if (!has_host.ok() || has_host.value()) {
        return has_host;
    }
    Result<std::vector<std::string>> keys = store.list_keys({build.table->path, ""}, 1);
    return keys.ok() ? Result<bool>(!keys.value().empty()) : Result<bool>(std::move(keys.status()));
}

// A unique index covers only what is in its table. This node cannot publish the states itself, because it has no
// partitions yet.
Status check_published(store::StoreQueries &store, const IndexBuild &build) {
    if (Result<bool> is_used = is_in_use(store, build); !is_used.ok() || !is_used.value()) {
        return std::move(is_used.status());
    }
    Result<std::vector<store::Published>> marks = store.list_published(build.table->path);
    if (!marks.ok() || covers_all_partitions(marks.value(), build.index.trusts_older_rows ? "" : build.fields)) {
        return std::move(marks.status());
    }
    return {Code::INVALID, "the table does not have these fields of all stored states yet; first run a release that "
                           "declares the index without \"unique\", which publishes them"};
}

}  // namespace

Status check_and_build(store::StoreQueries &store, const IndexBuild &build) {
    const bool needs_states = build.index.is_unique && build.table->kind == store::Table::Kind::state;
    Status status = needs_states ? check_published(store, build) : Status();
    if (status.ok()) {
        status = store.build_index(*build.table, build.index);
    }
    if (status.code() != Code::REFUSAL) {
        return status;
    }
    return {Code::REFUSAL, status.message() + "; find the duplicates with SELECT " + build.index.columns + " FROM " +
                               build.table->name + " GROUP BY " + build.index.columns + " HAVING count(*) > 1"};
}

std::string IndexUpkeep::Wanted::name() const { return "the index \"" + index->declaration + "\" of " + table->name; }

std::string IndexUpkeep::Wanted::describe() const {
    return (holds_back ? table->path + " does not run on this node, because " : "") + name() +
           (error.empty() ? " is not built yet" : " cannot be built: " + error) +
           (blocker.empty() ? "" : "; its build waits for " + blocker + " to end its transaction");
}

// An ordinary index waits for a moment, so that it does not get ahead of a unique one of the class that is hosted next.
void IndexUpkeep::add(const Layout &layout) {
    const Nanos now = system_.clock().mono();
    std::vector<std::shared_ptr<Wanted>> added;
    for (const store::TableRef &table : layout.tables) {
        for (const store::Index &index : table->indexes) {
            added.push_back(std::make_shared<Wanted>(Wanted{.table = table,
                                                            .index = &index,
                                                            .fields = published_fields(system_, layout),
                                                            .holds_back = index.is_unique,
                                                            .build_at = index.is_unique ? 0 : now + kSecond}));
        }
    }
    std::unique_lock lock(mutex_);
    std::erase_if(wanted_, [&](const auto &each) { return each->table->path == layout.path; });
    if (layout.can_run && !added.empty()) {
        wanted_.insert(wanted_.end(), added.begin(), added.end());
        check_at_ = 0;
        lock.unlock();
        notify_();
    }
}

// It goes on looking when all indexes exist, because a user or a failover can take one away.
void IndexUpkeep::advance(Jobs &jobs) {
    std::vector<store::TableRef> tables;
    {
        const std::lock_guard lock(mutex_);
        if (queue_.first_unprepared()) {
            return;
        }
        bool is_complete = true;
        for (const auto &each : wanted_) {
            is_complete = is_complete && each->is_checked && !each->is_missing;
            if (tables.empty() || tables.back() != each->table) {
                tables.push_back(each->table);
            }
        }
        check_at_ = system_.clock().mono() + (is_complete ? 30 * kSecond : kSecond / 2);
    }
    const auto ask = [](store::StoreQueries &store, const store::TableRef &table) {
        return store.list_indexes(*table);
    };
    for (const store::TableRef &each : tables) {
        jobs.add(Lane::in_turn, each, ask,
                 [this, &jobs, is_last = each == tables.back()](const store::TableRef &table, auto found) {
                     if (found.ok()) {
                         note_found(table, found.value());
                         is_last ? build_next(jobs) : void();
                     }
                     return std::move(found.status());
                 });
    }
}

void IndexUpkeep::note_found(const store::TableRef &table, const store::TableIndexes &found) {
    std::vector<std::string> news;
    std::unique_lock lock(mutex_);
    for (const auto &each : wanted_) {
        if (each->table != table) {
            continue;
        }
        const bool is_missing = !found.has(*each->index);
        if (is_missing != each->is_missing) {
            news.push_back(each->name() + (is_missing ? " will be built on " + each->index->columns : " is built"));
        }
        if (is_missing != each->is_missing || found.blocker != each->blocker) {
            each->since = system_.clock().mono();
            check_at_ = std::min<Nanos>(check_at_, each->since + kSecond);
        }
        if (!is_missing) {
            *each = {table, each->index, each->fields};
        }
        each->is_complete = found.enforces(*each->index);
        each->holds_back = each->holds_back && !each->is_complete;
        each->is_checked = true;
        each->is_missing = is_missing;
        each->is_busy = found.is_busy;
        each->blocker = found.blocker;
    }
    lock.unlock();
    for (const std::string &text : news) {
        system_.log().info(text);
    }
}

// No ordinary index is begun while a class waits for a unique one, which would then have to wait for both.
void IndexUpkeep::build_next(Jobs &jobs) {
    const Nanos now = system_.clock().mono();
    const std::map<std::string, std::string> refusals = queue_.refusals();
    const auto is_needed = [&](const auto &each) { return each->is_missing && !refusals.contains(each->table->path); };
    const std::lock_guard lock(mutex_);
    const bool is_awaited = std::ranges::any_of(
        wanted_, [&](const auto &each) { return is_needed(each) && each->holds_back && !each->has_failed; });
    if (is_awaited) {
        make_way(jobs, now);
    }
    const auto next = std::ranges::find_if(wanted_, [&](const auto &each) {
        return is_needed(each) && !each->is_busy && now >= each->build_at && (each->holds_back || !is_awaited);
    });
    if (next == wanted_.end() || builds_.any()) {
        return;
    }
    const auto take = [this, wanted = *next, now](const IndexBuild &, Status status) {
        status = note_built(*wanted, std::move(status), now);
        notify_();
        return status;
    };
    jobs.add(Lane::builds, IndexBuild{(*next)->table, *(*next)->index, (*next)->fields, wall_time(system_)},
             check_and_build, take, builds_.token());
}

// A reader's report can keep a build from ending for hours, and a node and a table each have one build at a time.
void IndexUpkeep::make_way(Jobs &jobs, Nanos now) {
    const auto ask = [](store::StoreQueries &store, const store::TableRef &table) { return store.make_way(*table); };
    for (store::TableRef last; const auto &each : wanted_) {
        const bool is_in_the_way = each->holds_back || builds_.any();
        if (is_in_the_way && !each->blocker.empty() && now - each->since >= kSecond && each->table != last) {
            jobs.add(Lane::in_turn, last = each->table, ask, [](const store::TableRef &, Status done) { return done; });
        }
    }
}

// A build that keeps failing reads the whole table each time, so the pauses grow with their number and their cost.
// Returns the error if it is one of the connection.
Status IndexUpkeep::note_built(Wanted &wanted, Status status, Nanos begin) {
    const Nanos now = system_.clock().mono();
    std::unique_lock lock(mutex_);
    check_at_ = 0;
    if (status.ok()) {
        wanted.build_at = now + kSecond / 2;
        return {};
    }
    wanted.has_failed = store::is_rejection(status);
    wanted.failures = std::min(wanted.failures + 1, 12);
    const Nanos pause = std::max(kSecond << wanted.failures, wanted.has_failed ? 10 * (now - begin) : 0);
    wanted.build_at = now + std::min(pause, 3600 * kSecond);
    wanted.blocker.clear();
    if (wanted.is_complete && status.code() == Code::CANCELED) {  // it has made way
        return {};
    }
    if (std::exchange(wanted.error, status.message()) != status.message()) {
        const std::string text = wanted.describe();
        lock.unlock();
        system_.log().error(text);
    }
    return store::is_rejection(status) ? Status() : std::move(status);
}

IndexUpkeep::Hold IndexUpkeep::hold(std::string_view path) const {
    for (const auto &[refused, why] : queue_.refusals()) {
        if (path.empty() || refused == path) {
            return {Hold::Stage::failed, why};
        }
    }
    if (queue_.is_unprepared(path)) {
        return {Hold::Stage::unchecked, "the tables of " + std::string(path) + " are not ready"};
    }
    Hold latest;
    const std::lock_guard lock(mutex_);
    for (const auto &each : wanted_) {
        if (!each->holds_back || (!path.empty() && each->table->path != path)) {
            continue;
        }
        const Hold::Stage stage = each->has_failed   ? Hold::Stage::failed
                                  : each->is_checked ? Hold::Stage::building
                                                     : Hold::Stage::unchecked;
        if (stage > latest.stage) {
            latest = {stage, each->describe()};
        }
    }
    return latest;
}

void IndexUpkeep::add_problems(std::vector<Problem> &problems) const {
    const Nanos now = system_.clock().mono();
    const std::lock_guard lock(mutex_);
    for (const auto &each : wanted_) {
        const bool waits = (each->holds_back || !each->blocker.empty()) && now - each->since >= StoreReport::kSlowAfter;
        if (each->is_missing && (waits || !each->error.empty())) {
            problems.push_back(
                Problem{ProblemKind::store, each->describe(), id_in_console({each->table->path, ""}), now - each->since}
                    .about(each->table->name + each->index->tag));
        }
    }
}

}  // namespace motet::durable
