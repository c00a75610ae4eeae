#include "core/store/sqlite/sqlite_rows.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/store/keys.h"
#include "core/store/row_rules.h"

namespace motet::store {

namespace {

const char *sqlite_text_of(RowWrite::Action action, Table::Kind kind) {
    const bool is_state = kind == Table::Kind::state;
    if (action == RowWrite::Action::erase) {
        return is_state ? "DELETE FROM @ WHERE key = ?1" : "DELETE FROM @ WHERE key = ?1 AND id = ?2";
    }
    if (action == RowWrite::Action::blank) {
        return is_state ? "UPDATE @ SET value = NULL WHERE key = ?1"
                        : "UPDATE @ SET value = NULL WHERE key = ?1 AND id = ?2";
    }
    return is_state ? "INSERT INTO @ (key, value) VALUES (?1, ?2) ON CONFLICT (key) DO UPDATE SET value = ?2"
                    : "INSERT INTO @ (key, id, value, data) VALUES (?1, ?2, ?3, ?4) "
                      "ON CONFLICT (key, id) DO UPDATE SET value = ?3, data = ?4";
}

}  // namespace

// A kind is the number of a Table::Kind. The column spared has the result of spared_json(), for its table alone.
const char *const SqliteRows::kMigration = R"(
    CREATE TABLE row_tables (name TEXT PRIMARY KEY, path TEXT, collection TEXT, kind INTEGER, UNIQUE (path, collection))
        WITHOUT ROWID;
    CREATE TABLE row_counters (name TEXT, key TEXT, last INTEGER, trimmed INTEGER, PRIMARY KEY (name, key)) WITHOUT ROWID;
    CREATE TABLE row_clears (name TEXT, key TEXT, through INTEGER, spared TEXT, PRIMARY KEY (name, key));
    CREATE TABLE row_marks (path TEXT, part INTEGER, form BLOB, PRIMARY KEY (path, part)) WITHOUT ROWID
)";

// Returns a statement with the name of a table instead of each @.
const char *SqliteRows::sql(const std::string &table, const char *text) {
    std::string statement = text;
    for (size_t at = statement.find('@'); at != statement.npos; at = statement.find('@', at + table.size() + 2)) {
        statement.replace(at, 1, '"' + table + '"');
    }
    return file_.keep(std::move(statement));
}

Status SqliteRows::blame(const std::string &table) {
    const Status status = file_.take_rejection();
    return status.ok() ? Status() : Status(status.code(), table + ": " + status.message());
}

bool SqliteRows::exists(const std::string &name) {
    return file_.number("SELECT 1 FROM sqlite_master WHERE name = ? AND type = 'table'", name) != 0;
}

// Some of them may have been dropped.
std::vector<Table> SqliteRows::tables_of(const std::string &path) {
    std::vector<Table> tables;
    for (auto rows = file_.query("SELECT collection, name, kind FROM row_tables WHERE path = ?", path); rows.next();) {
        tables.push_back({path, rows.bytes(0), rows.bytes(1), static_cast<Table::Kind>(rows.number(2))});
    }
    return tables;
}

std::vector<FormerTable> SqliteRows::former_tables(const std::string &path) {
    std::vector<FormerTable> former;
    for (const Table &table : tables_of(path)) {
        former.push_back({table, exists(table.name)});
    }
    return former;
}

bool SqliteRows::is_noted(const Table &table) {
    return file_.number("SELECT 1 FROM row_tables WHERE (name, path, collection, kind) = (?, ?, ?, ?)", table.name,
                        table.path, table.collection, static_cast<int64_t>(table.kind)) != 0;
}

bool SqliteRows::has_table(const Table &table) { return is_noted(table) && exists(table.name); }

void SqliteRows::forget(const std::string &name) {
    file_.run("DELETE FROM row_tables WHERE name = ?", name);
    file_.run("DELETE FROM row_counters WHERE name = ?", name);
    file_.run("DELETE FROM row_clears WHERE name = ?", name);
}

