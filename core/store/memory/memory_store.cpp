#include "core/store/memory/memory_store.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "core/base/lock_check.h"
#include "core/store/inbox.h"
#include "core/store/keys.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sql.h"
#include "core/store/sqlite/sqlite_file.h"
#include "core/store/sqlite/sqlite_store.h"

namespace motet::store {

MemoryDatabase::MemoryDatabase(uint64_t seed)
    : random_(seed), id_(store_id_of(random_.next())), file_(std::make_shared<SqliteFile>("")),
      sql_(make_sqlite_store(file_)) {}

MemoryDatabase::~MemoryDatabase() = default;

// An existing store would make a test depend on its earlier runs, and it could be that of a real system.
Status MemoryDatabase::use_file(const std::string &path) {
    Result<std::string> absolute = sqlite_path("the file of a test kit", path);
    if (!absolute.ok()) {
        return std::move(absolute.status());
    }
    auto file = std::make_shared<SqliteFile>(absolute.value(), SqliteFile::kSimulated);
    file->open(true);
    if (file->number(sqlite_sql::application_id) != 0) {
        return {Code::ALREADY_EXISTS, absolute.value() + " already has a store; give each test kit a new file"};
    }
    std::unique_ptr<Store> store = make_sqlite_store(file);
    if (Result<std::string> opened = store->open("simulation"); !opened.ok()) {
        return std::move(opened.status());
    }
    const std::lock_guard lock(mutex_);
    file->thresholds = file_->thresholds;
    file_ = std::move(file);
    sql_ = std::move(store);
    is_open_ = true;
    return {};
}

Thresholds MemoryDatabase::thresholds() {
    const std::lock_guard lock(mutex_);
    return file_->thresholds;
}

void MemoryDatabase::set_thresholds(const Thresholds &thresholds) {
    const std::lock_guard lock(mutex_);
    file_->thresholds = thresholds;
}

Millis MemoryDatabase::earliest_due() {
    const std::lock_guard lock(mutex_);
    return is_open_ ? file_->number(sqlite_sql::earliest_due) : kParked;
}

bool MemoryDatabase::extend_leases(Millis time) {
    const std::lock_guard lock(mutex_);
    if (!is_open_) {
        return true;
    }
    file_->begin_write();
    file_->run(sqlite_sql::extend_heartbeats, time);
    file_->run(sqlite_sql::extend_task_leases, time);
    const bool is_done = file_->finish().ok();
    file_->open(false);  // forgets the error
    return is_done;
}

void MemoryDatabase::set_faults(double share) {
    const std::lock_guard lock(mutex_);
    faults_ = share;
}

void MemoryDatabase::set_away(bool is_away) {
    const std::lock_guard lock(mutex_);
    is_away_ = is_away;
}

void MemoryDatabase::set_lagging(bool is_lagging) {
    std::unique_ptr<Store> standby;
    if (is_lagging) {
        standby = make_sqlite_store(std::const_pointer_cast<SqliteFile>(snapshot()));
        (void)standby->open("simulation");
    }
    const std::lock_guard lock(mutex_);
    standby_ = std::move(standby);
}

void MemoryDatabase::set_largest_load(int64_t bytes) {
    const std::lock_guard lock(mutex_);
    largest_load_ = bytes;
}

void MemoryDatabase::set_table_fault(const std::string &table, const std::optional<std::string> &key,
                                     TableFault fault) {
    const std::lock_guard lock(mutex_);
    table_faults_.erase({table, key});
    if (fault != TableFault::none) {
        table_faults_.emplace(std::pair(table, key), fault);
    }
}

void MemoryDatabase::set_slow_answers(Nanos time) {
    const std::lock_guard lock(mutex_);
    slow_answers_ = time;
}

void MemoryDatabase::set_commit_delay(Nanos time) {
    const std::lock_guard lock(mutex_);
    commit_delay_ = time;
}

std::pair<MemoryDatabase::TableFault, std::string> MemoryDatabase::find_fault(const RowChanges &rows) const {
    for (const auto &[place, fault] : table_faults_) {
        const std::string &table = place.first;
        const std::optional<std::string> &key = place.second;
        const auto changes = [&](const RowChange &row) {
            return row.table->name == table && key.value_or(row.key) == row.key;
        };
        const auto clears = [&](const Clear &clear) {
            return (clear.table.empty() ? table.starts_with(table_name(clear.path, "")) : clear.table == table) &&
                   key.value_or(clear.key) == clear.key;
        };
        if (std::ranges::any_of(rows.rows, changes) || std::ranges::any_of(rows.clears, clears)) {
            return {fault, table};
        }
    }
    return {};
}

MemoryDatabase::Snapshot MemoryDatabase::snapshot() {
    const std::lock_guard lock(mutex_);
    reopen();
    const auto copy = std::make_shared<SqliteFile>("");
    copy->open(true);
    copy->copy_from(*file_);
    return copy;
}

bool MemoryDatabase::restore(const Snapshot &snapshot) {
    const std::lock_guard lock(mutex_);
    reopen();
    file_->copy_from(*snapshot);
    const bool is_done = file_->is_ok();
    reopen();
    if (is_done) {
        late_.clear();
    }
    return is_done;
}

int64_t MemoryDatabase::run_sql(const std::string &statement) {
    const std::lock_guard lock(mutex_);
    reopen();
    file_->begin_write();
    const int64_t value = file_->number(file_->keep(statement));
    return file_->finish().ok() ? value : -1;
}

Result<std::string> MemoryDatabase::visit(const std::function<Result<std::string>(Store &)> &visitor) {
    const std::lock_guard lock(mutex_);
    reopen();
    Result<std::string> result = visitor(*sql_);
    reopen();  // its error must not reach a node
    return result;
}

int64_t MemoryDatabase::requests() {
    const std::lock_guard lock(mutex_);
    return requests_;
}

void MemoryDatabase::revoke(const std::string &path, int32_t partition) {
    const std::lock_guard lock(mutex_);
    const Claim claim{path, partition};
    if (Result<Checked> stored = sql().commits().check({&claim, 1}, 0);
        stored.ok() && stored.value().claims[0].owner != 0) {
        stored.value().claims[0].owner = 0;
        (void)sql().commits().claim(stored.value().claims, 0);
    }
}

// Most simulations have no durable actor, so the tables are created at their first use. The name of the system is
// checked for each connection instead of here, because one that fails must not disturb the others.
void MemoryDatabase::reopen() { is_open_ = sql_->open("simulation").ok(); }

Store &MemoryDatabase::sql() {
    if (!is_open_) {
        reopen();
    }
    return *sql_;
}

Result<std::vector<std::shared_ptr<const State>>> MemoryDatabase::load(Load load, std::vector<LoadedExtra> *extras) {
    auto states = (standby_ ? *standby_ : sql()).queries().load(load, extras);
    int64_t bytes = 0;
    for (size_t at = 0; states.ok() && at < states.value().size(); ++at) {
        bytes += states.value()[at] ? std::ssize(states.value()[at]->data) : 0;
    }
    if (bytes > largest_load_) {
        return Status(Code::TIMEOUT, "the simulated store has not answered in time");
    }
    return states;
}

Result<std::vector<Recalled>> MemoryDatabase::recall(Recall recall) {
    return (standby_ ? *standby_ : sql()).queries().recall(recall);
}

Result<std::vector<FoundRows>> MemoryDatabase::scan(Scan scan) {
    auto found = (standby_ ? *standby_ : sql()).queries().scan(scan);
    for (size_t at = 0; found.ok() && at < found.value().size(); ++at) {
        const auto fault = table_faults_.find({scan.ranges[at].table->name, std::nullopt});
        if (scan.ranges[at].most > 0 && fault != table_faults_.end() && fault->second == TableFault::locks) {
            found.value().resize(at);
            found.value().push_back({.is_locked = true});
        }
    }
    return found;
}

Result<std::vector<Due>> MemoryDatabase::read(const Read &read) {
    return (standby_ ? *standby_ : sql()).commits().read(read);
}

// One connection to the database, through which each request meets its faults.
class MemoryLink {
  public:
    explicit MemoryLink(std::shared_ptr<MemoryDatabase> database) : database_(std::move(database)) {}

