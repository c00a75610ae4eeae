// SqliteRows runs the statements in sql/rows.sql. rows.h and store.h describe what they do. The caller
// begins and ends the transaction, and rolls it back after a Status that is not ok.
// Knows: the public tables, and those that begin with row_. Must never know: claims, messages.
#pragma once

#include "core/store/row_rules.h"
#include "core/store/sqlite/sqlite_file.h"
#include "core/store/store.h"

namespace motet::store {

class SqliteRows {
  public:
    explicit SqliteRows(SqliteFile &file) : file_(file) {}

    bool has_table(const Table &table);
    std::vector<FormerTable> former_tables(const std::string &path);
    Status check_table(const Table &table);
    std::map<std::string, std::string> faulty_tables();  // see Inspection
    Status create_table(const Table &table);
    Counter find_counter(const Table &list, const std::string &key);
    TableIndexes list_indexes(const Table &table);
    Status create_index(const Table &table, const Index &index);

    Status write(const RowChanges &changes, Millis now);
    std::vector<FoundRows> scan(const Scan &scan);
    std::vector<Clear> list_clears();
    std::vector<Published> list_published(const std::string &path);
    Status list_keys(const Table &table, const std::optional<std::string> &after, int32_t most,
                     std::vector<std::string> &keys);

    TableRef table_of_state(const std::string &path);  // nullptr: there is none
    void view_key(const KeyQuery &query, KeyView &view);

  private:
    bool exists(const std::string &name);
    bool is_noted(const Table &table);
    Status index_if_empty(const Table &table);
    std::vector<Table> tables_of(const std::string &path);
    const char *sql(const char *text, const std::string &table);
    Status blame(const std::string &table);
    void forget(const std::string &name);
    Status clear(const Clear &clear);
    Status erase_row(const Table &table, const std::string &key, const std::string &id);
    Status check_written(std::span<const RowChange *const> rows);
    Status change(RowWrite::Action action, std::span<const RowChange *const> rows);
    Status clear_table(const Table &table, const std::string &key, int64_t through, const std::string &spared);
    FoundRows read(const RowRange &range, int64_t &bytes);

    SqliteFile &file_;
};

}  // namespace motet::store
