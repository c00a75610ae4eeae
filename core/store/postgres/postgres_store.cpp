#include "core/store/postgres/postgres_store.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/postgres_floors.h"
#include "core/store/postgres/postgres_inspection.h"
#include "core/store/postgres/postgres_keys.h"
#include "core/store/postgres/postgres_rows.h"
#include "core/store/postgres/postgres_schema.h"
#include "core/store/postgres/postgres_tasks.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

// The server plans these statements with their parameters, and so drops the conditions that do not apply. The largest
// integer is kParked.
constexpr const char *kPgListStates = R"(
    SELECT path, coalesce(long_key, key), type, version, data FROM (
        SELECT *, sum(length(data)) OVER (ORDER BY path, key ROWS UNBOUNDED PRECEDING) - length(data) AS bytes
        FROM motet.states WHERE path > '' AND ($1 = '' OR path = $1) AND (path, key) > ($2, motet.short($3))
        ORDER BY path, key LIMIT $4) page
    WHERE bytes < $5 ORDER BY path, key)";
constexpr const char *kPgListMessages = R"(
    SELECT * FROM (
        SELECT *, sum(length(data)) OVER (ORDER BY path, part, backlog, due, id ROWS UNBOUNDED PRECEDING) - length(data)
            AS bytes
        FROM motet.messages WHERE ($1 = '' OR path = $1) AND ($2::bytea IS NULL OR key = $2)
            AND ($3::bigint = 0 OR due = 9223372036854775807)
            AND (path, part, backlog, due, id) > ($4, $5::bigint, $6, $7, $8)
        ORDER BY path, part, backlog, due, id LIMIT $9) page
    WHERE bytes < $10 ORDER BY path, part, backlog, due, id)";

constexpr const char *kPgCallCommit = "CALL motet.commit($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, "
                                      "$15, $16, $17, $18, NULL, NULL, NULL, NULL)";
constexpr const char *kPgCallCommitRows = "CALL motet.commit_rows($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, "
                                          "$13, $14, $15, $16, $17, $18, $19, $20, $21, NULL, NULL, NULL, NULL)";
constexpr const char *kPgCallCommitTasks =
    "CALL motet.commit_tasks_and_rows($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, "
    "$19, $20, $21, $22, $23, NULL, NULL, NULL, NULL)";

int64_t pg_hash_of(const ActorId &actor) { return static_cast<int64_t>(stable_hash(actor.key)); }

// Adds a motet.part, or a row that begins like one.
template <typename... More>
void pg_add_part(PgArray &array, const PgFloors &floors, const std::string &path, int32_t partition, Millis now,
                 const More &...more) {
    const auto [post, due, may_have_backlogs] = floors.of(path, partition, now);
    array.add_row(PgText{path}, partition, post, due, int32_t{may_have_backlogs}, more...);
}

// Turns the rows of motet.read() into the results of its partitions.
class PgReadResult {
  public:
    explicit PgReadResult(const Read &read)
        : read_(read), all_(read.partitions.size(), Due{true}), seen_(all_.size()) {}

    void add(const PgRow &row) {
        if (row.number(16) == kPgSnapshot) {
            era_ = row.view(0);
            oldest_transaction_ = row.number(3);
        }
        const auto at = static_cast<size_t>(row.number(1) - 1);
        if (at >= all_.size()) {
            return;
        }
        Due &due = all_[at];
        const int64_t finding = row.number(16), backlog_due = std::max<int64_t>(finding, 0), size = row.number(17);
        if (finding == kPgLostClaim) {
            due.is_claimed = false;
        } else if (finding == kPgFirstRows) {
            seen_[at].first = {row.number(3), row.number(2)};
        } else if (finding == kPgHasBacklogs) {
            due.has_backlogs = true;
        } else if (finding == kPgFull) {
            due.full.push_back(row.bytes(4));
        } else if (backlog_due != 0) {
            const bool is_first = due.messages.empty() || due.messages.back().actor.key != row.view(4);
            seen_[at].backlogs += is_first ? 1 : 0;
        } else {
            ++(row.number(2) == kPost ? seen_[at].posts : seen_[at].reminders);
        }
        if (finding == kPgStray) {
            ++due.strays;
        } else if (finding == kPgSkipped) {
            due.skipped.push_back({row.bytes(4), row.number(3), size});
        } else if (finding >= 0) {
            due.messages.emplace_back(pg_message(row, read_.partitions[at].claim.path)).backlog_due = backlog_due;
            if ((bytes_[backlog_due != 0] += size) >= read_.most_bytes) {
                first_cut_ = std::min(first_cut_, at);
            }
        }
    }

