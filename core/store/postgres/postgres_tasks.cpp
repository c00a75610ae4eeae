#include "core/store/postgres/postgres_tasks.h"

#include <set>
#include <tuple>

#include "core/base/hash.h"
#include "core/store/postgres/postgres_schema.h"

namespace motet::store {

namespace {

// A task that waits has an empty node. One that is canceled while it runs has no label and an empty kind.
constexpr const char *kPgTaskTables = R"(
CREATE TABLE motet.tasks (serial bigint PRIMARY KEY, node text COLLATE "C", kind text COLLATE "C", due bigint,
    run bigint, runs int, attempts int, crashes int, is_alone bool, started bigint, resumes bigint, error bytea,
    path text COLLATE "C", key bytea, count int, name bytea, type bytea, trace bytea, terms bytea, data bytea,
    hash bigint, label bytea) WITH (vacuum_truncate = off, autovacuum_vacuum_scale_factor = 0.02);
CREATE INDEX due_tasks ON motet.tasks (node, kind, due, serial);
CREATE UNIQUE INDEX named_tasks ON motet.tasks (label) WHERE label IS NOT NULL;
CREATE TABLE motet.task_hosts (node text COLLATE "C", kind text COLLATE "C", expires timestamptz, is_failing bool,
    PRIMARY KEY (node, kind)) WITH (fillfactor = 50, vacuum_truncate = off);

CREATE TYPE motet.task_change AS (path text, key bytea, name bytea, hash bigint, count int, kind text, serial bigint,
    started bigint, due bigint, type bytea, trace bytea, terms bytea, data bytea);
CREATE TYPE motet.task_origin AS (path text, key bytea, name bytea, origin bytea);
CREATE TYPE motet.task_end AS (serial bigint, run bigint, next text, due bigint, attempts int, crashes int, error bytea,
    type bytea, data bytea, origin bytea);
CREATE TYPE motet.ended_task AS (place tid, path text, key bytea, count int, name bytea, trace bytea, hash bigint,
    label bytea, type bytea, data bytea, origin bytea);
CREATE TYPE motet.task_offer AS (kind text, room int, takes_failed int, is_failing int);
CREATE TYPE motet.task_run AS (serial bigint, run bigint);
CREATE TYPE motet.task_host AS (node text, kind text, lasts bool, is_failing bool);
)";

// A commit and an exchange can both change several tasks. So each first locks those for which it might have to wait, in
// the order of their serials. Both do that before they touch a message.
constexpr const char *kPgTaskChanges = R"(
CREATE FUNCTION motet.lock_tasks(serials bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM motet.tasks WHERE serial = ANY (serials) ORDER BY serial FOR UPDATE;
END $$;

-- Without a name, all tasks of the actor.
CREATE FUNCTION motet.tasks_named(its_path text, its_key bytea, its_name bytea) RETURNS SETOF bigint
LANGUAGE plpgsql AS $$
DECLARE
    lowest bytea := motet.label_of(its_path, its_key, its_name);
    highest bytea := lowest;
BEGIN
    IF its_name = '' THEN
        lowest := substr(lowest, 1, 32);
        highest := lowest || decode(repeat('ff', 32), 'hex');
    END IF;
    RETURN QUERY SELECT serial FROM motet.tasks WHERE label BETWEEN lowest AND highest;
END $$;

CREATE FUNCTION motet.cancel_tasks(serials bigint[]) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    PERFORM motet.lock_tasks(serials);
    DELETE FROM motet.tasks WHERE serial = ANY (serials) AND length(node) = 0;
    UPDATE motet.tasks SET label = NULL, kind = '', data = '' WHERE serial = ANY (serials);
    RETURN cardinality(serials);
END $$;

-- No change of a batch is about a task that the same batch adds; see PgTaskChanges.
CREATE FUNCTION motet.change_tasks(changes motet.task_change[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    labels bytea[] := ARRAY(SELECT motet.label_of(path, key, name) FROM unnest(changes));
    ended bigint[] := ARRAY(SELECT serial FROM motet.tasks WHERE label = ANY (labels))
        || ARRAY(SELECT motet.tasks_named(path, key, '') FROM unnest(changes) WHERE name = '');
BEGIN
    IF cardinality(ended) > 0 THEN
        PERFORM motet.cancel_tasks(ended);
    END IF;
    INSERT INTO motet.tasks SELECT serial, '', kind, due, 0, 0, 0, 0, false, started, NULL, '', path, key, count, name,
        type, trace, terms, data, hash, labels[ordinality] FROM unnest(changes) WITH ORDINALITY WHERE kind <> '';
END $$;

CREATE FUNCTION motet.set_origins(origins motet.task_origin[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    o motet.task_origin;
BEGIN
    FOREACH o IN ARRAY origins LOOP
        UPDATE motet.messages SET origin = o.origin WHERE label = motet.label_of(o.path, o.key, o.name);
    END LOOP;
END $$;

-- Only the owner of a partition writes its backlogs. A timeout that is in one has been due, and so stays the outcome.
CREATE FUNCTION motet.end_tasks(ends motet.task_end[], now bigint, its_nonce bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    w motet.task_end;
    ended motet.ended_task[];
BEGIN
    FOR w IN SELECT * FROM unnest(ends) WHERE next = 'waits' LOOP
        UPDATE motet.tasks SET node = '', run = 0, is_alone = false, due = coalesce(nullif(w.due, 0), due),
            attempts = attempts + w.attempts, crashes = crashes + w.crashes,
            error = coalesce(nullif(w.error, ''), error) WHERE serial = w.serial AND run = w.run AND kind <> '';
    END LOOP;
    ended := ARRAY(SELECT (SELECT (ctid, path, key, count, name, trace, hash, label, e.type, e.data, e.origin)
            ::motet.ended_task FROM motet.tasks WHERE serial = e.serial AND (e.next = 'succeeds' OR run = e.run)
            AND kind <> '') FROM unnest(ends) e WHERE e.next <> 'waits');
    DELETE FROM motet.tasks WHERE ctid = ANY (ARRAY(SELECT place FROM unnest(ended)));
    DELETE FROM motet.messages WHERE label = ANY (ARRAY(SELECT label FROM unnest(ended))) AND backlog + 0 = 0;
    WITH paths AS MATERIALIZED (SELECT path, motet.count_of(path) AS parts FROM unnest(ended) GROUP BY path)
    INSERT INTO motet.messages (path, part, due, key, count, name, type, data, trace, hash, label, nonce, stored, size,
            origin)
        SELECT path, motet.part_of(hash, coalesce(parts, count)), {post}, key, coalesce(parts, count), name, type, data,
            trace, hash, label, its_nonce, now, {row size} + length(data), origin
        FROM unnest(ended) WITH ORDINALITY JOIN paths USING (path) WHERE type <> '' ORDER BY ordinality
        ON CONFLICT (label) WHERE label IS NOT NULL DO NOTHING;
END $$;
)";

constexpr const char *kPgTaskExchange = R"(
CREATE FUNCTION motet.requeue(its_node text, reason bytea) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM motet.task_hosts WHERE node = its_node FOR UPDATE SKIP LOCKED;
    IF FOUND AND NOT EXISTS (SELECT FROM motet.task_hosts WHERE node = its_node AND expires > now()) THEN
        DELETE FROM motet.task_hosts WHERE node = its_node;
        DELETE FROM motet.tasks WHERE node = its_node AND kind = '';
        UPDATE motet.tasks SET node = '', run = 0, crashes = crashes + 1, attempts = attempts + is_alone::int,
            is_alone = false, error = reason WHERE node = its_node;
    END IF;
END $$;

-- The flags are leaves, renews, lists_own and lists_hosts, from the lowest bit. suspects: a TaskExchange::Suspects.
CREATE PROCEDURE motet.exchange_tasks(its_node text, now bigint, its_nonce bigint, lasts bigint, ends motet.task_end[],
    offers motet.task_offer[], lost text[], reason bytea, flags bigint, suspects bigint, bytes bigint,
    OUT canceled motet.task_run[], OUT taken motet.tasks[], OUT next_due bigint, OUT own motet.task_run[],
    OUT hosts motet.task_host[]) LANGUAGE plpgsql AS $$
DECLARE
    o motet.task_offer;
    t motet.tasks;
    serials bigint[];
    whole text[] := lost || CASE WHEN flags & 1 <> 0 OR suspects = 2 THEN ARRAY[its_node] END;
    takes_suspect bool := suspects > 0;
{begin}
    IF cardinality(ends) > 0 AND motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    {lock shared}
    IF cardinality(ends) + cardinality(whole) > 0 THEN
        PERFORM motet.lock_tasks(ARRAY(SELECT serial FROM unnest(ends))
            || ARRAY(SELECT serial FROM motet.tasks WHERE node = ANY (whole)));
        PERFORM motet.end_tasks(ends, now, its_nonce);
    END IF;
    WITH gone AS (DELETE FROM motet.tasks WHERE node = its_node AND kind = '' RETURNING serial, run)
        SELECT array_agg((serial, run)::motet.task_run) INTO canceled FROM gone;
    IF flags & 1 <> 0 THEN
        UPDATE motet.tasks SET node = '', run = 0, is_alone = false WHERE node = its_node;
    ELSIF suspects = 2 THEN
        UPDATE motet.tasks SET is_alone = false WHERE node = its_node AND is_alone;
    END IF;
    IF flags & 2 <> 0 THEN
        DELETE FROM motet.task_hosts WHERE node = its_node AND kind <> ALL (ARRAY(SELECT kind FROM unnest(offers)));
    END IF;
    PERFORM motet.requeue(node, reason) FROM unnest(lost) node;
    FOREACH o IN ARRAY offers LOOP
        serials := '{}';
        FOR t IN SELECT * FROM motet.tasks WHERE node = '' AND kind = o.kind AND due <= now
                AND (o.takes_failed <> 0 OR error = '') AND (takes_suspect OR crashes < {suspect})
                ORDER BY due, serial LIMIT o.room FOR UPDATE SKIP LOCKED LOOP
            EXIT WHEN bytes <= 0;
            IF t.crashes >= {suspect} THEN
                CONTINUE WHEN NOT takes_suspect;
                takes_suspect := suspects = 2;
            END IF;
            serials := serials || t.serial;
            taken := taken || t;
            bytes := bytes - length(t.data);
        END LOOP;
        IF cardinality(serials) > 0 THEN
            UPDATE motet.tasks SET node = its_node, run = its_nonce, runs = runs + 1,
                is_alone = suspects = 1 AND crashes >= {suspect} WHERE serial = ANY (serials);
            PERFORM FROM motet.task_hosts WHERE (node, kind) = (its_node, o.kind) FOR KEY SHARE;
        END IF;
        IF flags & 2 <> 0 OR (cardinality(serials) > 0 AND NOT FOUND) THEN
            INSERT INTO motet.task_hosts VALUES (its_node, o.kind, now() + lasts * interval '1 ms', o.is_failing <> 0)
                ON CONFLICT (node, kind) DO UPDATE SET expires = excluded.expires, is_failing = excluded.is_failing;
        END IF;
        IF cardinality(serials) < o.room THEN
            next_due := least(next_due, (SELECT due FROM motet.tasks WHERE node = '' AND kind = o.kind AND due > now
                ORDER BY due LIMIT 1));
        END IF;
    END LOOP;
    IF flags & 4 <> 0 THEN
        own := ARRAY(SELECT (serial, run)::motet.task_run FROM motet.tasks WHERE node = its_node);
    END IF;
    IF flags & 8 <> 0 THEN
        hosts := ARRAY(SELECT (node, kind, expires > now(), is_failing)::motet.task_host FROM motet.task_hosts
            ORDER BY node, kind);
    END IF;
    COMMIT;
END $$;

CREATE FUNCTION motet.survey_tasks(now bigint) RETURNS TABLE (its_kind text, waiting bigint, running bigint,
    since bigint, failing bigint, failing_since bigint, has_host bool, cost bigint)
{read settings} AS $$
BEGIN
    RETURN QUERY SELECT t.kind::text COLLATE "default", count(*) FILTER (WHERE node = '' AND due <= now),
            count(*) FILTER (WHERE node <> ''), min(due) FILTER (WHERE node = '' AND due <= now),
            count(*) FILTER (WHERE error <> ''), min(started) FILTER (WHERE error <> ''),
            EXISTS (SELECT FROM motet.task_hosts h WHERE h.kind = t.kind AND expires > now()), count(*)
        FROM motet.tasks t WHERE node >= '' AND t.kind <> '' GROUP BY t.kind ORDER BY t.kind;
END $$;
)";

constexpr const char *kPgMoveTasks = R"(DELETE FROM motet.tasks t WHERE path = source
            AND (SELECT true FROM motet.states WHERE (path, key) = (source, motet.short(t.key))) IS NULL
            AND (SELECT true FROM motet.tasks WHERE label = motet.label_of(target, t.key, t.name));
        UPDATE motet.tasks t SET path = target, count = parts, label = motet.label_of(target, key, name)
            WHERE path = source AND label IS NOT NULL
            AND (SELECT true FROM motet.states WHERE (path, key) = (source, motet.short(t.key))) IS NULL;
        )";

constexpr const char *kPgPauseTasks = R"(DELETE FROM motet.task_hosts;
        DELETE FROM motet.tasks WHERE kind = '';
        WITH own AS (UPDATE motet.tasks SET node = '', run = 0, is_alone = false, resumes = due, due = {parked}
            WHERE due <> {parked} RETURNING 1) SELECT paused + count(*) INTO paused FROM own;
        )";

constexpr const char *kPgResumeTasks = R"(WITH own AS (UPDATE motet.tasks SET due = resumes, resumes = NULL
                WHERE resumes IS NOT NULL AND its_id IS NULL AND its_path IN ('', path)
                AND (its_key IS NULL OR key = its_key) RETURNING 1)
            SELECT changed + count(*) INTO changed FROM own;
        )";

Task pg_task(const PgRow &row) {
    return {.path = row.bytes(12),
            .key = row.bytes(13),
            .count = row.small(14),
            .name = row.bytes(15),
            .kind = row.bytes(2),
            .serial = row.number(0),
            .started = row.number(9),
            .due = row.number(3),
            .type = row.bytes(16),
            .data = row.bytes(19),
            .trace = row.bytes(17),
            .terms = row.bytes(18),
            .runs = row.small(5) + 1,
            .attempts = row.small(6),
            .crashes = row.small(7),
            .error = row.bytes(11)};
}

}  // namespace

