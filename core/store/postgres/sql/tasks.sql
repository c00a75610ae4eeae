-- Tasks: the part of motet.commit() that starts and cancels them, and the exchange that gives them to nodes.
--
-- A commit and an exchange can both change several tasks. So each first locks those for which it might have to wait, in
-- the order of their serials. Both do that before they touch a kind or a message. An exchange then locks kinds in the
-- order of their names, and from there on it skips the tasks that are locked.

-- The constants of tasks.h.
CREATE FUNCTION motet.most_sorted() RETURNS int IMMUTABLE RETURN 256;
CREATE FUNCTION motet.rate_slack() RETURNS bigint IMMUTABLE RETURN 50000::bigint;
CREATE FUNCTION motet.foresight(is_offered bool) RETURNS int IMMUTABLE RETURN CASE WHEN is_offered THEN 1000 ELSE 60000 END;

-- A change without a kind only cancels, and without a name it cancels all tasks of its actor. One that has a serial
-- but no kind says that its name must be free; see Batch::new_tasks.
CREATE TYPE motet.task_change AS (path text, key bytea, name bytea, hash bigint, count int, kind text, serial bigint,
    started bigint, due bigint, deadline bigint, group_name bytea, group_id bigint, type bytea, trace bytea, terms bytea,
    on_failure bytea, late bytea, data bytea);
CREATE TYPE motet.task_end AS (serial bigint, run bigint, next text, due bigint, attempts int, crashes int, error bytea,
    type bytea, data bytea, origin bytea, release text);
CREATE TYPE motet.ended_task AS (place tid, path text, key bytea, count int, name bytea, trace bytea, hash bigint,
    label bytea, type bytea, data bytea, origin bytea);
CREATE TYPE motet.task_offer AS (kind text, room int, places int, cluster_limit int, spacing bigint, is_failing bool,
    group_limit int, release text, unused_starts int, groups bigint[], only_returned bool);
CREATE TYPE motet.met_group AS (place tid, id bigint, barred text, first bigint, next bigint, running int, number int);
CREATE TYPE motet.found_task AS (serial bigint, kind text, path text, key bytea, count int, name bytea, started bigint,
    due bigint, deadline bigint, type bytea, data bytea, trace bytea, terms bytea, on_failure bytea, node text, run bigint,
    runs int, attempts int, crashes int, failures int, error bytea, group_id bigint);
CREATE TYPE motet.task_run AS (serial bigint, run bigint);
CREATE TYPE motet.task_host AS (node text, kind text, lasts bool, is_failing bool);

-- What all parts of one exchange need. `now` is the time of its node, and `lead` that of motet.clock_lead().
CREATE TYPE motet.exchange AS (node text, now bigint, lead bigint, nonce bigint, lasts bigint, renews bool,
    forgotten text[], failure_type bytea, era text);

CREATE FUNCTION motet.as_found(t motet.tasks, data bytea, lead bigint) RETURNS motet.found_task LANGUAGE sql IMMUTABLE AS $$
    SELECT (t.serial, t.kind, t.path, t.key, t.count, t.name, t.started, t.due - lead, t.deadline - lead, t.type, data,
        t.trace, t.terms, t.on_failure, t.node, t.run, t.runs, t.attempts, t.crashes, t.failures, t.error,
        t.group_id)::motet.found_task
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
    c motet.task_change;
    labels bytea[];
    ended bigint[];
    wanted bytea;
