#include "core/store/sqlite/sqlite_rows.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/store/columns.h"
#include "core/store/definitions.h"
#include "core/store/keys.h"
#include "core/store/sqlite/sql.h"

namespace motet::store {

static Status fault_of(const std::string &table, Code code, const std::string &text) {
    return {code, table + ": " + text, table};
}

static Status skipped_by_trigger(const Table &table, const char *what) {
    return fault_of(table.name, Code::REFUSAL,
                    std::string("a trigger has skipped the ") + what + " of a row; let it raise an error instead");
}

// Returns a statement with the name of this table.
const char *SqliteRows::sql(const char *text, const std::string &table) {
    constexpr std::string_view kPlaceholder = "@table";
    const std::string name = '"' + table + '"';
    std::string statement = text;
    for (size_t at = 0; (at = statement.find(kPlaceholder, at)) != statement.npos; at += name.size()) {
        statement.replace(at, kPlaceholder.size(), name);
    }
    return file_.keep(std::move(statement));
}

Status SqliteRows::blame(const std::string &table) {
    const Status status = file_.take_rejection();
    return status.ok() ? Status() : fault_of(table, status.code(), status.message());
}

bool SqliteRows::exists(const std::string &name) { return file_.number(sqlite_sql::table_exists, name) != 0; }

// Some of them may have been dropped.
std::vector<Table> SqliteRows::tables_of(const std::string &path) {
    std::vector<Table> tables;
    for (auto rows = file_.query(sqlite_sql::tables_of_path, path); rows.next();) {
        tables.push_back(table_in(rows, path));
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
    return file_.number(sqlite_sql::is_table_noted, table.name, table.path, table.collection, name_of(table.kind)) != 0;
}

bool SqliteRows::has_table(const Table &table) { return is_noted(table) && exists(table.name); }

void SqliteRows::forget(const std::string &name) {
    file_.run(sqlite_sql::forget_table, name);
    file_.run(sqlite_sql::forget_counters, name);
    file_.run(sqlite_sql::forget_clears, name);
}

Status SqliteRows::check_table(const Table &table) {
    auto row = file_.query(sqlite_sql::fault_of_table, table.name, name_of(table.kind));
    return !row.next() ? Status()
                       : fault_of(table.name, Code::INVALID,
                                  printable(row.bytes("fault")) +
                                      (row.flag("needs_definition") ? sqlite_definition_of(table) : ""));
}

std::map<std::string, std::string> SqliteRows::faulty_tables() {
    std::map<std::string, std::string> faults;
    for (auto rows = file_.query(sqlite_sql::public_tables); rows.next();) {
        const Table table{"", "", rows.bytes("name"), kind_named(rows.bytes("kind"))};
        if (const Status fault = check_table(table); !fault.ok()) {
            faults[table.name] = fault.message();
        }
    }
    return faults;
}

Status SqliteRows::create_table(const Table &table) {
    if (has_table(table)) {
        return check_table(table);
    }
    if (table.name.size() > kMaxTableName) {
        return fault_of(table.name, Code::INVALID, "the name of a table has at most 63 characters");
    }
    if (!is_noted(table)) {
        std::vector<std::pair<std::string, std::string>> others;
        for (auto rows = file_.query(sqlite_sql::clashing_tables, table.name, table.path, table.collection);
             rows.next();) {
            others.emplace_back(rows.bytes("name"), rows.bytes("path"));
        }
        for (const auto &[name, path] : others) {
            if (exists(name)) {
                return fault_of(table.name, Code::INVALID,
                                printable(path) + " already has the table " + name +
                                    " with another kind or spelling; choose another name, or drop that table");
            }
            forget(name);
        }
        if (Status fault = check_table(table); !fault.ok()) {
            return fault;
        }
        if (table.kind == Table::Kind::list && exists(table.name)) {
            file_.run(sql(sqlite_sql::restore_counters, table.name), table.name);
        }
        file_.run(sqlite_sql::note_table, table.name, table.path, table.collection, name_of(table.kind));
    }
    if (table.kind == Table::Kind::state) {
        file_.run(sqlite_sql::delete_marks, table.path);
    }
    file_.run(file_.keep(sqlite_definition_of(table)));
    Status status = blame(table.name);
    if (status.ok()) {
        status = check_table(table);
    }
    return status.ok() ? index_if_empty(table) : Status(Code::INVALID, status.message());
}

Status SqliteRows::index_if_empty(const Table &table) {
    for (const Index &index : table.indexes) {
        const bool needs_states = index.is_unique && table.kind == Table::Kind::state;
        if (file_.number(sql(sqlite_sql::needs_build, table.name), table.path, needs_states) != 0) {
            continue;
        }
        if (const Status status = create_index(table, index); !status.ok()) {
            return fault_of(table.name, Code::INVALID, status.message());
        }
    }
    return {};
}

TableIndexes SqliteRows::list_indexes(const Table &table) {
    TableIndexes found;
    for (auto rows = file_.query(sqlite_sql::indexes_of_table, table.name); rows.next();) {
        found.valid.push_back(rows.bytes("name"));
        if (rows.flag("is_unique") && found.unique_one.empty()) {
            found.unique_one = printable(found.valid.back());
        }
    }
    return found;
}

Status SqliteRows::create_index(const Table &table, const Index &index) {
    if (list_indexes(table).has(index)) {
        return {};
    }
    std::string name = index.stem + index.tag;
    for (int number = 2; file_.number(sqlite_sql::is_name_taken, name) != 0; ++number) {
        name = index.stem + std::to_string(number) + index.tag;
    }
    file_.run(file_.keep((index.is_unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ") + name + " ON " + table.name +
                         " (" + index.columns + ")"));
    const Status status = file_.take_rejection();
    return status.ok()
               ? Status()
               : Status(status.is_about(SqliteFile::kUniqueIndex) ? Code::REFUSAL : Code::FAILED, status.message());
}

// It deletes a limited number of rows, and remembers or forgets the clear. A later commit could not undo the first
// part, so it also deletes the rest if the table can refuse that, or could refuse a new row for an old one.
Status SqliteRows::clear_table(const Table &table, const std::string &key, int64_t through, const std::string &spared) {
    file_.run(sqlite_sql::forget_clear, table.name, key);
    if (!exists(table.name)) {
        return {};
    }
    if (table.kind == Table::Kind::state) {
        return erase_row(table, key, {});
    }
    const bool is_list = table.kind == Table::Kind::list;
    const auto erase = [&](int64_t limit) {
        return file_.run(sql(sqlite_sql::clear_rows, table.name), table.name, key, is_list, through, spared, limit) ==
               limit;
    };
    if (file_.number(sqlite_sql::has_delete_trigger, table.name) != 0) {
        erase(-1);
        if (file_.number(sql(sqlite_sql::has_rows_to_clear, table.name), table.name, key, is_list, through, spared) !=
            0) {
            return skipped_by_trigger(table, "deletion");
        }
    } else if (erase(file_.thresholds.cleared_rows)) {
        if (file_.number(sqlite_sql::is_referenced, table.name) != 0 || !list_indexes(table).unique_one.empty()) {
            erase(-1);
        } else {
            file_.run(sqlite_sql::note_clear, table.name, key, through, spared);
        }
    }
    return blame(table.name);
}

Status SqliteRows::clear(const Clear &clear) {
    const std::string key = sql_key(clear.key), spared = spared_json(clear);
    for (const Table &table : tables_of(clear.path)) {
        if (clear.table.empty()) {
            file_.run(sqlite_sql::delete_counter, table.name, key);
        }
        if (clear.table.empty() || clear.table == table.name) {
            if (Status status = clear_table(table, key, clear.through, spared); !status.ok()) {
                return status;
            }
        }
    }
    return {};
}

Status SqliteRows::erase_row(const Table &table, const std::string &key, const std::string &id) {
    using namespace sqlite_sql;
    const bool remains = table.kind == Table::Kind::state ? file_.run(sql(delete_state_row, table.name), key) == 0 &&
                                                                file_.number(sql(has_state_row, table.name), key) != 0
                                                          : file_.run(sql(delete_row, table.name), key, id) == 0 &&
                                                                file_.number(sql(has_row, table.name), key, id) != 0;
    return remains ? skipped_by_trigger(table, "deletion") : blame(table.name);
}

// A later deletion would miss a row that a trigger has given another key or id, and a read would return other data.
Status SqliteRows::check_written(std::span<const RowChange *const> rows) {
    const Table &table = *rows[0]->table;
    const bool is_state = table.kind == Table::Kind::state;
    const char *const find = sql(is_state ? sqlite_sql::has_state_row : sqlite_sql::has_row_with_data, table.name);
    for (const RowChange *each : rows) {
        const std::string key = sql_key(each->key), id = sql_id(each->id);
        if ((is_state ? file_.number(find, key) : file_.number(find, key, id, SqliteFile::Blob{each->row->data})) ==
            0) {
            return !file_.is_ok() ? blame(table.name)
                                  : fault_of(table.name, Code::REFUSAL,
                                             "a trigger has changed the key, id or data of a row; let "
                                             "it change only value and your own columns");
        }
    }
    return {};
}

// rows: of one table.
Status SqliteRows::change(RowWrite::Action action, std::span<const RowChange *const> rows) {
    const Table &table = *rows[0]->table;
    const bool is_state = table.kind == Table::Kind::state;
    const char *const put = sql(is_state ? sqlite_sql::put_state_row : sqlite_sql::put_row, table.name);
    const int64_t before = file_.number(sqlite_sql::count_changes);
    int64_t written = std::ssize(rows);
    for (const RowChange *each : rows) {
        const std::string key = sql_key(each->key), id = sql_id(each->id);
        if (each->is_fill &&
            file_.number(sql(sqlite_sql::has_equal_state_row, table.name), key, each->row->json) != 0) {
            --written;
        } else if (action == RowWrite::Action::erase) {
            if (Status status = erase_row(table, key, id); !status.ok()) {
                return status;
            }
        } else if ((is_state ? file_.run(put, key, each->row->json)
                             : file_.run(put, key, id, each->row->json, SqliteFile::Blob{each->row->data})) == 0) {
            return file_.is_ok() ? skipped_by_trigger(table, "write") : blame(table.name);
        }
    }
    const bool has_trigger_written =
        action != RowWrite::Action::erase && file_.number(sqlite_sql::count_changes) > before + written;
    return has_trigger_written ? check_written(rows) : Status();
}

Status SqliteRows::write(const RowChanges &changes, Millis now) {
    if (!file_.is_ok()) {  // an earlier error is not that of a public table
        return {};
    }
    for (const auto &[action, cleared, rows] : in_order(changes)) {
        if (Status status = cleared ? clear(*cleared) : change(action, rows); !status.ok()) {
            return status;
        }
    }
    if (file_.violates_deferred_key()) {
        return {Code::REFUSAL, "a deferred FOREIGN KEY constraint failed"};
    }
    for (const auto &[table, key, counter] : changes.counters) {
        if (counter.last == 0) {
            file_.run(sqlite_sql::delete_counter, table->name, sql_key(key));
        } else {
            file_.run(sqlite_sql::save_counter, table->name, sql_key(key), counter.last, counter.trimmed,
                      counter.incarnation, counter.writer, counter.number, now);
        }
    }
    for (const auto &[path, partition, form] : changes.published) {
        if (form.empty()) {
            file_.run(sqlite_sql::delete_mark, path, partition);
        } else {
            file_.run(sqlite_sql::save_mark, path, partition, SqliteFile::Blob{form});
        }
    }
    return {};
}

Counter SqliteRows::find_counter(const Table &list, const std::string &key) {
    const std::string in_sql = sql_key(key);
    auto row = file_.query(sqlite_sql::find_counter, list.name, in_sql);
    return row.next() ? Counter{row.number("last"), row.number("trimmed"), row.number("incarnation"),
                                row.number("writer"), row.number("number")}
                      : Counter();
}

FoundRows SqliteRows::read(const RowRange &range, int64_t &bytes) {
    FoundRows found;
    const Table &table = *range.table;
    const std::string key = sql_key(range.key);
    if (table.kind == Table::Kind::list) {
        found.counter = find_counter(table, range.key);
    }
    found.reached = range.writer == 0 ? -1 : file_.number(sqlite_sql::reached_by, range.writer);
    if (range.most <= 0 || !file_.is_ok()) {
        return found;
    }
    const std::string first = range.first ? sql_id(*range.first) : table.kind == Table::Kind::list ? "0" : "";
    const std::string last = range.last ? sql_id(*range.last) : "";
    const char *const statement =
        sql(range.is_reversed ? sqlite_sql::rows_descending : sqlite_sql::rows_ascending, table.name);
    int64_t own = 0;
    for (auto rows = file_.query(statement, key, first, int64_t{range.last.has_value()}, last); rows.next();) {
        found.rows.push_back({raw_id(rows.bytes("id"), table.kind), rows.bytes("data")});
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
    for (auto rows = file_.query(sqlite_sql::list_clears); rows.next();) {
        clears.push_back(
            {rows.bytes("path"), raw_key(rows.bytes("key")).value_or(""), rows.bytes("name"), rows.number("through")});
        Clear &clear = clears.back();
        const std::string spared = rows.bytes("spared");
        for (auto ids = file_.query(sqlite_sql::spared_ids, spared, clear.table); ids.next();) {
            clear.spared.emplace_back(clear.table, raw_id(ids.bytes("value"), kind_named(rows.bytes("kind"))));
        }
    }
    return clears;
}

std::vector<Published> SqliteRows::list_published(const std::string &path) {
    std::vector<Published> marks;
    for (auto rows = file_.query(sqlite_sql::list_marks, path); rows.next();) {
        marks.push_back({path, rows.small("part"), rows.bytes("form")});
    }
    return marks;
}

Status SqliteRows::list_keys(const Table &table, const std::optional<std::string> &after, int32_t most,
                             std::vector<std::string> &keys) {
    const std::string first = after ? sql_key(*after) : "";
    for (auto rows = file_.query(sql(sqlite_sql::row_keys_from, table.name), first, !after);
         std::ssize(keys) < most && rows.next();) {
        if (std::optional<std::string> key = raw_key(rows.bytes("key"))) {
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
        if (auto counter = file_.query(sqlite_sql::find_counter, table.name, key); counter.next()) {
            view.saved = std::max(view.saved, counter.number("saved"));
        }
        auto &found = view.collections.emplace_back(KeyView::Collection{table.collection}).rows;
        for (auto rows = file_.query(sql(sqlite_sql::latest_values, table.name), key, query.most + 1, query.most_bytes);
             rows.next();) {
            found.push_back({raw_id(rows.bytes("id"), table.kind), rows.bytes("value")});
        }
    }
}

}  // namespace motet::store
