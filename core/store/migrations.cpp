#include "core/store/migrations.h"

#include <algorithm>
#include <string_view>

#include "core/base/text.h"
#include "core/base/version.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sqlite_file.h"

namespace motet::store {

namespace {

// The first lock is the one that each write to the store shares. ALTER TABLE waits behind a dump, and all statements
// of the running nodes would queue behind it, including the renewals of their leases. So a migration gives up quickly,
// and its node tries again. Without code it is one message, so the server never holds these locks while it waits for
// the node. With code, the server ends the session of a node that has stopped.
constexpr const char *kPgBeforeMigrations = R"(
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL synchronous_commit = on;
SET LOCAL lock_timeout = '10s';
SET LOCAL idle_in_transaction_session_timeout = '5s';
)";

struct StoredFormat {
    int64_t number = 0;
    int64_t needs = 0;
    std::string release = {};  // that has applied the last migration
    int64_t revision = 0;      // of the routines
};

const Migration &migration_to(const Formats &formats, int64_t number) {
    return formats.migrations[static_cast<size_t>(number - formats.first - 1)];
}

// The first format has no migration, but it is noted like one.
std::string migration_script(const Formats &formats, int64_t number) {
    const Migration migration = number == formats.first ? Migration{"", number} : migration_to(formats, number);
    return migration.sql + ";\nINSERT INTO " + formats.table + " (format, needs, motet_version) VALUES (" +
           std::to_string(number) + ", " + std::to_string(migration.needs) + ", '" + kEngineVersion + "');";
}

Status check_format(const Formats &formats, const StoredFormat &stored, Opener opener) {
    const auto refusal = [&](const char *advice) {
        const std::string origin = stored.release.empty() ? "" : " from Motet " + printable(stored.release);
        return Status(Code::INCOMPATIBLE, formats.subject + " has format " + std::to_string(stored.number) + origin +
                                              ", and this is Motet " + kEngineVersion + " with format " +
                                              std::to_string(formats.latest()) + "; " + advice);
    };
    if (stored.needs > formats.latest()) {
        return refusal("use that release or a later one");
    }
    if (stored.number < formats.first) {
        return refusal(
            "no migration begins there, so use the version that has created it, or begin with an empty database");
    }
    if (opener == Opener::visitor && stored.number < formats.for_visitors) {
        return refusal("upgrade a member first, or use the older release");
    }
    return {};
}

// The routines of a later format stay, whatever their revision, because this release does not know their tables.
bool is_outdated(const Formats &formats, const StoredFormat &stored) {
    return stored.number < formats.latest() ||
           (stored.number == formats.latest() && !formats.routines.empty() && stored.revision < formats.revision);
}

// Returns the oldest format whose releases can use the tables after all migrations.
int64_t oldest_compatible(const Formats &formats) {
    int64_t oldest = formats.first;
    for (const Migration &migration : formats.migrations) {
        oldest = std::max(oldest, migration.needs);
    }
    return oldest;
}

constexpr const char *kOlderNodesRun =
    "nodes of an older release use it, which this one would lock out; stop them, or upgrade one release at a time";

// The format is read again after a migration, because a node of another release may have been faster.
Status migrate_with(const Formats &formats, Opener opener, const auto &read, const auto &apply) {
    StoredFormat stored;
    const auto check = [&] {
        Status status = read(stored);
        return status.ok() ? check_format(formats, stored, opener) : std::move(status);
    };
    if (Status status = check(); !status.ok() || opener == Opener::visitor || !is_outdated(formats, stored)) {
        return status;
    }
    if (const Status status = apply(stored.number); !status.ok()) {
        const std::string goal =
            stored.number == formats.latest()
                ? " to revision " + std::to_string(formats.revision) + " of its routines"
                : " from format " + std::to_string(stored.number) + " to " + std::to_string(formats.latest());
        const bool is_clear = status.code() == Code::REFUSAL;  // by the data, or because older nodes run
        return {
            is_clear ? Code::IO : status.code(),
            "cannot migrate " + formats.subject + goal + ": " + status.message() +
                (is_clear ? "" : "; if this login does not own the tables, run `motet migrate` with one that does")};
    }
    return check();
}

std::string query_of_format(const Formats &formats, const std::string &more_columns = "") {
    return "SELECT format, max(needs) OVER () AS needs, motet_version" + more_columns + " FROM " + formats.table +
           " ORDER BY format DESC LIMIT 1";
}

StoredFormat format_in(const auto &row) {
    return {row.number("format"), row.number("needs"), row.bytes("motet_version")};
}

StoredFormat sqlite_format(SqliteFile &file, const Formats &formats) {
    SqliteFile::Rows row = file.query(file.keep(query_of_format(formats)));
    return row.next() ? format_in(row) : StoredFormat();
}

// Returns an expression. The revision is the comment of the table of formats, so it needs no column, and every login
// can read it. Revision 0 has no comment.
std::string postgres_revision(const Formats &formats) {
    return "coalesce(substring(obj_description('" + formats.table +
           "'::regclass, 'pg_class') FROM '^routines ([0-9]{1,9})$')::bigint, 0)";
}

// Returns the place after the semicolon that ends the first statement of a script, or the end of the script.
size_t end_of_statement(std::string_view script) {
    for (size_t at = 0; at < script.size(); ++at) {
        const std::string_view rest = script.substr(at);
        if (rest.starts_with(';')) {
            return at + 1;
        }
        const std::string_view closer = rest.starts_with("$$")   ? "$$"
                                        : rest.starts_with('\'') ? "'"
                                        : rest.starts_with("--") ? "\n"
                                                                 : "";
        if (!closer.empty()) {
            at = std::min(script.find(closer, at + closer.size()), script.size()) + closer.size() - 1;
        }
    }
    return script.size();
}

// Returns CREATE OR REPLACE for each routine of a script. Unlike DROP, that keeps the rights which operators have
// granted on it, and the triggers and indexes that use it.
std::string replacements_of(std::string_view script) {
    constexpr std::string_view kCreate = "CREATE ";
    std::string replacements;
    while (!script.empty()) {
        const bool is_gap = script.starts_with("--") || script.starts_with(' ') || script.starts_with('\n');
        const size_t size = !is_gap                   ? end_of_statement(script)
                            : script.starts_with('-') ? std::min(script.find('\n'), script.size())
                                                      : 1;
        if (script.starts_with("CREATE FUNCTION ") || script.starts_with("CREATE PROCEDURE ")) {
            replacements.append("CREATE OR REPLACE ").append(script.substr(0, size).substr(kCreate.size())) += '\n';
        }
        script.remove_prefix(size);
    }
    return replacements;
}

std::string postgres_replacement(const Formats &formats) {
    return replacements_of(formats.routines) + "COMMENT ON TABLE " + formats.table + " IS 'routines " +
           std::to_string(formats.revision) + "';\n";
}

// Returns a block of PL/pgSQL. Its condition for the routines is that of is_outdated(). is_new: the tables have no rows
// that code would have to convert.
std::string postgres_migrations(const Formats &formats, bool is_new) {
    std::string sql =
        "DECLARE stored_format bigint := (SELECT coalesce(max(format), 0) FROM " + formats.table + ");\nBEGIN\n";
    for (int64_t number = formats.first; number <= formats.latest(); ++number) {
        const bool needs_code = !is_new && number > formats.first && migration_to(formats, number).on_postgres;
        sql += "IF stored_format < " + std::to_string(number) + " THEN " +
               (needs_code ? "RAISE 'the migration of " + formats.subject + " to format " + std::to_string(number) +
                                 " runs code, which a script cannot; run `motet migrate` without --print'"
                           : "EXECUTE $step$" + migration_script(formats, number) + "$step$") +
               "; END IF;\n";
    }
    if (formats.revision > 0 || !formats.migrations.empty()) {
        sql += "IF (stored_format, " + postgres_revision(formats) + ") < (" + std::to_string(formats.latest()) + ", " +
               std::to_string(formats.revision) + ") THEN EXECUTE $routines$\n" + postgres_replacement(formats) +
               "$routines$; END IF;\n";
    }
    return sql + "END;\n";
}

std::string postgres_begin_upgrade(const Formats &formats) {
    return kPgBeforeMigrations + ("LOCK " + formats.lock) + " IN EXCLUSIVE MODE; SET LOCAL lock_timeout = '200ms';\n" +
           "DO $$ BEGIN IF (SELECT max(format) FROM " + formats.table + ") < " +
           std::to_string(oldest_compatible(formats)) + " THEN\nIF " + formats.is_in_use + " THEN RAISE '" +
           kOlderNodesRun + "' USING ERRCODE = 'MT002'; END IF;\nEND IF; END $$;\n";
}

Status read_postgres_format(PostgresConnection &connection, const Formats &formats, StoredFormat &stored) {
    const std::string query = query_of_format(formats, ", " + postgres_revision(formats) + " AS revision");
    return connection.run(query.c_str(), {}, [&](const PgRow &row) {
        stored = format_in(row);
        stored.revision = row.number("revision");
    });
}

// Does the same as the script of postgres_upgrade(), with a request for each step.
Status upgrade_with_code(PostgresConnection &connection, const Formats &formats) {
    StoredFormat stored;
    Status status = connection.run_script(postgres_begin_upgrade(formats));
    if (status.ok()) {
        status = read_postgres_format(connection, formats, stored);
    }
    for (int64_t number = stored.number + 1; status.ok() && number <= formats.latest(); ++number) {
        status = connection.run_script(migration_script(formats, number));
        if (const auto &code = migration_to(formats, number).on_postgres; code && status.ok()) {
            status = code(connection);
        }
    }
    if (status.ok()) {
        status = connection.run_script((is_outdated(formats, stored) ? postgres_replacement(formats) : "") + "COMMIT;");
    }
    if (!status.ok()) {
        connection.close();  // which rolls back
    }
    return status;
}

}  // namespace

