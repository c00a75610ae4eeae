-- Tasks: the part of motet.commit() that starts and cancels them, and the exchange that gives them to nodes.
--
-- A commit and an exchange can both change several tasks. So each first locks those for which it might have to wait, in
-- the order of their serials. Both do that before they touch a kind or a message. An exchange then locks kinds in the
-- order of their names, and from there on it skips the tasks that are locked.

-- The constants of tasks.h.
CREATE FUNCTION motet.most_sorted() RETURNS int IMMUTABLE RETURN 256;
CREATE FUNCTION motet.rate_slack() RETURNS bigint IMMUTABLE RETURN 50000::bigint;
CREATE FUNCTION motet.foresight(is_offered bool) RETURNS int IMMUTABLE RETURN CASE WHEN is_offered THEN 1000 ELSE 60000 END;

-- A change without a kind only cancels, and without a name it cancels all tasks of its actor.
CREATE TYPE motet.task_change AS (path text, key bytea, name bytea, hash bigint, count int, kind text, serial bigint,
    started bigint, due bigint, deadline bigint, group_name bytea, line bigint, type bytea, trace bytea, terms bytea,
    on_failure bytea, late bytea, data bytea);
CREATE TYPE motet.task_end AS (serial bigint, run bigint, next text, due bigint, attempts int, crashes int, error bytea,
    type bytea, data bytea, origin bytea);
CREATE TYPE motet.ended_task AS (place tid, path text, key bytea, count int, name bytea, trace bytea, hash bigint,
    label bytea, type bytea, data bytea, origin bytea);
CREATE TYPE motet.task_offer AS (kind text, room int, places int, cluster_limit int, spacing bigint, is_failing bool);
CREATE TYPE motet.due_task AS (place tid, serial bigint, line bigint, has_had_turn bool, is_late bool, size int);
CREATE TYPE motet.found_task AS (serial bigint, kind text, path text, key bytea, count int, name bytea, started bigint,
    due bigint, deadline bigint, type bytea, data bytea, trace bytea, terms bytea, on_failure bytea, node text, run bigint,
    runs int, attempts int, crashes int, failures int, error bytea);
CREATE TYPE motet.task_run AS (serial bigint, run bigint);
CREATE TYPE motet.task_host AS (node text, kind text, lasts bool, is_failing bool);

-- What all parts of one exchange need. `now` is the time of its node, and `lead` that of motet.clock_lead().
CREATE TYPE motet.exchange AS (node text, now bigint, lead bigint, nonce bigint, lasts bigint, renews bool,
    forgotten text[], failure_type bytea, era text);

CREATE FUNCTION motet.as_found(t motet.tasks, data bytea, lead bigint) RETURNS motet.found_task LANGUAGE sql IMMUTABLE AS $$
    SELECT (t.serial, t.kind, t.path, t.key, t.count, t.name, t.started, t.due - lead, t.deadline - lead, t.type, data,
        t.trace, t.terms, t.on_failure, t.node, t.run, t.runs, t.attempts, t.crashes, t.failures, t.error)::motet.found_task
$$;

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
        group_name = NULL, data = NULL, trace = NULL, terms = NULL, on_failure = NULL, late = NULL, failures = 0, error = NULL
        WHERE serial = ANY (serials);
END $$;

