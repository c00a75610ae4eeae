-- The one procedure that stores the steps of actors. It takes a store::Batch, and writes all of it or nothing.
--
-- A part that the batch lacks is NULL, which costs the server less than an empty array. The functions that write the
-- parts are in states.sql, rows.sql, tasks.sql and messages.sql. A new parameter also goes into `commit` of requests.sql
-- and into its call in postgres_commits.cpp, at the same place.
--
-- held                    the claims of the actors' partitions
-- its_writer, its_number  the writer and its last commit, which tell a repeated or outdated batch; 0 without a writer
-- marks                   the partitions whose published states are complete, or no longer
-- freed                   the receipts to remove, whose keys may then be used again
-- paths                   the paths of the posts, each once
-- era, last_id, xid       see motet.horizon()

CREATE TYPE motet.save AS (path text, key bytea, type bytea, version int, data bytea);

CREATE PROCEDURE motet.commit(
    held motet.held[], its_writer bigint, its_number bigint, now bigint, nonce bigint,
    saves motet.save[], deletions motet.actor[], uploads motet.upload[],
    row_writes motet.row_write[], counters motet.row_counter[], marks motet.row_mark[],
    task_changes motet.task_change[],
    handled motet.handled[], attempts motet.attempt[], backlogs motet.backlog[], reminders motet.reminder[],
    freed motet.receipt[], receipts motet.receipt[], posts motet.post[], paths text[], gathers motet.gathering[],
    purge_limit bigint, INOUT purged bigint,
    OUT has_repeats bool, OUT era text, OUT last_id bigint, OUT xid xid8)
LANGUAGE plpgsql AS $$
DECLARE
    its_node text;
    a motet.actor;
    g motet.gathering;
BEGIN
    CALL motet.enter();
    IF (reminders IS NOT NULL OR posts IS NOT NULL) AND motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    IF handled IS NOT NULL OR attempts IS NOT NULL OR gathers IS NOT NULL THEN
        SELECT * INTO era, last_id, xid FROM motet.horizon();
    END IF;

    -- The public tables come before the fence, so that a trigger which hangs holds up neither a seal nor the next owner.
    -- Users can lock these tables for hours, and all other commits of the node wait behind this one. So it gives up soon.
    IF row_writes IS NOT NULL OR counters IS NOT NULL THEN
        PERFORM motet.try_rows(its_writer, 50, row_writes, counters);
    END IF;

    -- The fence. Whatever ends a claim holds the row of its node, so after this lock the claims need only be read, which
    -- costs far less than a lock on each. A shared lock would let the commits of an old owner overtake a new one. The
    -- fence also gives the transaction its id before any post gets one.
    IF cardinality(held) > 0 THEN
        SELECT node INTO its_node FROM motet.fences
            WHERE node = (SELECT node FROM motet.claims WHERE (path, part) = (held[1].path, held[1].part)) FOR NO KEY UPDATE;
        PERFORM FROM unnest(held) h WHERE (SELECT owner = h.owner AND NOT is_suspended AND node = its_node
            FROM motet.claims WHERE (path, part) = (h.path, h.part)) IS NOT TRUE;
        IF FOUND THEN
            RAISE 'a claim has another owner' USING ERRCODE = 'MT001';
        END IF;
    END IF;
    UPDATE motet.commits SET number = its_number + 1, made = now() WHERE (writer, number) = (its_writer, its_number);
    IF NOT FOUND AND its_writer <> 0 THEN
        RAISE 'the last commit of this writer has another number' USING ERRCODE = 'MT001';
    END IF;

    IF saves IS NOT NULL THEN
        INSERT INTO motet.states (path, key, type, version, data, long_key)
            SELECT path, motet.short(key), type, version, data, CASE WHEN length(key) > 512 THEN key END FROM unnest(saves)
            ON CONFLICT (path, key) DO UPDATE
            SET type = excluded.type, version = excluded.version, data = excluded.data, saved = excluded.saved;
    END IF;
    IF deletions IS NOT NULL THEN
        FOREACH a IN ARRAY deletions LOOP
            DELETE FROM motet.states WHERE (path, key) = (a.path, motet.short(a.key));
        END LOOP;
    END IF;
    IF uploads IS NOT NULL THEN
        PERFORM motet.take_uploads(uploads);
    END IF;

    IF marks IS NOT NULL THEN
        PERFORM motet.mark(marks);
    END IF;

    -- Tasks come before messages. So a cancel waits for an exchange that ends the same task, and then finds its outcome.
    IF task_changes IS NOT NULL THEN
        PERFORM motet.change_tasks(task_changes, now);
    END IF;

    IF handled IS NOT NULL THEN
        PERFORM motet.remove(handled);
    END IF;
    IF attempts IS NOT NULL THEN
        PERFORM motet.record(attempts, now);
    END IF;
    IF backlogs IS NOT NULL THEN
        PERFORM motet.set_backlogs(backlogs);
    END IF;
    IF reminders IS NOT NULL THEN
        PERFORM motet.remind(reminders, now, nonce);
    END IF;
    IF freed IS NOT NULL THEN
        PERFORM motet.forget_receipts(freed);
    END IF;
    IF receipts IS NOT NULL THEN
        PERFORM motet.remember(receipts, handled IS NULL AND attempts IS NULL);
    END IF;
    IF posts IS NOT NULL THEN
        has_repeats := motet.send(posts, paths, now, nonce);
    END IF;

    -- The purge follows all other receipts, so that no batch waits for another one while it holds these rows.
    IF purge_limit > 0 THEN
        purged := motet.purge(purged, now, purge_limit);
    END IF;
    IF gathers IS NOT NULL THEN
        FOREACH g IN ARRAY gathers LOOP
            PERFORM motet.gather(g, greatest(now, motet.overdue()));
        END LOOP;
    END IF;
    COMMIT;
END $$;
