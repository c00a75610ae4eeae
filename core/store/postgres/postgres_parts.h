// The three parts of the store in PostgreSQL, and what they share. Each turns its requests into the statements of
// sql/requests.sql. Knows: the parameters and results of these. Must never know: libpq.
#pragma once

#include <memory>

#include "core/base/hash.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/postgres_floors.h"
#include "core/store/store.h"

namespace motet::store {

// The arguments must outlive the results.
std::unique_ptr<StoreCommits> make_postgres_commits(PostgresConnection &connection, PgFloors &floors);
std::unique_ptr<StoreQueries> make_postgres_queries(PostgresConnection &connection, PgFloors &floors);
std::unique_ptr<StoreAdmin> make_postgres_admin(PostgresConnection &connection, StoreCommits &commits);

inline int64_t pg_hash_of(std::string_view key) { return static_cast<int64_t>(stable_hash(key)); }

// Returns an array of motet.held.
inline PgArray pg_held(std::span<const Claim> claims) {
    PgArray array;
    for (const Claim &claim : claims) {
        array.add_row(PgText{claim.path}, claim.partition, claim.owner);
    }
    return array;
}

// The arrays of motet.try_rows().
struct PgRowChanges {
    explicit PgRowChanges(const RowChanges &changes);

    PgArray writes, counters;
};

// Adds a motet.part, or a row that begins like one.
template <typename... More>
void pg_add_part(PgArray &array, const PgFloors &floors, const std::string &path, int32_t partition, Millis now,
                 const More &...more) {
    const auto [post, due, may_have_backlogs] = floors.of(path, partition, now);
    array.add_row(PgText{path}, partition, post, due, may_have_backlogs, more...);
}

}  // namespace motet::store