-- The node leaves out each change that a later one of its batch ends. So this can first end all old tasks, and then add
-- the new ones.
CREATE FUNCTION motet.change_tasks(changes motet.task_change[], now bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    lead bigint := motet.clock_lead(now);
    labels bytea[] := ARRAY(SELECT motet.label_of(path, key, name, true) FROM unnest(changes));
    ended bigint[] := ARRAY(SELECT serial FROM motet.tasks WHERE label = ANY (labels))
        || ARRAY(SELECT motet.tasks_of(path, key) FROM unnest(changes) WHERE name IS NULL);
BEGIN
    IF cardinality(ended) > 0 THEN
        PERFORM motet.cancel_tasks(ended);
    END IF;
    INSERT INTO motet.tasks (serial, kind, state, started, due, deadline, path, key, hash, count, name, label, group_name,
            line, type, data, trace, terms, on_failure, late)
        SELECT serial, kind, CASE WHEN due > now THEN 'delayed' ELSE 'new' END, started, greatest(due, now) + lead,
            nullif(deadline, 0) + lead, path, key, hash, count, name, labels[ordinality], group_name, line, type, data,
            trace, terms, on_failure, late
        FROM unnest(changes) WITH ORDINALITY WHERE kind IS NOT NULL;
END $$;

-- Two runs of a task can end in one exchange, and then the first one counts.
CREATE FUNCTION motet.post_outcomes(ended motet.ended_task[], now bigint, its_nonce bigint) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    WITH paths AS MATERIALIZED (SELECT path, motet.count_of(path) AS parts FROM unnest(ended) GROUP BY path)
    INSERT INTO motet.messages (path, part, due, key, hash, count, name, is_of_task, label, type, data, trace, origin,
            nonce, stored, size)
        SELECT path, motet.part_of(hash, coalesce(parts, count)), motet.due_of_post(), key, hash, coalesce(parts, count),
            name, true, label, type, data, trace, origin, its_nonce, now, motet.row_size() + length(data)
        FROM (SELECT DISTINCT ON (place) * FROM unnest(ended) WITH ORDINALITY ORDER BY place, ordinality) first_ends
            JOIN paths USING (path) WHERE type IS NOT NULL ORDER BY ordinality
        ON CONFLICT (label) WHERE label IS NOT NULL DO NOTHING;
END $$;

-- Cancels tasks, and gives their actors a failure. Without data, that is the timeout of each.
CREATE FUNCTION motet.fail_tasks(serials bigint[], its_type bytea, its_data bytea, now bigint, its_nonce bigint)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM motet.lock_tasks(serials);
    PERFORM motet.post_outcomes(ARRAY(
        SELECT (ctid, path, key, count, name, trace, hash, label, its_type, coalesce(its_data, late), on_failure)
            ::motet.ended_task FROM motet.tasks WHERE serial = ANY (serials) AND on_failure IS NOT NULL ORDER BY serial),
        now, its_nonce);
    PERFORM motet.cancel_tasks(serials);
END $$;

-- The ends after which a task stays are one statement, so that they write one note. It has the first end of each run.
CREATE FUNCTION motet.end_tasks(x motet.exchange, ends motet.task_end[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    stays motet.task_end[];
    serials bigint[];
    ended motet.ended_task[];
BEGIN
    SELECT array_agg(e), array_agg(e.serial) INTO stays, serials FROM unnest(ends) e WHERE e.next IN ('waits', 'parks')
        AND (SELECT run = e.run AND state = 'running' FROM motet.tasks WHERE serial = e.serial);
    IF serials IS NOT NULL THEN
        UPDATE motet.tasks t SET node = NULL, run = NULL, (state, due, turn, deadline, attempts, crashes, failures, error) = (
                SELECT CASE WHEN e.next = 'parks' THEN 'parked' WHEN e.due > x.now THEN 'delayed' ELSE 'new' END,
                    greatest(e.due, x.now) + x.lead, CASE WHEN e.due = 0 AND e.next = 'waits' THEN 0 END,
                    CASE WHEN e.next = 'waits' THEN t.deadline END, t.attempts + e.attempts, t.crashes + e.crashes,
                    CASE WHEN e.error IS NOT NULL THEN t.failures + 1 WHEN e.due = 0 THEN t.failures ELSE 0 END,
                    coalesce(e.error, CASE WHEN e.due = 0 THEN t.error END)
                FROM unnest(ARRAY[stays[array_position(serials, t.serial)]]) e)
            WHERE serial = ANY (serials);
    END IF;
    ended := ARRAY(SELECT (SELECT (ctid, path, key, count, name, trace, hash, label, e.type, e.data, e.origin)
            ::motet.ended_task FROM motet.tasks WHERE serial = e.serial AND (e.next = 'succeeds' OR run = e.run)
            AND state <> 'canceled') FROM unnest(ends) e WHERE e.next IN ('succeeds', 'fails'));
    IF cardinality(ended) > 0 THEN
        DELETE FROM motet.tasks WHERE ctid = ANY (ARRAY(SELECT place FROM unnest(ended)));
        PERFORM motet.post_outcomes(ended, x.now, x.nonce);
    END IF;
END $$;

-- Deletes the canceled tasks of some nodes, and returns their serials.
CREATE FUNCTION motet.forget_canceled(nodes text[]) RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
    its_node text;
    serials bigint[] := '{}';
BEGIN
    FOREACH its_node IN ARRAY nodes LOOP
        serials := serials || ARRAY(SELECT serial FROM motet.tasks WHERE node = its_node AND state = 'canceled'
            FOR UPDATE SKIP LOCKED);
    END LOOP;
    IF cardinality(serials) > 0 THEN
        DELETE FROM motet.tasks WHERE serial = ANY (serials);
    END IF;
    RETURN serials;
END $$;

-- Each task gets the turn after the last one of its line, or after the one that has begun, whichever is later.
CREATE FUNCTION motet.give_turns(due_tasks motet.due_task[], begun bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    places tid[];
    turns bigint[];
BEGIN
    WITH lines AS MATERIALIZED (SELECT has_had_turn, array_agg(place ORDER BY ordinality) AS members,
            coalesce((SELECT turn FROM motet.tasks WHERE line = d.line AND turn > 0 AND turn > begun
                ORDER BY turn DESC LIMIT 1), begun) AS last
        FROM unnest(due_tasks) WITH ORDINALITY d WHERE NOT is_late GROUP BY line, has_had_turn)
    SELECT array_agg(place), array_agg(CASE WHEN has_had_turn THEN begun + 1 ELSE last + number END) INTO places, turns
        FROM lines, unnest(members) WITH ORDINALITY m(place, number);
    UPDATE motet.tasks SET state = 'ready', turn = turns[array_position(places, ctid)] WHERE ctid = ANY (places);
END $$;

-- Returns the leases of a kind after an exchange. An offer without a room stands for a kind that the node does not serve.
CREATE FUNCTION motet.next_hosts(x motet.exchange, o motet.task_offer, hosts motet.task_lease[], taken int)
RETURNS motet.task_lease[] LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    h motet.task_lease;
    kept motet.task_lease[] := '{}';
    expires bigint := x.now + x.lead + x.lasts;
BEGIN
    FOREACH h IN ARRAY hosts LOOP
        IF h.node = x.node AND (x.renews OR o.room IS NOT NULL) THEN
            expires := CASE WHEN x.renews OR taken > 0 THEN expires ELSE h.expires END;
        ELSIF h.node <> ALL (x.forgotten) OR h.expires > x.now + x.lead THEN
            kept := kept || h;
        END IF;
    END LOOP;
    RETURN CASE WHEN o.room IS NULL THEN kept
        ELSE kept || (x.node, expires, o.places + taken, o.cluster_limit, o.spacing, o.is_failing)::motet.task_lease END;
END $$;

-- The part of an exchange for one kind. Most kinds have nothing to do in most exchanges, and are then not locked.
CREATE FUNCTION motet.exchange_kind(x motet.exchange, o motet.task_offer, INOUT bytes bigint, OUT taken motet.found_task[],
    OUT late_tasks motet.found_task[], OUT next_due bigint, OUT has_more bool) LANGUAGE plpgsql AS $$
DECLARE
    at bigint := x.now + x.lead;
    horizon bigint := at + motet.foresight(o.room IS NOT NULL);
    most int := motet.most_sorted() + coalesce(o.room, 0);
    seen record := motet.read_queue(o.kind, x.era);
    q motet.task_queues := seen.q;
    hosts motet.task_lease[] := motet.next_hosts(x, o, q.hosts, 0);
    paused bool;
    room bigint;
    allowed bigint;
    gap bigint;  -- this and the next are microseconds
    first_start bigint;
    due_tasks motet.due_task[];
    late_serials bigint[];
    due_bytes bigint;
    chosen tid[] := '{}';
    r record;
BEGIN
    IF seen.notes IS NULL AND hosts @> q.hosts AND hosts <@ q.hosts AND (q.waiting = 0 OR coalesce(o.room, 0) = 0) THEN
        q := motet.raise_alarm_floor(q, horizon);
        IF q.alarm > at THEN
            next_due := nullif(q.alarm, horizon);
            has_more := q.waiting > 0 AND NOT (SELECT is_paused FROM motet.task_kinds WHERE kind = o.kind);
            RETURN;
        END IF;
    END IF;
    IF q.version = 0 THEN
        PERFORM motet.add_task_kind(o.kind);
    END IF;
    SELECT is_paused INTO paused FROM motet.task_kinds WHERE kind = o.kind FOR NO KEY UPDATE;
    at := x.now + motet.clock_lead(x.now);  -- it can have waited, and the rate needs times in the order of the lock
    horizon := at + motet.foresight(o.room IS NOT NULL);
    seen := motet.read_queue(o.kind, x.era);
    q := seen.q;
    DELETE FROM motet.task_notes WHERE ctid = ANY (seen.notes);

    SELECT CASE WHEN paused OR o.room IS NULL THEN 0
                ELSE greatest(least(o.room, min(nullif(cluster_limit, 0)) - sum(places)), 0) END, coalesce(max(spacing), 0)
        INTO room, gap FROM unnest(motet.next_hosts(x, o, q.hosts, 0));
    q.last_start := least(q.last_start, at * 1000);  -- a clock can step back
    first_start := greatest(q.last_start + gap, at * 1000 - motet.rate_slack());
    allowed := CASE WHEN gap = 0 THEN room ELSE least(room, (at * 1000 - first_start + gap) / gap) END;

    due_tasks := ARRAY(SELECT (ctid, serial, line, turn IS NOT NULL, (deadline <= at) IS TRUE, length(data))::motet.due_task
        FROM motet.tasks WHERE kind = o.kind AND (alarm, serial) >= (q.alarm, q.alarm_serial) AND alarm <= at
        ORDER BY alarm, serial LIMIT most FOR UPDATE SKIP LOCKED);
    IF cardinality(due_tasks) > 0 THEN
        SELECT array_agg(serial) FILTER (WHERE is_late), sum(size) INTO late_serials, due_bytes FROM unnest(due_tasks);
        IF late_serials IS NOT NULL THEN
            late_tasks := ARRAY(SELECT motet.as_found(t, NULL, x.lead) FROM motet.tasks t
                WHERE serial = ANY (late_serials) ORDER BY serial);
            -- A parked task loses its deadline, so that a retry can run it.
            UPDATE motet.tasks SET state = 'parked', turn = NULL, deadline = NULL,
                error = coalesce(error, 'it has reached its timeout') WHERE serial = ANY (late_serials) AND on_failure IS NULL;
            late_serials := ARRAY(SELECT serial FROM unnest(late_tasks) WHERE on_failure IS NOT NULL);
            PERFORM motet.fail_tasks(late_serials, x.failure_type, NULL, x.now, x.nonce);
        END IF;
        IF cardinality(due_tasks) <= allowed AND due_bytes < bytes AND NOT motet.has_ready_task(q) THEN
            -- All can run at once, so they need no turns.
            SELECT coalesce(array_agg(place), '{}'), bytes - coalesce(sum(size), 0) INTO chosen, bytes
                FROM unnest(due_tasks) WHERE NOT is_late;
            has_more := false;
        ELSE
            PERFORM motet.give_turns(due_tasks, q.turn);
        END IF;
    END IF;
    IF has_more IS NULL THEN
        FOR r IN SELECT ctid, turn, length(data) FROM motet.tasks WHERE state = 'ready' AND kind = o.kind
                AND (turn, due, serial) >= (q.ready_turn, q.ready_due, q.ready_serial)
                ORDER BY turn, due, serial LIMIT allowed FOR UPDATE SKIP LOCKED LOOP
            EXIT WHEN bytes <= 0;
            chosen := chosen || r.ctid;
            bytes := bytes - r.length;
            q.turn := greatest(q.turn, r.turn);
        END LOOP;
    END IF;
    IF cardinality(chosen) > 0 THEN
        WITH begun AS (UPDATE motet.tasks t SET state = 'running', turn = NULL, node = x.node, run = x.nonce, runs = runs + 1
                WHERE ctid = ANY (chosen) RETURNING due, serial, motet.as_found(t, data, x.lead) AS task)
            SELECT array_agg(task ORDER BY due, serial) INTO taken FROM begun;
        q.last_start := first_start + gap * (cardinality(chosen) - 1);
    END IF;

    -- These reads also find the tasks that were skipped, whose cancel can still roll back.
    IF has_more IS NULL THEN
        q := motet.raise_ready_floor(q);
        has_more := NOT paused AND motet.has_ready_task(q);
    END IF;
    q := motet.raise_alarm_floor(q, horizon);
    next_due := least(
        CASE WHEN q.alarm > at THEN nullif(q.alarm, horizon) WHEN cardinality(due_tasks) = most THEN x.now + x.lead
            ELSE at + 20 END,
        CASE WHEN has_more AND allowed < room THEN (first_start + gap * cardinality(chosen) + 999) / 1000 END);
    q.hosts := motet.next_hosts(x, o, q.hosts, cardinality(chosen));
    DELETE FROM motet.task_queues WHERE (kind, version) = (q.kind, q.version);
    q.version := q.version + 1;
    INSERT INTO motet.task_queues SELECT q.*;
END $$;

-- The parameters are the fields of a TaskExchange, and the results those of ExchangedTasks.
CREATE PROCEDURE motet.exchange_tasks(its_node text, now bigint, its_nonce bigint, lasts bigint, ends motet.task_end[],
    leaves bool, renews bool, lost text[], offers motet.task_offer[], tends bool, failure_type bytea, bytes bigint,
    lists_own bool, lists_hosts bool,
    OUT canceled bigint[], OUT orphans motet.found_task[], OUT late_tasks motet.found_task[], OUT taken motet.found_task[],
    OUT backlogged text[], OUT next_due bigint, OUT own motet.task_run[], OUT hosts motet.task_host[])
LANGUAGE plpgsql AS $$
DECLARE
    x motet.exchange;
    o motet.task_offer;
    part record;
    whole text[] := CASE WHEN leaves THEN ARRAY[its_node] ELSE '{}' END;
BEGIN
    CALL motet.enter();
    IF motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    x := (its_node, now, motet.clock_lead(now), its_nonce, lasts, renews, '{}'::text[], failure_type, motet.era());
    IF cardinality(ends) > 0 OR leaves THEN
        PERFORM motet.lock_tasks(ARRAY(SELECT serial FROM unnest(ends))
            || ARRAY(SELECT serial FROM motet.tasks WHERE node = ANY (whole)));
        PERFORM motet.end_tasks(x, ends);
    END IF;
    IF leaves THEN
        UPDATE motet.tasks SET state = 'new', due = now + x.lead, turn = 0, node = NULL, run = NULL
            WHERE node = its_node AND state = 'running';
    END IF;
    canceled := motet.forget_canceled(ARRAY[its_node]);
    IF cardinality(lost) > 0 THEN
        lost := ARRAY(SELECT node FROM motet.task_hosts() WHERE node = ANY (lost) GROUP BY node
            HAVING max(expires) <= now + x.lead);
        PERFORM motet.forget_canceled(lost);
        orphans := ARRAY(SELECT motet.as_found(t, NULL, x.lead) FROM motet.tasks t
            WHERE node = ANY (lost) AND state = 'running' ORDER BY node, serial + 0);
        x.forgotten := ARRAY(SELECT unnest(lost) EXCEPT SELECT node COLLATE "default" FROM motet.tasks WHERE node = ANY (lost));
    END IF;
    IF renews OR tends OR cardinality(x.forgotten) > 0 THEN
        offers := offers || ARRAY(SELECT (k.kind, NULL, NULL, NULL, NULL, NULL)::motet.task_offer
            FROM motet.task_kinds k LEFT JOIN motet.task_hosts() h ON h.kind = k.kind
            WHERE k.kind <> ALL (ARRAY(SELECT kind FROM unnest(offers))) GROUP BY k.kind
            HAVING bool_or(node = ANY (x.forgotten) OR (renews AND node = its_node))
                OR (tends AND bool_or(expires > now + x.lead) IS NOT TRUE));
    END IF;
    FOR o IN SELECT * FROM unnest(offers) ORDER BY kind COLLATE "C" LOOP
        part := motet.exchange_kind(x, o, bytes);
        bytes := part.bytes;
        taken := taken || part.taken;
        late_tasks := late_tasks || part.late_tasks;
        next_due := least(next_due, part.next_due - x.lead);
        backlogged := CASE WHEN part.has_more THEN backlogged || o.kind ELSE backlogged END;
    END LOOP;
    IF lists_own THEN
        own := ARRAY(SELECT (serial, run)::motet.task_run FROM motet.tasks WHERE node = its_node);
    END IF;
    IF lists_hosts THEN
        hosts := ARRAY(SELECT (node, kind, expires > now + x.lead, is_failing)::motet.task_host FROM motet.task_hosts()
            ORDER BY node COLLATE "C", kind COLLATE "C");
    END IF;
    -- If a crash loses any other exchange, the next one does its work again. So the kinds need not stay locked that long.
    IF cardinality(ends) + cardinality(canceled) = 0 AND NOT leaves AND taken IS NULL AND late_tasks IS NULL THEN
        SET LOCAL synchronous_commit = off;
    END IF;
    COMMIT;
END $$;
