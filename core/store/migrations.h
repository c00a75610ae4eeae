// Migrations bring the tables of a database from any earlier format to that of this release, while nodes of the release
// before it keep using them. docs/internals/store.md has the rules for writing one.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/base/status.h"

namespace motet::store {

class PostgresConnection;
class SqliteFile;

// The format in which a store and a table of members are created. It never changes: every release opens it.
constexpr int64_t kFirstFormat = 22;

// Each change of a function or procedure in postgres/sql raises this number. The first node that has a higher one than
// its database replaces them all, which needs no new format.
constexpr int64_t kRoutinesRevision = 5;

struct Migration {
    std::string sql = {};
    int64_t needs = 0;  // afterwards, only releases that know this format can use the tables

    // Code for what SQL cannot do, such as converting a packed value. It runs after the SQL, in the same transaction.
    // It may change only rows, because a new database skips it.
    std::function<Status(SqliteFile &)> on_sqlite = nullptr;
    std::function<Status(PostgresConnection &)> on_postgres = nullptr;
};

// The history of a store or of a table of members. Tables are always created in the first format and then migrated, so
// a new database cannot differ from an old one.
struct Formats {
    std::string subject;                     // for errors, such as "the store"
    std::string table;                       // has a row for the first format, and for each migration that was applied
    std::string lock = {};                   // in PostgreSQL, the table that a migration locks first
    int64_t first = kFirstFormat;            // each migration adds 1
    int64_t for_visitors = first;            // the oldest format on which the statements of a visitor work
    std::vector<Migration> migrations = {};  // a released one never changes

    // A condition in SQL, for every format, that holds while nodes use the tables. A migration that would lock them out
    // waits for its end.
    std::string is_in_use = "false";

    // In PostgreSQL, a script that has the routines of this release, among other statements.
    std::string routines = {};
    int64_t revision = kRoutinesRevision;

    int64_t latest() const { return first + std::ssize(migrations); }
};

// A visitor is `motet state` or a client of the cluster. It migrates nothing, because the operator has not upgraded the
// cluster just by running it.
enum class Opener { node, visitor };

// Applies the missing migrations, and replaces older routines, in one transaction. Several nodes can do so at once.
// Errors: those of the database; INCOMPATIBLE if this release cannot use the tables, so that no repetition helps.
Status migrate(SqliteFile &file, const Formats &formats, Opener opener);
Status migrate(PostgresConnection &connection, const Formats &formats, Opener opener);

// Runs a script that creates the tables, unless they exist. table: one of them, without its schema. script: empty if
// the caller may not create them. has_existed: the caller has used them. Errors: those of the database; NOT_FOUND; IO
// if they were erased while this or another node used them.
Status create_if_missing(PostgresConnection &connection, const std::string &table, const std::string &script,
                         bool has_existed);

// Returns the beginning of a transaction that creates tables. Of several nodes, only one at a time gets past it.
std::string postgres_one_creator();

// Returns the script for create_if_missing(), without its COMMIT. contents: creates the first format. Several nodes can
// run it at once.
std::string postgres_creation(const std::string &table, const std::string &contents, const Formats &formats);

// Returns a transaction that does what migrate() does for a node, for tables that exist. It fails if they need a
// migration with code.
std::string postgres_upgrade(const Formats &formats);

// Ends the transaction that creates the tables of SQLite, except for its COMMIT.
void apply_migrations(SqliteFile &file, const Formats &formats);

}  // namespace motet::store
