#include "core/store/sqlite/sqlite_store.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sqlite_file.h"
#include "core/store/sqlite/sqlite_inspection.h"
#include "core/store/sqlite/sqlite_keys.h"
#include "core/store/sqlite/sqlite_members.h"
#include "core/store/sqlite/sqlite_messages.h"
#include "core/store/sqlite/sqlite_rows.h"
#include "core/store/sqlite/sqlite_tasks.h"

namespace motet::store {

namespace {

// The first format. Each INSERT of a node names its columns, so that the next release can add one.
constexpr const char *kSqliteSchema = R"(
    PRAGMA application_id = 0x4d6f7465;
    CREATE TABLE store (id TEXT, format INTEGER, system TEXT, last_message INTEGER, revision INTEGER);
    CREATE TABLE claims (path TEXT, part INTEGER, count INTEGER, owner INTEGER, node TEXT, PRIMARY KEY (path, part))
        WITHOUT ROWID;
    CREATE TABLE commits (writer INTEGER PRIMARY KEY, number INTEGER, node TEXT, made INTEGER);
    CREATE TABLE nodes (node TEXT PRIMARY KEY, expires INTEGER) WITHOUT ROWID;
    CREATE TABLE states (path TEXT, key BLOB, type TEXT, version INTEGER, data BLOB, PRIMARY KEY (path, key));
)";
constexpr int64_t kSqliteApplication = 0x4d6f7465;

constexpr const char *kSqliteFormat5 =
    "CREATE TABLE formats (format INTEGER PRIMARY KEY, needs INTEGER, motet_version TEXT)";

class SqliteStore final : public Store, StoreCommits, StoreQueries, StoreAdmin {
  public:
    explicit SqliteStore(std::shared_ptr<SqliteFile> file) : shared_file_(std::move(file)), file_(*shared_file_) {}

    std::string name() const override { return "sqlite:" + file_.path(); }

    Result<std::string> open(const std::string &system) override {
        file_.open(!system.empty());
        if (file_.number("PRAGMA application_id") != kSqliteApplication) {
            create(system);
        }
        file_.fail(check_first_format(file_.number("SELECT format FROM store")));
        std::string id;
        if (Rows row = file_.query("SELECT id, system FROM store"); row.next()) {
            id = row.bytes(0);
            file_.fail(check_store_system(row.bytes(1), system));
            has_existed_ = true;
        } else {
            file_.fail(store_is_erased());
        }
        file_.use_log();
        Status status = migrate(file_, sqlite_store_formats(), system.empty() ? Opener::visitor : Opener::node);
        return status.ok() ? Result<std::string>(std::move(id)) : std::move(status);
    }

    Status claim(std::span<const Claim> claims, int64_t new_writer) override {
        begin_revision();
        if (new_writer != 0) {
            file_.run("DELETE FROM commits WHERE made < strftime('%s') - 86400 "
                      "AND node NOT IN (SELECT node FROM claims UNION SELECT node FROM nodes)");
            file_.run("INSERT INTO commits (writer, number, node, made) VALUES (?, 0, ?, strftime('%s'))", new_writer,
                      claims.empty() ? std::string() : claims[0].node);
        }
        for (const Claim &claim : claims) {
            if (messages_.count_of(claim.path) != claim.count) {
                messages_.end_backlogs(claim.path);
                file_.run("UPDATE claims SET owner = 0, count = ? WHERE path = ?", claim.count, claim.path);
                file_.run(
                    "UPDATE messages SET count = ?1, part = partition_of(key, ?1) WHERE path = ?2 AND count <> ?1",
                    claim.count, claim.path);
            }
            file_.run("REPLACE INTO claims (path, part, count, owner, node) VALUES (?, ?, ?, ?, ?)", claim.path,
                      claim.partition, claim.count, claim.owner, claim.node);
            messages_.note_claim(claim);
        }
        return file_.finish();
    }

    Result<Checked> check(std::span<const Claim> claims, int64_t writer) override {
        file_.begin_write();
        file_.run("UPDATE store SET last_message = last_message + 1");  // only a change syncs the log
        Checked stored{{}, number_of(writer)};
        for (const Claim &claim : claims) {
            stored.claims.push_back(stored_claim(claim));
        }
        return finish(std::move(stored));
    }

    Result<int64_t> revision_if_idle(LastCommit last, Millis now) override {
        file_.run("BEGIN");
        return finish(is_current(last) && messages_.is_idle(now) ? file_.number("SELECT revision FROM store") : 0);
    }

