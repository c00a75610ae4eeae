// The requests of inspection.h for PostgreSQL, whose statements are in sql/inspection.sql.
// Knows: the views of the server. Must never know: claims, commits.
#pragma once

#include "core/store/postgres/postgres_connection.h"
#include "core/store/store.h"

namespace motet::store {

Status pg_inspect(PostgresConnection &connection, std::span<const std::string> paths, Millis now, Inspection &found);
Status pg_find_blockers(PostgresConnection &connection, std::vector<Holder> &found);

}  // namespace motet::store
