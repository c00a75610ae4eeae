-- The queue of each kind of tasks: its counts, its hosts, its rings, and the floor at which reads of the alarms begin.
--
-- Each group with ready tasks has a row in motet.task_groups. Those of one kind with the same `barred` form a ring, in
-- which they take turns. Nearly all are in the ring that no release is barred from. A row is replaced and never updated,
-- and the queue has the front of each ring, so no read passes over the rows of the past. A row stays until an exchange
-- meets it, also if the tasks of its group have been canceled.
--
-- Only an exchange writes a queue, under a lock on its row in motet.task_kinds. Commits must not wait for that. So each
-- transaction that changes tasks leaves a note instead, which the next exchange adds to the queue and deletes. Triggers
-- write the notes, so no statement can make a count wrong, or hide a task below a floor.

-- The lowest bigint, for the later columns of a floor.
CREATE FUNCTION motet.lowest() RETURNS bigint IMMUTABLE RETURN -9223372036854775807 - 1;

-- Returns by how much the clock of the server is ahead of that of a node. Due times, deadlines and leases are stored by
-- the clock of the server, so that a node with a wrong one cannot fail a task.
CREATE FUNCTION motet.clock_lead(now bigint) RETURNS bigint
    RETURN floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint - now;

-- It looks first, because an insert would wait for a transaction that pauses the kind.
CREATE FUNCTION motet.add_task_kind(its_kind text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM motet.task_kinds WHERE kind = its_kind) THEN
        INSERT INTO motet.task_kinds (kind) VALUES (its_kind) ON CONFLICT DO NOTHING;
    END IF;
END $$;

-- `changed` has the rows that a statement has added or removed, and the argument is their sign. An update does both.
CREATE FUNCTION motet.note_tasks() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    sign int := TG_ARGV[0];
BEGIN
    IF TG_OP = 'INSERT' THEN
        PERFORM motet.add_task_kind(c.kind) FROM changed c
            WHERE (SELECT true FROM motet.task_kinds WHERE kind = c.kind) IS NULL ORDER BY c.kind;
    END IF;
    INSERT INTO motet.task_notes AS own (kind, xid, alarm, waiting, delayed, running, failing, parked)
        SELECT kind, pg_current_xact_id(), min(alarm) FILTER (WHERE sign > 0), sum(sign * (state IN ('new', 'ready'))::int),
            sum(sign * (state = 'delayed')::int), sum(sign * (state = 'running')::int),
            sum(sign * (failures > 0 AND state <> 'parked')::int), sum(sign * (state = 'parked')::int)
        FROM changed GROUP BY kind
        ON CONFLICT (kind, xid) DO UPDATE SET alarm = least(own.alarm, excluded.alarm),
            waiting = own.waiting + excluded.waiting, delayed = own.delayed + excluded.delayed,
            running = own.running + excluded.running, failing = own.failing + excluded.failing,
            parked = own.parked + excluded.parked;
    RETURN NULL;
END $$;
CREATE TRIGGER inserts AFTER INSERT ON motet.tasks REFERENCING NEW TABLE changed EXECUTE FUNCTION motet.note_tasks(1);
CREATE TRIGGER updates_from AFTER UPDATE ON motet.tasks REFERENCING OLD TABLE changed EXECUTE FUNCTION motet.note_tasks('-1');
CREATE TRIGGER updates_to AFTER UPDATE ON motet.tasks REFERENCING NEW TABLE changed EXECUTE FUNCTION motet.note_tasks(1);
CREATE TRIGGER deletes AFTER DELETE ON motet.tasks REFERENCING OLD TABLE changed EXECUTE FUNCTION motet.note_tasks('-1');

-- Returns a queue with all notes added that this snapshot sees, and their places. Further notes can only come from the
-- transactions that it does not see. In another era, as after a restore, those ids mean nothing.
CREATE FUNCTION motet.read_queue(its_kind text, its_era text, OUT q motet.task_queues, OUT notes tid[])
LANGUAGE plpgsql STABLE AS $$
DECLARE
    n record;
BEGIN
    SELECT * INTO q FROM motet.task_queues WHERE kind = its_kind ORDER BY version DESC LIMIT 1;
    IF NOT FOUND THEN
        SELECT its_kind, 0, '{}', '{}', 0, 0, 0, 0, 0, 0, 0, motet.lowest(), 0
            INTO q.kind, q.version, q.rings, q.hosts, q.waiting, q.delayed, q.running, q.failing, q.parked, q.turn,
                q.last_start, q.alarm, q.alarm_serial;
    END IF;
    IF q.era IS DISTINCT FROM its_era THEN
        SELECT its_era, '0', '{}' INTO q.era, q.next_xid, q.open_xids;
    END IF;
    FOR n IN SELECT ctid, * FROM motet.task_notes WHERE kind = its_kind AND xid >= q.next_xid
            UNION ALL SELECT one.* FROM unnest(q.open_xids) open_xid, LATERAL (SELECT ctid, * FROM motet.task_notes
                WHERE kind = its_kind AND xid = open_xid OFFSET 0) one WHERE open_xid < q.next_xid LOOP
        notes := notes || n.ctid;
        q.waiting := q.waiting + n.waiting;
        q.delayed := q.delayed + n.delayed;
        q.running := q.running + n.running;
        q.failing := q.failing + n.failing;
        q.parked := q.parked + n.parked;
        IF n.alarm <= q.alarm THEN
            q.alarm := n.alarm;
            q.alarm_serial := motet.lowest();
        END IF;
    END LOOP;
    SELECT pg_snapshot_xmax(seen), ARRAY(SELECT pg_snapshot_xip(seen)) || pg_current_xact_id_if_assigned()
        INTO q.next_xid, q.open_xids FROM pg_current_snapshot() seen;