void apply_migrations(SqliteFile &file, const Formats &formats) {
    const int64_t stored = sqlite_format(file, formats).number;
    const bool is_new = stored == 0;
    if (!is_new && stored < oldest_compatible(formats) && file.number(file.keep("SELECT " + formats.is_in_use)) != 0) {
        file.fail({Code::REFUSAL, kOlderNodesRun});
    }
    for (int64_t number = std::max(formats.first, stored + 1); number <= formats.latest(); ++number) {
        file.run_script(migration_script(formats, number).c_str());
        if (!is_new && file.is_ok() && migration_to(formats, number).on_sqlite) {
            file.fail(migration_to(formats, number).on_sqlite(file));
        }
    }
}

// There is no table to lock yet, so it takes an advisory lock.
std::string postgres_one_creator() {
    return R"(
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL synchronous_commit = on;
DO $$ BEGIN PERFORM pg_advisory_xact_lock(x'4d6f746574'::bigint); END $$;
)";
}

// An administrator can have created the schema, for a user that may not.
std::string postgres_creation(const std::string &table, const std::string &contents, const Formats &formats) {
    const std::string refusal = "EXCEPTION WHEN insufficient_privilege THEN RAISE 'the table motet." + table +
                                " is missing, and the login % cannot create it (%); run `motet migrate` with the login "
                                "that owns the schema motet', current_user, SQLERRM;\n";
    return postgres_one_creator() + R"(DO $creation$
BEGIN
IF EXISTS (SELECT FROM pg_tables WHERE schemaname = 'motet' AND tablename = ')" +
           table + R"(') THEN
    RETURN;
ELSIF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'motet') THEN
    CREATE SCHEMA motet;
END IF;
EXECUTE $contents$)" +
           contents + "$contents$;\n" + postgres_migrations(formats, true) + refusal + "END $creation$;\n";
}

