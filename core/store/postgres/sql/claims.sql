-- Claims and writers say who may write for a partition. Heartbeats say which nodes are alive.

CREATE TYPE motet.held AS (path text, part int, owner bigint);
CREATE TYPE motet.new_claim AS (path text, part int, count int, owner bigint, cluster int, node text);
CREATE TYPE motet.found_claim AS (count int, owner bigint, is_suspended bool, cluster int, node text);
CREATE TYPE motet.edited_key AS (key bytea, is_erased bool);

-- Returns whether the snapshot has these claims and this commit of the writer, so that what it shows is current.
CREATE FUNCTION motet.is_current(held motet.held[], its_writer bigint, its_number bigint) RETURNS bool
LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF (its_writer = 0 OR EXISTS (SELECT FROM motet.commits WHERE writer = its_writer AND number >= its_number))
        AND NOT EXISTS (SELECT FROM unnest(held) h WHERE (SELECT owner = h.owner AND NOT is_suspended
            FROM motet.claims WHERE (path, part) = (h.path, h.part)) IS NOT TRUE) THEN
        RETURN true;
    END IF;
    RETURN NOT motet.check_snapshot('{motet.commits, motet.claims}');
END $$;

-- It lets an idle node see that no claim has changed, without a look at each; see motet.news().
CREATE SEQUENCE motet.claim_changes;
CREATE FUNCTION motet.note_claim_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM nextval('motet.claim_changes');
    RETURN NULL;
END $$;
CREATE TRIGGER changes AFTER UPDATE OR DELETE ON motet.claims EXECUTE FUNCTION motet.note_claim_change();

-- Waits for the commit of a node that has passed its fence, and keeps the next one there until this transaction ends.
-- The lock is shared, so that two nodes which take claims from the same others cannot deadlock.
CREATE FUNCTION motet.hold_fence(its_node text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM motet.fences WHERE node = its_node FOR SHARE;
END $$;

CREATE FUNCTION motet.end_claim() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM motet.hold_fence(OLD.node);
    RETURN NULL;
END $$;
CREATE TRIGGER ends AFTER UPDATE ON motet.claims FOR EACH ROW
    WHEN (OLD.owner <> 0 AND NOT OLD.is_suspended AND (NEW.owner <> OLD.owner OR NEW.is_suspended))
    EXECUTE FUNCTION motet.end_claim();

-- postgres_floors.h explains eras and horizons.
CREATE FUNCTION motet.era() RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), tableoid, revision) FROM motet.store);
END $$;

-- The transaction must have no id yet. Neither a query nor a lock on a table gives it one.
CREATE FUNCTION motet.horizon(OUT era text, OUT last_id bigint, OUT xid xid8) LANGUAGE plpgsql AS $$
BEGIN
    SELECT motet.era(), last_value INTO era, last_id FROM motet.messages_id_seq WHERE is_called;
    xid := pg_current_xact_id();
END $$;

CREATE PROCEDURE motet.claim(wanted motet.new_claim[], new_writer bigint, OUT era text, OUT last_id bigint, OUT xid xid8)
LANGUAGE plpgsql AS $$
DECLARE
    c motet.new_claim;