    MemoryDatabase &database() { return *database_; }
    const std::shared_ptr<MemoryDatabase> &shared_database() const { return database_; }

    Result<std::string> open(const std::string &system) {
        const std::lock_guard lock(database_->mutex_);
        is_open_ = false;
        if (Status status = reach(); !status.ok()) {
            return status;
        }
        std::string &stored = database_->system_;
        if (stored.empty()) {
            stored = system;
        }
        if (Status status = stored.empty() ? store_is_empty() : check_store_system(stored, system); !status.ok()) {
            return status;
        }
        database_->reopen();  // a request that has failed can have left a transaction open
        is_open_ = true;
        return database_->id_;
    }

    void interrupt() { is_interrupted_ = true; }

    Nanos delay() {
        const std::lock_guard lock(database_->mutex_);
        const bool is_slow = database_->random_.unit() < database_->faults_ * kSlowShare;
        return std::exchange(lost_time_, 0) + kMillisecond / 2 +
               static_cast<Nanos>(database_->random_.below(is_slow ? 499 * kMillisecond : kMillisecond));
    }

    Nanos commit_delay() {
        const std::lock_guard lock(database_->mutex_);
        return database_->commit_delay_;
    }

    // Returns the result of `answer`. After a fault it runs `unanswered` instead. Both need the lock.
    template <typename Answer>
    MOTET_UNANALYZED auto request(Answer answer, const std::function<void()> &unanswered = nullptr)
        -> decltype(answer(std::declval<Store &>())) {
        const std::lock_guard lock(database_->mutex_);
        if (Status status = is_open_ ? reach() : store_is_not_open(); !status.ok()) {
            is_open_ = false;
            return status;
        }
        ++database_->requests_;
        for (MemoryDatabase::LateWrite &late : database_->late_) {
            if (--late.waits < 0) {
                late.apply(*database_);
            }
        }
        std::erase_if(database_->late_, [](const auto &late) { return late.waits < 0; });
        if (database_->random_.unit() >= database_->faults_ * (1 - kSlowShare)) {
            return answer(database_->sql());
        }
        if (unanswered) {
            unanswered();
        }
        is_open_ = false;
        return Status(Code::IO, "the connection to the simulated store was lost");
    }