// An exchange can delete a timeout at any moment, so record() must not rely on the row that it has just found.
std::string pg_tasks_migration(std::string_view earlier) {
    const std::string cancel =
        "changed := changed + motet.cancel_tasks(ARRAY(SELECT motet.tasks_named(its_path, its_key, '')));\n    ";
    return std::string(kPgTaskTables) + kPgTaskChanges + kPgTaskExchange +
           pg_amend(earlier, "commit_rows",
                    {{"rows(held motet.claims[]", "tasks_and_"},
                     {"INOUT purged", "task_changes motet.task_change[], origins motet.task_origin[], "},
                     {"IF cardinality(handled) > 0 THEN", "PERFORM motet.change_tasks(task_changes);\n    "},
                     {"IF cardinality(posts) > 0 THEN", "PERFORM motet.set_origins(origins);\n    "}}) +
           pg_amend(earlier, "record", {{"IF next_backlog > m.backlog THEN", "CONTINUE WHEN NOT FOUND;\n        "}}) +
           pg_amend(earlier, "delete_state", {{"UPDATE motet.claims", cancel}}) +
           pg_amend(earlier, "move_path", {{"DELETE FROM motet.messages m", kPgMoveTasks}}) +
           pg_amend(earlier, "fork", {{"UPDATE motet.claims", kPgPauseTasks}}) +
           pg_amend(earlier, "retry_or_discard", {{"UPDATE motet.store", kPgResumeTasks}});
}