    // Returns false if the read has used floors that were not valid.
    bool raise(PgFloors &floors) const {
        if (!floors.note_snapshot(era_, oldest_transaction_)) {
            return false;
        }
        for (size_t at = 0; at < all_.size(); ++at) {
            const Claim &claim = read_.partitions[at].claim;
            all_[at].is_claimed ? floors.raise(claim, seen_[at].first, all_[at].has_backlogs, read_.now)
                                : floors.forget(claim);
        }
        return true;
    }

    std::vector<Due> &finish() {
        for (size_t at = 0; at < all_.size(); ++at) {
            const Read::Partition &asked = read_.partitions[at];
            const auto &[posts, reminders, backlogs, first] = seen_[at];
            all_[at].has_more =
                all_[at].is_claimed && (at >= first_cut_ || std::max(posts, reminders) >= std::max(asked.most, 1) ||
                                        backlogs >= std::max(asked.most_backlogs, 1));
        }
        return all_;
    }

  private:
    struct Seen {
        int32_t posts = 0;
        int32_t reminders = 0;
        int32_t backlogs = 0;
        PgFloors::FirstRows first;
    };

    const Read &read_;
    std::vector<Due> all_;
    std::vector<Seen> seen_;
    int64_t bytes_[2] = {};  // outside of backlogs, and in them
    size_t first_cut_ = SIZE_MAX;
    std::string era_;
    int64_t oldest_transaction_ = 0;
};

// The parameters of motet.commit().
struct PgBatch {
    PgBatch(const Batch &batch, const PgFloors &floors) {
        for (const auto &[actor, state, upload] : batch.saves) {
            if (!state) {
                deletions.add_row(PgText{actor.path}, actor.key);
            } else if (upload != 0) {
                uploads.add_row(PgText{actor.path}, actor.key, state->type, state->version, upload);
            } else {
                saves.add_row(PgText{actor.path}, actor.key, state->type, state->version, state->data);
            }
        }
        for (const MessageId &row : batch.handled) {
            handled.add_row(PgText{row.path}, row.partition, row.backlog, row.due, row.id);
        }
        for (const auto &[row, then, number, error, starts, is_alone] : batch.attempts) {
            constexpr std::string_view kThen[] = {"stays", "waits", "parks"};
            attempts.add_row(PgText{row.path}, row.partition, row.backlog, row.due, row.id,
                             PgText{kThen[static_cast<size_t>(then)]}, number, error, starts, int32_t{is_alone});
        }
        for (const auto &[actor, partition, due] : batch.backlogs) {
            backlogs.add_row(backlog_of(actor.key), PgText{actor.path}, partition, due, actor.key);
        }
        for (const auto &[path, partition, most] : batch.gathers) {
            pg_add_part(gathers, floors, path, partition, batch.now, most);
        }
        for (const auto &[change, message] : batch.reminders) {
            using Change = Reminder::Change;
            const char *const cancel = message.name.empty() ? "cancel all" : "cancel";
            const PgText verb{change == Change::cancel ? cancel : change == Change::renew ? "renew" : "replace"};
            add_message(reminders, message, message.name, message.schedule, verb);
        }
        std::map<std::string_view, int32_t> numbers;  // so that the server looks up the count of each path once
        for (const auto &[message, once, expires, digest, client] : batch.posts) {
            const auto [path, is_new] =
                numbers.try_emplace(message.actor.path, static_cast<int32_t>(numbers.size() + 1));
            if (is_new) {
                paths.add(path->first);
            }
            add_message(posts, message, once, expires, digest, client, message.origin, message.attempts, message.error,
                        path->second);
        }
        for (const auto &[path, once, expires, digest, client, type, data, partition, frees_id] : batch.receipts) {
            receipts.add_row(PgText{path}, once, expires, digest, client, frees_id ? std::string() : type, data);
        }
    }

    template <typename... More> static void add_message(PgArray &array, const Message &message, const More &...more) {
        array.add_row(PgText{message.actor.path}, message.actor.key, pg_hash_of(message.actor), message.count,
                      message.due, message.type, message.data, message.trace, more...);
    }

