#include "core/store/sqlite/sqlite_store.h"

#include <utility>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sql.h"
#include "core/store/sqlite/sqlite_parts.h"

namespace motet::store {

namespace {

constexpr int64_t kSqliteApplication = 0x4d6f7465;  // as in sql/schema.sql

class SqliteStore final : public Store {
  public:
    explicit SqliteStore(std::shared_ptr<SqliteFile> file) : shared_file_(std::move(file)), file_(*shared_file_) {}

    std::string name() const override { return "sqlite:" + file_.path(); }

    Result<std::string> open(const std::string &system) override {
        file_.open(!system.empty());
        if (file_.number(sqlite_sql::application_id) != kSqliteApplication) {
            create(system);
        }
        adopt(system);
        std::string id;
        if (auto row = file_.query(sqlite_sql::identify); row.next()) {
            id = row.bytes("id");
            file_.fail(check_store_system(row.bytes("system"), system));
            has_existed_ = true;
        } else {
            file_.fail(store_is_erased());
        }
        file_.use_log();
        Status status = migrate(file_, sqlite_store_formats(), system.empty() ? Opener::visitor : Opener::node);
        return status.ok() ? Result<std::string>(std::move(id)) : std::move(status);
    }

    StoreCommits &commits() override { return *commits_; }
    StoreQueries &queries() override { return *queries_; }
    StoreAdmin &admin() override { return *admin_; }

    std::unique_ptr<Store> connect_again() const override {
        return std::make_unique<SqliteStore>(std::make_shared<SqliteFile>(file_.path()));
    }

    void interrupt() override { file_.interrupt(); }

  private:
    void adopt(const std::string &system) {
        if (auto row = file_.query(sqlite_sql::identify); !row.next() || !adopts_store(row.bytes("system"), system)) {
            return;
        }
        file_.begin_write();
        file_.run(sqlite_sql::adopt_store, kAnySystem, system);
        file_.run("COMMIT");
    }

    void create(const std::string &system) {
        file_.begin_write();
        if (file_.number(sqlite_sql::application_id) == kSqliteApplication) {  // another process was faster
            file_.run("COMMIT");
            return;
        }
        if (file_.number(sqlite_sql::count_schema) > 0 && file_.number(sqlite_sql::has_only_a_migration) == 0) {
            file_.fail({Code::INCOMPATIBLE,
                        printable(file_.path()) + " is the database of another program; give the store its own file"});
        } else if (has_existed_ || system.empty()) {
            file_.fail(has_existed_ ? store_is_erased() : store_is_empty());
        }
        file_.run_script(sqlite_sql::schema_script);
        file_.run(sqlite_sql::insert_store, store_id_of(random_number()), system);
        apply_migrations(file_, sqlite_store_formats());
        file_.run("COMMIT");
    }

    const std::shared_ptr<SqliteFile> shared_file_;
    SqliteFile &file_;
    const std::unique_ptr<StoreCommits> commits_ = make_sqlite_commits(file_);
    const std::unique_ptr<StoreQueries> queries_ = make_sqlite_queries(file_);
    const std::unique_ptr<StoreAdmin> admin_ = make_sqlite_admin(file_, *commits_);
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

Formats sqlite_store_formats() {
    return {
        .subject = "the store",
        .table = "formats",
        .migrations = {{"CREATE TABLE ignored_fields (path TEXT, name TEXT, PRIMARY KEY (path, name)) WITHOUT ROWID"}},
        .is_in_use = "EXISTS (SELECT 1 FROM nodes WHERE expires > 1000 * strftime('%s'))"};
}

}  // namespace motet::store
