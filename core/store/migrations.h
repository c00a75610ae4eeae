// Migrations bring the tables of a database to the format of this release, while nodes of the release before it keep
// using them. docs/internals/store.md has the rules for writing one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/status.h"

namespace motet::store {

class PostgresConnection;
class SqliteFile;

struct Migration {
    std::string sql;
    int64_t needs = 0;  // afterwards, only releases that know this format can use the tables
};

// The history of a store or of a table of members. Tables are always created in the first format and then migrated, so
// a new database cannot differ from an old one.
struct Formats {
    std::string subject;                // for errors, such as "the store"
    std::string table;                  // has a row for each migration that was applied; the first one creates it
    std::string lock = {};              // in PostgreSQL, the table that a migration locks first
    int64_t first = 1;                  // each migration adds 1
    int64_t for_visitors = first;       // the oldest format on which the statements of a visitor work
    std::vector<Migration> migrations;  // a released one never changes

    int64_t latest() const { return first + std::ssize(migrations); }
};

// A visitor is `motet state` or a client of the cluster. It migrates nothing, because the operator has not upgraded the
// cluster just by running it.
enum class Opener { node, visitor };

// Applies the missing migrations in one transaction. Several nodes can do so at once. Errors: those of the database;
// INCOMPATIBLE if the tables are too new, or if the release that has last migrated them could no longer use them.
Status migrate(SqliteFile &file, const Formats &formats, Opener opener);
Status migrate(PostgresConnection &connection, const Formats &formats, Opener opener);

// Runs a script that creates the tables, unless they exist. table: one of them, without its schema. script: empty if
// the caller may not create them. has_existed: the caller has used them. Errors: those of the database; NOT_FOUND; IO
// if they were erased while this or another node used them.
Status create_if_missing(PostgresConnection &connection, const std::string &table, const std::string &script,
                         bool has_existed);

// These are for the transaction that creates the tables. The second one returns a block of PL/pgSQL.
void apply_migrations(SqliteFile &file, const Formats &formats);
std::string postgres_migrations(const Formats &formats);

}  // namespace motet::store
