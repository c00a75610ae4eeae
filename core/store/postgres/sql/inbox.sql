-- The rows that applications have inserted; see core/store/inbox.h. The node hashes the keys, so a move takes two requests.
--
-- Other sessions use the table, and can lock it for long. So each routine gives up after 50 ms, as a commit does.
-- An insert sends no NOTIFY, whose lock would make all such commits of the server wait for each other.

CREATE TYPE motet.inbox_queue AS (entity text, background bool, waits bool);
CREATE TYPE motet.inbox_row AS (id bigint, listed_key bytea, key bytea, hash bigint, line bigint, trace bytea);

CREATE FUNCTION motet.count_new_posts(first_id bigint, last_id bigint, its_nonce bigint) RETURNS bigint LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN (SELECT count(*) - count(DISTINCT nullif(backlog, 0)) FROM motet.messages WHERE id + 0 BETWEEN first_id AND last_id
        AND nonce = its_nonce AND backlog IS DISTINCT FROM line AND due + 0 = motet.due_of_post());
END $$;

-- `queue` counts from 1. A row without one says that the table is locked.
CREATE FUNCTION motet.list_inbox(queues motet.inbox_queue[], most bigint)
RETURNS TABLE (queue int, id bigint, key bytea, traceparent text) LANGUAGE plpgsql STABLE SET lock_timeout = '50ms'
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    q motet.inbox_queue;
BEGIN
    queue := 0;
    FOREACH q IN ARRAY queues LOOP
        queue := queue + 1;
        CONTINUE WHEN q.waits;
        RETURN QUERY SELECT queue, i.id, convert_to(i.key, 'UTF8'), left(i.traceparent, 200) FROM motet.inbox i
            WHERE (entity, background) = (q.entity, q.background) ORDER BY i.id LIMIT most;
    END LOOP;
EXCEPTION WHEN lock_not_available THEN
    queue := NULL;
    RETURN NEXT;
END $$;

-- Two nodes can move the same rows. The second one waits for the deletions of the first, and so its own posts follow.
-- The sort lets all deletions, and thus the id of the transaction, come before the id of any post; see postgres_floors.h.
CREATE PROCEDURE motet.move_inbox(its_entity text, is_background bool, its_path text, its_count bigint, listed motet.inbox_row[],
    suffix text, its_origin bytea, now bigint, its_nonce bigint, OUT first_id bigint, OUT last_id bigint, OUT is_locked bool)
LANGUAGE plpgsql AS $$
DECLARE
    ids bigint[] := ARRAY(SELECT id FROM unnest(listed));
    parts int;
BEGIN
    CALL motet.enter();
    IF motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    parts := coalesce(motet.count_of(its_path), its_count);
    BEGIN
        SET LOCAL lock_timeout = '50ms';
        WITH gone AS (DELETE FROM motet.inbox WHERE ctid = ANY (ARRAY(SELECT (SELECT ctid FROM motet.inbox i
                    WHERE (entity, background, i.id) = (its_entity, is_background, r.id) AND convert_to(i.key, 'UTF8') = r.listed_key)
                FROM unnest(listed) r))
            RETURNING id, listed[array_position(ids, id)] AS r, convert_to(entity || '.' || method || suffix, 'UTF8') AS type,
                convert_to(arguments::text, 'UTF8') AS data),
        posted AS (INSERT INTO motet.messages (path, part, due, key, hash, count, type, data, trace, origin, line, nonce, stored, size)
            SELECT its_path, motet.part_of((r).hash, parts), motet.due_of_post(), (r).key, (r).hash, parts, type, data,
                (r).trace, its_origin, (r).line, its_nonce, now, motet.row_size() + length(data)
            FROM gone ORDER BY gone.id RETURNING id)
        SELECT min(id), max(id) INTO first_id, last_id FROM posted;
    EXCEPTION WHEN lock_not_available THEN
        is_locked := true;
    END;
    COMMIT;
END $$;

-- It jumps from one class to the next. The nodes that move rows report a lock.
CREATE FUNCTION motet.inspect_inbox(most_classes bigint, most bigint)
RETURNS TABLE (entity text, background bool, first_id bigint, count bigint) LANGUAGE plpgsql STABLE SET lock_timeout = '50ms'
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    FOR place IN 1..most_classes LOOP
        entity := (SELECT i.entity FROM motet.inbox i WHERE i.entity > coalesce(inspect_inbox.entity, '') ORDER BY 1 LIMIT 1);
        EXIT WHEN entity IS NULL;
        FOREACH background IN ARRAY ARRAY[false, true] LOOP
            SELECT min(id), count(*) INTO first_id, count FROM (SELECT id FROM motet.inbox i
                WHERE (i.entity, i.background) = (inspect_inbox.entity, inspect_inbox.background) ORDER BY id LIMIT most) first;
            CONTINUE WHEN count = 0;
            RETURN NEXT;
        END LOOP;
    END LOOP;
EXCEPTION WHEN lock_not_available THEN
END $$;
