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

// The format in which a store and a table of members are created. Until the first release, each change of their SQL
// raises it, so that a database of an earlier commit is refused instead of misread.
constexpr int64_t kFirstFormat = 22;

struct Migration {
    std::string sql;
    int64_t needs = 0;  // afterwards, only releases that know this format can use the tables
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

// Returns the beginning of a transaction that creates tables. Of several nodes, only one at a time gets past it.
std::string postgres_one_creator();

// Returns the script for create_if_missing(), without its COMMIT. contents: creates the first format. Several nodes can
// run it at once.
std::string postgres_creation(const std::string &table, const std::string &contents, const Formats &formats);

// Returns a transaction that does what migrate() does for a node, for tables that exist.
std::string postgres_upgrade(const Formats &formats);

// Ends the transaction that creates the tables of SQLite, except for its COMMIT.
void apply_migrations(SqliteFile &file, const Formats &formats);

}  // namespace motet::store