BEGIN
    CALL motet.enter();
    PERFORM motet.check_not_distributed();
    IF EXISTS (SELECT FROM unnest(wanted) w WHERE motet.count_of(w.path) IS DISTINCT FROM w.count) THEN
        LOCK motet_private.write_lock IN EXCLUSIVE MODE;
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    SELECT * INTO era, last_id, xid FROM motet.horizon();
    IF new_writer <> 0 THEN
        WITH gone AS (DELETE FROM motet.commits WHERE ctid = ANY (ARRAY(SELECT ctid FROM motet.commits
                WHERE made < now() - interval '1 day' AND (node IN (SELECT node FROM motet.claims
                    UNION SELECT node FROM motet.nodes)) IS NOT TRUE
                FOR UPDATE SKIP LOCKED)) RETURNING writer, number)
            INSERT INTO motet.past_writers SELECT * FROM gone ON CONFLICT DO NOTHING;
        INSERT INTO motet.commits (writer, number, node, made) VALUES (new_writer, 0, wanted[1].node, now());
        DELETE FROM motet.fences WHERE ctid = ANY (ARRAY(SELECT ctid FROM motet.fences
            WHERE (node IN (SELECT node COLLATE "C" FROM motet.commits UNION SELECT node FROM motet.claims)) IS NOT TRUE
            FOR UPDATE SKIP LOCKED));
        PERFORM motet.forget_uploads();
    END IF;
    INSERT INTO motet.fences SELECT DISTINCT node FROM unnest(wanted) ON CONFLICT DO NOTHING;
    FOREACH c IN ARRAY wanted LOOP
        IF motet.count_of(c.path) IS DISTINCT FROM c.count THEN
            LOCK motet_private.write_lock IN EXCLUSIVE MODE;
            UPDATE motet.claims SET owner = 0, count = c.count WHERE path = c.path;
            PERFORM motet.end_backlogs(c.path);
            UPDATE motet.messages SET count = c.count, part = motet.part_of(hash, c.count)
                WHERE path = c.path AND count <> c.count;
        END IF;
        INSERT INTO motet.claims (path, part, count, owner, cluster, node)
            VALUES (c.path, c.part, c.count, c.owner, c.cluster, c.node)
            ON CONFLICT (path, part) DO UPDATE SET owner = c.owner, is_suspended = false, cluster = c.cluster, node = c.node;
        UPDATE motet.messages SET due = motet.overdue()
            WHERE (path, part, backlog, due) = (c.path, c.part, 0, motet.at_claim());
        DELETE FROM motet.backlogs WHERE (path, part, due) = (c.path, c.part, motet.at_claim()) AND due > 0 AND count = 0;
        UPDATE motet.backlogs SET due = motet.overdue()
            WHERE (path, part, due) = (c.path, c.part, motet.at_claim()) AND due > 0;
    END LOOP;
    COMMIT;
END $$;

-- A session that writes to public tables marks itself with an advisory lock, since a pooler hides which session a node
-- has. This cancels its statement, and returns whether there was one. Nothing waits for such a lock.
-- After SET ROLE, a login may not cancel even its own sessions.
CREATE FUNCTION motet.abandon(mark bigint) RETURNS bool LANGUAGE plpgsql SET role = none AS $$
BEGIN
    PERFORM pg_cancel_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND granted
        AND (classid::bigint, objid::bigint) = ((mark >> 32) & 4294967295, mark & 4294967295);
    RETURN FOUND;
EXCEPTION WHEN insufficient_privilege THEN
    RETURN true;
END $$;

-- It locks the claims and their fences, so that it waits for running commits and for the standby. The fields of a missing one are NULL.
-- With a new writer, it is a seal.
CREATE PROCEDURE motet.check(wanted motet.held[], its_writer bigint, its_number bigint, new_writer bigint,
    OUT claims motet.found_claim[], OUT last_number bigint, OUT last_made bigint) LANGUAGE plpgsql AS $$
DECLARE
    w record;
    c motet.found_claim;
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    FOR w IN SELECT * FROM unnest(wanted) WITH ORDINALITY ORDER BY path COLLATE "C", part LOOP
        SELECT count, owner, is_suspended, cluster, node INTO c FROM motet.claims
            WHERE (path, part) = (w.path, w.part) FOR NO KEY UPDATE;
        claims[w.ordinality] := c;
        PERFORM motet.hold_fence(c.node);
    END LOOP;
    UPDATE motet.commits SET writer = new_writer WHERE (writer, number) = (its_writer, its_number) AND new_writer <> 0;
    IF FOUND THEN
        INSERT INTO motet.past_writers VALUES (its_writer, its_number) ON CONFLICT DO NOTHING;
        PERFORM motet.abandon(its_writer);
    END IF;
    SELECT number, extract(epoch FROM made) * 1000 INTO last_number, last_made FROM (
        (SELECT * FROM motet.commits WHERE writer = new_writer)
        UNION ALL (SELECT * FROM motet.commits WHERE writer = its_writer ORDER BY number DESC LIMIT 1)) either LIMIT 1;
    last_number := coalesce(last_number, -1);
    COMMIT;
