#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <tuple>

#include "core/store/columns.h"
#include "core/store/keys.h"
#include "core/store/postgres/postgres_parts.h"
#include "core/store/postgres/sql.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"
#include "core/store/thresholds.h"

namespace motet::store {

namespace {

// Turns the rows of motet.read() into the results of its partitions.
class PgReadResult {
  public:
    explicit PgReadResult(const Read &read)
        : read_(read), all_(read.partitions.size(), Due{true}), seen_(all_.size()) {}

    void add(const PgRow &row) {
        const std::string_view what = row.view("what");
        if (what == "snapshot") {
            era_ = row.view("era");
            oldest_transaction_ = row.number("oldest_xid");
        }
        const auto at = static_cast<size_t>(row.number("reader") - 1);
        if (at >= all_.size()) {
            return;
        }
        Due &due = all_[at];
        if (what == "lost claim") {
            due.is_claimed = false;
        } else if (what == "first rows") {
            seen_[at].first = {row.number("id"), row.number("due")};
        } else if (what == "has backlogs") {
            seen_[at].has_backlogs = true;
            due.has_backlogs = !row.is_null("count");
        } else if (what == "full") {
            due.full.push_back(row.number("backlog"));
        } else {
            add_message(at, what, row);
        }
    }

    // Returns false if the read has used floors that were not valid.
    bool raise(PgFloors &floors) const {
        if (!floors.note_snapshot(era_, oldest_transaction_)) {
            return false;
        }
        for (size_t at = 0; at < all_.size(); ++at) {
            const Claim &claim = read_.partitions[at].claim;
            all_[at].is_claimed ? floors.raise(claim, seen_[at].first, seen_[at].has_backlogs, read_.now)
                                : floors.forget(claim);
        }
        return true;
    }

    std::vector<Due> &finish() {
        for (size_t at = 0; at < all_.size(); ++at) {
            const Read::Partition &asked = read_.partitions[at];
            const Seen &seen = seen_[at];
            all_[at].has_more = all_[at].is_claimed &&
                                (at >= first_cut_ || std::max(seen.posts, seen.reminders) >= std::max(asked.most, 1) ||
                                 seen.backlogs >= std::max(asked.most_backlogs, 1));
        }
        return all_;
    }

  private:
    struct Seen {
        int32_t posts = 0;
        int32_t reminders = 0;
        int32_t backlogs = 0;
        int64_t last_backlog = 0;
        bool has_backlogs = false;  // of either kind
        PgFloors::FirstRows first;
    };

    void add_message(size_t at, std::string_view what, const PgRow &row) {
        Due &due = all_[at];
        const int64_t backlog = row.number("backlog"), backlog_due = row.number("backlog_due"),
                      size = row.number("size");
        if (backlog_due == 0) {
            ++(row.number("due") == kPost ? seen_[at].posts : seen_[at].reminders);
        } else if (std::exchange(seen_[at].last_backlog, backlog) != backlog) {
            ++seen_[at].backlogs;
        }
        if (what == "stray" && backlog != 0) {
            due.mixed.empty() || due.mixed.back() != backlog ? due.mixed.push_back(backlog) : void();
        } else if (what == "stray") {
            ++due.strays;
        } else if (what == "skipped") {
            due.skipped.push_back({row.bytes("key"), row.number("id"), size});
        } else {
            due.messages.emplace_back(live_message_in(row, read_.partitions[at].claim.path)).backlog_due = backlog_due;
            if ((bytes_[backlog_due != 0] += size) >= read_.most_bytes) {
                first_cut_ = std::min(first_cut_, at);
            }
        }
    }

    const Read &read_;
    std::vector<Due> all_;
    std::vector<Seen> seen_;
    int64_t bytes_[2] = {};  // outside of backlogs, and in them
    size_t first_cut_ = SIZE_MAX;
    std::string era_;
    int64_t oldest_transaction_ = 0;
};

// The arrays of motet.commit(). The files in sql/ define the types of their rows.
struct PgBatch {
    PgBatch(const Batch &batch, const PgFloors &floors) : rows(batch.rows) {
        for (const auto &[actor, state, upload] : batch.saves) {
            if (!state) {
                deletions.add_row(PgText{actor.path}, actor.key);
            } else if (upload != 0) {
                uploads.add_row(PgText{actor.path}, actor.key, state->type, state->version, upload);
            } else {
                saves.add_row(PgText{actor.path}, actor.key, state->type, state->version, state->data);
            }
        }
        for (const auto &[path, partition, form] : batch.rows.published) {
            marks.add_row(PgText{path}, partition, unless_empty(form));
        }
        add_tasks(batch);
        add_changes_of_messages(batch, floors);
        add_new_messages(batch);
    }