std::string postgres_upgrade(const Formats &formats) {
    return postgres_begin_upgrade(formats) + "DO $migration$\n" + postgres_migrations(formats, false) +
           "$migration$;\nCOMMIT;\n";
}

// Only a node that has used the tables can know that they were dropped. It leaves an empty schema as a mark for the
// nodes that start later, which would take the database for a new one. The mark does not hinder pg_restore. A user who
// may not create it could not create the schema of the tables either.
Status create_if_missing(PostgresConnection &connection, const std::string &table, const std::string &script,
                         bool has_existed) {
    bool exists = false, is_marked = false;
    Status status =
        connection.run("SELECT EXISTS (SELECT FROM pg_tables WHERE schemaname = 'motet' AND tablename = $1) "
                       "AS has_table, EXISTS (SELECT FROM pg_namespace WHERE nspname = 'motet_erased') AS is_marked",
                       {table}, [&](const PgRow &row) {
                           exists = row.flag("has_table");
                           is_marked = row.flag("is_marked");
                       });
    if (status.ok() && (exists ? is_marked : has_existed && !is_marked)) {
        status = connection.run_script(std::string("DO $$ BEGIN ") + (exists ? "DROP" : "CREATE") +
                                       " SCHEMA motet_erased; EXCEPTION WHEN OTHERS THEN END $$");
    }
    if (!status.ok() || exists) {
        return status;
    }
    if (has_existed || is_marked) {
        return {Code::IO,
                store_is_erased().message() +
                    ". To begin with an empty store instead, stop all nodes and run DROP SCHEMA motet_erased"};
    }
    return script.empty() ? store_is_empty() : connection.run_script(script + "COMMIT;");
}

Status migrate(SqliteFile &file, const Formats &formats, Opener opener) {
    const auto read = [&](StoredFormat &stored) {
        stored = sqlite_format(file, formats);
        return file.finish();
    };
    Status status = migrate_with(formats, opener, read, [&](int64_t) {
        file.begin_write();
        apply_migrations(file, formats);
        return file.finish();
    });
    if (!status.ok()) {
        file.fail(status);  // so that no statement runs on tables that were refused
    }
    return status;
}

Status migrate(PostgresConnection &connection, const Formats &formats, Opener opener) {
    const auto read = [&](StoredFormat &stored) { return read_postgres_format(connection, formats, stored); };
    return migrate_with(formats, opener, read, [&](int64_t from) {
        const bool has_code = std::any_of(formats.migrations.begin() + (from - formats.first), formats.migrations.end(),
                                          [](const Migration &each) { return each.on_postgres != nullptr; });
        return has_code ? upgrade_with_code(connection, formats) : connection.run_script(postgres_upgrade(formats));
    });
}

}  // namespace motet::store