Status SqliteRows::create_table(const Table &table) {
    if (has_table(table)) {
        return {};
    }
    if (table.name.size() > kMaxTableName) {
        return {Code::INVALID, table.name + ": the name of a table has at most 63 characters"};
    }
    if (!is_noted(table)) {
        std::vector<std::pair<std::string, std::string>> others;
        for (auto rows = file_.query("SELECT name, path FROM row_tables WHERE name = ? OR (path, collection) = (?, ?)",
                                     table.name, table.path, table.collection);
             rows.next();) {
            others.emplace_back(rows.bytes(0), rows.bytes(1));
        }
        for (const auto &[name, path] : others) {
            if (exists(name)) {
                return {Code::INVALID, table.name + ": " + printable(path) + " already has the table " + name +
                                           " with another kind or spelling; choose another name, or drop that table"};
            }
            forget(name);
        }
        if (table.kind == Table::Kind::list && exists(table.name)) {
            file_.run(sql(table.name, "INSERT INTO row_counters (name, key, last, trimmed) SELECT ?, key, max(id), 0 "
                                      "FROM @ GROUP BY key"),
                      table.name);
        }
        file_.run("INSERT INTO row_tables (name, path, collection, kind) VALUES (?, ?, ?, ?)", table.name, table.path,
                  table.collection, static_cast<int64_t>(table.kind));
    }
    if (table.kind == Table::Kind::state) {
        file_.run("DELETE FROM row_marks WHERE path = ?", table.path);
    }
    constexpr const char *kCreate[] = {
        "CREATE TABLE IF NOT EXISTS @ (key TEXT NOT NULL, value TEXT, PRIMARY KEY (key))",
        "CREATE TABLE IF NOT EXISTS @ (key TEXT NOT NULL, id INTEGER NOT NULL, value TEXT, data BLOB, PRIMARY KEY "
        "(key, id))",
        "CREATE TABLE IF NOT EXISTS @ (key TEXT NOT NULL, id TEXT NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, "
        "id))"};
    file_.run(sql(table.name, kCreate[static_cast<size_t>(table.kind)]));
    const Status status = blame(table.name);
    return status.ok() ? Status() : Status(Code::INVALID, status.message());
}

// Returns how many rows it has deleted. most: -1 for all. It also remembers or forgets the clear.
int64_t SqliteRows::clear_table(const Table &table, const std::string &key, int64_t through, const std::string &spared,
                                int64_t most) {
    int64_t count = 0;
    if (exists(table.name) && table.kind == Table::Kind::state) {
        count = file_.run(sql(table.name, "DELETE FROM @ WHERE key = ?"), key);
    } else if (exists(table.name)) {
        // Each id is less than a blob.
        count =
            file_.run(sql(table.name, "DELETE FROM @ WHERE key = ?1 AND id IN (SELECT id FROM @ WHERE key = ?1 "
                                      "AND id <= iif(?2, ?3, x'') AND id NOT IN (SELECT value FROM json_each(?4, ?5)) "
                                      "ORDER BY id LIMIT ?6)"),
                      key, int64_t{table.kind == Table::Kind::list}, through, spared, "$." + table.name, most);
    }
    if (count == most) {
        file_.run("REPLACE INTO row_clears (name, key, through, spared) "
                  "VALUES (?1, ?2, ?3, json_object(?1, json(coalesce(json_extract(?4, '$.' || ?1), '[]'))))",
                  table.name, key, through, spared);
    } else {
        file_.run("DELETE FROM row_clears WHERE name = ? AND key = ?", table.name, key);
    }
    return count;
}

Status SqliteRows::clear(const Clear &clear) {
    const std::string key = sql_key(clear.key), spared = spared_json(clear);
    for (const Table &table : tables_of(clear.path)) {
        if (clear.table.empty()) {
            file_.run("DELETE FROM row_counters WHERE name = ? AND key = ?", table.name, key);
        }
        if (clear.table.empty() || clear.table == table.name) {
            clear_table(table, key, clear.through, spared, Clear::kMaxCleared);
        }
        if (Status status = blame(table.name); !status.ok()) {
            return status;
        }
    }
    return {};
}

