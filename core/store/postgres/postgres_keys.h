// The part of the PostgreSQL store that concerns one key as a whole: its SQL, and the requests that use it. keys.h and
// store.h describe what they do.
// Knows: each table that has something of a key. Must never know: batches.
#pragma once

#include "core/store/keys.h"
#include "core/store/postgres/postgres_connection.h"

namespace motet::store {

// Returns the migration to format 9. earlier: the SQL of all formats before it. Both still have their placeholders.
std::string pg_keys_migration(std::string_view earlier);

// Returns the message in a row that begins with the columns of motet.messages.
Message pg_message(const PgRow &row, std::string path);

class PostgresKeys {
  public:
    explicit PostgresKeys(PostgresConnection &connection) : connection_(connection) {}

    Status view_key(const KeyQuery &query, KeyView &view);
    Status put(const Put &put, std::shared_ptr<const State> &former);
    Status erase(const Erasure &erasure, Erased &erased);
    Status finish_edit(const ActorId &actor, Unfinished &unfinished);
    Status resume(const Resume &resume, Resumed &resumed);

  private:
    Status run(const char *sql, std::initializer_list<std::string_view> parameters,
               const PostgresConnection::OnRow &on_row);

    PostgresConnection &connection_;
    bool has_format_ = false;
};

}  // namespace motet::store