    // These need the lock. The time that a request has lost delays what follows it.
    void slow_down() { lost_time_ = database_->slow_answers_; }

    // hang: the error that a hanging trigger leads to.
    Status meet_table_fault(const RowChanges &rows, Nanos lock_wait, Nanos patience, Code hang) {
        using Fault = MemoryDatabase::TableFault;
        const auto [fault, table] = database_->find_fault(rows);
        if (fault == Fault::locks) {
            lost_time_ = lock_wait;
            return {Code::NOT_BEGUN, table + ": another session holds a lock"};
        }
        if (fault == Fault::hangs) {
            lost_time_ = patience > 0 ? patience : 30 * kSecond;
            is_open_ = hang == Code::FAILED;
            return {hang, "the simulated store has not answered in time"};
        }
        return fault == Fault::fails ? Status(Code::FAILED, table + ": a simulated trigger has failed") : Status();
    }

    void write_unanswered(std::function<void(MemoryDatabase &)> write) {
        const uint64_t fate = database_->random_.below(3);
        if (fate == 1) {
            write(*database_);
        } else if (fate == 2) {
            database_->late_.push_back({1 + static_cast<int64_t>(database_->random_.below(3)), std::move(write)});
        }
    }

  private:
    static constexpr double kSlowShare = 0.25;  // of the faults

