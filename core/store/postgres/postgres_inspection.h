// The statements of inspection.h for PostgreSQL. None needs more than the rights that each login has by default.
// Knows: the views of the server. Must never know: claims, commits.
#pragma once

#include "core/store/postgres/postgres_connection.h"
#include "core/store/store.h"

namespace motet::store {

Status pg_list_paths(PostgresConnection &connection, const PathQuery &query, std::vector<StoredPath> &page);
Status pg_inspect(PostgresConnection &connection, std::span<const std::string> paths, Millis now, Inspection &found);
Status pg_find_blockers(PostgresConnection &connection, std::vector<Holder> &found);

}  // namespace motet::store
