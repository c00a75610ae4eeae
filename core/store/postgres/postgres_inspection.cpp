#include "core/store/postgres/postgres_inspection.h"

#include "core/base/text.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

// motet.paths() finds the paths that have claims. The search for the others looks only between those, because the index
// of a path in use begins with many deleted rows. Each path begins with a slash.
constexpr const char *kPgListPaths = R"(
    SELECT * FROM (WITH RECURSIVE claimed(path) AS (SELECT $1::text COLLATE "C"
            UNION ALL SELECT (SELECT min(path) FROM motet.claims WHERE path > c.path) FROM claimed c WHERE path < '0'),
        unclaimed(path, next, is_found) AS (
            SELECT path, lead(path, 1, '0') OVER (ORDER BY path), false FROM claimed WHERE path < '0'
            UNION ALL SELECT (SELECT min(path) FROM motet.messages WHERE path > u.path AND path < u.next), next, true
                FROM unclaimed u WHERE path IS NOT NULL)
        SELECT path, '' AS host FROM unclaimed WHERE is_found AND path IS NOT NULL
        UNION ALL SELECT * FROM motet.paths($1, $2::bigint <> 0, $3)) found
    ORDER BY path LIMIT $3)";

// It jumps from one partition or backlog to the next, and so never passes over the reminders that are not due.
constexpr const char *kPgDueOfPaths = R"(
    SELECT oldest.* FROM unnest($1::text[]) WITH ORDINALITY wanted(its_path, place) LEFT JOIN LATERAL (
        WITH RECURSIVE queues(part, backlog) AS (SELECT -1, 0::bigint
            UNION ALL SELECT next.* FROM queues q, LATERAL (SELECT part, backlog FROM motet.messages
                WHERE path = its_path AND (part, backlog) > (q.part, q.backlog) ORDER BY part, backlog LIMIT 1) next)
        SELECT count(*) OVER (), since, key FROM (
            SELECT m.* FROM (SELECT * FROM queues LIMIT $4) q, LATERAL (
                SELECT CASE WHEN due > 1 THEN due ELSE stored END AS since, key FROM motet.messages
                WHERE (path, part, backlog) = (its_path, q.part, q.backlog) AND due <= $2 ORDER BY due, id LIMIT $3) m
            LIMIT $3) counted
        ORDER BY since LIMIT 1) oldest ON true
    ORDER BY place)";

// An administrator can revoke the views below, and an error would cost the node its connection.
constexpr const char *kPgSystemAndRights = R"(
    SELECT system,
        (has_table_privilege('pg_stat_activity', 'SELECT') AND has_table_privilege('pg_stat_progress_vacuum', 'SELECT')
            AND has_function_privilege('pg_stat_get_activity(int)', 'EXECUTE')
            AND has_function_privilege('pg_stat_get_progress_info(text)', 'EXECUTE'))::int,
        (has_table_privilege('pg_prepared_xacts', 'SELECT')
            AND has_function_privilege('pg_prepared_xact()', 'EXECUTE'))::int,
        (has_table_privilege('pg_replication_slots', 'SELECT')
            AND has_function_privilege('pg_get_replication_slots()', 'EXECUTE'))::int
    FROM motet.store)";

// These three return the columns of pg_holder(), then the oldest transaction that the holder needs, and how many have
// begun since. Of the sessions of other users, a plain login sees these and the names, but neither state nor times.
//
// A transaction that has written holds back the snapshots of all databases, which then have its number as their xmin.
// So it comes before them. Vacuum ignores the snapshots of other databases, and those of other vacuums.
constexpr const char *kPgOldestSession = R"(
    SELECT 'session', pid::text, usename::text, application_name, state,
        (extract(epoch FROM now() - xact_start) * 1000)::bigint, held::text, age(held)::bigint
    FROM pg_stat_activity, LATERAL (VALUES (backend_xid, 0),
        (CASE WHEN datname IS NULL OR datname = current_database() THEN backend_xmin END, 1)) own(held, place)
    WHERE held IS NOT NULL AND pid <> pg_backend_pid() AND usename IS NOT NULL
        AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
    ORDER BY age(held) DESC, place, xact_start, pid LIMIT 1)";
constexpr const char *kPgOldestPrepared = R"(
    SELECT 'prepared', gid, owner::text, '', '', (extract(epoch FROM now() - prepared) * 1000)::bigint,
        transaction::text, age(transaction)::bigint
    FROM pg_prepared_xacts ORDER BY age(transaction) DESC LIMIT 1)";
constexpr const char *kPgOldestSlot = R"(
    SELECT 'slot', slot_name::text, '', '', CASE WHEN active THEN 'active' ELSE 'inactive' END, 0::bigint, held::text,
        age(held)::bigint
    FROM pg_replication_slots, LATERAL (VALUES (xmin), (CASE WHEN NOT active THEN catalog_xmin END)) own(held)
    WHERE held IS NOT NULL ORDER BY age(held) DESC LIMIT 1)";