    // It leaves out each change that a later one ends, so the server can first end all old tasks, and then add the new.
    void add_tasks(const Batch &batch) {
        const auto add = [this](const Task &task, int64_t serial) {
            task_changes.add_row(PgText{task.path}, task.key, unless_empty(task.name), pg_hash_of(task.key), task.count,
                                 PgText{null_if_empty(task.kind)}, serial, task.started, task.due, task.deadline,
                                 unless_empty(task.group), group_of(task), task.type, task.trace, task.terms,
                                 unless_empty(task.on_failure), task.late, task.data);
        };
        std::set<std::tuple<std::string_view, std::string_view, std::string_view>> later;
        for (auto each = batch.tasks.rbegin(); each != batch.tasks.rend(); ++each) {
            const Task &task = **each;
            if (!later.contains({task.path, task.key, ""}) && later.emplace(task.path, task.key, task.name).second) {
                add(task, task.kind.empty() ? 0 : task.serial);  // with a serial, a cancel would be a check
            }
        }
        for (const TaskChange &task : batch.new_tasks) {
            add({.path = task->path, .key = task->key, .name = task->name}, task->serial);
        }
    }

    void add_changes_of_messages(const Batch &batch, const PgFloors &floors) {
        for (const MessageId &row : batch.handled) {
            handled.add_row(PgText{row.path}, row.partition, row.backlog, row.due, row.id, row.line, row.nonce);
        }
        for (const auto &[row, then, number, error, starts, is_alone, due] : batch.attempts) {
            attempts.add_row(PgText{row.path}, row.partition, row.backlog, row.due, row.id, row.line, row.nonce,
                             PgText{name_of(then)}, number, unless_empty(error), starts, is_alone, due);
        }
        for (const auto &[actor, partition, due, line] : batch.backlogs) {
            const int64_t of_key = backlog_of(actor.key);
            backlogs.add_row(line != 0 ? line : of_key, of_key, PgText{actor.path}, partition, due, actor.key);
        }
        for (const auto &[path, partition, most, backlog] : batch.gathers) {
            pg_add_part(gathers, floors, path, partition, batch.now, most, backlog);
        }
        for (const Receipt &each : batch.receipts) {
            (each.frees_id ? freed : receipts)
                .add_row(PgText{each.actor.path}, each.actor.key, each.once, each.expires, each.digest, each.client,
                         each.is_awaited, each.type, each.data);
        }
    }

    void add_new_messages(const Batch &batch) {
        const auto add = [](PgArray &array, const Message &message, const auto &...more) {
            array.add_row(PgText{message.actor.path}, message.actor.key, pg_hash_of(message.actor.key), message.count,
                          message.due, message.type, message.data, message.trace, unless_empty(message.origin),
                          more...);
        };
        for (const Reminder &reminder : batch.reminders) {
            constexpr std::string_view kChanges[] = {"cancel", "replace", "renew"};
            const Message &message = reminder.message;
            add(reminders, message, message.name, message.is_of_task, unless_empty(message.schedule),
                PgText{reminder.cancels_all() ? "cancel all" : kChanges[static_cast<size_t>(reminder.change)]});
        }
        std::map<std::string_view, int32_t> numbers;  // so that the server looks up the count of each path once
        for (const auto &[message, once, expires, digest, client, is_awaited] : batch.posts) {
            const auto [path, is_new] =
                numbers.try_emplace(message.actor.path, static_cast<int32_t>(numbers.size() + 1));
            if (is_new) {
                paths.add(path->first);
            }
            const ActorId &sender = message.sender;
            add(posts, message, PgText{null_if_empty(sender.path)},
                sender.path.empty() ? PgBytes{} : PgBytes{sender.key}, message.attempts, unless_empty(message.error),
                unless_empty(once), expires, digest, client, is_awaited, path->second, message.line);
        }
    }

    static PgBytes unless_empty(const std::string &bytes) { return {null_if_empty(bytes)}; }

    PgRowChanges rows;
    PgArray saves, deletions, uploads, marks, task_changes, handled, attempts, backlogs, reminders, freed, receipts,
        posts, paths{PgType::text}, gathers;
};

// A purge begins where the last one has ended, because the deleted rows stay in the index until the next vacuum. Once
// a day it begins at zero, for the rows that have arrived behind that place.
class PgPurge {
  public:
    Millis position() const { return position_; }