    PgArray saves, uploads, deletions, handled, attempts, backlogs, reminders, posts, paths{PgType::text}, receipts,
        gathers;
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

class PostgresStore final : public Store, StoreCommits, StoreQueries, StoreAdmin {
  public:
    PostgresStore(std::string name, const std::string &url, Nanos timeout)
        : name_(std::move(name)), url_(url), timeout_(timeout), connection_(url, timeout) {}

    std::string name() const override { return name_; }

    Result<std::string> open(const std::string &system) override {
        if (Status status = connection_.open(); !status.ok()) {
            return status;
        }
        const bool may_create = !system.empty() && !has_existed_;
        Status created =
            create_if_missing(connection_, "store",
                              may_create ? postgres_schema(store_id_of(random_number()), system) : "", has_existed_);
        Result<std::string> id = created.ok() ? identify_and_migrate(system) : Result<std::string>(std::move(created));
        if (id.ok()) {
            has_existed_ = true;
        } else {
            connection_.close();
        }
        return id;
    }

    Status claim(std::span<const Claim> claims, int64_t new_writer) override {
        for (const Claim &claim : claims) {
            floors_.forget(claim);
        }
        return connection_.run(
            "CALL motet.claim($1, $2, NULL, NULL, NULL)", {array_of(claims), pg_bigint(new_writer)},
            [this](const PgRow &row) { floors_.add_horizon(row.view(0), row.number(1), row.number(2)); });
    }

    Result<Checked> check(std::span<const Claim> claims, int64_t writer) override {
        Checked stored;
        const auto on_row = [&](const PgRow &result) {
            for (const PgRow &row : pg_rows_of(result.view(0))) {
                stored.claims.push_back({row.bytes(0), row.small(1), row.small(2), row.number(3), row.bytes(4)});
            }
            stored.number = result.number(1);
        };
        Status status =
            connection_.run("CALL motet.check($1, $2, NULL, NULL)", {array_of(claims), pg_bigint(writer)}, on_row);
        if (status.ok() && stored.claims.size() != claims.size()) {
            status = {Code::IO, "the server has returned " + std::to_string(stored.claims.size()) +
                                    " claims instead of " + std::to_string(claims.size())};
        }
        return result_of(std::move(status), stored);
    }

    Result<std::vector<std::shared_ptr<const State>>> load(const Load &load) override {
        PgArray wanted;
        for (const ActorId &actor : load.actors) {
            wanted.add_row(PgText{actor.path}, actor.key);
        }
        std::vector<std::shared_ptr<const State>> states;
        const auto on_row = [&](const PgRow &row) {
            states.push_back(row.view(0).empty() ? nullptr : std::make_shared<const State>(state_of(row)));
        };
        return result_of(connection_.run("SELECT * FROM motet.load($1, $2, $3, $4, $5)",
                                         {array_of(load.claims), pg_bigint(load.last.writer),
                                          pg_bigint(load.last.number), wanted, pg_bigint(load.most_bytes)},
                                         on_row),
                         states);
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
        Status status = connection_.run("SELECT * FROM motet.read($1, $2, $3, $4, $5)",
                                        {readers, pg_bigint(read.last.writer), pg_bigint(read.last.number),
                                         pg_bigint(last_due(read.now)), pg_bigint(read.most_bytes)},
                                        [&](const PgRow &row) { result.add(row); });
        if (status.ok() && !result.raise(floors_)) {
            return this->read(read);  // it has no floors now, so this happens only once
        }
        return result_of(std::move(status), result.finish());
    }