    Status reach() const {
        if (is_interrupted_) {
            return store_is_interrupted();
        }
        return database_->is_away_ ? Status(Code::IO, "the simulated store is away") : Status();
    }

    const std::shared_ptr<MemoryDatabase> database_;
    bool is_open_ = false;
    Nanos lost_time_ = 0;
    std::atomic<bool> is_interrupted_ = false;
};

class MemoryCommits final : public StoreCommits {
  public:
    explicit MemoryCommits(MemoryLink &link) : link_(link) {}

    Status claim(std::span<const Claim> claims, int64_t new_writer) override {
        const auto unanswered = [&] {
            link_.write_unanswered(
                [copy = std::vector(claims.begin(), claims.end()), new_writer](MemoryDatabase &database) {
                    (void)database.sql().commits().claim(copy, new_writer);
                });
        };
        return link_.request([&](Store &sql) { return sql.commits().claim(claims, new_writer); }, unanswered);
    }

    Result<Takeover> take_over(std::span<const Claim> claims) override {
        return link_.request([&](Store &sql) { return sql.commits().take_over(claims); });
    }

    Status heed(const IgnoredField &field) override {
        return link_.request([&](Store &sql) { return sql.commits().heed(field); });
    }

    Result<Checked> check(std::span<const Claim> claims, int64_t writer) override {
        return link_.request([&](Store &sql) { return sql.commits().check(claims, writer); });
    }

    Result<Checked> seal(std::span<const Claim> claims, LastCommit last, int64_t new_writer) override {
        const auto unanswered = [&] {
            link_.write_unanswered([last, new_writer](MemoryDatabase &database) {
                (void)database.sql().commits().seal({}, last, new_writer);
            });
        };
        return link_.request([&](Store &sql) { return sql.commits().seal(claims, last, new_writer); }, unanswered);
    }

    Result<bool> commit(const Batch &batch, bool *has_repeats) override {
        const auto unanswered = [&] {
            link_.write_unanswered(
                [batch](MemoryDatabase &database) { (void)database.sql().commits().commit(batch, nullptr); });
        };
        const auto answer = [&](Store &sql) {
            Status fault = link_.meet_table_fault(batch.rows, kLockWait, batch.patience, Code::TIMEOUT);
            return fault.ok() ? sql.commits().commit(batch, has_repeats) : std::move(fault);
        };
        return link_.request(answer, unanswered);
    }

    Result<Resumed> resume(const Resume &resume) override {
        const auto unanswered = [&] {
            link_.write_unanswered(
                [resume](MemoryDatabase &database) { (void)database.sql().commits().resume(resume); });
        };
        return link_.request([&](Store &sql) { return sql.commits().resume(resume); }, unanswered);
    }

    Result<std::vector<Due>> read(const Read &read) override {
        return link_.request([&](Store &) { return link_.database().read(read); });
    }

    Result<std::vector<Rival>> find_rivals(const RivalQuery &query) override {
        return link_.request([&](Store &sql) { return sql.commits().find_rivals(query); });
    }

    Status change_cluster(std::span<const Claim> claims, int32_t cluster) override {
        return link_.request([&](Store &sql) { return sql.commits().change_cluster(claims, cluster); });
    }

    Result<std::vector<Clear>> list_clears() override {
        return link_.request([&](Store &sql) { return sql.commits().list_clears(); });
    }

  private:
    MemoryLink &link_;
};

class MemoryQueries final : public StoreQueries {
  public:
    explicit MemoryQueries(MemoryLink &link) : link_(link) {}

    Result<std::vector<std::shared_ptr<const State>>> load(const Load &load,
                                                           std::vector<LoadedExtra> *extras) override {
        return link_.request([&](Store &) {
            link_.slow_down();
            return link_.database().load(load, extras);
        });
    }

    Result<std::vector<Recalled>> recall(const Recall &recall) override {
        return link_.request([&](Store &) { return link_.database().recall(recall); });
    }

