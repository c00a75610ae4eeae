// The part of the PostgreSQL store that concerns rows: its SQL, and the requests that use it. rows.h and store.h
// describe what they do.
// Knows: the public tables, and those that begin with row_. Must never know: messages.
#pragma once

#include <string>
#include <string_view>

#include "core/store/postgres/postgres_connection.h"
#include "core/store/store.h"

namespace motet::store {

// Returns the migration to format 7. earlier: the SQL of all formats before it. Both still have their placeholders.
std::string pg_rows_migration(std::string_view earlier);

// The parameters that motet.commit_rows() has beside those of motet.commit().
struct PgRowChanges {
    explicit PgRowChanges(const RowChanges &changes);

    PgArray writes, counters, marks;
};

class PostgresRows {
  public:
    explicit PostgresRows(PostgresConnection &connection) : connection_(connection) {}

    Status create_tables(std::span<const TableRef> tables);
    Status list_tables(const std::string &path, std::vector<FormerTable> &former);
    Status scan(const Scan &scan, const PgArray &claims, std::vector<FoundRows> &all);
    Status list_clears(std::vector<Clear> &clears);
    Status list_published(const std::string &path, std::vector<Published> &marks);
    Status list_keys(const Table &table, const std::optional<std::string> &after, int32_t most,
                     std::vector<std::string> &keys);

  private:
    PostgresConnection &connection_;
};

}  // namespace motet::store