Status SqliteRows::write(const RowChanges &changes, Millis now) {
    if (!file_.is_ok()) {  // an earlier error is not that of a public table
        return {};
    }
    for (const auto &[action, cleared, rows] : in_order(changes)) {
        const char *statement =
            cleared ? nullptr : sql(rows[0]->table->name, sqlite_text_of(action, rows[0]->table->kind));
        for (const RowChange *change : rows) {
            const std::string key = sql_key(change->key);
            const bool is_put = action == RowWrite::Action::put;
            if (change->table->kind == Table::Kind::state) {
                is_put ? file_.run(statement, key, change->row->json) : file_.run(statement, key);
            } else if (is_put) {
                file_.run(statement, key, sql_id(change->id), change->row->json, SqliteFile::Blob{change->row->data});
            } else {
                file_.run(statement, key, sql_id(change->id));
            }
        }
        if (Status status = cleared ? clear(*cleared) : blame(rows[0]->table->name); !status.ok()) {
            return status;
        }
    }
    for (const auto &[table, key, counter] : changes.counters) {
        if (counter.last == 0) {
            file_.run("DELETE FROM row_counters WHERE name = ? AND key = ?", table->name, sql_key(key));
        } else {
            file_.run("INSERT INTO row_counters (name, key, last, trimmed, saved) VALUES (?1, ?2, ?3, ?4, ?5) "
                      "ON CONFLICT DO UPDATE SET last = ?3, trimmed = ?4, saved = ?5",
                      table->name, sql_key(key), counter.last, counter.trimmed, now);
        }
    }
    for (const auto &[path, partition, form] : changes.published) {
        if (form.empty()) {
            file_.run("DELETE FROM row_marks WHERE path = ? AND part = ?", path, partition);
        } else {
            file_.run("REPLACE INTO row_marks (path, part, form) VALUES (?, ?, ?)", path, partition,
                      SqliteFile::Blob{form});
        }
    }
    return {};
}

FoundRows SqliteRows::read(const RowRange &range, int64_t &bytes) {
    FoundRows found;
    const Table &table = *range.table;
    const std::string key = sql_key(range.key);
    if (table.kind == Table::Kind::list) {
        auto row = file_.query("SELECT last, trimmed FROM row_counters WHERE name = ? AND key = ?", table.name, key);
        found.counter = row.next() ? Counter{row.number(0), row.number(1)} : Counter();
    }
    if (range.most <= 0 || !file_.is_ok()) {
        return found;
    }
    const std::string first = range.first ? sql_id(*range.first) : table.kind == Table::Kind::list ? "0" : "";
    const std::string last = range.last ? sql_id(*range.last) : "";
    const char *const statement = sql(
        table.name, range.is_reversed
                        ? "SELECT id, data FROM @ WHERE key = ? AND id BETWEEN ? AND iif(?, ?, x'') ORDER BY id DESC"
                        : "SELECT id, data FROM @ WHERE key = ? AND id BETWEEN ? AND iif(?, ?, x'') ORDER BY id");
    int64_t own = 0;
    for (auto rows = file_.query(statement, key, first, int64_t{range.last.has_value()}, last); rows.next();) {
        found.rows.push_back({raw_id(rows.bytes(0), table.kind), rows.bytes(1)});
        own += std::ssize(found.rows.back().data);
        if (own >= range.most_bytes || std::ssize(found.rows) >= range.most) {
            break;
        }
    }
    bytes += own;
    if (const Status status = blame(table.name); !status.ok()) {
        found.error = status.message();
    }
    return found;
}

std::vector<FoundRows> SqliteRows::scan(const Scan &scan) {
    std::vector<FoundRows> all;
    int64_t bytes = 0;
    for (const RowRange &range : scan.ranges) {
        all.push_back(read(range, bytes));
        if (bytes >= scan.most_bytes) {
            break;
        }
    }
    return all;
}

std::vector<Clear> SqliteRows::list_clears() {
    std::vector<Clear> clears;
    for (auto rows = file_.query("SELECT path, key, name, through, kind, spared FROM row_clears "
                                 "CROSS JOIN row_tables USING (name) ORDER BY name, key");
         rows.next();) {
        clears.push_back({rows.bytes(0), raw_key(rows.bytes(1)).value_or(""), rows.bytes(2), rows.number(3)});
        Clear &clear = clears.back();
        const std::string spared = rows.bytes(5);
        for (auto ids = file_.query("SELECT value FROM json_each(?, '$.' || ?)", spared, clear.table); ids.next();) {
            clear.spared.emplace_back(clear.table, raw_id(ids.bytes(0), static_cast<Table::Kind>(rows.number(4))));
        }
    }
    return clears;
}

std::vector<Published> SqliteRows::list_published(const std::string &path) {
    std::vector<Published> marks;
    for (auto rows = file_.query("SELECT part, form FROM row_marks WHERE path = ? ORDER BY part", path); rows.next();) {
        marks.push_back({path, rows.small(0), rows.bytes(1)});
    }
    return marks;
}

Status SqliteRows::list_keys(const Table &table, const std::optional<std::string> &after, int32_t most,
                             std::vector<std::string> &keys) {
    const std::string first = after ? sql_key(*after) : "";
    for (auto rows = file_.query(sql(table.name, after ? "SELECT key FROM @ WHERE key > ? ORDER BY key"
                                                       : "SELECT key FROM @ WHERE key >= ? ORDER BY key"),
                                 first);
         std::ssize(keys) < most && rows.next();) {
        if (std::optional<std::string> key = raw_key(rows.bytes(0))) {
            keys.push_back(std::move(*key));
        }
    }
    return blame(table.name);
}

