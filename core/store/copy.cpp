#include "core/store/copy.h"

#include <algorithm>
#include <set>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/postgres_store.h"
#include "core/store/postgres/sql.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sql.h"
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
        {"store", "id:- system:- last_message:- revision:-"},
        {"formats", "format:- needs:- motet_version:-"},
        {"commits", "writer:n number:n node:- made:-", postgres_sql::copy_past_writers},
        {"past_writers", "writer:n number:n", postgres_sql::copy_past_writers},
        {"nodes", "node:- expires:-"},
        {"task_hosts",
         "node:- kind:- expires:- places:- cluster_limit:- spacing:- is_failing:- group_limit:- groups:-"},
        {"task_groups", "kind:- barred:- turn:- id:-"},
        {"edits", "number:- path:- part:- owner:- key:- is_erased:-"},
        {"claims", "path:t part:n count:n owner:- is_suspended:- cluster:- node:-", postgres_sql::copy_claims},
        {"changes", "number:n made:n author:t what:t path:t key:b", postgres_sql::copy_changes},
        {"states", "path:t key:b type:b version:n data:b saved:n", postgres_sql::copy_states},
        {"schemas", "number:- class:t fingerprint:t is_hosted:n json:b", postgres_sql::copy_schemas},
        {"releases", "path:t names:n number:n", postgres_sql::copy_releases},
        {"ignored_fields", "path:t name:t", postgres_sql::copy_ignored_fields},
        {"messages",
         "path:t key:h count:n id:n due:n part:n backlog:n size:n nonce:n stored:n attempts:n starts:n is_alone:n "
         "is_of_task:n line:n is_discarded:n name:b schedule:b error:b type:b trace:b origin:b sender_path:t "
         "sender_key:b data:b resumes:n",
         postgres_sql::copy_messages},
        {"backlogs", "path:t id:n key_backlog:n part:n due:n count:n size:n key:b", postgres_sql::copy_backlogs},
        {"inbox", "id:- entity:t key:t method:t background:n traceparent:t arguments:t", postgres_sql::copy_inbox,
         "true ORDER BY id"},
        {"receipts", "path:t key:b once:b expires:n digest:n client:n is_awaited:n type:b data:b",
         postgres_sql::copy_receipts},
        {"task_kinds", "kind:t is_paused:n turn:- last_start:- waiting:- delayed:- running:- failing:- parked:-",
         postgres_sql::copy_task_kinds},
        {"tasks",
         "serial:n state:t node:- run:- kind:t started:n due:n deadline:n alarm:- group_id:n barred:- turn:- runs:n "
         "attempts:n crashes:n failures:n error:b path:t key:h count:n name:b group_name:b type:b trace:b terms:b "
         "on_failure:b late:b data:b",
         postgres_sql::copy_tasks, "state <> 'canceled'"},
        {"row_tables", "name:t path:t collection:t kind:t", postgres_sql::copy_row_tables},
        {"row_counters", "name:t key:t last:n trimmed:n incarnation:n writer:n number:n saved:n",
         postgres_sql::copy_row_counters},
        {"row_clears", "name:t key:t through:n spared:t", postgres_sql::copy_row_clears},
        {"row_marks", "path:t part:n form:b", postgres_sql::copy_row_marks},
    };
}

