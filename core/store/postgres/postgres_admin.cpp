#include <algorithm>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/columns.h"
#include "core/store/keys.h"
#include "core/store/postgres/postgres_parts.h"
#include "core/store/postgres/sql.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

class PostgresAdmin final : public StoreAdmin {
  public:
    PostgresAdmin(PostgresConnection &connection, StoreCommits &commits) : connection_(connection), commits_(commits) {}

    Result<KeyView> view_key(const KeyQuery &query) override {
        const auto &[path, key] = query.actor;
        const int32_t most = query.most + 1;
        KeyView view;
        const auto on_state = [&](const PgRow &row) {
            view.state = std::make_shared<const State>(state_in(row));
            view.saved = row.number("saved");
        };
        const auto on_row = [&](const PgRow &row) {
            if (row.flag("is_locked") && !view.collections.empty()) {
                view.collections.back().is_locked = true;
            } else if (row.is_null("id")) {
                view.collections.push_back({row.bytes("collection")});
                view.saved = std::max(view.saved, row.number("saved"));
            } else if (!view.collections.empty()) {
                view.collections.back().rows.push_back(
                    {raw_id(row.bytes("id"), kind_named(row.view("kind"))), row.bytes("value")});
            }
        };
        const auto on_task = [&](const PgRow &row) { view.tasks.push_back(viewed_task_in(row, query.actor)); };
        const auto on_message = [&](const PgRow &row) {
            const std::string_view name = row.view("list");
            KeyView::Messages &list = name == "named" ? view.named : name == "waiting" ? view.waiting : view.sent;
            if (row.is_null("id")) {
                list.is_partial = true;
            } else {
                list.found.push_back({message_in(row).message, row.number("data_size")});
            }
        };
        Status status = connection_.run(postgres_sql::state_of_key, {path, key}, on_state);
        if (status.ok()) {
            status = connection_.run(postgres_sql::rows_of_key, {path, sql_key(key), most, query.most_bytes}, on_row);
        }
        if (status.ok()) {
            status = connection_.run(postgres_sql::tasks_of_key, {path, key, most, query.most_bytes, query.most_read},
                                     on_task);
        }
        if (status.ok()) {
            status = connection_.run(postgres_sql::messages_of_key,
                                     {path, key, pg_hash_of(key), most, query.most_bytes, query.most_read}, on_message);
        }
        return result_of(std::move(status), view);
    }

    Result<std::shared_ptr<const State>> put(const Put &put, const Change &by) override {
        const auto &[path, key] = put.actor;
        return connection_.one(postgres_sql::put,
                               {path, key, pg_hash_of(key), sql_key(key), put.type, put.version, put.data, put.json,
                                put.republishes, by.who, by.what},
                               [](const PgRow &row) {
                                   return row.is_null("type") ? nullptr : std::make_shared<const State>(state_in(row));
                               });
    }

    Result<Erased> erase(const Erasure &erasure, const Change &by) override {
        const auto &[path, key] = erasure.actor;
        return connection_.one(
            postgres_sql::erase,
            {path, key, pg_hash_of(key), sql_key(key), null_if_empty(erasure.anonymous), erasure.reply.type,
             erasure.reply.data, erasure.most, erasure.after, by.who, by.what},
            [](const PgRow &row) { return Erased{row.number("changed"), row.flag("has_more"), row.bytes("reached")}; });
    }

    Result<Unfinished> finish_edit(const ActorId &actor, Millis) override {
        return connection_.one(postgres_sql::finish_edit, {actor.path, pg_hash_of(actor.key), sql_key(actor.key)},
                               [](const PgRow &row) {
                                   return row.flag("has_rows")       ? Unfinished::rows
                                          : row.flag("awaits_owner") ? Unfinished::owner
                                                                     : Unfinished::nothing;
                               });
    }

    Result<std::vector<StoredMessage>> list_messages(const MessageQuery &query) override {
        const MessageId &after = query.after;
        return connection_.all(postgres_sql::list_messages,
                               {null_if_empty(query.path), query.key, query.only_parked, query.only_failing, after.path,
                                after.partition, after.backlog, after.due, after.id, query.most, query.most_bytes},
                               [](const PgRow &row) { return message_in(row); });
    }