TableRef SqliteRows::table_of_state(const std::string &path) {
    for (Table &table : tables_of(path)) {
        if (table.kind == Table::Kind::state && exists(table.name)) {
            return std::make_shared<const Table>(std::move(table));
        }
    }
    return nullptr;
}

void SqliteRows::view_key(const KeyQuery &query, KeyView &view) {
    const std::string key = sql_key(query.actor.key);
    for (const Table &table : tables_of(query.actor.path)) {
        if (table.kind == Table::Kind::state || !exists(table.name)) {
            continue;
        }
        view.saved = std::max(
            view.saved, file_.number("SELECT saved FROM row_counters WHERE name = ? AND key = ?", table.name, key));
        auto &found = view.collections.emplace_back(KeyView::Collection{table.collection}).rows;
        for (auto rows = file_.query(sql(table.name, "SELECT id, iif(length(CAST(value AS BLOB)) <= ?, value, '') "
                                                     "FROM @ WHERE key = ? ORDER BY id DESC LIMIT ?"),
                                     query.most_bytes, key, query.most + 1);
             rows.next();) {
            found.push_back({raw_id(rows.bytes(0), table.kind), rows.bytes(1)});
        }
    }
}

void SqliteRows::finish_clears(const std::string &path) {
    const std::vector<Clear> clears = list_clears();
    for (const Table &table : tables_of(path)) {
        for (const Clear &clear : clears) {
            if (clear.table == table.name) {
                clear_table(table, sql_key(clear.key), clear.through, spared_json(clear), -1);
            }
        }
    }
}

int64_t SqliteRows::move_table(const Table &from, const Table &to) {
    const auto moves = [](const std::string &table) {
        return " NOT EXISTS (SELECT 1 FROM states WHERE path = ?1 AND key = raw_key(\"" + table + "\".key))";
    };
    const bool is_state = from.kind == Table::Kind::state;
    const std::string columns = is_state ? "key, value" : "key, id, value, data";
    const std::string rows = " FROM \"" + from.name + "\" WHERE" + moves(from.name);
    const std::string insert = "INSERT INTO @ (" + columns + ") SELECT " + columns + rows +
                               (is_state ? " ON CONFLICT (key) DO UPDATE SET value = excluded.value" : "");
    file_.run(sql(to.name, insert.c_str()), to.path);
    const int64_t count = file_.run(file_.keep("DELETE" + rows), to.path);
    return count +
           file_.run(file_.keep("UPDATE row_counters SET name = ?2 WHERE name = ?3 AND" + moves("row_counters")),
                     to.path, to.name, from.name);
}

void SqliteRows::rename_table(const Table &from, const Table &to) {
    if (to.name != from.name) {
        forget(to.name);
        file_.run_script(("ALTER TABLE \"" + from.name + "\" RENAME TO \"" + to.name + "\"").c_str());
        file_.run("UPDATE row_counters SET name = ? WHERE name = ?", to.name, from.name);
    }
    file_.run("UPDATE row_tables SET name = ?, path = ? WHERE name = ?", to.name, to.path, from.name);
}

// An unfinished clear of either path must not meet the rows of the other one.
bool SqliteRows::move(const Move &move, bool leaves_keys) {
    if (!exists("row_tables")) {
        return false;
    }
    finish_clears(move.from);
    finish_clears(move.to);
    file_.run("DELETE FROM row_marks WHERE path IN (?, ?)", move.from, move.to);
    const std::string prefix = table_name(move.from);
    const std::vector<Table> known = tables_of(move.to);
    int64_t count = 0;
    for (const Table &from : tables_of(move.from)) {
        Table to{move.to, from.collection, table_name(move.to), from.kind};
        to.name += from.name.substr(std::min(prefix.size(), from.name.size()));
        if (const auto same = std::ranges::find(known, to.collection, &Table::collection); same != known.end()) {
            to.name = same->name;
        }
        const bool is_free = exists(from.name) && !exists(to.name) && to.name.size() <= kMaxTableName;
        if (!leaves_keys && (is_free || to.name == from.name)) {  // the paths can differ only in their spelling
            rename_table(from, to);
            ++count;
        } else if (exists(from.name)) {
            file_.fail(create_table(to));
            count += move_table(from, to);
        }
    }
    return count > 0;
}

}  // namespace motet::store