// A pooler hides which session the writer has. So this begins with all that have its user and application, and follows
// their locks to the sessions that wait for none. Those come first. The number 0 stands for a prepared transaction.
// The writer does not wait for a public table. So if no session waits, it begins with those that lock such a table.
constexpr const char *kPgBlockers = R"(
    SELECT kind, name, login, application, state, (extract(epoch FROM now() - began) * 1000)::bigint FROM (
        WITH RECURSIVE own AS (SELECT * FROM pg_stat_activity WHERE datname = current_database()
                AND usename = session_user AND application_name = current_setting('application_name')),
            waiting AS (SELECT pid FROM own WHERE pid IN (SELECT pid FROM pg_locks WHERE NOT granted)),
            chain(pid) AS (SELECT pid FROM waiting
                UNION SELECT coalesce(pid, 0) FROM pg_locks JOIN pg_class c ON c.oid = relation
                    WHERE database = (SELECT oid FROM pg_database WHERE datname = current_database())
                        AND relnamespace = to_regnamespace('motet') AND starts_with(relname, 'rows_')
                        AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
                        AND NOT EXISTS (SELECT FROM waiting)
                UNION SELECT blocker FROM chain, unnest(pg_blocking_pids(pid)) blocker)
        SELECT CASE wait_event WHEN 'SyncRep' THEN 'standby' ELSE 'session' END AS kind, pid::text AS name,
            usename::text AS login, application_name AS application, state, xact_start AS began,
            cardinality(pg_blocking_pids(pid)) > 0 AS waits
        FROM pg_stat_activity WHERE pid IN (SELECT pid FROM chain EXCEPT SELECT pid FROM waiting
            UNION SELECT pid FROM own WHERE wait_event = 'SyncRep' AND query_start < now() - interval '2 s')
        UNION ALL SELECT 'prepared', gid, owner::text, '', '', prepared, false FROM pg_prepared_xacts
            WHERE database = current_database() AND 0 IN (SELECT pid FROM chain)) holders
    ORDER BY waits, began, name LIMIT 3)";

Holder pg_holder(const PgRow &row) {
    const std::string_view kind = row.view(0);
    const std::string name = printable(row.view(1));
    std::vector<std::string> details;
    for (const auto &[label, column] : {std::pair("user ", 2u), {"application ", 3u}, {"", 4u}}) {
        if (!row.view(column).empty()) {
            details.push_back(label + printable(row.view(column)));
        }
    }
    const std::string more = details.empty() ? "" : " (" + joined(details) + ")";
    if (kind == "prepared") {
        return {"the prepared transaction '" + name + "'" + more, "end it with COMMIT PREPARED or ROLLBACK PREPARED",
                row.number(5)};
    }
    if (kind == "slot") {
        return {"the replication slot " + name + more,
                "let its consumer catch up, or drop it with SELECT pg_drop_replication_slot('" + name + "')"};
    }
    if (kind == "standby") {
        return {"a commit that waits for the synchronous standby", "bring back the standby"};
    }
    return {"session " + name + more, "end it with SELECT pg_terminate_backend(" + name + ")", row.number(5)};
}

}  // namespace

Status pg_list_paths(PostgresConnection &connection, const PathQuery &query, std::vector<StoredPath> &page) {
    return connection.run(kPgListPaths, {query.after, pg_bigint(query.only_unhosted), pg_bigint(query.most)},
                          [&](const PgRow &row) {
                              page.push_back({row.bytes(0), row.bytes(1)});
                          });
}

Status pg_inspect(PostgresConnection &connection, std::span<const std::string> paths, Millis now, Inspection &found) {
    std::vector<const char *> readable;
    Status status = connection.run(kPgSystemAndRights, {}, [&](const PgRow &row) {
        found.system = row.bytes(0);
        for (const auto &[sql, column] :
             {std::pair(kPgOldestSession, 1u), {kPgOldestPrepared, 2u}, {kPgOldestSlot, 3u}}) {
            if (row.number(column) != 0) {
                readable.push_back(sql);
            }
        }
    });
    // Sessions repeat the number of a prepared transaction as their xmin, so the later one wins a tie. The numbers
    // come from different moments, which is why it compares the transactions too.
    std::string oldest;
    const auto on_holder = [&](const PgRow &row) {
        if (!found.snapshot || row.view(6) == oldest || row.number(7) > found.snapshot->changes) {
            oldest = row.bytes(6);
            found.snapshot = {pg_holder(row), row.bytes(1) + " " + oldest, row.number(7),
                              "vacuum cannot clean up after the last " + std::to_string(row.number(7)) +
                                  " transactions"};
        }
    };
    for (size_t i = 0; status.ok() && i < readable.size(); ++i) {
        status = connection.run(readable[i], {}, on_holder);
    }
    if (!status.ok() || paths.empty()) {
        return status;
    }
    PgArray wanted(PgType::text);
    for (const std::string &path : paths) {
        wanted.add(path);
    }
    return connection.run(
        kPgDueOfPaths,
        {wanted, pg_bigint(last_due(now)), pg_bigint(DueOfPath::kMaxCounted), pg_bigint(DueOfPath::kMaxQueues)},
        [&](const PgRow &row) {
            found.paths.push_back({row.number(0), row.number(1), row.bytes(2)});
        });
}

Status pg_find_blockers(PostgresConnection &connection, std::vector<Holder> &found) {
    Status status = connection.open();
    if (status.ok()) {
        status = connection.run(kPgBlockers, {}, [&](const PgRow &row) { found.push_back(pg_holder(row)); });
    }
    connection.close();
    return status;
}

}  // namespace motet::store