    Result<std::vector<FoundRows>> scan(const Scan &scan) override {
        return link_.request([&](Store &) {
            link_.slow_down();
            return link_.database().scan(scan);
        });
    }

    Result<Polled> poll(const Poll &poll) override {
        return link_.request([&](Store &sql) { return sql.queries().poll(poll); });
    }

    Status rehearse(const Rehearsal &rehearsal) override {
        return link_.request([&](Store &sql) {
            Status fault =
                link_.meet_table_fault(rehearsal.rows, rehearsal.lock_wait, rehearsal.patience, Code::FAILED);
            return fault.ok() ? sql.queries().rehearse(rehearsal) : std::move(fault);
        });
    }

    Result<ExchangedTasks> exchange_tasks(const TaskExchange &exchange) override {
        const auto unanswered = [&] {
            link_.write_unanswered(
                [exchange](MemoryDatabase &database) { (void)database.sql().queries().exchange_tasks(exchange); });
        };
        return link_.request([&](Store &sql) { return sql.queries().exchange_tasks(exchange); }, unanswered);
    }

    Result<std::vector<Moved>> move_inbox(const InboxMove &move) override {
        const auto unanswered = [&] {
            link_.write_unanswered(
                [move](MemoryDatabase &database) { (void)database.sql().queries().move_inbox(move); });
        };
        return link_.request([&](Store &sql) { return sql.queries().move_inbox(move); }, unanswered);
    }

    Result<std::vector<RecordedSchema>> exchange_schemas(const SchemaExchange &request) override {
        return link_.request([&](Store &sql) { return sql.queries().exchange_schemas(request); });
    }

    Status heartbeat(const Heartbeat &heartbeat) override {
        return link_.request([&](Store &sql) { return sql.queries().heartbeat(heartbeat); });
    }

    Result<int32_t> number_release(const Release &release) override {
        return link_.request([&](Store &sql) { return sql.queries().number_release(release); });
    }

    Result<bool> has_node(const std::string &node, Millis now) override {
        return link_.request([&](Store &sql) { return sql.queries().has_node(node, now); });
    }

    Result<bool> has_host(const std::string &path, Millis now) override {
        return link_.request([&](Store &sql) { return sql.queries().has_host(path, now); });
    }

    Status create_tables(std::span<const TableRef> tables) override {
        const auto unanswered = [&] {
            link_.write_unanswered([copy = std::vector(tables.begin(), tables.end())](MemoryDatabase &database) {
                (void)database.sql().queries().create_tables(copy);
            });
        };
        return link_.request([&](Store &sql) { return sql.queries().create_tables(tables); }, unanswered);
    }

    Result<TableIndexes> list_indexes(const Table &table) override {
        return link_.request([&](Store &sql) { return sql.queries().list_indexes(table); });
    }

    Status build_index(const Table &table, const Index &index) override {
        return link_.request([&](Store &sql) { return sql.queries().build_index(table, index); });
    }

    Result<std::vector<FormerTable>> list_tables(const std::string &path) override {
        return link_.request([&](Store &sql) { return sql.queries().list_tables(path); });
    }

    Result<std::vector<Published>> list_published(const std::string &path) override {
        return link_.request([&](Store &sql) { return sql.queries().list_published(path); });
    }

    Result<std::vector<std::string>> list_row_keys(const Table &table, const std::optional<std::string> &after,
                                                   int32_t most) override {
        return link_.request([&](Store &sql) { return sql.queries().list_row_keys(table, after, most); });
    }

    Result<std::vector<StoredState>> list_states(const StateQuery &query) override {
        return link_.request([&](Store &sql) { return sql.queries().list_states(query); });
    }

    Result<std::vector<std::string>> list_keys(const ActorId &first, int32_t most) override {
        return link_.request([&](Store &sql) { return sql.queries().list_keys(first, most); });
    }

    Result<Survey> survey(std::span<const Claim> claims, Millis now) override {
        return link_.request([&](Store &sql) { return sql.queries().survey(claims, now); });
    }

