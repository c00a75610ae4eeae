#include "core/store/postgres/postgres_store.h"

#include <string_view>
#include <utility>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/postgres/postgres_parts.h"
#include "core/store/postgres/sql.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

class PostgresStore final : public Store {
  public:
    PostgresStore(std::string name, const std::string &url, Nanos timeout)
        : name_(std::move(name)), url_(url), timeout_(timeout), connection_(url, timeout) {}

    std::string name() const override { return name_; }

    Result<std::string> open(const std::string &system) override {
        if (Status status = connection_.open(); !status.ok()) {
            return status;
        }
        const bool may_create = !system.empty() && !has_existed_;
        Status created = create_if_missing(
            connection_, "store", may_create ? postgres_store_creation(store_id_of(random_number()), system) : "",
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
        return std::make_unique<PostgresStore>(name_, url_, timeout_);
    }

    void interrupt() override { connection_.interrupt(); }

  private:
    Result<std::string> identify_and_migrate(const std::string &system) {
        std::string id;
        Status fit = store_is_erased();
        Status status = connection_.run(postgres_sql::identify, {}, [&](const PgRow &row) {
            id = row.bytes("id");
            fit = check_store_system(row.bytes("system"), system);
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
    PgFloors floors_;
    const std::unique_ptr<StoreCommits> commits_ = make_postgres_commits(connection_, floors_);
    const std::unique_ptr<StoreQueries> queries_ = make_postgres_queries(connection_, floors_);
    const std::unique_ptr<StoreAdmin> admin_ = make_postgres_admin(connection_, *commits_);
    bool has_existed_ = false;
};

std::string pg_literal(std::string_view text) {
    return "E'" + joined(text, "", [](unsigned char byte) { return "\\x" + hex(byte, 2); }) + "'";
}

}  // namespace

Result<std::unique_ptr<Store>> make_postgres_store(const std::string &setting, const std::string &url, Nanos timeout) {
    Result<std::string> name = postgres_name_of(setting, url);
    if (!name.ok()) {
        return std::move(name.status());
    }
    return std::unique_ptr<Store>(std::make_unique<PostgresStore>(std::move(name.value()), url, timeout));
}

// A file needs the types of those before it.
std::string postgres_store_creation(const std::string &id, const std::string &system) {
    using namespace postgres_sql;
    const std::string files = std::string(schema_script) + claims_script + states_script + rows_script + tasks_script +
                              messages_script + commit_script + admin_script;
    return postgres_creation("store",
                             files + "CALL motet.initialize(" + pg_literal(id) + ", " + pg_literal(system) + ");\n",
                             postgres_store_formats());
}

Formats postgres_store_formats() {
    return {.subject = "the store", .table = "motet.store_formats", .lock = "motet.store"};
}

}  // namespace motet::store