TablePlan public_plan(const std::string &table, Table::Kind kind) {
    const std::string into = "INSERT INTO motet.\"" + table + '"';
    if (kind == Table::Kind::state) {
        return {table, "key:t value:t", into + " (key, value) SELECT key, value::jsonb FROM copied"};
    }
    return {table, kind == Table::Kind::list ? "key:t id:n value:t data:b" : "key:t id:t value:t data:b",
            into + " (key, id, value, data) SELECT key, id, value::jsonb, data FROM copied"};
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
    for (auto rows = file.query(sqlite_sql::schema_objects); rows.next();) {
        const std::string type = rows.bytes("type"), name = rows.bytes("name");
        const auto plan = std::ranges::find(plans, name, &TablePlan::table);
        if (type != "table" || plan == plans.end()) {
            found.insert(type + " " + name);
            continue;
        }
        for (auto columns = file.query(sqlite_sql::columns_of_table, name); columns.next();) {
            if ((" " + plan->columns).find(" " + columns.bytes("name") + ":") == std::string::npos) {
                found.insert("column " + name + "." + columns.bytes("name"));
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
    std::erase_if(found, [](const std::string &each) {  // the hosts build the declared ones
        return each.starts_with("index ") && each.find(Index::kMark) != each.npos;
    });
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
        if (auto row = source_.query(sqlite_sql::identify); row.next()) {
            id = row.bytes("id");
            system = row.bytes("system");
        }
        const std::string mark = store_id_of(random_number());
        const std::string script = postgres_store_creation(mark, system);
        Status status = target_.open();
        if (status.ok()) {
            status = target_.run_script(script + postgres_sql::begin_copy);
        }
        bool is_new = false;
        if (status.ok()) {
            status = target_.run(postgres_sql::adopt_id, {id, mark}, [&](const PgRow &) { is_new = true; });
        }
        if (status.ok() && !is_new) {
            return {Code::ALREADY_EXISTS,
                    "it already has a store, which a copy never changes; use another database, or "
                    "run DROP SCHEMA motet CASCADE if nothing in it is needed"};
        }
        return status.ok() ? target_.run_script(postgres_sql::create_copied_row) : std::move(status);
    }

    Status create_public_tables(std::span<const TablePlan> plans) {
        PgArray names(PgType::text);
        for (const TablePlan &plan : plans) {
            names.add(plan.table);
        }
        return target_.run(postgres_sql::create_copied_tables, {names});
    }

    // Each value travels as bytes, and a number as its digits. NULL stays NULL.
    Status copy(const TablePlan &plan, int64_t &count) {
        constexpr size_t kBytesAtOnce = size_t{1} << 20;
        std::vector<std::string> names, cells;
        std::string hashed;
        const auto add_cell = [&cells](const std::string &name, char kind) {
            const std::string cell = "cells[" + std::to_string(cells.size() + 1) + "]",
                              text = "convert_from(" + cell + ", 'UTF8')";
            cells.push_back((kind == 't' ? text : kind == 'n' ? text + "::bigint" : cell) + " AS \"" + name + '"');
        };
        for (const auto &[name, kind] : columns_of(plan)) {
            if (kind != '-') {
                names.push_back(name);
                add_cell(name, kind);
            }
            if (kind == 'h') {
                hashed = name;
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
                for (const std::string &column : names) {
                    const std::string value = rows.bytes(column);
                    row.add(rows.is_null(column) ? std::string_view() : value);
                    if (column == hashed) {
                        row.add(std::to_string(static_cast<int64_t>(stable_hash(value))));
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

    Status commit() {
        const int64_t last_id = source_.number(sqlite_sql::last_message);
        Status status = source_.is_ok() ? target_.run(postgres_sql::set_last_id, {last_id}) : Status();
        return source_.is_ok() && status.ok() ? target_.run_script(postgres_sql::end_copy) : std::move(status);
    }

    SqliteFile &source_;
    PostgresConnection &target_;
};

// Returns a node that uses the store. It leaves the error in the file if there is one.
std::string find_user(SqliteFile &file) {
    if (file.number(sqlite_sql::last_format) != sqlite_store_formats().latest()) {
        file.fail({Code::INCOMPATIBLE, "it has the format of another release; copy it with that release, or start a "
                                       "node of this release on it first"});
    }
    auto row = file.query(sqlite_sql::any_node_or_task_host, SystemClock().now().wall / kMillisecond);
    return row.next() ? row.bytes("node") : "";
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
    for (auto rows = source->query(sqlite_sql::public_tables); rows.next();) {
        plans.push_back(public_plan(rows.bytes("name"), kind_named(rows.bytes("kind"))));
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