// It leaves out each change that a later one ends, so the server can first end all old tasks, and then add the new.
PgTaskChanges::PgTaskChanges(const Batch &batch) {
    std::set<std::tuple<std::string_view, std::string_view, std::string_view>> later;
    for (auto each = batch.tasks.rbegin(); each != batch.tasks.rend(); ++each) {
        const Task &task = **each;
        if (!later.contains({task.path, task.key, ""}) && later.emplace(task.path, task.key, task.name).second) {
            changes.add_row(PgText{task.path}, task.key, task.name, static_cast<int64_t>(stable_hash(task.key)),
                            task.count, PgText{task.kind}, task.serial, task.started, task.due, task.type, task.trace,
                            task.terms, task.data);
        }
    }
    for (const auto &[change, message] : batch.reminders) {
        if (!message.origin.empty()) {
            origins.add_row(PgText{message.actor.path}, message.actor.key, message.name, message.origin);
        }
    }
}

Status pg_exchange_tasks(PostgresConnection &connection, const TaskExchange &request, ExchangedTasks &result) {
    PgArray ends, offers, lost(PgType::text);
    for (const TaskEnd &end : request.ends) {
        constexpr std::string_view kThen[] = {"succeeds", "fails", "waits"};
        ends.add_row(end.serial, end.run, PgText{kThen[static_cast<size_t>(end.then)]}, end.due, end.attempts,
                     end.crashes, end.error, end.type, end.data, end.origin);
    }
    for (const auto &[kind, room, takes_failed, is_failing] : request.offers) {
        offers.add_row(PgText{kind}, room, int32_t{takes_failed}, int32_t{is_failing});
    }
    for (const std::string &node : request.lost) {
        lost.add(node);
    }
    const auto on_row = [&](const PgRow &all) {
        for (const PgRow &row : pg_rows_of(all.view(0))) {
            result.canceled.push_back(row.number(0));
        }
        for (const PgRow &row : pg_rows_of(all.view(1))) {
            result.taken.push_back(pg_task(row));
        }
        result.next_due = all.number(2);
        for (const PgRow &row : pg_rows_of(all.view(3))) {
            result.own.push_back({row.number(0), row.number(1)});
        }
        for (const PgRow &row : pg_rows_of(all.view(4))) {
            result.hosts.push_back({row.bytes(0), row.bytes(1), row.number(2) != 0, row.number(3) != 0});
        }
    };
    const int flags = request.leaves + 2 * request.renews + 4 * request.lists_own + 8 * request.lists_hosts;
    return connection.run(
        "CALL motet.exchange_tasks($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, NULL, NULL, NULL, NULL, NULL)",
        {request.node, pg_bigint(request.now), pg_bigint(request.nonce), pg_bigint(request.lasts), ends, offers, lost,
         kTaskLostItsNode, pg_bigint(flags), pg_bigint(static_cast<int64_t>(request.suspects)),
         pg_bigint(request.most_bytes)},
        on_row);
}

