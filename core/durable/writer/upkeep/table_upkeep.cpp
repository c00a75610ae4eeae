#include "core/durable/writer/upkeep/table_upkeep.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/step/origin.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/store/rules.h"

namespace motet::durable {

namespace {

constexpr Nanos kStuckPause = 5 * kSecond;

// Returns nullptr unless the partition runs here, and has this claim. owner: 0 stands for any.
PartitionWriter *find_claimed(Hosted &all, const PartitionId &id, int64_t owner) {
    const auto found = all.find(id);
    const bool is_claimed = found != all.end() && found->second.claim && !found->second.is_over();
    return is_claimed && (owner == 0 || found->second.claim->owner == owner) ? &found->second : nullptr;
}

const Layout *find_hosted_layout(const Hosted &all, const std::string &path) {
    const auto first = all.lower_bound({path, 0});
    return first == all.end() || first->first.first != path ? nullptr : first->second.partition->layout.get();
}

struct WantedTables {
    std::string path;
    std::vector<store::TableRef> tables;
    std::vector<std::string> fields;  // the collections that are declared or retired
};

WantedTables tables_wanted_by(const Layout &layout) {
    const Durability &declared = layout.settings;
    WantedTables wanted{layout.path, layout.tables, declared.row_lists};
    wanted.fields.insert(wanted.fields.end(), declared.row_maps.begin(), declared.row_maps.end());
    wanted.fields.insert(wanted.fields.end(), declared.retired_fields.begin(), declared.retired_fields.end());
    return wanted;
}

std::string published_form(System &system, const Layout &layout) {
    return std::to_string(layout.count) + " " + published_fields(system, layout);
}

// As with the fields of a state, a new collection beside one that is no longer declared looks like a renaming. It would
// begin empty, and nothing could join its rows with the old ones afterwards.
Status check_new_table(const store::Table &table, const WantedTables &wanted,
                       const std::vector<store::FormerTable> &former) {
    for (const auto &[old, exists] : former) {
        const auto is_old = [&name = old.collection](const std::string &field) { return equal_folded(field, name); };
        if (exists && old.kind == table.kind && std::ranges::none_of(wanted.fields, is_old)) {
            return {Code::INVALID,
                    table.name + " would begin empty, while " + old.name +
                        " belongs to no field any longer. If you have renamed the field, keep " + old.collection +
                        " as its stored name. If you have removed it, list it in the option retired of the class"};
        }
    }
    return {};
}

// The saves of a release that does not publish its states would pass by a unique index on them.
Status check_unpublished(store::StoreQueries &store, const WantedTables &wanted,
                         const std::vector<store::FormerTable> &former) {
    const auto is_of_state = [](const store::FormerTable &each) {
        return each.exists && each.table.kind == store::Table::Kind::state;
    };
    const auto old = std::ranges::find_if(former, is_of_state);
    if (old == former.end() || (!wanted.tables.empty() && wanted.tables.back()->kind == store::Table::Kind::state)) {
        return {};
    }
    Result<store::TableIndexes> found = store.list_indexes(old->table);
    if (!found.ok() || found.value().unique_one.empty()) {
        return std::move(found.status());
    }
    return {Code::INVALID, old->table.name + " has the unique index " + found.value().unique_one +
                               ", which this release would pass by, because it does not publish its states. Set "
                               "the option publish_state of the class, or drop that index"};
}

// Returns the tables that had been dropped. The table of a state needs no check, because it is filled again.
Result<std::vector<std::string>> check_and_create(store::StoreQueries &store, const WantedTables &wanted) {
    Result<std::vector<store::FormerTable>> former = store.list_tables(wanted.path);
    if (!former.ok()) {
        return std::move(former.status());
    }
    if (Status status = check_unpublished(store, wanted, former.value()); !status.ok()) {
        return status;
    }
    std::vector<std::string> dropped;
    for (const store::TableRef &table : wanted.tables) {
        const auto same = std::ranges::find(former.value(), table->name, [](auto &each) { return each.table.name; });
        if (table->kind == store::Table::Kind::state || (same != former.value().end() && same->exists)) {
            continue;
        }
        if (same != former.value().end()) {
            dropped.push_back(table->name);
        } else if (Status status = check_new_table(*table, wanted, former.value()); !status.ok()) {
            return status;
        }
    }
    if (Status created = wanted.tables.empty() ? Status() : store.create_tables(wanted.tables); !created.ok()) {
        return created;
    }
    return dropped;
}

// INVALID has a clause that says why the path cannot run.
Result<std::vector<std::string>> prepare_path(store::StoreQueries &store, const WantedTables &wanted) {
    Result<std::vector<std::string>> dropped = check_and_create(store, wanted);
    if (!dropped.ok() && dropped.status().code() == Code::INVALID) {
        return Status(Code::INVALID, "one of its tables cannot be used: " + dropped.status().message());
    }
    return dropped;
}

// One page of the search for the rows of a published state that have no state.
struct OrphanQuery {
    store::TableRef table;
    std::optional<std::string> after;
    int32_t count = 0;  // of the partitions
    int32_t most = 0;
    store::Load load;  // without actors. Only the partitions of its claims count
};

struct Orphans {
    std::vector<std::string> keys = {};
    std::optional<std::string> last = {};  // the last key at which it has looked; none if the table has ended
    bool is_doubted = false;
};

Result<Orphans> find_orphans(store::StoreQueries &store, const OrphanQuery &query) {
    auto keys = store.list_row_keys(*query.table, query.after, query.most);
    if (!keys.ok()) {
        return std::move(keys.status());
    }
    Orphans found{.last = keys.value().empty() ? std::nullopt : std::optional(keys.value().back())};
    store::Load load = query.load;
    for (std::string &key : keys.value()) {
        if (std::ranges::binary_search(load.claims, store::partition_of_key(key, query.count), {},
                                       &store::Claim::partition)) {
            load.actors.push_back({load.claims.front().path, std::move(key)});
        }
    }
    if (load.actors.empty()) {
        return found;
    }
    auto states = store.load(load);
    if (!states.ok()) {
        return std::move(states.status());
    }
    found.is_doubted = states.value().empty();
    for (size_t at = 0; at < states.value().size(); ++at) {
        if (!states.value()[at]) {
            found.keys.push_back(load.actors[at].key);
        }
    }
    if (!found.is_doubted && states.value().size() < load.actors.size()) {
        found.last = load.actors[states.value().size() - 1].key;
    }
    return found;
}

}  // namespace

Result<std::vector<std::string>> create_tables_of(store::StoreQueries &store, const Layout &layout) {
    return check_and_create(store, tables_wanted_by(layout));
}

// `then` gets INVALID if the path cannot run. It is not called after another error.
void TableUpkeep::add_creation(Jobs &jobs, const Layout &layout, std::function<Status(Status)> then) {
    if (layout.release != 0) {
        const store::Release own{layout.path, layout.release, queue_.number_of_release(layout.path, layout.release)};
        jobs.add(Lane::in_turn, own, &store::StoreQueries::number_release,
                 [this](const store::Release &asked, Result<int32_t> number) {
                     if (number.ok()) {
                         queue_.note_release({asked.path, asked.names, number.value()});
                     }
                     return std::move(number.status());
                 });
    }
    jobs.add(
        Lane::in_turn, tables_wanted_by(layout), prepare_path,
        [this, then = std::move(then)](const WantedTables &asked, auto dropped) {
            if (dropped.ok() && !dropped.value().empty()) {
                system_.log().warning(asked.path + " begins with an empty table " + joined(dropped.value(), " and ") +
                                      ": it was dropped, and its rows are lost unless you restore them from a backup");
            }
            Status &status = dropped.status();
            if (!status.ok() && status.code() != Code::INVALID) {
                return std::move(status);
            }
            const std::string refusal = status.ok() ? "" : asked.path + " does not run, because " + status.message();
            if (queue_.set_refusal(asked.path, refusal) && !status.ok()) {
                system_.log().error(refusal);
            }
            return then(std::move(status));
        });
}

void TableUpkeep::prepare_tables(Jobs &jobs, WriterQueue &queue) {
    if (const std::shared_ptr<const Layout> layout = queue.first_unprepared()) {
        add_creation(jobs, *layout, [this, &jobs, &queue, layout](Status) {
            queue.note_prepared(layout);
            prepare_tables(jobs, queue);
            return Status();
        });
    } else if (const Nanos now = system_.clock().mono(); now >= recheck_at_) {
        recheck_at_ = now + kSecond;
        for (const auto &[path, text] : queue.refusals()) {
            add_creation(jobs, *queue.find_layout(path), [](Status) { return Status(); });
        }
    }
}

Status TableUpkeep::create_tables(Jobs &jobs, const Layout &layout, const std::function<Status(bool)> &then) {
    if (!layout.needs_preparation()) {
        return then(true);
    }
    add_creation(jobs, layout, [then](Status created) { return then(created.ok()); });
    return {};
}

void TableUpkeep::claimed(const Layout &layout) {
    needs_list_ = needs_list_ || layout.has_collections();
    if (layout.settings.publishes_state) {
        fills_.try_emplace(layout.path);
    }
}

void TableUpkeep::await_clear(const Ptr<Cell> &cell, const PartitionWriter &hosted) {
    DurableActor &actor = *DurableActor::of(cell.get());
    actor.output().set_paused(true);
    clears_[actor.id] = {.partition = hosted.partition->id, .owner = hosted.claim->owner, .paused = cell};
    needs_list_ = true;
}

void TableUpkeep::edited(const store::ActorId &actor) {
    if (const auto found = clears_.find(actor); found != clears_.end()) {
        found->second.unloaded = {};
    }
    needs_list_ = true;
}

bool TableUpkeep::delays(const store::Receipt &receipt) {
    const auto found = clears_.find(receipt.actor);
    if (found != clears_.end()) {
        found->second.receipts.push_back(receipt);
    }
    return found != clears_.end();
}

void TableUpkeep::delay_replies(const store::Recall &request, std::span<store::Recalled> answers) {
    for (size_t index = 0; !clears_.empty() && index < answers.size(); ++index) {
        if (std::optional<store::Receipt> &known = answers[index].receipt; known && !known->type.empty()) {
            known->actor = request.ids[index].actor;
            known->once = request.ids[index].once;
            if (delays(*known)) {
                known->type.clear();
            }
        }
    }
}

bool TableUpkeep::delays_load(const Ptr<Cell> &cell) {
    const auto found = clears_.empty() ? clears_.end() : clears_.find(DurableActor::of(cell.get())->id);
    if (found != clears_.end()) {
        found->second.unloaded = cell;
    }
    return found != clears_.end();
}

// The loss of a claim releases all these by itself.
void TableUpkeep::release(const Clearing &clearing, PartitionWriter &hosted) {
    if (clearing.paused) {
        Output &output = DurableActor::of(clearing.paused.get())->output();
        output.set_paused(false);
        output.flush();
    }
    if (clearing.unloaded) {
        hosted.unloaded.push_back(clearing.unloaded);
    }
    for (const store::Receipt &receipt : clearing.receipts) {
        hosted.replies.answer(receipt);
    }
}

Status TableUpkeep::list_clears(Partitions &partitions, store::StoreCommits &store) {
    if (!needs_list_) {
        return {};
    }
    Result<std::vector<store::Clear>> found = store.list_clears();
    if (!found.ok()) {
        return std::move(found.status());
    }
    needs_list_ = false;
    Hosted &all = partitions.all();
    std::erase_if(clears_, [&](auto &each) { return !find_claimed(all, each.second.partition, each.second.owner); });
    for (auto &[actor, clearing] : clears_) {
        clearing.left.clear();
    }
    for (store::Clear &clear : found.value()) {
        const Layout *layout = find_hosted_layout(all, clear.path);
        const PartitionId id{clear.path, store::partition_of_key(clear.key, layout ? layout->count : 1)};
        if (const PartitionWriter *hosted = find_claimed(all, id, 0)) {
            clears_.try_emplace({clear.path, clear.key}, Clearing{id, hosted->claim->owner})
                .first->second.left.push_back(std::move(clear));
        }
    }
    std::erase_if(clears_, [&](auto &each) {
        if (each.second.left.empty()) {
            release(each.second, partitions.change(all.at(each.second.partition)));
        }
        return each.second.left.empty();
    });
    return {};
}

// Clears go first, because their callers wait.
void TableUpkeep::prepare_batch(Round &round) {
    if (round.now < next_at_ || needs_list_) {
        return;
    }
    for (auto &[actor, clearing] : clears_) {
        const PartitionWriter *hosted = find_claimed(round.partitions.all(), clearing.partition, clearing.owner);
        needs_list_ = needs_list_ || !hosted;
        if (hosted && round.now >= clearing.stuck.until) {
            store::Batch batch;
            batch.claims = {*hosted->claim};
            batch.rows.clears = {clearing.left.front()};
            batch.patience = clearing.stuck.times_too_slow * kStuckPause;
            prepared_ = std::move(batch);
            last_ = actor;
            return;
        }
    }
    for (auto each = fills_.begin(); each != fills_.end(); ++each) {
        if (round.now >= each->second.stuck.until) {
            last_ = each->first;
            return go_on_with_fill(round);
        }
    }
    next_at_ = clears_.empty() && fills_.empty() ? 0 : round.now + kSecond;
}

// The steps of other actors get at least half of the store's time.
void TableUpkeep::confirmed(Nanos begin, Nanos end) {
    next_at_ = end + (end - begin);
    if (const auto *path = std::get_if<std::string>(&last_)) {
        Fill &fill = fills_.at(*path);
        fill.cursor = fill.next;
        fill.narrowed = std::min(2 * fill.narrowed, fill.page);
        if (fill.cursor.stage == Fill::Stage::marks && fill.has_skipped) {
            fill.stuck.until = end + std::max(kStuckPause, 10 * (end - fill.began));
        } else if (!fill.has_skipped) {
            fill.stuck = {};
        }
    } else {
        needs_list_ = true;
    }
}

// A state that a constraint refuses must not keep the others out of the table. So the page shrinks until that state is
// alone, and the pass goes on behind it.
void TableUpkeep::pass_refused_state(Fill &fill, const Status &why) {
    if (std::exchange(fill.narrowed, std::max(fill.narrowed / 8, 1)) > 1) {
        return;
    }
    fill.cursor = fill.next;
    if (!std::exchange(fill.has_skipped, true)) {
        fill.stuck.why = "the states of " + filled_path() + " cannot be published: " + printable(why.message()) +
                         "; that concerns " + name_in_text(store::ActorId{filled_path(), *fill.next.after}) +
                         " and perhaps further keys";
        if (const auto more = system_.log().admit("refused states", system_.clock().mono())) {
            system_.log().error(fill.stuck.why + *more);
        }
    }
}

// All steps have waited for a batch that was too slow. So the next one comes much later, and is smaller if it can be.
void TableUpkeep::rejected(const Status &why, Nanos now, bool was_too_slow) {
    const auto *path = std::get_if<std::string>(&last_);
    const auto *actor = std::get_if<store::ActorId>(&last_);
    if (Fill *fill = path ? &fills_.at(*path) : nullptr;
        fill && why.code() == Code::REFUSAL && fill->cursor.stage == Fill::Stage::states && fill->next.after) {
        const Nanos end = system_.clock().mono();
        next_at_ = end + (end - now);
        return pass_refused_state(*fill, why);
    }
    Stuck &stuck = path ? fills_.at(*path).stuck : clears_.at(*actor).stuck;
    const std::string text = (path ? "the states of " + *path + " cannot be published: "
                                   : "the rows of " + name_in_text(*actor) + " cannot be deleted: ") +
                             printable(why.message());
    const int32_t times = stuck.times_too_slow + (was_too_slow ? 1 : 0);
    if (path && was_too_slow) {
        fills_.at(*path).page = std::max(fills_.at(*path).page / 8, 1);
    }
    if (std::exchange(stuck, {text, now + kStuckPause * (was_too_slow ? times * times : 1), times}).why != text) {
        system_.log().error(text);
    }
}

Problem TableUpkeep::problem() const {
    const auto about = [](const store::ActorId &actor, const std::string &text) {
        return Problem{ProblemKind::store, text, id_in_console(actor)};
    };
    if (const auto refusals = queue_.refusals(); !refusals.empty()) {
        return about({refusals.begin()->first, ""}, refusals.begin()->second);
    }
    for (const auto &[actor, clearing] : clears_) {
        if (!clearing.stuck.why.empty()) {
            return about(actor, clearing.stuck.why);
        }
    }
    const auto fill = std::ranges::find_if(fills_, [](const auto &each) { return !each.second.stuck.why.empty(); });
    return fill == fills_.end() ? Problem() : about({fill->first, ""}, fill->second.stuck.why);
}

// A release that changes the fields of the state fills the table again, so that all rows have the same names.
std::string published_fields(const contract::Schema *schema) {
    std::string names;
    for (size_t i = 0; schema && i < schema->records.size(); ++i) {
        names += joined(schema->records[i].fields, ",", std::mem_fn(&contract::Field::key)) + ";";
    }
    return store::store_id_of(stable_hash(names));
}

std::string published_fields(System &system, const Layout &layout) {
    return published_fields(Contracts::of(system).reader_of(layout.path.substr(layout.path.rfind('/') + 1)));
}

bool covers_all_partitions(std::span<const store::Published> marks, const std::string &fields) {
    std::map<std::string, int32_t> found;  // by the number of partitions, with which each form begins
    for (const store::Published &mark : marks) {
        found[mark.form.substr(0, mark.form.find(' '))] += mark.form.ends_with(fields) ? 1 : 0;
    }
    return std::ranges::any_of(found, [](const auto &each) { return each.first == std::to_string(each.second); });
}

// A pass is followed by another look at the marks, which finds the partitions that were claimed meanwhile.
void TableUpkeep::go_on_with_fill(Round &round) {
    const std::string &path = filled_path();
    Fill &fill = fills_.at(path);
    std::erase_if(fill.owners,
                  [&](auto &each) { return !find_claimed(round.partitions.all(), {path, each.first}, each.second); });
    if (fill.cursor.stage != Fill::Stage::marks && !fill.owners.empty()) {
        return read_page(round);
    }
    round.jobs.add(Lane::in_turn, path, &store::StoreQueries::list_published,
                   [this, &round](const std::string &, auto marks) {
                       if (marks.ok()) {
                           begin_fill(round.partitions.all(), marks.value());
                           read_page(round);
                       }
                       return std::move(marks.status());
                   });
}

void TableUpkeep::begin_fill(Hosted &all, std::span<const store::Published> marks) {
    const std::string &path = filled_path();
    Fill &fill = fills_.at(path);
    fill.page = std::exchange(fill, Fill()).page;  // all else begins anew
    fill.began = system_.clock().mono();
    const Layout *layout = find_hosted_layout(all, path);
    for (int32_t number = 0; layout && layout->settings.publishes_state && number < layout->count; ++number) {
        if (const PartitionWriter *hosted = find_claimed(all, {path, number}, 0)) {
            fill.owners.emplace(number, hosted->claim->owner);
        }
    }
    const std::string form = layout ? published_form(system_, *layout) : "";
    for (const store::Published &mark : marks) {
        if (mark.form == form) {
            fill.owners.erase(mark.partition);
        }
    }
    fill.cursor.stage = Fill::Stage::rows;
}

// Ends the fill if no partition needs it.
void TableUpkeep::read_page(Round &round) {
    const std::string &path = filled_path();
    const Fill &fill = fills_.at(path);
    if (fill.owners.empty()) {
        fills_.erase(path);
        return;
    }
    std::vector<store::Claim> claims;
    for (const auto &[number, owner] : fill.owners) {
        claims.push_back(*round.partitions.all().at({path, number}).claim);
    }
    const Layout &layout = *round.partitions.all().at({path, fill.owners.begin()->first}).partition->layout;
    fill.cursor.stage == Fill::Stage::rows ? add_deletions(round, layout, std::move(claims))
                                           : add_states(round, layout, std::move(claims));
}

void TableUpkeep::add_deletions(Round &round, const Layout &layout, std::vector<store::Claim> claims) {
    const auto take = [this, &round, begin = system_.clock().mono()](const OrphanQuery &query, Result<Orphans> found) {
        store::Batch batch;
        batch.claims = query.load.claims;
        if (found.ok()) {
            const auto &[keys, last, is_doubted] = found.value();
            fills_.at(filled_path()).next = {last ? Fill::Stage::rows : Fill::Stage::states, last};
            for (const std::string &key : keys) {
                batch.rows.rows.push_back({query.table, key, 0, nullptr});
            }
            if (is_doubted) {
                round.doubted = batch.claims;
            }
        }
        return end_page(round, std::move(found.status()), std::move(batch), begin);
    };
    round.jobs.add(Lane::in_turn,
                   OrphanQuery{layout.tables.back(),
                               fills_.at(layout.path).cursor.after,
                               layout.count,
                               fills_.at(layout.path).page,
                               {std::move(claims), {}, int64_t{1} << 20, round.last}},
                   find_orphans, take);
}

void TableUpkeep::add_states(Round &round, const Layout &layout, std::vector<store::Claim> claims) {
    const auto take = [this, &round, &layout, claims = std::move(claims), begin = system_.clock().mono()](
                          const store::StateQuery &, Result<std::vector<store::StoredState>> page) {
        store::Batch batch;
        batch.claims = claims;
        if (page.ok()) {
            Fill &fill = fills_.at(layout.path);
            for (const auto &[actor, state] : page.value()) {
                if (fill.owners.contains(store::partition_of_key(actor.key, layout.count))) {
                    batch.rows.rows.push_back({.table = layout.tables.back(),
                                               .key = actor.key,
                                               .id = 0,
                                               .row = published_row(system_, state),
                                               .is_fill = true});
                }
            }
            fill.next = page.value().empty() ? Fill::Cursor()
                                             : Fill::Cursor{Fill::Stage::states, page.value().back().actor.key};
            for (auto each = fill.owners.begin();
                 page.value().empty() && !fill.has_skipped && each != fill.owners.end(); ++each) {
                batch.rows.published.push_back({layout.path, each->first, published_form(system_, layout)});
            }
        }
        return end_page(round, std::move(page.status()), std::move(batch), begin);
    };
    const std::optional<std::string> &after = fills_.at(layout.path).cursor.after;
    round.jobs.add(Lane::in_turn,
                   store::StateQuery{layout.path, after ? store::ActorId{layout.path, *after} : store::ActorId(),
                                     std::min(fills_.at(layout.path).page, fills_.at(layout.path).narrowed)},
                   &store::StoreQueries::list_states, take);
}

// A page that has nothing to write is done without a commit.
Status TableUpkeep::end_page(const Round &round, Status status, store::Batch batch, Nanos begin) {
    if (status.code() == Code::INVALID) {
        rejected(status, round.now);
    } else if (!status.ok()) {
        return status;
    } else if (!batch.rows.is_empty()) {
        batch.patience = fills_.at(filled_path()).stuck.times_too_slow * kSecond;
        prepared_ = std::move(batch);
    } else if (round.doubted.empty()) {
        confirmed(begin, system_.clock().mono());
    }
    return {};
}

}  // namespace motet::durable