    Result<bool> commit(const Batch &batch, bool *has_repeats) override {
        floors_.before_commit(batch);
        const PgBatch rows(batch, floors_);
        const int64_t purge_limit = purge_.limit(batch);
        const auto on_row = [&](const PgRow &row) {
            if (purge_limit > 0) {
                purge_.advance(row.number(0), batch.now);
            }
            if (has_repeats) {
                *has_repeats = row.number(1) != 0;
            }
            floors_.add_horizon(row.view(2), row.number(3), row.number(4));
        };
        const auto call = [&](const char *sql, const auto &...more) {
            return connection_.run(sql,
                                   {array_of(batch.claims), pg_bigint(batch.last.writer), pg_bigint(batch.last.number),
                                    rows.saves, rows.uploads, rows.deletions, rows.handled, rows.attempts,
                                    rows.backlogs, rows.reminders, rows.posts, rows.paths, rows.receipts, rows.gathers,
                                    pg_bigint(batch.now), pg_bigint(batch.nonce), pg_bigint(purge_limit), more...,
                                    pg_bigint(purge_.position())},
                                   on_row);
        };
        Status status;
        if (!batch.tasks.empty()) {
            const PgRowChanges changes(batch.rows);
            const PgTaskChanges tasks(batch);
            status =
                call(kPgCallCommitTasks, changes.writes, changes.counters, changes.marks, tasks.changes, tasks.origins);
        } else if (batch.rows.is_empty()) {
            status = call(kPgCallCommit);
        } else {
            const PgRowChanges changes(batch.rows);
            status = call(kPgCallCommitRows, changes.writes, changes.counters, changes.marks);
        }
        if (status.ok() || status.code() == Code::REFUSED) {
            return status.ok();
        }
        return status;
    }

    Status create_tables(std::span<const TableRef> tables) override { return rows_.create_tables(tables); }

    Result<std::vector<FormerTable>> list_tables(const std::string &path) override {
        std::vector<FormerTable> former;
        return result_of(rows_.list_tables(path, former), former);
    }

    Result<std::vector<FoundRows>> scan(const Scan &scan) override {
        std::vector<FoundRows> all;
        return result_of(rows_.scan(scan, array_of(scan.claims), all), all);
    }

    Result<std::vector<Clear>> list_clears() override {
        std::vector<Clear> clears;
        return result_of(rows_.list_clears(clears), clears);
    }

    Result<std::vector<Published>> list_published(const std::string &path) override {
        std::vector<Published> marks;
        return result_of(rows_.list_published(path, marks), marks);
    }

    Result<std::vector<std::string>> list_row_keys(const Table &table, const std::optional<std::string> &after,
                                                   int32_t most) override {
        std::vector<std::string> keys;
        return result_of(rows_.list_keys(table, after, most, keys), keys);
    }

    std::unique_ptr<Store> connect_again() const override {
        return std::make_unique<PostgresStore>(name_, url_, timeout_);
    }

    Status upload(std::span<const Save> saves) override {
        PgArray numbers(PgType::bigint), data(PgType::bytea);
        for (const Save &save : saves) {
            numbers.add(pg_bigint(save.upload));
            data.add(save.state->data);
        }
        return connection_.run("CALL motet.upload($1, $2)", {numbers, data});
    }

    Result<ExchangedTasks> exchange_tasks(const TaskExchange &request) override {
        ExchangedTasks result;
        return result_of(pg_exchange_tasks(connection_, request, result), result);
    }

    Result<std::vector<StoredState>> list_states(const StateQuery &query) override {
        std::vector<StoredState> page;
        const auto on_row = [&](const PgRow &row) { page.push_back({{row.bytes(0), row.bytes(1)}, state_of(row)}); };
        Status status = connection_.run(
            kPgListStates,
            {query.path, query.after.path, query.after.key, pg_bigint(query.most), pg_bigint(query.most_bytes)},
            on_row);
        return result_of(std::move(status), page);
    }

    Result<std::vector<std::string>> list_keys(const ActorId &first, int32_t most) override {
        std::vector<std::string> keys;
        Status status = connection_.run("SELECT coalesce(long_key, key) FROM motet.states "
                                        "WHERE path = $1 AND key >= motet.short($2) ORDER BY key LIMIT $3",
                                        {first.path, first.key, pg_bigint(most)},
                                        [&](const PgRow &row) { keys.push_back(row.bytes(0)); });
        return result_of(std::move(status), keys);
    }

    Result<KeyView> view_key(const KeyQuery &query) override {
        KeyView view;
        return result_of(keys_.view_key(query, view), view);
    }

    Result<std::shared_ptr<const State>> put(const Put &put) override {
        std::shared_ptr<const State> former;
        return result_of(keys_.put(put, former), former);
    }

    Result<Erased> erase(const Erasure &erasure) override {
        Erased erased;
        return result_of(keys_.erase(erasure, erased), erased);
    }

    Result<Unfinished> finish_edit(const ActorId &actor, Millis) override {
        Unfinished unfinished{};
        return result_of(keys_.finish_edit(actor, unfinished), unfinished);
    }

    Result<Resumed> resume(const Resume &resume) override {
        Resumed resumed;
        return result_of(keys_.resume(resume, resumed), resumed);
    }

