#include "core/store/copy.h"

#include <algorithm>
#include <set>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/postgres_schema.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sqlite_file.h"
#include "core/store/sqlite/sqlite_store.h"

namespace motet::store {

namespace {

// How one table is copied. Each column has a mark after its name, which says what PostgreSQL makes of it: t for text, b
// for bytes, n for a number. A column with - stays behind. With h, the bytes of a key also give the column `hash`.
struct TablePlan {
    std::string table;
    std::string columns;
    std::string insert = {};  // reads the table `copied`, which has these columns. Empty: the table stays behind
    std::string condition = "true";
};

// What says that a node has something stays behind, since no node of the source runs on the copy. So its tasks wait
// again, and its claims remain only for their numbers of partitions.
std::vector<TablePlan> private_plans() {
    return {
        {"store", "id:- format:- system:- last_message:- revision:-"},
        {"formats", "format:- needs:- motet_version:-"},
        {"commits", "writer:- number:- node:- made:-"},
        {"nodes", "node:- expires:-"},
        {"task_hosts", "node:- kind:- expires:- is_failing:-"},
        {"edits", "number:- path:- part:- owner:- key:- is_erased:-"},
        {"claims", "path:t part:n count:n owner:- node:-",
         "INSERT INTO motet.claims (path, part, count, owner, node) SELECT path, part, count, 0, '' FROM copied"},
        {"states", "path:t key:b type:b version:n data:b saved:n",
         "INSERT INTO motet.states (path, key, type, version, data, long_key, saved) SELECT path, motet.short(key), "
         "type, "
         "version, data, CASE WHEN length(key) > 512 THEN key END, to_timestamp(saved / 1000.0) FROM copied"},
        {"messages",
         "path:t key:h count:n id:n due:n part:n backlog:n size:n nonce:n stored:n starts:n is_alone:n name:b "
         "schedule:b attempts:n error:b type:b trace:b origin:b data:b resumes:n",
         "INSERT INTO motet.messages (path, key, hash, count, id, due, part, backlog, size, nonce, stored, starts, "
         "is_alone, name, schedule, attempts, error, type, trace, origin, data, resumes, label) "
         "SELECT path, key, hash, count, id, due, part, backlog, size, nonce, stored, starts, is_alone <> 0, name, "
         "schedule, attempts, error, type, trace, origin, data, resumes, "
         "CASE WHEN name <> '' THEN motet.label_of(path, key, name) END FROM copied"},
        {"backlogs", "path:t id:n part:n due:n count:n size:n key:b",
         "INSERT INTO motet.backlogs (path, id, part, due, count, size, key) SELECT * FROM copied"},
        {"once", "path:t value:b expires:n digest:n client:n type:b data:b",
         "INSERT INTO motet.once (path, value, expires, digest, client, type, data) "
         "SELECT path, motet.short(value), expires, digest, client, type, data FROM copied"},
        {"tasks",
         "serial:n node:- kind:t due:n run:- runs:n attempts:n crashes:n is_alone:- started:n resumes:n error:b path:t "
         "key:h count:n name:b type:b trace:b terms:b data:b",
         "INSERT INTO motet.tasks (serial, kind, due, runs, attempts, crashes, started, resumes, error, path, key, "
         "hash, "
         "count, name, type, trace, terms, data, label, node, run, is_alone) "
         "SELECT *, motet.label_of(path, key, name), '', 0, false FROM copied",
         "kind <> ''"},
        {"row_tables", "name:t path:t collection:t kind:n",
         "INSERT INTO motet.row_tables (name, path, collection, kind) "
         "SELECT name, path, collection, (ARRAY['state', 'list', 'map'])[kind + 1] FROM copied"},
        {"row_counters", "name:t key:t last:n trimmed:n saved:n",
         "INSERT INTO motet.row_counters (name, key, last, trimmed, saved) "
         "SELECT name, key, last, trimmed, to_timestamp(saved / 1000.0) FROM copied"},
        {"row_clears", "name:t key:t through:n spared:t",
         "INSERT INTO motet.row_clears (name, key, through, spared) "
         "SELECT name, key, through, ARRAY(SELECT jsonb_array_elements_text(spared::jsonb -> name)) FROM copied"},
        {"row_marks", "path:t part:n form:b", "INSERT INTO motet.row_marks (path, part, form) SELECT * FROM copied"},
    };
}

TablePlan public_plan(const std::string &table, Table::Kind kind) {
    const std::string into = "INSERT INTO motet.\"" + table + '"';
    if (kind == Table::Kind::state) {
        return {table, "key:t value:t", into + " (key, value) SELECT key, nullif(value, '')::jsonb FROM copied"};
    }
    return {table, kind == Table::Kind::list ? "key:t id:n value:t data:b" : "key:t id:t value:t data:b",
            into + " (key, id, value, data) SELECT key, id, nullif(value, '')::jsonb, data FROM copied"};
}

std::vector<std::pair<std::string, char>> columns_of(const TablePlan &plan) {
    std::vector<std::pair<std::string, char>> columns;
    for (size_t at = 0, colon = 0; (colon = plan.columns.find(':', at)) != std::string::npos; at = colon + 3) {
        columns.emplace_back(plan.columns.substr(at, colon - at), plan.columns[colon + 1]);
    }
    return columns;
}

// Returns all in a database that these plans do not cover.
std::set<std::string> beyond_plans(SqliteFile &file, const std::vector<TablePlan> &plans) {
    std::set<std::string> found;
    for (auto rows = file.query("SELECT type, name FROM sqlite_master WHERE substr(name, 1, 7) <> 'sqlite_'");
         rows.next();) {
        const std::string type = rows.bytes(0), name = rows.bytes(1);
        const auto plan = std::ranges::find(plans, name, &TablePlan::table);
        if (type != "table" || plan == plans.end()) {
            found.insert(type + " " + name);
            continue;
        }
        for (auto columns = file.query("SELECT name FROM pragma_table_xinfo(?)", name); columns.next();) {
            if ((" " + plan->columns).find(" " + columns.bytes(0) + ":") == std::string::npos) {
                found.insert("column " + name + "." + columns.bytes(0));
            }
        }
    }
    return found;
}

// A new store shows which indexes and triggers are those of Motet. A table or column beyond the plans is a mistake in
// this file, and the copy would lose its data.
Result<std::vector<std::string>> added_by_users(SqliteFile &source, const std::vector<TablePlan> &plans) {
    const auto fresh = std::make_shared<SqliteFile>("");
    if (Result<std::string> id = make_sqlite_store(fresh)->open("fresh"); !id.ok()) {
        return std::move(id.status());
    }
    std::set<std::string> found = beyond_plans(source, plans);
    for (const std::string &own : beyond_plans(*fresh, plans)) {
        if (own.starts_with("table ") || own.starts_with("column ")) {
            return Status(Code::INCOMPATIBLE, "this release does not know how to copy its " + own);
        }
        found.erase(own);
    }
    return std::vector(found.begin(), found.end());
}

class StoreCopy {
  public:
    StoreCopy(SqliteFile &source, PostgresConnection &target) : source_(source), target_(target) {}

