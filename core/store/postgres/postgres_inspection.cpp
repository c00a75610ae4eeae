#include "core/store/postgres/postgres_inspection.h"

#include "core/base/text.h"
#include "core/store/columns.h"
#include "core/store/postgres/sql.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

Holder pg_holder(const PgRow &row) {
    const std::string_view kind = row.view("kind");
    const std::string name = printable(row.view("name"));
    std::vector<std::string> details;
    for (const auto &[label, column] :
         {std::pair<const char *, const char *>("user ", "login"), {"application ", "application"}, {"", "state"}}) {
        if (!row.view(column).empty()) {
            details.push_back(label + printable(row.view(column)));
        }
    }
    const std::string more = details.empty() ? "" : " (" + joined(details) + ")";
    if (kind == "prepared") {
        return {"the prepared transaction '" + name + "'" + more, "end it with COMMIT PREPARED or ROLLBACK PREPARED",
                row.number("age")};
    }
    if (kind == "slot") {
        return {"the replication slot " + name + more,
                "let its consumer catch up, or drop it with SELECT pg_drop_replication_slot('" + name + "')"};
    }
    if (kind == "standby") {
        return {"a commit that waits for the synchronous standby", "bring back the standby"};
    }
    return {"session " + name + more, "end it with SELECT pg_terminate_backend(" + name + ")", row.number("age")};
}

}  // namespace

Status pg_inspect(PostgresConnection &connection, std::span<const std::string> paths, Millis now, Inspection &found) {
    std::vector<const char *> readable;
    Status status = connection.run(postgres_sql::system_and_rights, {}, [&](const PgRow &row) {
        found.system = row.bytes("system");
        for (const auto &[sql, column] :
             {std::pair<const char *, const char *>(postgres_sql::oldest_session, "sees_sessions"),
              {postgres_sql::oldest_prepared, "sees_prepared"},
              {postgres_sql::oldest_slot, "sees_slots"}}) {
            if (row.flag(column)) {
                readable.push_back(sql);
            }
        }
    });
    // Sessions repeat the number of a prepared transaction as their xmin, so the later one wins a tie. The numbers
    // come from different moments, which is why it compares the transactions too.
    std::string oldest;
    const auto on_holder = [&](const PgRow &row) {
        if (!found.snapshot || row.view("xid") == oldest || row.number("changes") > found.snapshot->changes) {
            oldest = row.bytes("xid");
            found.snapshot = {pg_holder(row), row.bytes("name") + " " + oldest, row.number("changes"),
                              "vacuum cannot clean up after the last " + std::to_string(row.number("changes")) +
                                  " transactions"};
        }
    };
    for (size_t i = 0; status.ok() && i < readable.size(); ++i) {
        status = connection.run(readable[i], {}, on_holder);
    }
    if (status.ok()) {
        status = connection.run(postgres_sql::faulty_tables, {}, [&](const PgRow &row) {
            found.faulty_tables[row.bytes("name")] = printable(row.view("fault"));
        });
    }
    if (status.ok()) {
        status = connection.run(postgres_sql::invalid_indexes, {}, [&](const PgRow &row) {
            found.invalid_indexes.emplace(row.bytes("table_name"), printable(row.view("index_name")));
        });
    }
    if (status.ok()) {
        status = connection.run(postgres_sql::inspect_inbox, {InboxRows::kMaxClasses, DueOfPath::kMaxCounted},
                                [&](const PgRow &row) { found.inbox.push_back(inbox_rows_in(row)); });
    }
    if (!status.ok() || paths.empty()) {
        return status;
    }
    PgArray wanted(PgType::text);
    for (const std::string &path : paths) {
        wanted.add(path);
    }
    return connection.run(
        postgres_sql::due_of_paths, {wanted, last_due(now), DueOfPath::kMaxCounted, DueOfPath::kMaxQueues},
        [&](const PgRow &row) { found.paths.push_back({row.number("count"), row.number("since"), row.bytes("key")}); });
}

Status pg_find_blockers(PostgresConnection &connection, std::vector<Holder> &found) {
    Status status = connection.open();
    if (status.ok()) {
        status = connection.run(postgres_sql::blockers, {}, [&](const PgRow &row) { found.push_back(pg_holder(row)); });
    }
    connection.close();
    return status;
}

}  // namespace motet::store
