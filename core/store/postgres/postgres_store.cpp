#include "core/store/postgres/postgres_store.h"

#include <mutex>
#include <string_view>
#include <utility>

#include "core/base/lock_check.h"
#include "core/base/text.h"
#include "core/store/definitions.h"
#include "core/store/postgres/postgres_parts.h"
#include "core/store/postgres/sql.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

// What the first connection of a node shares with its further ones.
struct PgShared {
    PgFloors floors;
    std::mutex mutex;
    PostgresConnection::Server server MOTET_GUARDED_BY(mutex);  // of the first one
};

class PostgresStore final : public Store {
  public:
    PostgresStore(std::string name, const std::string &url, Nanos timeout, std::shared_ptr<PgShared> of_first = nullptr)
        : name_(std::move(name)), url_(url), timeout_(timeout), is_first_(!of_first),
          shared_(of_first ? std::move(of_first) : std::make_shared<PgShared>()), connection_(url, timeout) {
        follow_first();  // find_blockers() opens the connection by itself
    }

    std::string name() const override { return name_; }

    Result<std::string> open(const std::string &system) override {
        if (Status status = connect(); !status.ok()) {
            return status;
        }
        const bool may_create = !system.empty() && !has_existed_;
        Status created = create_if_missing(connection_, "store", may_create ? postgres_store_creation("", system) : "",
                                           has_existed_);
        Result<std::string> id = created.ok() ? identify_and_migrate(system) : Result<std::string>(std::move(created));
        if (id.ok()) {
            has_existed_ = true;
        } else {
            connection_.close();
        }
        return id;
    }

    StoreCommits &commits() override { return *commits_; }
    StoreQueries &queries() override { return *queries_; }
    StoreAdmin &admin() override { return *admin_; }

    std::unique_ptr<Store> connect_again() const override {
        return std::make_unique<PostgresStore>(name_, url_, timeout_, shared_);
    }

    bool is_parallel() const override { return true; }
    bool takes_uploads() const override { return true; }

    void interrupt() override { connection_.interrupt(); }

  private:
    // Returns the server of the first connection, with which a further one begins.
    PostgresConnection::Server follow_first() {
        const std::lock_guard lock(shared_->mutex);
        if (!is_first_) {
            connection_.prefer(shared_->server);
        }
        return shared_->server;
    }

    // Tasks and heartbeats present no commit, so nothing else would keep them from running on a former primary.
    Status connect() {
        const PostgresConnection::Server first = follow_first();
        Status status = connection_.open();
        if (status.ok() && is_first_) {
            const std::lock_guard lock(shared_->mutex);
            shared_->server = connection_.server();
        } else if (status.ok() && !first.start.empty() && first.start != connection_.server().start) {
            connection_.close();
            return {Code::IO, "a further connection has reached another server than the one that gets the commits"};
        }
        return status;
    }

    Result<std::string> identify_and_migrate(const std::string &system) {
        std::string id, owner;
        bool has_lock = true;
        Status status = connection_.run(postgres_sql::identify, {}, [&](const PgRow &row) {
            id = row.bytes("id");
            has_lock = row.flag("has_lock");
            owner = row.bytes("system");
        });
        if (status.ok() && adopts_store(owner, system)) {
            status = connection_.run(postgres_sql::adopt_store, {kAnySystem, system},
                                     [&](const PgRow &row) { owner = row.bytes("system"); });
        }
        Status fit = id.empty() ? store_is_erased() : check_store_system(owner, system);
        if (status.ok() && fit.ok() && !has_lock) {
            status = connection_.run_script(postgres_one_creator() + postgres_sql::write_lock_script + "COMMIT;");
        }
        if (status.ok() && fit.ok()) {
            fit = migrate(connection_, postgres_store_formats(), system.empty() ? Opener::visitor : Opener::node);
        }
        return result_of(std::move(status.ok() ? fit : status), id);
    }

    const std::string name_;
    const std::string url_;
    const Nanos timeout_;
    const bool is_first_;
    const std::shared_ptr<PgShared> shared_;
    PostgresConnection connection_;
    const std::unique_ptr<StoreCommits> commits_ = make_postgres_commits(connection_, shared_->floors);
    const std::unique_ptr<StoreQueries> queries_ = make_postgres_queries(connection_, shared_->floors);
    const std::unique_ptr<StoreAdmin> admin_ = make_postgres_admin(connection_, *commits_);
    bool has_existed_ = false;
};

std::string pg_literal(std::string_view text) {
    return "E'" + joined(text, "", [](unsigned char byte) { return "\\x" + hex(byte, 2); }) + "'";
}

// A file needs the types of those before it.
std::string postgres_store_files() {
    using namespace postgres_sql;
    return std::string(schema_script) + claims_script + states_script + rows_script + indexes_script +
           task_queues_script + tasks_script + messages_script + inbox_script + commit_script + admin_script +
           postgres_definitions();
}

}  // namespace

Result<std::unique_ptr<Store>> make_postgres_store(const std::string &setting, const std::string &url, Nanos timeout) {
    Result<std::string> name = postgres_name_of(setting, url);
    if (!name.ok()) {
        return std::move(name.status());
    }
    return std::unique_ptr<Store>(std::make_unique<PostgresStore>(std::move(name.value()), url, timeout));
}

std::string postgres_store_creation(const std::string &id, const std::string &system) {
    const std::string files = postgres_store_files() + postgres_sql::write_lock_script;
    const std::string own_id = id.empty() ? "left(md5(gen_random_uuid()::text), 16)" : pg_literal(id);
    return postgres_creation("store", files + "CALL motet.initialize(" + own_id + ", " + pg_literal(system) + ");\n",
                             postgres_store_formats());
}

Formats postgres_store_formats() {
    return {.subject = "the store",
            .table = "motet.store_formats",
            .lock = "motet_private.write_lock",
            .migrations = {{R"(CREATE TABLE motet.ignored_fields (path text COLLATE "C", name text COLLATE "C",
                               PRIMARY KEY (path, name)))"}},
            .is_in_use = "EXISTS (SELECT FROM motet.nodes WHERE expires > now())",
            .routines = postgres_store_files()};
}

}  // namespace motet::store