    int64_t limit(const Batch &batch) {
        constexpr Millis kPause = 1000, kDay = 86'400'000;
        if (batch.now - began_ >= kDay) {
            *this = {};
            began_ = batch.now;
        }
        return is_complete_ && std::abs(batch.now - position_) < kPause ? 0 : purge_limit(batch);
    }

    void advance(Millis position, Millis now) {
        position_ = position;
        is_complete_ = position >= now;
    }

  private:
    Millis began_ = 0;
    Millis position_ = 0;
    bool is_complete_ = false;
};

class PostgresCommits final : public StoreCommits {
  public:
    PostgresCommits(PostgresConnection &connection, PgFloors &floors) : connection_(connection), floors_(floors) {}

    Status claim(std::span<const Claim> claims, int64_t new_writer) override {
        PgArray wanted;
        for (const Claim &claim : claims) {
            floors_.forget(claim);
            wanted.add_row(PgText{claim.path}, claim.partition, claim.count, claim.owner, claim.cluster,
                           PgText{claim.node});
        }
        return connection_.run(postgres_sql::claim, {wanted, new_writer},
                               [this](const PgRow &row) { add_horizon(row); });
    }

    Result<Checked> check(std::span<const Claim> claims, int64_t writer) override {
        return seal(claims, {writer, -1}, 0);
    }

    Result<Checked> seal(std::span<const Claim> claims, LastCommit last, int64_t new_writer) override {
        Checked stored;
        const auto on_row = [&](const PgRow &result) {
            for (const PgRow &row : result.rows("claims", postgres_sql::found_claim_fields)) {
                if (stored.claims.size() < claims.size()) {
                    const Claim &own = claims[stored.claims.size()];
                    stored.claims.push_back(row.is_null("count") ? Claim{own.path, own.partition, own.count}
                                                                 : claim_in(row, own));
                }
            }
            stored.number = result.number("last_number");
            stored.made = result.number("last_made");
        };
        Status status =
            connection_.run(postgres_sql::check, {pg_held(claims), last.writer, last.number, new_writer}, on_row);
        if (status.ok() && stored.claims.size() != claims.size()) {
            status = {Code::IO, "the server has returned " + std::to_string(stored.claims.size()) +
                                    " claims instead of " + std::to_string(claims.size())};
        }
        return result_of(std::move(status), stored);
    }

    Result<bool> commit(const Batch &batch, bool *has_repeats) override {
        floors_.before_commit(batch);
        const PgBatch all(batch, floors_);
        const int64_t purge_limit = purge_.limit(batch);
        const auto on_row = [&](const PgRow &row) {
            if (purge_limit > 0) {
                purge_.advance(row.number("purged"), batch.now);
            }
            if (has_repeats) {
                *has_repeats = row.flag("has_repeats");
            }
            add_horizon(row);
        };
        const auto part = [](const PgArray &array) { return array.null_if_empty(); };
        connection_.limit_next(batch.patience);
        Status status = connection_.run(postgres_sql::commit, {pg_held(batch.claims), batch.last.writer,
                                                               batch.last.number,     batch.now,
                                                               batch.nonce,           part(all.saves),
                                                               part(all.deletions),   part(all.uploads),
                                                               part(all.rows.writes), part(all.rows.counters),
                                                               part(all.marks),       part(all.task_changes),
                                                               part(all.handled),     part(all.attempts),
                                                               part(all.backlogs),    part(all.reminders),
                                                               part(all.freed),       part(all.receipts),
                                                               part(all.posts),       part(all.paths),
                                                               part(all.gathers),     purge_limit,
                                                               purge_.position()},
                                        on_row);
        if (status.ok() || status.code() == Code::PEER_REFUSED) {
            return status.ok();
        }
        return status;
    }

    Result<Resumed> resume(const Resume &resume) override {
        const auto &[claim, known, last] = resume;
        return connection_.one(postgres_sql::resume,
                               {claim.path, claim.partition, claim.owner, known, last.writer, last.number},
                               [](const PgRow &result) {
                                   Resumed resumed{result.flag("is_lost")};
                                   for (const PgRow &row : result.rows("edited", postgres_sql::edited_key_fields)) {
                                       resumed.edits.push_back({row.bytes("key"), row.flag("is_erased")});
                                   }
                                   return resumed;
                               });
    }

