#include "core/store/postgres/postgres_store.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/postgres_schema.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

// The server plans these statements with their parameters, and so drops the conditions that do not apply. The largest
// integer is kParked.
constexpr const char *kPgListStates = R"(
    SELECT path, coalesce(long_key, key), type, version, data FROM (
        SELECT *, sum(length(data)) OVER (ORDER BY path, key ROWS UNBOUNDED PRECEDING) - length(data) AS bytes
        FROM motet.states WHERE ($1 = '' OR path = $1) AND (path, key) > ($2, motet.short($3))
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

Message pg_message(const PgRow &row, std::string path) {
    return {.actor = {std::move(path), row.bytes(4)},
            .count = row.small(5),
            .id = row.number(3),
            .due = row.number(2),
            .name = row.bytes(6),
            .schedule = row.bytes(7),
            .attempts = row.small(8),
            .error = row.bytes(9),
            .type = row.bytes(10),
            .data = row.bytes(11),
            .trace = row.bytes(12),
            .origin = row.bytes(21),
            .nonce = row.number(14),
            .stored = row.number(15),
            .starts = row.small(18),
            .is_alone = row.number(19) != 0};
}

// Turns the rows of motet.read() into the results of its partitions.
class PgReadResult {
  public:
    explicit PgReadResult(const Read &read)
        : read_(read), all_(read.partitions.size(), Due{true}), seen_(all_.size()) {}

    void add(const PgRow &row) {
        const auto at = static_cast<size_t>(row.number(1) - 1);
        if (at >= all_.size()) {
            return;
        }
        Due &due = all_[at];
        const int64_t finding = row.number(16), backlog_due = std::max<int64_t>(finding, 0), size = row.number(17);
        if (finding == kPgLostClaim) {
            due.is_claimed = false;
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

    std::vector<Due> &finish() {
        for (size_t at = 0; at < all_.size(); ++at) {
            const Read::Partition &asked = read_.partitions[at];
            const auto &[posts, reminders, backlogs] = seen_[at];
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
    };

    const Read &read_;
    std::vector<Due> all_;
    std::vector<Seen> seen_;
    int64_t bytes_[2] = {};  // outside of backlogs, and in them
    size_t first_cut_ = SIZE_MAX;
};

class PostgresStore final : public Store {
  public:
    PostgresStore(std::string name, const std::string &url, Nanos timeout)
        : name_(std::move(name)), connection_(url, timeout) {}

    std::string name() const override { return name_; }

    Result<std::string> open(const std::string &system) override {
        if (Status status = connection_.open(); !status.ok()) {
            return status;
        }
        Status created = create(system);
        Result<std::string> id = created.ok() ? identify_and_migrate(system) : Result<std::string>(std::move(created));
        if (id.ok()) {
            has_existed_ = true;
        } else {
            connection_.close();
        }
        return id;
    }

    Status claim(std::span<Claim> claims) override {
        Result<std::vector<Claim>> stored = call_with_claims("CALL motet.claim($1, NULL)", claims);
        for (size_t at = 0; stored.ok() && at < claims.size(); ++at) {
            claims[at].version = stored.value()[at].version;
        }
        return std::move(stored.status());
    }

    Result<std::vector<Claim>> check(std::span<const Claim> claims) override {
        return call_with_claims("CALL motet.check($1, NULL)", claims);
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
        return result_of(connection_.run("SELECT * FROM motet.load($1, $2, $3)",
                                         {array_of(load.claims), wanted, pg_bigint(load.most_bytes)}, on_row),
                         states);
    }

    Result<std::vector<Due>> read(const Read &read) override {
        PgArray readers;
        for (const auto &[claim, keys, most, most_backlogs, most_ahead, full_at, seen] : read.partitions) {
            PgArray busy(PgType::bytea);
            for (const std::string &key : keys) {
                busy.add(key);
            }
            readers.add_row(PgText{claim.path}, claim.partition, claim.owner, claim.version, most, most_backlogs,
                            most_ahead, full_at, seen, busy);
        }
        PgReadResult result(read);
        Status status = connection_.run("SELECT * FROM motet.read($1, $2, $3)",
                                        {readers, pg_bigint(last_due(read.now)), pg_bigint(read.most_bytes)},
                                        [&](const PgRow &row) { result.add(row); });
        return result_of(std::move(status), result.finish());
    }

    Result<bool> commit(const Batch &batch, bool &has_repeats) override {
        PgArray saves, deletions, handled, attempts, backlogs, reminders, posts, paths(PgType::text), receipts, gathers;
        for (const auto &[actor, state] : batch.saves) {
            if (state) {
                saves.add_row(PgText{actor.path}, actor.key, state->type, state->version, state->data);
            } else {
                deletions.add_row(PgText{actor.path}, actor.key);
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
            gathers.add_row(PgText{path}, partition, most);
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
        for (const auto &[path, once, expires, digest, client, type, data, partition] : batch.receipts) {
            receipts.add_row(PgText{path}, once, expires, digest, client, type, data);
        }
        Status status = connection_.run(
            "CALL motet.commit($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, NULL)",
            {array_of(batch.claims), saves, deletions, handled, attempts, backlogs, reminders, posts, paths, receipts,
             gathers, pg_bigint(batch.now), pg_bigint(batch.nonce), pg_bigint(purge_limit(batch))},
            [&](const PgRow &row) { has_repeats = row.number(0) != 0; });
        if (status.ok() || status.code() == Code::REFUSED) {
            return status.ok();
        }
        return status;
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

    Result<bool> delete_state(const ActorId &actor) override {
        Result<int64_t> changed =
            number("CALL motet.delete_state($1, $2, $3, NULL)", {actor.path, actor.key, pg_bigint(hash_of(actor))});
        return changed.ok() ? Result<bool>(changed.value() > 0) : Result<bool>(std::move(changed.status()));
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

    Result<std::vector<std::optional<Receipt>>> recall(const Recall &recall) override {
        PgArray wanted;
        for (const auto &[path, once] : recall.ids) {
            wanted.add_row(PgText{path}, once);
        }
        std::vector<std::optional<Receipt>> receipts;
        const auto on_row = [&](const PgRow &row) {
            if (std::optional<Receipt> &found = receipts.emplace_back(); !row.view(0).empty()) {
                found = {{}, {}, row.number(2), row.number(3), row.number(4), row.bytes(5), row.bytes(6)};
            }
        };
        return result_of(
            connection_.run("SELECT * FROM motet.recall($1, $2, $3, $4)",
                            {array_of(recall.claims), wanted, pg_bigint(recall.now), pg_bigint(recall.most_bytes)},
                            on_row),
            receipts);
    }

    Result<int64_t> retry(const Selection &selection) override {
        return change("CALL motet.retry_or_discard(true, $1, $2, $3, $4, $5, NULL)",
                      {true, selection.id, selection.path, selection.key});
    }

    Result<int64_t> discard(const Selection &selection) override {
        return change("CALL motet.retry_or_discard(false, $1, $2, $3, $4, $5, NULL)", selection);
    }

    Result<Survey> survey(std::span<const Claim> claims, Millis now) override {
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
        return result_of(
            connection_.run("SELECT * FROM motet.survey($1, $2)", {array_of(claims), pg_bigint(last_due(now))}, on_row),
            survey);
    }

    Status backup(const std::string &) override {
        return {Code::INVALID, "only a SQLite store can write a backup; for PostgreSQL, use pg_dump --schema=motet"};
    }

    Status heartbeat(const Heartbeat &heartbeat) override {
        return connection_.run("CALL motet.heartbeat($1, $2)", {heartbeat.node, pg_bigint(heartbeat.lasts)});
    }

    Result<std::vector<StoredPath>> list_paths(const PathQuery &query) override {
        std::vector<StoredPath> page;
        Status status = connection_.run("SELECT * FROM motet.paths($1, $2::bigint <> 0, $3)",
                                        {query.after, pg_bigint(query.only_unhosted), pg_bigint(query.most)},
                                        [&](const PgRow &row) {
                                            page.push_back({row.bytes(0), row.bytes(1)});
                                        });
        return result_of(std::move(status), page);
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

    void interrupt() override { connection_.interrupt(); }

  private:
    static constexpr std::string_view kNull{};

    static int64_t hash_of(const ActorId &actor) { return static_cast<int64_t>(stable_hash(actor.key)); }

    static State state_of(const PgRow &row) { return {row.bytes(2), row.small(3), row.bytes(4)}; }

    template <typename... More> static void add_message(PgArray &array, const Message &message, const More &...more) {
        array.add_row(PgText{message.actor.path}, message.actor.key, hash_of(message.actor), message.count, message.due,
                      message.type, message.data, message.trace, more...);
    }

    static PgArray array_of(std::span<const Claim> claims) {
        PgArray array;
        for (const Claim &claim : claims) {
            array.add_row(PgText{claim.path}, claim.partition, claim.count, claim.owner, claim.version,
                          PgText{claim.node});
        }
        return array;
    }

    template <typename T> static Result<T> result_of(Status status, T &value) {
        return status.ok() ? Result<T>(std::move(value)) : Result<T>(std::move(status));
    }

    template <typename T> static Result<T> result_of(Status status, T &rows, size_t expected) {
        if (status.ok() && rows.size() != expected) {
            status = {Code::IO, "the server has returned " + std::to_string(rows.size()) + " rows instead of " +
                                    std::to_string(expected)};
        }
        return result_of(std::move(status), rows);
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

    Result<std::vector<Claim>> call_with_claims(const char *sql, std::span<const Claim> claims) {
        std::vector<Claim> stored;
        Status status = connection_.run(sql, {array_of(claims)}, [&](const PgRow &result) {
            for (const PgRow &row : pg_rows_of(result.view(0))) {
                stored.push_back(
                    {row.bytes(0), row.small(1), row.small(2), row.number(3), row.number(4), row.bytes(5)});
            }
        });
        return result_of(std::move(status), stored, claims.size());
    }

    Status create(const std::string &system) {
        Result<int64_t> tables =
            number("SELECT count(*) FROM pg_tables WHERE schemaname = 'motet' AND tablename = 'store'");
        if (!tables.ok() || tables.value() > 0) {
            return std::move(tables.status());
        }
        if (has_existed_ || system.empty()) {
            return has_existed_ ? store_is_erased() : store_is_empty();
        }
        return connection_.run_script(postgres_schema(store_id_of(random_number()), system));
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
    PostgresConnection connection_;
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