    Result<int64_t> retry(const Selection &selection, const Change &by) override {
        const auto &[only_parked, id, path, key] = selection;
        return connection_.one(
            postgres_sql::retry,
            {id ? id->first : PgValue(), id ? id->second : PgValue(), null_if_empty(path), key, by.who, by.what},
            changed);
    }

    Result<int64_t> discard(const Selection &selection, const Change &by) override {
        const auto &[only_parked, id, path, key] = selection;
        return connection_.one(postgres_sql::discard,
                               {only_parked, id ? id->first : PgValue(), id ? id->second : PgValue(),
                                null_if_empty(path), key, by.who, by.what},
                               changed);
    }

    Status commit_outcomes(const Batch &batch) override { return std::move(commits_.commit(batch).status()); }

    Result<std::vector<ListedTask>> list_tasks(const TaskQuery &query) override {
        return connection_.all(postgres_sql::list_tasks,
                               {query.kind, query.status, query.group, query.path, query.key, query.name,
                                query.type_ending, query.after, query.most, query.most_bytes},
                               [](const PgRow &row) { return listed_task_in(row); });
    }

    Result<int64_t> retry_tasks(std::span<const int64_t> serials, Millis now, const Change &by) override {
        return connection_.one(postgres_sql::retry_tasks, {array_text(serials), now, by.who, by.what}, changed);
    }

    Result<int64_t> fail_tasks(std::span<const int64_t> serials, const Message &failure, const Change &by) override {
        return connection_.one(
            postgres_sql::fail_tasks,
            {array_text(serials), failure.type, failure.data, failure.stored, failure.nonce, by.who, by.what}, changed);
    }

    Result<bool> pause_kind(const std::string &kind, bool is_paused, const Change &by) override {
        return connection_.one(postgres_sql::pause_kind, {kind, is_paused, by.who, by.what},
                               [](const PgRow &row) { return row.flag("is_known"); });
    }

    Result<bool> ignore(const std::string &path, std::span<const std::string> names, const Change &by) override {
        PgArray all(PgType::text);
        for (const std::string &name : names) {
            all.add(name);
        }
        return connection_.one(postgres_sql::ignore, {path, all, by.who, by.what},
                               [](const PgRow &row) { return row.flag("is_known"); });
    }

    Result<std::vector<StoredPath>> list_paths(const PathQuery &query) override {
        return connection_.all(postgres_sql::list_paths, {query.after, query.only_unhosted, query.most},
                               [](const PgRow &row) { return StoredPath{row.bytes("path"), row.bytes("host")}; });
    }

    Result<Fork> fork(Millis, const Change &by) override {
        return connection_.one(
            postgres_sql::fork, {store_id_of(random_number()), kPausedByFork, by.who, by.what},
            [](const PgRow &row) { return Fork{row.bytes("host"), row.number("paused"), row.number("deleted")}; });
    }

    Status record(const Change &change) override {
        return connection_.run(postgres_sql::record,
                               {change.time, change.who, change.what, change.actor.path, change.actor.key});
    }

    Result<std::vector<Change>> list_changes(const ChangeQuery &query) override {
        return connection_.all(postgres_sql::list_changes,
                               {null_if_empty(query.path), query.key, query.before, query.before_number, query.most},
                               [](const PgRow &row) { return change_in(row); });
    }

    Status backup(const std::string &) override {
        return {Code::INVALID, "only a SQLite store can write a backup; for PostgreSQL, use pg_dump --schema=motet"};
    }

  private:
    static std::string array_text(std::span<const int64_t> numbers) {
        return "{" + joined(numbers, ",", [](int64_t number) { return std::to_string(number); }) + "}";
    }

    static int64_t changed(const PgRow &row) { return row.number("changed"); }

    PostgresConnection &connection_;
    StoreCommits &commits_;
};

}  // namespace

std::unique_ptr<StoreAdmin> make_postgres_admin(PostgresConnection &connection, StoreCommits &commits) {
    return std::make_unique<PostgresAdmin>(connection, commits);
}

}  // namespace motet::store