    // Returns the errors of the target. The source keeps its own.
    Status run(const std::vector<TablePlan> &plans, size_t private_ones, Copied &copied) {
        Status status = create();
        for (size_t at = 0; at < plans.size() && status.ok() && source_.is_ok(); ++at) {
            const TablePlan &plan = plans[at];
            if (plan.table == "row_marks") {  // a new table of a state deletes them
                status = create_public_tables(std::span(plans).subspan(private_ones));
            }
            if (status.ok() && !plan.insert.empty()) {
                status = copy(plan, copied.rows.emplace_back(plan.table, 0).second);
            }
        }
        return status.ok() && source_.is_ok() ? commit() : std::move(status);
    }

  private:
    // The script does nothing if there is a store. A random id shows whether it has created this one.
    Status create() {
        std::string id, system;
        if (auto row = source_.query("SELECT id, system FROM store"); row.next()) {
            id = row.bytes(0);
            system = row.bytes(1);
        }
        const std::string mark = store_id_of(random_number());
        const std::string script = postgres_schema(mark, system);
        Status status = target_.open();
        if (status.ok()) {
            status = target_.run_script(
                script.substr(0, script.rfind("COMMIT;")) +
                "SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0");
        }
        bool is_new = false;
        if (status.ok()) {
            status = target_.run("UPDATE motet.store SET id = $1 WHERE id = $2 RETURNING id", {id, mark},
                                 [&](const PgRow &) { is_new = true; });
        }
        if (status.ok() && !is_new) {
            return {Code::ALREADY_EXISTS,
                    "it already has a store, which a copy never changes; use another database, or "
                    "run DROP SCHEMA motet CASCADE if nothing in it is needed"};
        }
        return status.ok() ? target_.run_script("CREATE TYPE motet.copied_row AS (cells bytea[])") : std::move(status);
    }

    Status create_public_tables(std::span<const TablePlan> plans) {
        PgArray names(PgType::text);
        for (const TablePlan &plan : plans) {
            names.add(plan.table);
        }
        return target_.run("WITH made AS (SELECT motet.create_table((name, path, collection, kind)) "
                           "FROM motet.row_tables WHERE name = ANY ($1)) SELECT FROM made",
                           {names});
    }