    Result<std::vector<std::shared_ptr<const State>>> load(const Load &load) override {
        file_.run("BEGIN");
        std::vector<std::shared_ptr<const State>> states;
        if (!is_current(load.last, load.claims)) {
            return finish(std::move(states));
        }
        int64_t bytes = 0;
        for (const ActorId &actor : load.actors) {
            Rows row = file_.query("SELECT * FROM states WHERE path = ? AND key = ?", actor.path, Blob{actor.key});
            states.push_back(row.next() ? std::make_shared<const State>(state_of(row)) : nullptr);
            bytes += states.back() ? std::ssize(states.back()->data) : 0;
            if (bytes >= load.most_bytes) {
                break;
            }
        }
        return finish(std::move(states));
    }

    Result<std::vector<Due>> read(const Read &read) override {
        file_.run("BEGIN");
        std::vector<Due> all;
        SqliteMessages::Budget budget{read.most_bytes, read.most_bytes};
        const bool has_all_commits = is_current(read.last);
        for (const Read::Partition &partition : read.partitions) {
            const bool is_claimed = has_all_commits && is_held(partition.claim);
            all.push_back(is_claimed ? messages_.read(partition, read.now, budget) : Due());
        }
        return finish(std::move(all));
    }

    Result<bool> commit(const Batch &batch, bool *has_repeats) override {
        file_.begin_write();
        if (!is_current(batch.last, batch.claims)) {
            file_.run("ROLLBACK");
            return finish(false);
        }
        count_commit(batch.last);
        for (const auto &[actor, state, upload] : batch.saves) {
            if (state) {
                file_.run("INSERT INTO states (path, key, type, version, data, saved) VALUES (?1, ?2, ?3, ?4, ?5, ?6) "
                          "ON CONFLICT DO UPDATE SET type = ?3, version = ?4, data = ?5, saved = ?6",
                          actor.path, Blob{actor.key}, state->type, state->version, Blob{state->data}, batch.now);
            } else {
                file_.run("DELETE FROM states WHERE path = ? AND key = ?", actor.path, Blob{actor.key});
            }
        }
        if (Status rejection = rows_.write(batch.rows, batch.now); !rejection.ok()) {
            return reject(std::move(rejection));
        }
        tasks_.write(batch.tasks);
        if (const bool repeats = messages_.write(batch); has_repeats) {
            *has_repeats = repeats;
        }
        return finish(true);
    }

    Status create_tables(std::span<const TableRef> tables) override {
        if (std::ranges::all_of(tables, [&](const TableRef &table) { return rows_.has_table(*table); }) ||
            !file_.is_ok()) {
            return file_.finish();
        }
        file_.begin_write();
        for (const TableRef &table : tables) {
            if (Status rejection = rows_.create_table(*table); !rejection.ok()) {
                return reject(std::move(rejection));
            }
        }
        return file_.finish();
    }

    Result<std::vector<FormerTable>> list_tables(const std::string &path) override {
        return finish(rows_.former_tables(path));
    }

    Result<std::vector<FoundRows>> scan(const Scan &scan) override {
        file_.run("BEGIN");
        return finish(is_current(scan.last, scan.claims) ? rows_.scan(scan) : std::vector<FoundRows>());
    }

    Result<std::vector<Clear>> list_clears() override { return finish(rows_.list_clears()); }

    Result<std::vector<Published>> list_published(const std::string &path) override {
        return finish(rows_.list_published(path));
    }

    Result<std::vector<std::string>> list_row_keys(const Table &table, const std::optional<std::string> &after,
                                                   int32_t most) override {
        std::vector<std::string> keys;
        if (const Status rejection = rows_.list_keys(table, after, most, keys); !rejection.ok()) {
            return reject({Code::INVALID, rejection.message()});
        }
        return finish(std::move(keys));
    }

    Result<ExchangedTasks> exchange_tasks(const TaskExchange &request) override {
        ExchangedTasks result;
        if (tasks_.has_work(request)) {
            file_.begin_write();
            tasks_.change(request, result);
        }
        tasks_.list(request, result);
        return finish(std::move(result));
    }