BEGIN
    FOREACH c IN ARRAY changes LOOP
        wanted := motet.label_of(c.path, c.key, c.name, true);
        labels := labels || wanted;
        -- An exchange can turn the task into its outcome meanwhile, so one statement looks for both.
        IF c.kind IS NULL AND c.serial <> 0 THEN
            IF EXISTS (SELECT FROM motet.tasks WHERE label = wanted) OR EXISTS (SELECT FROM motet.messages WHERE label = wanted) THEN
                RAISE 'tasks: %', c.serial USING ERRCODE = 'MT002', TABLE = 'task ' || c.serial;
            END IF;
        END IF;
        IF c.name IS NULL THEN
            ended := ended || ARRAY(SELECT motet.tasks_of(c.path, c.key));
        END IF;
    END LOOP;
    ended := ended || ARRAY(SELECT serial FROM motet.tasks WHERE label = ANY (labels));
    IF cardinality(ended) > 0 THEN
        PERFORM motet.cancel_tasks(ended);
    END IF;
    INSERT INTO motet.tasks (serial, kind, state, started, due, deadline, path, key, hash, count, name, label, group_name,
            group_id, type, data, trace, terms, on_failure, late)
        SELECT serial, kind, CASE WHEN due > now THEN 'delayed' ELSE 'new' END, started, greatest(due, now) + lead,
            nullif(deadline, 0) + lead, path, key, hash, count, name, labels[ordinality], group_name, group_id, type, data,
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
-- `locked` has further tasks that the exchange will change, and so must lock together with these.
CREATE FUNCTION motet.end_tasks(x motet.exchange, ends motet.task_end[], locked bigint[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    one motet.task_end;
    all_serials bigint[];
    are_silent bool := true;
    has_stays bool := false;
    stays motet.task_end[];
    serials bigint[];
    ended motet.ended_task[];
BEGIN
    FOREACH one IN ARRAY ends LOOP
        all_serials := all_serials || one.serial;
        are_silent := are_silent AND one.next = 'succeeds' AND one.type IS NULL;
        has_stays := has_stays OR one.next NOT IN ('succeeds', 'fails');
    END LOOP;
    IF NOT are_silent OR cardinality(locked || all_serials) > 1 THEN  -- a single delete needs no order
        PERFORM motet.lock_tasks(locked || all_serials);
    END IF;
    IF are_silent THEN
        DELETE FROM motet.tasks WHERE serial = ANY (all_serials) AND state <> 'canceled';
        RETURN;
    END IF;
    IF has_stays THEN
        SELECT array_agg(e), array_agg(e.serial) INTO stays, serials FROM unnest(ends) e WHERE e.next NOT IN ('succeeds', 'fails')
            AND (SELECT run = e.run AND state = 'running' FROM motet.tasks WHERE serial = e.serial);
    END IF;
    IF serials IS NOT NULL THEN
        UPDATE motet.tasks t SET node = NULL, run = NULL, (state, due, barred, deadline, attempts, crashes, failures, error) = (
                SELECT CASE WHEN e.next = 'parks' THEN 'parked' WHEN e.due > x.now THEN 'delayed' ELSE 'new' END,
                    greatest(e.due, x.now) + x.lead, t.barred || CASE e.next WHEN 'returns' THEN e.release || ' ' ELSE '' END,
                    CASE WHEN e.next <> 'parks' THEN t.deadline END, t.attempts + e.attempts, t.crashes + e.crashes,
                    CASE WHEN e.error IS NOT NULL THEN t.failures + (e.next <> 'returns')::int WHEN e.due = 0 THEN t.failures ELSE 0 END,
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

-- Makes due tasks ready, in their order. A group that is not in its ring joins the end.
CREATE FUNCTION motet.make_ready(INOUT q motet.task_queues, places tid[]) LANGUAGE plpgsql AS $$
DECLARE
    g record;
    its_front bigint;
BEGIN
    FOR g IN WITH ready AS (UPDATE motet.tasks SET state = 'ready', turn = q.turn + array_position(places, ctid)
                WHERE ctid = ANY (places) RETURNING group_id, barred, turn)
            SELECT barred, min(first) AS front, array_agg(group_id) AS ids, array_agg(first) AS firsts
            FROM (SELECT group_id, barred, min(turn) AS first FROM ready GROUP BY 1, 2) groups GROUP BY 1 ORDER BY 2 LOOP
        its_front := (SELECT front FROM unnest(q.rings) WHERE barred = g.barred);
        IF its_front IS NULL THEN
            its_front := g.front;
            q.rings := q.rings || (g.barred, g.front)::motet.task_ring;
        END IF;
        INSERT INTO motet.task_groups (kind, barred, turn, id, first)
            SELECT q.kind, g.barred, n.first, n.id, n.first FROM unnest(g.ids, g.firsts) n(id, first)
            WHERE (SELECT true FROM motet.task_groups WHERE (id, barred) = (n.id, g.barred) AND -turn <= -its_front
                ORDER BY -turn LIMIT 1) IS NULL;
    END LOOP;
    q.turn := q.turn + cardinality(places);
END $$;

-- Locks the next ready task of a group.
CREATE FUNCTION motet.next_task(g motet.met_group, OUT place tid, OUT its_turn bigint, OUT size int) LANGUAGE plpgsql AS $$
BEGIN
    SELECT ctid, turn, length(data) INTO place, its_turn, size FROM motet.tasks
        WHERE state = 'ready' AND (group_id, barred) = (g.id, g.barred) AND turn >= g.next
        ORDER BY turn LIMIT 1 FOR UPDATE SKIP LOCKED;
END $$;

-- Chooses the tasks for the free places. It also returns the groups that have had their turn, and a busy one at the front
-- of a ring, which would keep that front from moving.
--
-- The groups that run nothing come first, and the search stops when they have filled the places. If it gets to the end
-- instead, the rings have no more groups than tasks run. Each further round then serves those with the fewest. The leases
-- have the group of each running task, and width_bucket() is a binary search in them.
CREATE FUNCTION motet.choose_tasks(its_kind text, rings motet.task_ring[], hosts motet.task_lease[], allowed bigint,
    most_of_group int, INOUT bytes bigint, OUT chosen tid[], OUT served motet.met_group[], OUT is_cut_short bool)
LANGUAGE plpgsql AS $$
DECLARE
    ring motet.task_ring;
    g motet.met_group;
    t record;
    waiting motet.met_group[] := '{}';
    rest motet.met_group[];
    fronts motet.met_group[] := '{}';
    twins bigint[] := '{}';  -- a group can be in several rings, but gets only one place in each round
    met int := 0;
    empty int := 0;
    level int := 0;
BEGIN
    chosen := '{}';
    <<search>> FOREACH ring IN ARRAY rings LOOP
        FOR g IN WITH busy AS MATERIALIZED (SELECT ARRAY(SELECT unnest(groups) FROM unnest(hosts) ORDER BY 1) AS ids)
                SELECT ctid, id, barred, first, first, width_bucket(id, (SELECT ids FROM busy))
                    - width_bucket(id - 1, (SELECT ids FROM busy)), (turn = ring.front)::int
                FROM motet.task_groups WHERE (kind, barred) = (its_kind, ring.barred) AND turn >= ring.front ORDER BY turn LOOP
            EXIT search WHEN cardinality(chosen) >= allowed OR bytes <= 0 OR empty >= motet.most_sorted();
            met := met + 1;
            IF g.number = 1 THEN
                g.number := met;
                fronts := fronts || g;
            END IF;
            g.number := met;
            IF g.running = 0 AND g.id <> ALL (twins) THEN
                t := motet.next_task(g);
                served := served || g;
                empty := empty + (t.place IS NULL)::int;
                CONTINUE WHEN t.place IS NULL;
                chosen := chosen || t.place;
                bytes := bytes - t.size;
                g.next := t.its_turn + 1;
                IF cardinality(rings) > 1 THEN
                    twins := twins || g.id;
                END IF;
            END IF;
            waiting := waiting || g;
        END LOOP;
    END LOOP;
    <<rounds>> WHILE cardinality(waiting) > 0 AND cardinality(chosen) < allowed LOOP
        level := greatest(level + 1, (SELECT min(running) FROM unnest(waiting)));
        EXIT WHEN level >= most_of_group;
        rest := '{}';
        twins := '{}';
        FOREACH g IN ARRAY waiting LOOP
            EXIT rounds WHEN cardinality(chosen) >= allowed OR bytes <= 0 OR empty >= motet.most_sorted();
            IF g.running <= level AND g.id <> ALL (twins) THEN
                t := motet.next_task(g);
                IF g.next = g.first THEN
                    served := served || g;
                    empty := empty + (t.place IS NULL)::int;
                END IF;
                CONTINUE WHEN t.place IS NULL;
                chosen := chosen || t.place;
                bytes := bytes - t.size;
                g.next := t.its_turn + 1;
                IF cardinality(rings) > 1 THEN
                    twins := twins || g.id;
                END IF;
            END IF;
            rest := rest || g;
        END LOOP;
        waiting := rest;
    END LOOP;
    is_cut_short := empty >= motet.most_sorted();
    IF cardinality(chosen) > 0 THEN
        served := served || fronts;
    END IF;
END $$;

-- Moves groups to the ends of their rings, or out of them if they have no ready task. This also finds a task that was
-- skipped because of its lock, whose cancel can still roll back.
CREATE FUNCTION motet.move_back(INOUT q motet.task_queues, served motet.met_group[]) LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM motet.task_groups WHERE ctid = ANY (ARRAY(SELECT place FROM unnest(served)));
    INSERT INTO motet.task_groups (kind, barred, turn, id, first)
        SELECT q.kind, g.barred, q.turn + g.number, g.id, t.turn FROM (SELECT DISTINCT id, barred, first, number FROM unnest(served)) g,
            LATERAL (SELECT turn FROM motet.tasks WHERE state = 'ready' AND (group_id, barred) = (g.id, g.barred)
                AND turn >= g.first ORDER BY turn LIMIT 1) t;
    q.turn := q.turn + (SELECT max(number) FROM unnest(served));
    q.rings := ARRAY(SELECT (r.barred, g.turn)::motet.task_ring FROM unnest(q.rings) r, LATERAL (SELECT turn FROM motet.task_groups
        WHERE (kind, barred) = (q.kind, r.barred) AND turn >= r.front ORDER BY turn LIMIT 1) g ORDER BY g.turn);
END $$;

-- Returns the leases of a kind after an exchange. An offer without a room stands for a kind that the node does not serve.
-- taken: the group of each task that the node has just got.
CREATE FUNCTION motet.next_hosts(x motet.exchange, o motet.task_offer, hosts motet.task_lease[], taken bigint[])
RETURNS motet.task_lease[] LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    h motet.task_lease;
    kept motet.task_lease[] := '{}';
    expires bigint := x.now + x.lead + x.lasts;
BEGIN
    FOREACH h IN ARRAY hosts LOOP
        IF h.node = x.node AND (x.renews OR o.room IS NOT NULL) THEN
            expires := CASE WHEN x.renews OR cardinality(taken) > 0 THEN expires ELSE h.expires END;
        ELSIF h.node <> ALL (x.forgotten) OR h.expires > x.now + x.lead THEN
            kept := kept || h;
        END IF;
    END LOOP;
    RETURN CASE WHEN o.room IS NULL THEN kept ELSE kept || (x.node, expires, o.places + cardinality(taken), o.cluster_limit,
        o.spacing, o.is_failing, o.group_limit, o.groups || taken)::motet.task_lease END;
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
    hosts motet.task_lease[] := motet.next_hosts(x, o, q.hosts, '{}');
    rings motet.task_ring[] := motet.rings_for(q.rings, o.release, o.only_returned);
    paused bool;
    room bigint;
    allowed bigint;
    gap bigint;  -- this and the next are microseconds
    first_start bigint;
    found_due record;
    late_serials bigint[];
    most_of_group int;
    chosen tid[] := '{}';
    groups bigint[] := '{}';
    served motet.met_group[];
    is_cut_short bool;
    near_limit motet.task_lease;
BEGIN
    has_more := cardinality(rings) > 0;
    IF seen.notes IS NULL AND (NOT has_more OR o.room = 0) AND coalesce(o.unused_starts, 0) = 0
            AND hosts @> q.hosts AND hosts <@ q.hosts THEN
        q := motet.raise_alarm_floor(q, horizon);
        IF q.alarm > at THEN
            next_due := nullif(q.alarm, horizon);
            has_more := has_more AND NOT (SELECT is_paused FROM motet.task_kinds WHERE kind = o.kind);
            RETURN;
        END IF;
    END IF;
    IF q.version = 0 THEN
        PERFORM motet.add_task_kind(o.kind);
    END IF;
    SELECT is_paused INTO paused FROM motet.task_kinds WHERE kind = o.kind FOR NO KEY UPDATE;
    at := x.now + motet.clock_lead(x.now);  -- it can have waited, and the rate needs times in the order of the lock
    horizon := at + motet.foresight(o.room IS NOT NULL);
    LOOP  -- it reads the queue again only if another exchange has replaced it before the lock
        DELETE FROM motet.task_queues WHERE (kind, version) = (q.kind, q.version);
        EXIT WHEN FOUND;
        seen := motet.read_queue(o.kind, x.era);
        q := seen.q;
        hosts := motet.next_hosts(x, o, q.hosts, '{}');
        rings := motet.rings_for(q.rings, o.release, o.only_returned);
        EXIT WHEN q.version = 0;
    END LOOP;
    DELETE FROM motet.task_notes WHERE ctid = ANY (seen.notes);

    SELECT CASE WHEN paused OR o.room IS NULL THEN 0 ELSE greatest(least(o.room, min(nullif(cluster_limit, 0)) - sum(places)), 0) END,
        coalesce(max(spacing), 0), min(nullif(group_limit, 0)) INTO room, gap, most_of_group FROM unnest(hosts);
    q.last_start := least(q.last_start, at * 1000) - gap * coalesce(o.unused_starts, 0);  -- a clock can step back
    first_start := greatest(q.last_start + gap, at * 1000 - motet.rate_slack());
    allowed := CASE WHEN gap = 0 THEN room ELSE least(room, (at * 1000 - first_start + gap) / gap) END;

    SELECT count(*), sum(size) AS size, bool_or(barred <> '') AS has_barred, array_agg(serial) FILTER (WHERE is_late) AS late,
            array_agg(place) FILTER (WHERE NOT is_late) AS places, sum(size) FILTER (WHERE NOT is_late) AS size_in_time
        INTO found_due FROM (SELECT ctid AS place, serial, barred, (deadline <= at) IS TRUE AS is_late, length(data) AS size
            FROM motet.tasks WHERE kind = o.kind AND (alarm, serial) >= (q.alarm, q.alarm_serial) AND alarm <= at
            ORDER BY alarm, serial LIMIT most FOR UPDATE SKIP LOCKED) due;
    late_serials := found_due.late;
    IF late_serials IS NOT NULL THEN
        late_tasks := ARRAY(SELECT motet.as_found(t, NULL, x.lead) FROM motet.tasks t
            WHERE serial = ANY (late_serials) ORDER BY serial);
        -- A parked task loses its deadline, so that a retry can run it.
        UPDATE motet.tasks SET state = 'parked', turn = NULL, deadline = NULL,
            error = coalesce(error, 'it has reached its timeout') WHERE serial = ANY (late_serials) AND on_failure IS NULL;
        late_serials := ARRAY(SELECT serial FROM unnest(late_tasks) WHERE on_failure IS NOT NULL);
        PERFORM motet.fail_tasks(late_serials, x.failure_type, NULL, x.now, x.nonce);
    END IF;
    IF found_due.places IS NOT NULL THEN
        IF found_due.count <= allowed AND found_due.size < bytes AND most_of_group IS NULL AND cardinality(rings) = 0
                AND NOT found_due.has_barred AND NOT o.only_returned THEN
            -- All can run at once, so their groups need no turns.
            chosen := found_due.places;
            bytes := bytes - coalesce(found_due.size_in_time, 0);
        ELSE
            q := motet.make_ready(q, found_due.places);
            rings := motet.rings_for(q.rings, o.release, o.only_returned);
        END IF;
    END IF;
    IF allowed > 0 AND cardinality(rings) > 0 THEN
        -- While the rate leaves places free, the groups share starts instead. What they run counts only near their limit.
        IF allowed < room THEN
            near_limit.groups := ARRAY(SELECT id FROM (SELECT id, count(*) OVER (PARTITION BY id) AS running
                FROM unnest(hosts) h, unnest(h.groups) id) busy WHERE running + allowed > most_of_group);
        END IF;
        SELECT * INTO bytes, chosen, served, is_cut_short FROM motet.choose_tasks(o.kind, rings,
            CASE WHEN allowed < room THEN ARRAY[near_limit] ELSE hosts END, allowed, most_of_group, bytes);
    END IF;
    IF cardinality(chosen) > 0 THEN
        WITH begun AS (UPDATE motet.tasks t SET state = 'running', turn = NULL, node = x.node, run = x.nonce, runs = runs + 1
                WHERE ctid = ANY (chosen) RETURNING due, serial, group_id, motet.as_found(t, data, x.lead) AS task)
            SELECT array_agg(task ORDER BY due, serial), array_agg(group_id) INTO taken, groups FROM begun;
        q.last_start := first_start + gap * (cardinality(chosen) - 1);
    END IF;
    IF cardinality(served) > 0 THEN
        q := motet.move_back(q, served);
        rings := motet.rings_for(q.rings, o.release, o.only_returned);
    END IF;
    has_more := NOT paused AND cardinality(rings) > 0;

    -- This read also finds the tasks that were skipped, whose cancel can still roll back.
    q := motet.raise_alarm_floor(q, horizon);
    next_due := least(CASE WHEN is_cut_short THEN x.now + x.lead END,
        CASE WHEN q.alarm > at THEN nullif(q.alarm, horizon) WHEN found_due.count = most THEN x.now + x.lead
            ELSE at + 20 END,
        CASE WHEN has_more AND allowed < room AND cardinality(chosen) = allowed
            THEN (first_start + gap * cardinality(chosen) + 999) / 1000 END);
    q.hosts := motet.next_hosts(x, o, q.hosts, groups);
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
BEGIN
    CALL motet.enter();
    IF motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    -- This waits for a rewrite of a table, which the STABLE functions below would take for empty; see motet.check_snapshot().
    PERFORM FROM motet.task_kinds, motet.task_queues, motet.task_notes, motet.tasks WHERE false;
    x := (its_node, now, motet.clock_lead(now), its_nonce, lasts, renews, '{}'::text[], failure_type, motet.era());
    IF leaves THEN
        PERFORM motet.end_tasks(x, ends, ARRAY(SELECT serial FROM motet.tasks WHERE node = its_node));
        UPDATE motet.tasks SET state = 'new', due = now + x.lead, node = NULL, run = NULL
            WHERE node = its_node AND state = 'running';
    ELSIF cardinality(ends) > 0 THEN
        PERFORM motet.end_tasks(x, ends, '{}');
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
        offers := offers || ARRAY(SELECT (k.kind, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)::motet.task_offer
            FROM motet.task_kinds k LEFT JOIN motet.task_hosts() h ON h.kind = k.kind
            WHERE k.kind <> ALL (ARRAY(SELECT kind FROM unnest(offers))) GROUP BY k.kind
            HAVING bool_or(node = ANY (x.forgotten) OR (renews AND node = its_node))
                OR (tends AND bool_or(expires > now + x.lead) IS NOT TRUE));
    END IF;
    IF cardinality(offers) > 1 THEN
        offers := ARRAY(SELECT one FROM unnest(offers) one ORDER BY kind COLLATE "C");
    END IF;
    FOREACH o IN ARRAY offers LOOP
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
