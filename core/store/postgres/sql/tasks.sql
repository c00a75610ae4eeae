-- Tasks: the part of motet.commit() that starts and cancels them, and the exchange that gives them to nodes.
--
-- A commit and an exchange can both change several tasks. So each first locks those for which it might have to wait, in
-- the order of their serials. Both do that before they touch a message.

-- A change without a kind only cancels, and without a name it cancels all tasks of its actor.
CREATE TYPE motet.task_change AS (path text, key bytea, name bytea, hash bigint, count int, kind text, serial bigint,
    started bigint, due bigint, type bytea, trace bytea, terms bytea, data bytea);
CREATE TYPE motet.task_end AS (serial bigint, run bigint, next text, due bigint, attempts int, crashes int, error bytea,
    type bytea, data bytea, origin bytea);
CREATE TYPE motet.ended_task AS (place tid, path text, key bytea, count int, name bytea, trace bytea, hash bigint,
    label bytea, type bytea, data bytea, origin bytea);
CREATE TYPE motet.task_offer AS (kind text, room int, takes_failed bool, is_failing bool);
CREATE TYPE motet.taken_task AS (serial bigint, kind text, path text, key bytea, count int, name bytea, started bigint,
    due bigint, type bytea, data bytea, trace bytea, terms bytea, runs int, attempts int, crashes int, error bytea);
CREATE TYPE motet.task_run AS (serial bigint, run bigint);
CREATE TYPE motet.task_host AS (node text, kind text, lasts bool, is_failing bool);