    Result<std::vector<StoredState>> list_states(const StateQuery &query) override {
        std::vector<StoredState> page;
        const ActorId first = std::max(query.after, ActorId{query.path, ""});
        int64_t bytes = 0;
        for (Rows rows = file_.query("SELECT * FROM states WHERE (path, key) >= (?, ?) ORDER BY path, key", first.path,
                                     Blob{first.key});
             std::ssize(page) < query.most && bytes < query.most_bytes && next_of_path(rows, query.path);) {
            if (ActorId actor{rows.bytes(0), rows.bytes(1)}; actor != query.after) {
                page.push_back({std::move(actor), state_of(rows)});
                bytes += std::ssize(page.back().state.data);
            }
        }
        return finish(std::move(page));
    }

    Result<std::vector<std::string>> list_keys(const ActorId &first, int32_t most) override {
        std::vector<std::string> keys;
        for (Rows rows = file_.query("SELECT key FROM states WHERE path = ? AND key >= ? ORDER BY key LIMIT ?",
                                     first.path, Blob{first.key}, most);
             rows.next();) {
            keys.push_back(rows.bytes(0));
        }
        return finish(std::move(keys));
    }

    Result<KeyView> view_key(const KeyQuery &query) override {
        file_.run("BEGIN");
        keys_.check_format();
        return finish(keys_.view_key(query));
    }

    Result<std::shared_ptr<const State>> put(const Put &put) override {
        keys_.check_format();
        begin_revision();
        std::shared_ptr<const State> former;
        Status rejection = keys_.put(put, former);
        return rejection.ok() ? finish(std::move(former)) : reject(std::move(rejection));
    }

    Result<Erased> erase(const Erasure &erasure) override {
        keys_.check_format();
        const std::vector<int64_t> sent = keys_.find_sent(erasure.mark);
        begin_revision();
        Erased erased;
        Status rejection = keys_.erase(erasure, sent, erased);
        return rejection.ok() ? finish(std::move(erased)) : reject(std::move(rejection));
    }

    Result<Unfinished> finish_edit(const ActorId &actor, Millis now) override {
        keys_.check_format();
        file_.begin_write();
        Unfinished unfinished{};
        Status rejection = keys_.finish_edit(actor, now, unfinished);
        return rejection.ok() ? finish(unfinished) : reject(std::move(rejection));
    }

    Result<Resumed> resume(const Resume &resume) override {
        file_.begin_write();
        Resumed resumed = is_current(resume.last) ? keys_.resume(resume) : Resumed{.is_lost = true};
        if (!resumed.is_lost && resumed.edits.empty()) {
            count_commit(resume.last);
        }
        return finish(std::move(resumed));
    }

    Result<std::vector<StoredMessage>> list_messages(const MessageQuery &query) override {
        return finish(messages_.list(query));
    }

    Result<std::vector<Recalled>> recall(const Recall &recall) override {
        file_.run("BEGIN");
        return finish(is_current(recall.last, recall.claims) ? messages_.recall(recall) : std::vector<Recalled>());
    }

    Result<int64_t> retry(const Selection &selection) override {
        begin_revision();
        return finish(messages_.retry(selection) + tasks_.resume(selection));
    }

    Result<int64_t> discard(const Selection &selection) override {
        begin_revision();
        return finish(messages_.discard(selection) + tasks_.discard(selection));
    }

    Result<Survey> survey(std::span<const Claim> claims, Millis now) override {
        file_.run("BEGIN");
        Survey survey = messages_.survey(claims, now);
        tasks_.add_to(survey, now);
        return finish(std::move(survey));
    }

    Result<Inspection> inspect(std::span<const std::string> paths, Millis now) override {
        return finish(sqlite_inspect(file_, paths, now));
    }

    Result<std::vector<Holder>> find_blockers() override { return sqlite_blockers(file_.path()); }

    Status backup(const std::string &file) override { return file_.copy_to(file); }

    Status heartbeat(const Heartbeat &heartbeat) override {
        file_.begin_write();
        file_.run("DELETE FROM nodes WHERE expires <= ?", heartbeat.now);
        file_.run("REPLACE INTO nodes (node, expires) VALUES (?, ?)", heartbeat.node, heartbeat.now + heartbeat.lasts);
        return file_.finish();
    }

    Result<bool> has_node(const std::string &node, Millis now) override {
        return finish(file_.number("SELECT expires > ? FROM nodes WHERE node = ?", now, node) != 0);
    }

    Result<std::vector<StoredPath>> list_paths(const PathQuery &query) override {
        std::vector<StoredPath> page;
        for (std::string path = query.after; std::ssize(page) < query.most && !(path = path_after(path)).empty();) {
            std::string host = host_of(path, query.now);
            if ((host.empty() || !query.only_unhosted) &&
                file_.number("SELECT EXISTS (SELECT 1 FROM states WHERE path = ?1) "
                             "OR EXISTS (SELECT 1 FROM messages WHERE path = ?1)",
                             path) != 0) {
                page.push_back({path, std::move(host)});
            }
        }
        return finish(std::move(page));
    }