    Result<std::vector<StoredMessage>> list_messages(const MessageQuery &query) override {
        std::vector<StoredMessage> page;
        const auto on_row = [&](const PgRow &row) {
            page.push_back({{row.bytes(0), row.small(1), row.number(16), row.number(2), row.number(3)},
                            pg_message(row, row.bytes(0))});
        };
        const MessageId &after = query.after;
        Status status =
            connection_.run(kPgListMessages,
                            {query.path, query.key ? *query.key : kNull, pg_bigint(query.only_parked), after.path,
                             pg_bigint(after.partition), pg_bigint(after.backlog), pg_bigint(after.due),
                             pg_bigint(after.id), pg_bigint(query.most), pg_bigint(query.most_bytes)},
                            on_row);
        return result_of(std::move(status), page);
    }

    Result<std::vector<Recalled>> recall(const Recall &recall) override {
        PgArray wanted;
        for (const auto &[path, once, prefix] : recall.ids) {
            const std::string first = once.substr(0, std::min(static_cast<size_t>(prefix), kPlainKeySize));
            wanted.add_row(PgText{path}, once, first, first.empty() ? first : end_of_prefix(first));
        }
        std::vector<Recalled> all;
        const auto on_row = [&](const PgRow &row) {
            auto &[receipt, listed] = all.emplace_back();
            if (!row.view(0).empty()) {
                receipt = {{}, {}, row.number(0), row.number(1), row.number(2), row.bytes(3), row.bytes(4)};
            }
            if (const std::vector<PgRow> ids = pg_rows_of(row.view(5));
                !row.view(5).empty() && std::ssize(ids) <= Recall::kMaxListed) {
                listed.emplace();
                for (const PgRow &id : ids) {
                    listed->push_back(hash_of_id(id.view(1)));
                }
            }
        };
        return result_of(
            connection_.run("SELECT * FROM motet.recall($1, $2, $3, $4, $5, $6)",
                            {array_of(recall.claims), pg_bigint(recall.last.writer), pg_bigint(recall.last.number),
                             wanted, pg_bigint(recall.now), pg_bigint(recall.most_bytes)},
                            on_row),
            all);
    }

    Result<int64_t> retry(const Selection &selection) override {
        return change("CALL motet.retry_or_discard(true, $1, $2, $3, $4, $5, NULL)",
                      {true, selection.id, selection.path, selection.key});
    }

    Result<int64_t> discard(const Selection &selection) override {
        return change("CALL motet.retry_or_discard(false, $1, $2, $3, $4, $5, NULL)", selection);
    }

    Result<Survey> survey(std::span<const Claim> claims, Millis now) override {
        PgArray wanted;
        for (const Claim &claim : claims) {
            pg_add_part(wanted, floors_, claim.path, claim.partition, now, int32_t{0});
        }
        Survey survey;
        const auto on_row = [&](const PgRow &row) {
            if (survey.partitions.size() < claims.size()) {
                survey.partitions.push_back({row.number(0), row.number(1), row.number(2), row.bytes(3), row.bytes(4)});
                survey.cost += row.number(5);
            } else {
                survey.parked = row.number(0);
                survey.cost += survey.parked;
            }
        };
        Status status =
            connection_.run("SELECT * FROM motet.survey($1, $2)", {wanted, pg_bigint(last_due(now))}, on_row);
        return result_of(status.ok() ? pg_survey_tasks(connection_, now, survey) : std::move(status), survey);
    }

    Result<Inspection> inspect(std::span<const std::string> paths, Millis now) override {
        Inspection found;
        return result_of(pg_inspect(connection_, paths, now, found), found);
    }

    Result<std::vector<Holder>> find_blockers() override {
        std::vector<Holder> found;
        return result_of(pg_find_blockers(connection_, found), found);
    }

    Status backup(const std::string &) override {
        return {Code::INVALID, "only a SQLite store can write a backup; for PostgreSQL, use pg_dump --schema=motet"};
    }

    Status heartbeat(const Heartbeat &heartbeat) override {
        return connection_.run("CALL motet.heartbeat($1, $2)", {heartbeat.node, pg_bigint(heartbeat.lasts)});
    }

    Result<std::vector<StoredPath>> list_paths(const PathQuery &query) override {
        std::vector<StoredPath> page;
        return result_of(pg_list_paths(connection_, query, page), page);
    }