END $$;

CREATE FUNCTION motet.task_hosts() RETURNS TABLE (kind text, node text, expires bigint, is_failing bool)
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN QUERY SELECT k.kind::text COLLATE "default", h.node, h.expires, h.is_failing FROM motet.task_kinds k,
        unnest((SELECT hosts FROM motet.task_queues q WHERE q.kind = k.kind ORDER BY version DESC LIMIT 1)) h;
END $$;

-- Raises the floor of the alarms to the first one, but not beyond a time: further on, a read could pass over the
-- deadlines of many tasks that have ended.
CREATE FUNCTION motet.raise_alarm_floor(INOUT q motet.task_queues, horizon bigint) LANGUAGE plpgsql STABLE AS $$
BEGIN
    SELECT alarm, serial INTO q.alarm, q.alarm_serial FROM motet.tasks
        WHERE kind = q.kind AND (alarm, serial) >= (q.alarm, q.alarm_serial) AND alarm < horizon
        ORDER BY alarm, serial LIMIT 1;
    IF NOT FOUND THEN
        q.alarm := horizon;
        q.alarm_serial := motet.lowest();
    END IF;
END $$;

-- Returns the rings from which an offer may take tasks.
CREATE FUNCTION motet.rings_for(rings motet.task_ring[], release text, only_returned bool)
RETURNS motet.task_ring[] LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    ring motet.task_ring;
    allowed motet.task_ring[] := '{}';
BEGIN
    FOREACH ring IN ARRAY rings LOOP
        IF strpos(ring.barred, release || ' ') = 0 AND NOT (only_returned AND ring.barred = '') THEN
            allowed := allowed || ring;
        END IF;
    END LOOP;
    RETURN allowed;
END $$;

CREATE FUNCTION motet.survey_tasks(now bigint)
RETURNS TABLE (kind text, waiting bigint, delayed bigint, running bigint, failing bigint, parked bigint, is_paused bool,
    has_host bool, since bigint, oldest_path text, oldest_key bytea, return_reason bytea, failing_since bigint,
    failed_path text, failed_key bytea, failed_name bytea, failures int, error bytea) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
#variable_conflict use_column
DECLARE
    lead bigint := motet.clock_lead(now);
    q motet.task_queues;
BEGIN
    FOR kind, is_paused IN SELECT kind, is_paused FROM motet.task_kinds ORDER BY kind LOOP
        q := (motet.read_queue(kind, motet.era())).q;
        SELECT q.waiting, q.delayed, q.running, q.failing, q.parked,
                EXISTS (SELECT FROM unnest(q.hosts) WHERE expires > now + lead)
            INTO waiting, delayed, running, failing, parked, has_host;
        CONTINUE WHEN waiting + delayed + running + parked = 0 AND NOT has_host AND NOT is_paused;
        SELECT due - lead, path, key, CASE WHEN barred <> '' THEN error END INTO since, oldest_path, oldest_key, return_reason FROM (
            (SELECT front.* FROM unnest(q.rings) r, LATERAL (SELECT t.* FROM (SELECT * FROM motet.task_groups
                        WHERE (kind, barred) = (q.kind, r.barred) AND turn >= r.front ORDER BY turn LIMIT 100) g,
                    LATERAL (SELECT due, serial, path, key, barred, error FROM motet.tasks WHERE state = 'ready'
                        AND (group_id, barred) = (g.id, g.barred) AND turn >= g.first ORDER BY turn LIMIT 1) t LIMIT 1) front
                ORDER BY due, serial LIMIT 1)
            UNION ALL (SELECT due, serial, path, key, barred, error FROM motet.tasks WHERE kind = q.kind AND alarm IS NOT NULL
                AND (alarm, serial) >= (q.alarm, q.alarm_serial) ORDER BY alarm, serial LIMIT 1)) either
            WHERE q.waiting > 0 LIMIT 1;
        SELECT min(started) OVER (), path, key, name, failures, error
            INTO failing_since, failed_path, failed_key, failed_name, failures, error
            FROM (SELECT * FROM motet.tasks WHERE q.failing > 0 AND kind = q.kind AND failures > 0 AND state <> 'parked'
                ORDER BY started, serial LIMIT 100) oldest ORDER BY failures < 2, started, serial LIMIT 1;
        RETURN NEXT;
    END LOOP;
    PERFORM motet.check_snapshot('{motet.task_kinds, motet.task_queues, motet.task_notes, motet.task_groups, motet.tasks}');
END $$;