    Result<Rival> find_rival(const RivalQuery &query) override {
        Rival rival;
        if (Rows row = file_.query("SELECT node, expires FROM claims CROSS JOIN nodes USING (node) WHERE path = ? "
                                   "AND (owner >> 32) NOT IN (0, ?) AND expires > ? ORDER BY expires DESC LIMIT 1",
                                   query.path, query.cluster, query.now);
            row.next()) {
            rival = {row.bytes(0), row.number(1) - query.now};
        }
        return finish(std::move(rival));
    }

    Result<Moved> move_path(const Move &move) override {
        begin_revision();
        Moved moved;
        moved.host = host_of(move.from, move.now);
        if (Rows row = file_.query("SELECT count(*), min(key) FROM states AS own WHERE path = ? AND EXISTS "
                                   "(SELECT 1 FROM states WHERE path = ? AND key = own.key)",
                                   move.from, move.to);
            moved.host.empty() && row.next()) {
            moved.existing = row.number(0);
            moved.example = row.bytes(1);
        }
        if (moved.host.empty() && (moved.existing == 0 || move.skips_existing)) {
            move_rows(move, moved);
        }
        return finish(std::move(moved));
    }

    Result<Fork> fork(Millis now) override {
        begin_revision();
        Fork forked;
        if (Rows row = file_.query("SELECT node FROM nodes WHERE expires > ?", now); row.next()) {
            forked.host = row.bytes(0);
        }
        if (forked.host.empty()) {
            forked.paused = messages_.pause_all() + tasks_.pause_all();
            file_.run("UPDATE claims SET owner = 0, node = ''");
            file_.run("UPDATE store SET id = ?", store_id_of(random_number()));
            file_.fail(file_.path().empty() ? Status() : forget_sqlite_members(file_.path()));
        }
        return finish(std::move(forked));
    }

    StoreCommits &commits() override { return *this; }
    StoreQueries &queries() override { return *this; }
    StoreAdmin &admin() override { return *this; }

    Status commit_outcomes(const Batch &batch) override { return std::move(commit(batch, nullptr).status()); }

    void interrupt() override { file_.interrupt(); }

  private:
    using Blob = SqliteFile::Blob;
    using Rows = SqliteFile::Rows;

    static State state_of(const Rows &row) { return {row.bytes(2), row.small(3), row.bytes(4)}; }

    static bool next_of_path(Rows &rows, const std::string &path) {
        return rows.next() && (path.empty() || rows.bytes(0) == path);
    }

    // REQUIRES: no Rows exist.
    template <typename T> Result<T> finish(T value) {
        Status status = file_.finish();
        return status.ok() ? Result<T>(std::move(value)) : Result<T>(std::move(status));
    }

    // Leaves the store open, unless that fails too.
    Status reject(Status rejection) {
        file_.roll_back();
        Status status = file_.finish();
        return std::move(status.ok() ? rejection : status);
    }

    void create(const std::string &system) {
        file_.begin_write();
        if (file_.number("PRAGMA application_id") == kSqliteApplication) {  // another process was faster
            file_.run("COMMIT");
            return;
        }
        if (file_.number("SELECT count(*) FROM sqlite_master") > 0) {
            file_.fail({Code::INCOMPATIBLE,
                        printable(file_.path()) + " is the database of another program; give the store its own file"});
        } else if (has_existed_ || system.empty()) {
            file_.fail(has_existed_ ? store_is_erased() : store_is_empty());
        }
        file_.run_script(kSqliteSchema);
        messages_.create_tables();
        file_.run("INSERT INTO store VALUES (?, ?, ?, 0, 1)", store_id_of(random_number()), kFirstStoreFormat, system);
        apply_migrations(file_, sqlite_store_formats());
        file_.run("COMMIT");
    }

    // Returns an empty text after the last path.
    std::string path_after(const std::string &path) {
        Rows row = file_.query("SELECT min(path) FROM (SELECT min(path) AS path FROM claims WHERE path > ?1 "
                               "UNION ALL SELECT min(path) FROM messages WHERE path > ?1)",
                               path);
        return row.next() ? row.bytes(0) : "";
    }