    // Each value travels as bytes, and a number as its digits.
    Status copy(const TablePlan &plan, int64_t &count) {
        constexpr size_t kBytesAtOnce = size_t{1} << 20;
        std::vector<std::string> names, cells;
        int hashed = -1;
        const auto add_cell = [&cells](const std::string &name, char kind) {
            const std::string cell = "cells[" + std::to_string(cells.size() + 1) + "]",
                              text = "convert_from(" + cell + ", 'UTF8')";
            cells.push_back((kind == 't'   ? text
                             : kind == 'n' ? "nullif(" + text + ", '')::bigint"
                                           : cell) +
                            " AS \"" + name + '"');
        };
        for (const auto &[name, kind] : columns_of(plan)) {
            if (kind != '-') {
                names.push_back('"' + name + '"');
                add_cell(name, kind);
            }
            if (kind == 'h') {
                hashed = static_cast<int>(names.size() - 1);
                add_cell("hash", 'n');
            }
        }
        const std::string insert =
            "WITH copied AS (SELECT " + joined(cells) + " FROM unnest($1::motet.copied_row[])) " + plan.insert;
        auto rows = source_.query(
            source_.keep("SELECT " + joined(names) + " FROM \"" + plan.table + "\" WHERE " + plan.condition));
        for (bool has_more = true; has_more;) {
            PgArray batch;
            for (; std::string_view(batch).size() < kBytesAtOnce && (has_more = rows.next()); ++count) {
                PgArray row(PgType::bytea);
                for (int column = 0; column < std::ssize(names); ++column) {
                    row.add(rows.bytes(column));
                    if (column == hashed) {
                        row.add(std::to_string(static_cast<int64_t>(stable_hash(rows.bytes(column)))));
                    }
                }
                batch.add_row(row);
            }
            if (Status status = target_.run(insert.c_str(), {batch}); !status.ok()) {
                return {status.code(), "cannot copy " + plan.table + ": " + status.message()};
            }
        }
        return {};
    }

    // Until a vacuum, the planner would take all tables for empty.
    Status commit() {
        const int64_t last_id = source_.number("SELECT last_message FROM store");
        return !source_.is_ok()
                   ? Status()
                   : target_.run_script("DROP TYPE motet.copied_row; DO $$ DECLARE t text; BEGIN "
                                        "PERFORM setval('motet.messages_id_seq', " +
                                        std::to_string(last_id) +
                                        "); "
                                        "FOR t IN SELECT tablename FROM pg_tables WHERE schemaname = 'motet' LOOP "
                                        "EXECUTE format('ANALYZE motet.%I', t); END LOOP; END $$; COMMIT");
    }

    SqliteFile &source_;
    PostgresConnection &target_;
};

// Returns a node that uses the store. It leaves the error in the file if there is one.
std::string find_user(SqliteFile &file) {
    if (file.number("SELECT count(*) FROM sqlite_master WHERE name = 'formats'") == 0 ||
        file.number("SELECT max(format) FROM formats") != sqlite_store_formats().latest()) {
        file.fail({Code::INCOMPATIBLE, "it has the format of another release; copy it with that release, or start a "
                                       "node of this release on it first"});
    }
    auto row = file.query("SELECT node FROM nodes WHERE expires > ?1 UNION ALL SELECT node FROM task_hosts "
                          "WHERE expires > ?1",
                          SystemClock().now().wall / kMillisecond);
    return row.next() ? row.bytes(0) : "";
}

}  // namespace

Result<Copied> copy_to_postgres(const std::string &source_url, const std::string &target_url, Nanos timeout) {
    if (!source_url.starts_with("sqlite:") ||
        !(target_url.starts_with("postgresql://") || target_url.starts_with("postgres://"))) {
        return Status(Code::BAD_VALUE, "state copy: the source is sqlite:FILE, and the target is "
                                       "postgresql://USER@HOST/DATABASE. Between two servers, use pg_dump");
    }
    Result<std::string> path = sqlite_path("store.url", source_url.substr(source_url.find(':') + 1));
    Result<std::string> name = postgres_name_of("the target", target_url);
    if (!path.ok() || !name.ok()) {
        return std::move((path.ok() ? name : path).status());
    }
    const auto source = std::make_shared<SqliteFile>(path.value());
    source->fail(std::move(make_sqlite_store(source)->open("").status()));
    source->begin_write();
    Copied copied{find_user(*source)};
    std::vector<TablePlan> plans = private_plans();
    const size_t private_ones = plans.size();
    for (auto rows = source->query("SELECT name, kind FROM row_tables JOIN sqlite_master USING (name) ORDER BY name");
         rows.next();) {
        plans.push_back(public_plan(rows.bytes(0), static_cast<Table::Kind>(rows.number(1))));
    }
    Result<std::vector<std::string>> added = added_by_users(*source, plans);
    if (!added.ok()) {
        source->fail(std::move(added.status()));
    } else if (source->is_ok() && copied.host.empty()) {
        copied.left_out = std::move(added.value());
        PostgresConnection target(target_url, timeout);
        if (const Status status = StoreCopy(*source, target).run(plans, private_ones, copied); !status.ok()) {
            return Status(status.code(), "the store " + name.value() + ": " + status.message());
        }
    }
    if (const Status status = source->finish(); !status.ok()) {
        return Status(status.code(), "the store sqlite:" + path.value() + ": " + status.message());
    }
    return copied;
}

}  // namespace motet::store
