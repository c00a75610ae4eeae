#include "core/entity/writer/table_upkeep.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/entity/step/origin.h"
#include "core/entity/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/store/rules.h"

namespace motet::durable {

namespace {

constexpr int32_t kKeysOfBatch = 500;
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

// As with the fields of a state, a new collection beside one that is no longer declared looks like a renaming. It would
// begin empty, and nothing could join its rows with the old ones afterwards.
Status check_new_table(const store::Table &table, const Layout &layout, const std::vector<store::FormerTable> &former) {
    const Durability &declared = layout.settings;
    for (const auto &[old, exists] : former) {
        const auto has_old = [&name = old.collection](const std::vector<std::string> &fields) {
            return std::ranges::any_of(fields, [&](const std::string &field) { return equal_folded(field, name); });
        };
        if (exists && old.kind == table.kind && !has_old(declared.row_lists) && !has_old(declared.row_maps) &&
            !has_old(declared.retired_fields)) {
            return {Code::INVALID,
                    table.name + " would begin empty, while " + old.name +
                        " belongs to no field any longer. If you have renamed the field, keep " + old.collection +
                        " as its stored name. If you have removed it, list it in durable.retired-fields"};
        }
    }
    return {};
}

}  // namespace

// The table of a state needs no check, because it is filled again.
Status TableUpkeep::check_and_create(store::Store &store, const Layout &layout) {
    Result<std::vector<store::FormerTable>> former = store.queries().list_tables(layout.path);
    if (!former.ok()) {
        return std::move(former.status());
    }
    std::vector<std::string> dropped;
    for (const store::TableRef &table : layout.tables) {
        const auto same = std::ranges::find(former.value(), table->name, [](auto &each) { return each.table.name; });
        if (table->kind == store::Table::Kind::state || (same != former.value().end() && same->exists)) {
            continue;
        }
        if (same != former.value().end()) {
            dropped.push_back(table->name);
        } else if (Status status = check_new_table(*table, layout, former.value()); !status.ok()) {
            return status;
        }
    }
    Status created = store.queries().create_tables(layout.tables);
    if (created.ok() && !dropped.empty()) {
        system_.log().warning(layout.path + " begins with an empty table " + joined(dropped, " and ") +
                              ": it was dropped, and its rows are lost unless you restore them from a backup");
    }
    return created;
}

Status TableUpkeep::prepare_tables(store::Store &store, const Layout &layout) {
    Status created = check_and_create(store, layout);
    return created.code() == Code::INVALID ? Status() : std::move(created);
}

Result<bool> TableUpkeep::create_tables(store::Store &store, const Layout &layout) {
    Status created = layout.tables.empty() ? Status() : check_and_create(store, layout);
    if (created.code() != Code::INVALID) {
        conflicts_.erase(layout.path);
        return created.ok() ? Result<bool>(true) : std::move(created);
    }
    const std::string text = layout.path + " does not run, because its tables cannot be created: " + created.message();
    if (std::exchange(conflicts_[layout.path], text) != text) {
        system_.log().error(text);
    }
    return false;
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
    const size_t colon = receipt.once.find(':');  // see prefix_of_ids()
    const auto found =
        clears_.empty() || colon == std::string::npos
            ? clears_.end()
            : clears_.find(
                  {receipt.path, receipt.once.substr(colon + 1, std::strtoul(receipt.once.c_str(), nullptr, 10))});
    if (found != clears_.end()) {
        found->second.receipts.push_back(receipt);
    }
    return found != clears_.end();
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

Status TableUpkeep::list_clears(Round &round) {
    if (!needs_list_) {
        return {};
    }
    Result<std::vector<store::Clear>> found = round.store.commits().list_clears();
    if (!found.ok()) {
        return std::move(found.status());
    }
    needs_list_ = false;
    std::erase_if(clears_,
                  [&](auto &each) { return !find_claimed(round.hosted, each.second.partition, each.second.owner); });
    for (auto &[actor, clearing] : clears_) {
        clearing.left.clear();
    }
    for (store::Clear &clear : found.value()) {
        const Layout *layout = find_hosted_layout(round.hosted, clear.path);
        const PartitionId id{clear.path, store::partition_of_key(clear.key, layout ? layout->count : 1)};
        if (const PartitionWriter *hosted = find_claimed(round.hosted, id, 0)) {
            clears_.try_emplace({clear.path, clear.key}, Clearing{id, hosted->claim->owner})
                .first->second.left.push_back(std::move(clear));
        }
    }
    std::erase_if(clears_, [&](auto &each) {
        if (each.second.left.empty()) {
            release(each.second, round.hosted.at(each.second.partition));
        }
        return each.second.left.empty();
    });
    return {};
}

// Clears go first, because their callers wait.
Result<std::optional<store::Batch>> TableUpkeep::next_batch(Round &round) {
    if (round.now < next_at_ || needs_list_) {
        return std::optional<store::Batch>();
    }
    for (auto &[actor, clearing] : clears_) {
        const PartitionWriter *hosted = find_claimed(round.hosted, clearing.partition, clearing.owner);
        needs_list_ = needs_list_ || !hosted;
        if (hosted && round.now >= clearing.stuck.until) {
            store::Batch batch;
            batch.claims = {*hosted->claim};
            batch.rows.clears = {clearing.left.front()};
            last_ = actor;
            return std::optional(std::move(batch));
        }
    }
    for (auto each = fills_.begin(); each != fills_.end(); ++each) {
        if (round.now >= each->second.stuck.until) {
            last_ = each->first;
            return next_of_fill(round, std::get<std::string>(last_), each->second);
        }
    }
    next_at_ = clears_.empty() && fills_.empty() ? 0 : round.now + kSecond;
    return std::optional<store::Batch>();
}

// The steps of other actors get at least half of the store's time.
void TableUpkeep::confirmed(Nanos begin, Nanos end) {
    next_at_ = end + (end - begin);
    if (const auto *path = std::get_if<std::string>(&last_)) {
        Fill &fill = fills_.at(*path);
        fill.cursor = fill.next;
        fill.stuck = {};
    } else {
        needs_list_ = true;
    }
}

void TableUpkeep::rejected(const Status &why, Nanos now) {
    const auto *path = std::get_if<std::string>(&last_);
    const auto *actor = std::get_if<store::ActorId>(&last_);
    Stuck &stuck = path ? fills_.at(*path).stuck : clears_.at(*actor).stuck;
    const std::string text = (path ? "the states of " + *path + " cannot be published: "
                                   : "the rows of " + name_in_text(*actor) + " cannot be deleted: ") +
                             printable(why.message());
    if (std::exchange(stuck, {text, now + kStuckPause}).why != text) {
        system_.log().error(text);
    }
}

Problem TableUpkeep::problem() const {
    const auto about = [](const store::ActorId &actor, const std::string &text) {
        return Problem{ProblemKind::store, text, id_in_console(actor)};
    };
    if (!conflicts_.empty()) {
        return about({conflicts_.begin()->first, ""}, conflicts_.begin()->second);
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
std::string TableUpkeep::form_of(const Layout &layout) const {
    const contract::Schema *schema = Contracts::of(system_).reader_of(layout.path.substr(layout.path.rfind('/') + 1));
    std::string names;
    for (size_t i = 0; schema && i < schema->records.size(); ++i) {
        names += joined(schema->records[i].fields, ",", std::mem_fn(&contract::Field::key)) + ";";
    }
    return std::to_string(layout.count) + " " + store::store_id_of(stable_hash(names));
}

Status TableUpkeep::begin_fill(Round &round, const std::string &path, Fill &fill) {
    Result<std::vector<store::Published>> marks = round.store.queries().list_published(path);
    if (!marks.ok()) {
        return std::move(marks.status());
    }
    fill = {};
    const Layout *layout = find_hosted_layout(round.hosted, path);
    for (int32_t number = 0; layout && layout->settings.publishes_state && number < layout->count; ++number) {
        if (const PartitionWriter *hosted = find_claimed(round.hosted, {path, number}, 0)) {
            fill.owners.emplace(number, hosted->claim->owner);
        }
    }
    const std::string form = layout ? form_of(*layout) : "";
    for (const store::Published &mark : marks.value()) {
        if (mark.form == form) {
            fill.owners.erase(mark.partition);
        }
    }
    fill.cursor.stage = Fill::Stage::rows;
    return {};
}

// A pass is followed by another look at the marks, which finds the partitions that were claimed meanwhile.
Result<std::optional<store::Batch>> TableUpkeep::next_of_fill(Round &round, const std::string &path, Fill &fill) {
    std::erase_if(fill.owners, [&](auto &each) {
        return !find_claimed(round.hosted, {path, each.first}, each.second);
    });
    if (fill.cursor.stage == Fill::Stage::marks || fill.owners.empty()) {
        if (Status status = begin_fill(round, path, fill); !status.ok()) {
            return status;
        }
    }
    if (fill.owners.empty()) {
        fills_.erase(path);
        return std::optional<store::Batch>();
    }
    store::Batch batch;
    for (const auto &[number, owner] : fill.owners) {
        batch.claims.push_back(*round.hosted.at({path, number}).claim);
    }
    const Layout &layout = *round.hosted.at({path, fill.owners.begin()->first}).partition->layout;
    const Nanos begin = system_.clock().mono();
    Status status = fill.cursor.stage == Fill::Stage::rows ? add_deletions(round, layout, fill, batch)
                                                           : add_states(round, layout, fill, batch);
    if (status.code() == Code::INVALID) {
        rejected(status, round.now);
    } else if (!status.ok()) {
        return status;
    } else if (!batch.rows.is_empty()) {
        return std::optional(std::move(batch));
    } else if (round.doubted.empty()) {
        confirmed(begin, system_.clock().mono());
    }
    return std::optional<store::Batch>();
}

Status TableUpkeep::add_deletions(Round &round, const Layout &layout, Fill &fill, store::Batch &batch) {
    auto keys = round.store.queries().list_row_keys(*layout.tables.back(), fill.cursor.after, kKeysOfBatch);
    if (!keys.ok()) {
        return std::move(keys.status());
    }
    fill.next =
        keys.value().empty() ? Fill::Cursor{Fill::Stage::states} : Fill::Cursor{Fill::Stage::rows, keys.value().back()};
    store::Load load{batch.claims, {}, int64_t{1} << 20, round.last};
    for (std::string &key : keys.value()) {
        if (fill.owners.contains(store::partition_of_key(key, layout.count))) {
            load.actors.push_back({layout.path, std::move(key)});
        }
    }
    if (load.actors.empty()) {
        return {};
    }
    auto states = round.store.queries().load(load);
    if (!states.ok() || states.value().empty()) {
        round.doubted = states.ok() ? batch.claims : round.doubted;
        return std::move(states.status());
    }
    for (size_t at = 0; at < states.value().size(); ++at) {
        if (!states.value()[at]) {
            batch.rows.rows.push_back({layout.tables.back(), load.actors[at].key, 0, nullptr});
        }
    }
    if (states.value().size() < load.actors.size()) {
        fill.next.after = load.actors[states.value().size() - 1].key;
    }
    return {};
}

Status TableUpkeep::add_states(Round &round, const Layout &layout, Fill &fill, store::Batch &batch) {
    const store::ActorId after = fill.cursor.after ? store::ActorId{layout.path, *fill.cursor.after} : store::ActorId();
    Result<std::vector<store::StoredState>> page =
        round.store.queries().list_states({layout.path, after, kKeysOfBatch});
    if (!page.ok()) {
        return std::move(page.status());
    }
    for (const auto &[actor, state] : page.value()) {
        if (fill.owners.contains(store::partition_of_key(actor.key, layout.count))) {
            batch.rows.rows.push_back({layout.tables.back(), actor.key, 0, published_row(system_, state)});
        }
    }
    fill.next =
        page.value().empty() ? Fill::Cursor() : Fill::Cursor{Fill::Stage::states, page.value().back().actor.key};
    for (auto each = fill.owners.begin(); page.value().empty() && each != fill.owners.end(); ++each) {
        batch.rows.published.push_back({layout.path, each->first, form_of(layout)});
    }
    return {};
}

}  // namespace motet::durable