Status pg_survey_tasks(PostgresConnection &connection, Millis now, Survey &survey) {
    constexpr const char *kSurvey = R"(
        SELECT s.*, oldest.*, failed.* FROM motet.survey_tasks($1) s
        LEFT JOIN LATERAL (SELECT path, key FROM motet.tasks WHERE waiting > 0 AND node = '' AND kind = its_kind
            AND due >= since ORDER BY due, serial LIMIT 1) oldest ON true
        LEFT JOIN LATERAL (SELECT path, key, runs - (node <> '')::int AS ended, error FROM motet.tasks
            WHERE failing > 0 AND kind = its_kind AND error <> ''
            ORDER BY runs - (node <> '')::int < 2, started, serial LIMIT 1) failed ON true
        ORDER BY its_kind COLLATE "C")";
    return connection.run(kSurvey, {pg_bigint(now)}, [&](const PgRow &row) {
        TasksOfKind &each = survey.tasks.emplace_back();
        each = {row.bytes(0),  row.number(1), row.number(2), row.number(3),
                row.number(4), row.number(5), row.bytes(13), row.number(6) != 0};
        each.oldest = {row.bytes(8), row.bytes(9)};
        each.failed = {row.bytes(10), row.bytes(11), row.small(12)};
        survey.cost += row.number(7);
    });
}

}  // namespace motet::store