END $$;

CREATE FUNCTION motet.suspend(its_path text, its_key bytea, its_hash bigint, erases bool) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    c motet.claims;
BEGIN
    UPDATE motet.claims SET is_suspended = true
        WHERE (path, part) = (its_path, motet.part_of(its_hash, motet.count_of(its_path))) AND owner <> 0
        RETURNING * INTO c;
    IF FOUND THEN
        INSERT INTO motet.edits (path, part, owner, number, key, is_erased)
            SELECT c.path, c.part, c.owner, count(*), its_key, erases FROM motet.edits
            WHERE (path, part, owner) = (c.path, c.part, c.owner);
    END IF;
END $$;

CREATE PROCEDURE motet.resume(its_path text, its_part bigint, its_owner bigint, known bigint, its_writer bigint,
    its_number bigint, OUT is_lost bool, OUT edited motet.edited_key[]) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    PERFORM FROM motet.claims WHERE (path, part, owner) = (its_path, its_part, its_owner) AND is_suspended
        FOR NO KEY UPDATE;
    is_lost := NOT FOUND;
    edited := ARRAY(SELECT (key, is_erased)::motet.edited_key FROM motet.edits
        WHERE (path, part, owner) = (its_path, its_part, its_owner) ORDER BY number);
    is_lost := is_lost OR cardinality(edited) < greatest(known, 1) OR NOT motet.is_current('{}', its_writer, its_number);
    IF is_lost THEN
        edited := NULL;
    ELSIF cardinality(edited) = known THEN
        UPDATE motet.commits SET number = its_number + 1, made = now() WHERE (writer, number) = (its_writer, its_number);
        IF NOT FOUND AND its_writer <> 0 THEN
            RAISE 'the last commit of this writer has another number';
        END IF;
        DELETE FROM motet.edits WHERE (path, part) = (its_path, its_part);
        UPDATE motet.claims SET is_suspended = false WHERE (path, part) = (its_path, its_part);
        edited := NULL;
    END IF;
    COMMIT;
END $$;

CREATE PROCEDURE motet.heartbeat(its_node text, lasts bigint) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    SET LOCAL synchronous_commit = off;
    DELETE FROM motet.nodes WHERE node = its_node AND expires > now();
    IF NOT FOUND THEN
        DELETE FROM motet.nodes WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM motet.nodes WHERE expires <= now() FOR UPDATE SKIP LOCKED));
    END IF;
    INSERT INTO motet.nodes (node, expires) VALUES (its_node, now() + lasts * interval '1 ms') ON CONFLICT DO NOTHING;
    COMMIT;
END $$;

CREATE FUNCTION motet.host_of(wanted text) RETURNS text LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN (SELECT c.node FROM motet.claims c WHERE c.path = wanted
        AND (SELECT true FROM motet.nodes WHERE node = c.node AND expires > now() ORDER BY expires DESC LIMIT 1)
        AND motet.check_snapshot('{motet.claims, motet.nodes}') LIMIT 1);
END $$;

CREATE FUNCTION motet.rivals(wanted text, own_cluster bigint) RETURNS TABLE (node text, time_left bigint)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN QUERY SELECT n.node, (extract(epoch FROM n.expires - now()) * 1000)::bigint FROM motet.nodes n
        WHERE n.expires > now() AND n.node = ANY (ARRAY(SELECT DISTINCT c.node FROM motet.claims c
            WHERE c.path = wanted AND c.owner <> 0 AND c.cluster NOT IN (0, own_cluster)))
        ORDER BY n.expires DESC;
    PERFORM motet.check_snapshot('{motet.claims, motet.nodes}');
END $$;

CREATE PROCEDURE motet.change_cluster(held motet.held[], new_cluster bigint) LANGUAGE plpgsql AS $$
DECLARE
    c motet.held;
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    FOREACH c IN ARRAY held LOOP
        UPDATE motet.claims SET cluster = new_cluster WHERE (path, part, owner) = (c.path, c.part, c.owner);
    END LOOP;
    COMMIT;
END $$;