CREATE FUNCTION motet.lock_tasks(serials bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM motet.tasks WHERE serial = ANY (serials) ORDER BY serial FOR UPDATE;
END $$;

CREATE FUNCTION motet.tasks_of(its_path text, its_key bytea) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
DECLARE
    lowest bytea := motet.first_label(its_path, its_key);
    highest bytea := motet.last_label(its_path, its_key);
BEGIN
    RETURN QUERY SELECT serial FROM motet.tasks WHERE label BETWEEN lowest AND highest;
END $$;

CREATE FUNCTION motet.cancel_tasks(serials bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM motet.lock_tasks(serials);
    DELETE FROM motet.tasks WHERE serial = ANY (serials) AND node IS NULL;
    UPDATE motet.tasks SET state = 'canceled', path = NULL, key = NULL, hash = NULL, name = NULL, label = NULL,
        data = NULL, trace = NULL, terms = NULL, error = NULL WHERE serial = ANY (serials);
END $$;

-- The node leaves out each change that a later one of its batch ends. So this can first end all old tasks, and then add
-- the new ones.
CREATE FUNCTION motet.change_tasks(changes motet.task_change[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    labels bytea[] := ARRAY(SELECT motet.label_of(path, key, name, true) FROM unnest(changes));
    ended bigint[] := ARRAY(SELECT serial FROM motet.tasks WHERE label = ANY (labels))
        || ARRAY(SELECT motet.tasks_of(path, key) FROM unnest(changes) WHERE name IS NULL);
BEGIN
    IF cardinality(ended) > 0 THEN
        PERFORM motet.cancel_tasks(ended);
    END IF;
    INSERT INTO motet.tasks (serial, kind, started, due, path, key, hash, count, name, label, type, data, trace, terms)
        SELECT serial, kind, started, due, path, key, hash, count, name, labels[ordinality], type, data, trace, terms
        FROM unnest(changes) WITH ORDINALITY WHERE kind IS NOT NULL;
END $$;

-- Only the owner of a partition writes its backlogs. A timeout that is in one has been due, and so stays the outcome.
-- Two runs of a task can end in one exchange, and then the first one counts. The addition keeps the planner from taking
-- the primary key of the messages.
CREATE FUNCTION motet.end_tasks(ends motet.task_end[], now bigint, its_nonce bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    w motet.task_end;
    ended motet.ended_task[];
BEGIN
    FOR w IN SELECT * FROM unnest(ends) WHERE next = 'waits' LOOP
        UPDATE motet.tasks SET state = 'waiting', node = NULL, run = NULL, is_alone = false,
                due = coalesce(nullif(w.due, 0), due), attempts = attempts + w.attempts, crashes = crashes + w.crashes,
                error = coalesce(w.error, error)
            WHERE serial = w.serial AND run = w.run AND state = 'running';
    END LOOP;
    ended := ARRAY(SELECT (SELECT (ctid, path, key, count, name, trace, hash, label, e.type, e.data, e.origin)
            ::motet.ended_task FROM motet.tasks WHERE serial = e.serial AND (e.next = 'succeeds' OR run = e.run)
            AND state <> 'canceled') FROM unnest(ends) e WHERE e.next <> 'waits');
    DELETE FROM motet.tasks WHERE ctid = ANY (ARRAY(SELECT place FROM unnest(ended)));
    DELETE FROM motet.messages WHERE label = ANY (ARRAY(SELECT label FROM unnest(ended))) AND backlog + 0 = 0;
    WITH paths AS MATERIALIZED (SELECT path, motet.count_of(path) AS parts FROM unnest(ended) GROUP BY path)
    INSERT INTO motet.messages (path, part, due, key, hash, count, name, is_of_task, label, type, data, trace, origin,
            nonce, stored, size)
        SELECT path, motet.part_of(hash, coalesce(parts, count)), motet.due_of_post(), key, hash, coalesce(parts, count),
            name, true, label, type, data, trace, origin, its_nonce, now, motet.row_size() + length(data)
        FROM (SELECT DISTINCT ON (place) * FROM unnest(ended) WITH ORDINALITY ORDER BY place, ordinality) first_ends
            JOIN paths USING (path) WHERE type IS NOT NULL ORDER BY ordinality
        ON CONFLICT (label) WHERE label IS NOT NULL DO NOTHING;
END $$;

-- Lets the tasks of a lost node wait again, unless one of its leases still lasts.
CREATE FUNCTION motet.requeue(its_node text, reason bytea) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM motet.task_hosts WHERE node = its_node FOR UPDATE SKIP LOCKED;
    IF FOUND AND NOT EXISTS (SELECT FROM motet.task_hosts WHERE node = its_node AND expires > now()) THEN
        DELETE FROM motet.task_hosts WHERE node = its_node;
        DELETE FROM motet.tasks WHERE node = its_node AND state = 'canceled';
        UPDATE motet.tasks SET state = 'waiting', node = NULL, run = NULL, crashes = crashes + 1,
            attempts = attempts + is_alone::int, is_alone = false, error = reason WHERE node = its_node;
    END IF;
END $$;

-- The parameters are the fields of a TaskExchange. `suspects` is none, one or all, and a task is a suspect from
-- `suspect_at` crashes on.
CREATE PROCEDURE motet.exchange_tasks(its_node text, now bigint, its_nonce bigint, lasts bigint, ends motet.task_end[],
    leaves bool, renews bool, lost text[], reason bytea, offers motet.task_offer[], suspects text, suspect_at bigint,
    bytes bigint, lists_own bool, lists_hosts bool,
    OUT canceled bigint[], OUT taken motet.taken_task[], OUT next_due bigint, OUT own motet.task_run[],
    OUT hosts motet.task_host[]) LANGUAGE plpgsql AS $$
DECLARE
    o motet.task_offer;
    t motet.taken_task;
    serials bigint[];
    whole text[] := lost || CASE WHEN leaves OR suspects = 'all' THEN ARRAY[its_node] END;
    takes_suspect bool := suspects <> 'none';
BEGIN
    CALL motet.enter();
    IF cardinality(ends) > 0 AND motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    IF cardinality(ends) + cardinality(whole) > 0 THEN
        PERFORM motet.lock_tasks(ARRAY(SELECT serial FROM unnest(ends))
            || ARRAY(SELECT serial FROM motet.tasks WHERE node = ANY (whole)));
        PERFORM motet.end_tasks(ends, now, its_nonce);
    END IF;
    WITH gone AS (DELETE FROM motet.tasks WHERE node = its_node AND state = 'canceled' RETURNING serial)
        SELECT array_agg(serial) INTO canceled FROM gone;
    IF leaves THEN
        UPDATE motet.tasks SET state = 'waiting', node = NULL, run = NULL, is_alone = false WHERE node = its_node;
    ELSIF suspects = 'all' THEN
        UPDATE motet.tasks SET is_alone = false WHERE node = its_node AND is_alone;
    END IF;
    IF renews THEN
        DELETE FROM motet.task_hosts WHERE node = its_node AND kind <> ALL (ARRAY(SELECT kind FROM unnest(offers)));
    END IF;
    PERFORM motet.requeue(node, reason) FROM unnest(lost) node;
    FOREACH o IN ARRAY offers LOOP
        serials := '{}';
        FOR t IN SELECT serial, kind, path, key, count, name, started, due, type, data, trace, terms, runs, attempts,
                    crashes, error
                FROM motet.tasks WHERE state = 'waiting' AND kind = o.kind AND due <= now
                    AND (o.takes_failed OR error IS NULL) AND (takes_suspect OR crashes < suspect_at)
                ORDER BY due, serial LIMIT o.room FOR UPDATE SKIP LOCKED LOOP
            EXIT WHEN bytes <= 0;
            IF t.crashes >= suspect_at THEN
                CONTINUE WHEN NOT takes_suspect;
                takes_suspect := suspects = 'all';
            END IF;
            serials := serials || t.serial;
            taken := taken || t;
            bytes := bytes - length(t.data);
        END LOOP;
        IF cardinality(serials) > 0 THEN
            UPDATE motet.tasks SET state = 'running', node = its_node, run = its_nonce, runs = runs + 1,
                is_alone = suspects = 'one' AND crashes >= suspect_at WHERE serial = ANY (serials);
            PERFORM FROM motet.task_hosts WHERE (node, kind) = (its_node, o.kind) FOR KEY SHARE;
        END IF;
        IF renews OR (cardinality(serials) > 0 AND NOT FOUND) THEN
            INSERT INTO motet.task_hosts (node, kind, expires, is_failing)
                VALUES (its_node, o.kind, now() + lasts * interval '1 ms', o.is_failing)
                ON CONFLICT (node, kind) DO UPDATE SET expires = excluded.expires, is_failing = excluded.is_failing;
        END IF;
        IF cardinality(serials) < o.room THEN
            next_due := least(next_due, (SELECT due FROM motet.tasks
                WHERE state = 'waiting' AND kind = o.kind AND due > now ORDER BY due LIMIT 1));
        END IF;
    END LOOP;
    IF lists_own THEN
        own := ARRAY(SELECT (serial, run)::motet.task_run FROM motet.tasks WHERE node = its_node);
    END IF;
    IF lists_hosts THEN
        hosts := ARRAY(SELECT (node, kind, expires > now(), is_failing)::motet.task_host FROM motet.task_hosts
            ORDER BY node, kind);
    END IF;
    COMMIT;
END $$;

-- It reads all tasks, so unlike the other reads it may scan the table.
CREATE FUNCTION motet.survey_tasks(now bigint)
RETURNS TABLE (kind text, total bigint, waiting bigint, running bigint, since bigint, failing bigint,
    failing_since bigint, has_host bool, oldest_path text, oldest_key bytea, failed_path text, failed_key bytea,
    failed_attempts int, failed_error bytea) LANGUAGE plpgsql STABLE SET jit = off AS $$
#variable_conflict use_column
BEGIN
    RETURN QUERY SELECT s.kind::text COLLATE "default", s.total, s.waiting, s.running, s.since, s.failing, s.failing_since,
            EXISTS (SELECT FROM motet.task_hosts h WHERE h.kind = s.kind AND expires > now()),
            oldest.path::text COLLATE "default", oldest.key, failed.path::text COLLATE "default", failed.key, failed.ended,
            failed.error
        FROM (SELECT kind, count(*) AS total, count(*) FILTER (WHERE state = 'waiting' AND due <= now) AS waiting,
                count(*) FILTER (WHERE state = 'running') AS running,
                min(due) FILTER (WHERE state = 'waiting' AND due <= now) AS since,
                count(error) AS failing, min(started) FILTER (WHERE error IS NOT NULL) AS failing_since
            FROM motet.tasks WHERE state <> 'canceled' GROUP BY kind) s
        LEFT JOIN LATERAL (SELECT path, key FROM motet.tasks WHERE s.waiting > 0 AND state = 'waiting' AND kind = s.kind
            AND due >= s.since ORDER BY due, serial LIMIT 1) oldest ON true
        LEFT JOIN LATERAL (SELECT path, key, runs - (state = 'running')::int AS ended, error FROM motet.tasks
            WHERE s.failing > 0 AND kind = s.kind AND error IS NOT NULL
            ORDER BY runs - (state = 'running')::int < 2, started, serial LIMIT 1) failed ON true
        ORDER BY s.kind;
END $$;