    std::string host_of(const std::string &path, Millis now) {
        Rows row = file_.query(
            "SELECT node FROM claims CROSS JOIN nodes USING (node) WHERE path = ? AND expires > ? LIMIT 1", path, now);
        return row.next() ? row.bytes(0) : "";
    }

    // The states move first, so that those which are left name the keys whose messages stay. The target gets a claim
    // without an owner if it has none, because list_paths() finds the paths by their claims.
    void move_rows(const Move &move, Moved &moved) {
        const int32_t count =
            messages_.count_of(move.to) > 0 ? messages_.count_of(move.to) : std::max(messages_.count_of(move.from), 1);
        messages_.end_backlogs(move.from);
        const bool has_moved_rows = rows_.move(move, moved.existing > 0);
        moved.states = file_.run("UPDATE OR IGNORE states SET path = ? WHERE path = ?", move.to, move.from);
        moved.messages = file_.run(
            "UPDATE OR IGNORE messages SET path = ?2, count = ?3, part = partition_of(key, ?3) WHERE path = ?1 "
            "AND NOT EXISTS (SELECT 1 FROM states WHERE path = ?1 AND key = messages.key)",
            move.from, move.to, count);
        file_.run("DELETE FROM messages WHERE path = ?1 AND name <> '' "
                  "AND NOT EXISTS (SELECT 1 FROM states WHERE path = ?1 AND key = messages.key)",
                  move.from);
        tasks_.move(move, count);
        messages_.move_senders(move);
        if (moved.states + moved.messages > 0 || has_moved_rows) {
            file_.run("INSERT OR IGNORE INTO once (path, value, expires, digest, client, type, data) "
                      "SELECT ?, value, expires, digest, client, type, data FROM once WHERE path = ?",
                      move.to, move.from);
            file_.run("INSERT OR IGNORE INTO claims (path, part, count, owner, node) VALUES (?, 0, ?, 0, '')", move.to,
                      count);
            file_.run("UPDATE claims SET owner = 0 WHERE path IN (?, ?)", move.from, move.to);
        }
    }

    Claim stored_claim(const Claim &claim) {
        Rows row = file_.query("SELECT * FROM claims WHERE path = ? AND part = ?", claim.path, claim.partition);
        if (!row.next()) {
            return {claim.path, claim.partition, claim.count};
        }
        return {claim.path, claim.partition, row.small(2), row.number(3), row.bytes(4)};
    }

    void begin_revision() {
        file_.begin_write();
        file_.run("UPDATE store SET revision = revision + 1");
    }

    int64_t number_of(int64_t writer) {
        return file_.number("SELECT number + 1 FROM commits WHERE writer = ?", writer) - 1;
    }

    bool is_held(const Claim &claim) {
        return file_.number("SELECT owner = ? FROM claims WHERE path = ? AND part = ?", claim.owner, claim.path,
                            claim.partition) != 0;
    }

    bool is_current(LastCommit last, std::span<const Claim> claims = {}) {
        return (last.writer == 0 || number_of(last.writer) == last.number) &&
               std::ranges::all_of(claims, [&](const Claim &claim) { return is_held(claim); });
    }

    void count_commit(LastCommit last) {
        file_.run("UPDATE commits SET number = number + 1, made = strftime('%s') WHERE writer = ?", last.writer);
    }

    const std::shared_ptr<SqliteFile> shared_file_;
    SqliteFile &file_;
    SqliteMessages messages_{file_};
    SqliteRows rows_{file_};
    SqliteTasks tasks_{file_, messages_};
    SqliteKeys keys_{file_, messages_, rows_, tasks_};
    bool has_existed_ = false;
};

}  // namespace

Result<std::unique_ptr<Store>> make_sqlite_store(const std::string &setting, const std::string &file) {
    Result<std::string> path = sqlite_path(setting, file);
    if (!path.ok()) {
        return std::move(path.status());
    }
    return make_sqlite_store(std::make_shared<SqliteFile>(path.value()));
}

std::unique_ptr<Store> make_sqlite_store(std::shared_ptr<SqliteFile> file) {
    return std::make_unique<SqliteStore>(std::move(file));
}

// Format 6 changes only procedures of PostgreSQL.
Formats sqlite_store_formats() {
    return {.subject = "the store",
            .table = "formats",
            .first = kFirstStoreFormat,
            .migrations = {
                {kSqliteFormat5}, {""}, {SqliteRows::kMigration}, {kSqliteTaskTables}, {SqliteKeys::kMigration}}};
}

}  // namespace motet::store