    Result<std::vector<Due>> read(const Read &read) override {
        PgArray readers;
        for (const auto &[claim, keys, most, most_backlogs, most_ahead, full_at, seen] : read.partitions) {
            PgArray busy(PgType::bytea);
            for (const std::string &key : keys) {
                busy.add(key);
            }
            pg_add_part(readers, floors_, claim.path, claim.partition, read.now, most, claim.owner, most_backlogs,
                        most_ahead, full_at, seen, busy);
        }
        PgReadResult result(read);
        Status status = connection_.run(postgres_sql::read,
                                        {readers, read.last.writer, read.last.number, last_due(read.now),
                                         read.most_bytes, Thresholds().backlog_read},
                                        [&](const PgRow &row) { result.add(row); });
        if (status.ok() && !result.raise(floors_)) {
            return this->read(read);  // it has no floors now, so this happens only once
        }
        return result_of(std::move(status), result.finish());
    }

    Result<Takeover> take_over(std::span<const Claim> claims) override {
        Takeover found;
        Status status = connection_.run(postgres_sql::list_ignored, {}, [&](const PgRow &row) {
            found.ignored.push_back({row.bytes("path"), row.bytes("name")});
        });
        if (status.ok()) {
            status = connection_.run(
                postgres_sql::count_lines, {pg_held(claims), Takeover::kMaxCounted}, [&](const PgRow &row) {
                    found.lines.push_back(line_in(row, static_cast<size_t>(row.number("place") - 1)));
                });
        }
        return result_of(std::move(status), found);
    }

    Status heed(const IgnoredField &field) override {
        return connection_.run(postgres_sql::heed, {field.path, field.name});
    }

    Result<std::vector<Rival>> find_rivals(const RivalQuery &query) override {
        return connection_.all(postgres_sql::find_rivals, {query.path, query.cluster},
                               [](const PgRow &row) { return Rival{row.bytes("node"), row.number("time_left")}; });
    }

    Status change_cluster(std::span<const Claim> claims, int32_t cluster) override {
        return connection_.run(postgres_sql::change_cluster, {pg_held(claims), cluster});
    }

    Result<std::vector<Clear>> list_clears() override {
        return connection_.all(postgres_sql::list_clears, {}, [](const PgRow &row) {
            Clear clear{row.bytes("path"), raw_key(row.view("key")).value_or(""), row.bytes("name"),
                        row.number("through")};
            for (const std::string_view id : row.list("spared")) {
                clear.spared.emplace_back(clear.table, raw_id(std::string(id), kind_named(row.view("kind"))));
            }
            return clear;
        });
    }

  private:
    void add_horizon(const PgRow &row) {
        floors_.add_horizon(row.view("era"), row.number("last_id"), row.number("xid"));
    }

    PostgresConnection &connection_;
    PgFloors &floors_;
    PgPurge purge_;
};

}  // namespace

PgRowChanges::PgRowChanges(const RowChanges &changes) {
    for (const auto &[action, clear, rows] : in_order(changes)) {
        PgArray keys(PgType::bytea), ids(PgType::bytea), jsons(PgType::bytea), data(PgType::bytea);
        for (const RowChange *change : rows) {
            keys.add(sql_key(change->key));
            ids.add(sql_id(change->id));
            if (change->row) {
                jsons.add(change->row->json);
                data.add(change->row->data);
            }
        }
        constexpr std::string_view kActions[] = {"clear", "erase", "put", "fill"};
        const PgText verb{kActions[static_cast<size_t>(action)]};
        if (clear) {
            writes.add_row(verb, PgText{null_if_empty(clear->table)}, PgText{}, PgText{clear->path},
                           sql_key(clear->key), clear->through, spared_json(*clear), keys, ids, jsons, data, PgText{});
        } else {
            const Table &table = *rows[0]->table;
            std::string unique_tags;
            for (const Index &index : table.indexes) {
                unique_tags += index.is_unique ? index.tag + ' ' : "";
            }
            writes.add_row(verb, PgText{table.name}, PgText{name_of(table.kind)}, PgText{}, PgBytes{}, int64_t{0},
                           PgBytes{}, keys, ids, jsons, data, PgText{unique_tags});
        }
    }
    for (const auto &[table, key, counter] : changes.counters) {
        counters.add_row(PgText{table->name}, sql_key(key), counter.last, counter.trimmed, counter.incarnation,
                         counter.writer, counter.number);
    }
}

std::unique_ptr<StoreCommits> make_postgres_commits(PostgresConnection &connection, PgFloors &floors) {
    return std::make_unique<PostgresCommits>(connection, floors);
}

}  // namespace motet::store