    Result<Rival> find_rival(const RivalQuery &query) override {
        Rival rival;
        const auto on_row = [&](const PgRow &row) { rival = {row.bytes(0), row.number(1)}; };
        Status status =
            connection_.run("SELECT * FROM motet.rival($1, $2)", {query.path, pg_bigint(query.cluster)}, on_row);
        return result_of(std::move(status), rival);
    }

    Result<Moved> move_path(const Move &move) override {
        Moved moved;
        const auto on_row = [&](const PgRow &row) {
            moved = {row.bytes(0), row.number(1), row.bytes(2), row.number(3), row.number(4)};
        };
        Status status = connection_.run("CALL motet.move_path($1, $2, $3::bigint <> 0, NULL, NULL, NULL, NULL, NULL)",
                                        {move.from, move.to, pg_bigint(move.skips_existing)}, on_row);
        return result_of(std::move(status), moved);
    }

    Result<bool> has_node(const std::string &node, Millis) override {
        Result<int64_t> rows = number("SELECT count(*) FROM motet.nodes WHERE node = $1 AND expires > now()", {node});
        return rows.ok() ? Result<bool>(rows.value() > 0) : Result<bool>(std::move(rows.status()));
    }

    Result<Fork> fork(Millis) override {
        Fork forked;
        Status status = connection_.run("CALL motet.fork($1, $2, NULL, NULL)",
                                        {store_id_of(random_number()), kPausedByFork}, [&](const PgRow &row) {
                                            forked = {row.bytes(0), row.number(1)};
                                        });
        return result_of(std::move(status), forked);
    }

    StoreCommits &commits() override { return *this; }
    StoreQueries &queries() override { return *this; }
    StoreAdmin &admin() override { return *this; }

    Status commit_outcomes(const Batch &batch) override { return std::move(commit(batch, nullptr).status()); }

    void interrupt() override { connection_.interrupt(); }

  private:
    static constexpr std::string_view kNull{};

    static State state_of(const PgRow &row) { return {row.bytes(2), row.small(3), row.bytes(4)}; }

    static PgArray array_of(std::span<const Claim> claims) {
        PgArray array;
        for (const Claim &claim : claims) {
            array.add_row(PgText{claim.path}, claim.partition, claim.count, claim.owner, PgText{claim.node});
        }
        return array;
    }

    template <typename T> static Result<T> result_of(Status status, T &value) {
        return status.ok() ? Result<T>(std::move(value)) : Result<T>(std::move(status));
    }

    Result<int64_t> number(const char *sql, std::initializer_list<std::string_view> parameters = {}) {
        int64_t value = 0;
        return result_of(connection_.run(sql, parameters, [&](const PgRow &row) { value = row.number(0); }), value);
    }

    Result<int64_t> change(const char *sql, const Selection &selection) {
        const auto &[only_parked, id, path, key] = selection;
        return number(sql, {pg_bigint(only_parked), id ? pg_bigint(id->first) : kNull,
                            id ? pg_bigint(id->second) : kNull, path, key ? *key : kNull});
    }

    Result<std::string> identify_and_migrate(const std::string &system) {
        std::string id;
        Status fit = store_is_erased();
        Status status = connection_.run("SELECT id, format, system FROM motet.store", {}, [&](const PgRow &row) {
            id = row.bytes(0);
            fit = check_first_format(row.number(1));
            if (fit.ok()) {
                fit = check_store_system(row.bytes(2), system);
            }
        });
        if (status.ok() && fit.ok()) {
            fit = migrate(connection_, postgres_store_formats(), system.empty() ? Opener::visitor : Opener::node);
        }
        return result_of(std::move(status.ok() ? fit : status), id);
    }

    const std::string name_;
    const std::string url_;
    const Nanos timeout_;
    PostgresConnection connection_;
    PostgresRows rows_{connection_};
    PostgresKeys keys_{connection_};
    PgFloors floors_;
    PgPurge purge_;
    bool has_existed_ = false;
};

}  // namespace

Result<std::unique_ptr<Store>> make_postgres_store(const std::string &setting, const std::string &url, Nanos timeout) {
    Result<std::string> name = postgres_name_of(setting, url);
    if (!name.ok()) {
        return std::move(name.status());
    }
    return std::unique_ptr<Store>(std::make_unique<PostgresStore>(std::move(name.value()), url, timeout));
}

}  // namespace motet::store