    Result<Inspection> inspect(std::span<const std::string> paths, Millis now) override {
        return link_.request([&](Store &sql) { return sql.queries().inspect(paths, now); });
    }

  private:
    MemoryLink &link_;
};

class MemoryAdmin final : public StoreAdmin {
  public:
    explicit MemoryAdmin(MemoryLink &link) : link_(link) {}

    Result<KeyView> view_key(const KeyQuery &query) override {
        return link_.request([&](Store &sql) { return sql.admin().view_key(query); });
    }

    Result<std::shared_ptr<const State>> put(const Put &put, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().put(put, by); });
    }

    Result<Erased> erase(const Erasure &erasure, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().erase(erasure, by); });
    }

    Result<Unfinished> finish_edit(const ActorId &actor, Millis now) override {
        return link_.request([&](Store &sql) { return sql.admin().finish_edit(actor, now); });
    }

    Result<std::vector<StoredMessage>> list_messages(const MessageQuery &query) override {
        return link_.request([&](Store &sql) { return sql.admin().list_messages(query); });
    }

    Result<int64_t> retry(const Selection &selection, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().retry(selection, by); });
    }

    Result<int64_t> discard(const Selection &selection, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().discard(selection, by); });
    }

    Result<std::vector<ListedTask>> list_tasks(const TaskQuery &query) override {
        return link_.request([&](Store &sql) { return sql.admin().list_tasks(query); });
    }

    Result<int64_t> retry_tasks(std::span<const int64_t> serials, Millis now, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().retry_tasks(serials, now, by); });
    }

    Result<int64_t> fail_tasks(std::span<const int64_t> serials, const Message &failure, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().fail_tasks(serials, failure, by); });
    }

    Result<bool> ignore(const std::string &path, std::span<const std::string> names, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().ignore(path, names, by); });
    }

    Result<bool> pause_kind(const std::string &kind, bool is_paused, const Change &by) override {
        return link_.request([&](Store &sql) { return sql.admin().pause_kind(kind, is_paused, by); });
    }

    Result<std::vector<StoredPath>> list_paths(const PathQuery &query) override {
        return link_.request([&](Store &sql) { return sql.admin().list_paths(query); });
    }

    Status record(const Change &change) override {
        return link_.request([&](Store &sql) { return sql.admin().record(change); });
    }

    Result<std::vector<Change>> list_changes(const ChangeQuery &query) override {
        return link_.request([&](Store &sql) { return sql.admin().list_changes(query); });
    }

    Result<Fork> fork(Millis, const Change &) override {
        return Status(Code::INVALID, "a store in memory has no copies");
    }

    Status backup(const std::string &) override {
        return {Code::INVALID, "only a SQLite store can write a backup, and this one is in memory"};
    }

    Status commit_outcomes(const Batch &batch) override {
        return std::move(MemoryCommits(link_).commit(batch, nullptr).status());
    }

  private:
    MemoryLink &link_;
};

class MemoryStore final : public Store {
  public:
    explicit MemoryStore(std::shared_ptr<MemoryDatabase> database) : link_(std::move(database)) {}

    std::string name() const override { return "memory"; }
    Result<std::string> open(const std::string &system) override { return link_.open(system); }
    StoreCommits &commits() override { return commits_; }
    StoreQueries &queries() override { return queries_; }
    StoreAdmin &admin() override { return admin_; }
    std::unique_ptr<Store> connect_again() const override { return connect(link_.shared_database()); }
    bool is_parallel() const override { return true; }
    void interrupt() override { link_.interrupt(); }
    Nanos delay() override { return link_.delay(); }
    Nanos commit_delay() override { return link_.commit_delay(); }

  private:
    MemoryLink link_;
    MemoryCommits commits_{link_};
    MemoryQueries queries_{link_};
    MemoryAdmin admin_{link_};
};

std::unique_ptr<Store> connect(std::shared_ptr<MemoryDatabase> database) {
    return std::make_unique<MemoryStore>(std::move(database));
}

}  // namespace motet::store
