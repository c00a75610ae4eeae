-- Posts, reminders, backlogs and receipts: first the parts of motet.commit(), and then the reads.

CREATE TYPE motet.handled AS (path text, part int, backlog bigint, due bigint, id bigint, line bigint, nonce bigint);
CREATE TYPE motet.attempt AS (path text, part int, backlog bigint, due bigint, id bigint, line bigint, nonce bigint,
    next text, attempts int, error bytea, starts int, is_alone bool, line_due bigint);
CREATE TYPE motet.backlog AS (id bigint, key_backlog bigint, path text, part int, due bigint, key bytea);
CREATE TYPE motet.reminder AS (path text, key bytea, hash bigint, count int, due bigint, type bytea, data bytea,
    trace bytea, origin bytea, name bytea, is_of_task bool, schedule bytea, change text);
CREATE TYPE motet.post AS (path text, key bytea, hash bigint, count int, due bigint, type bytea, data bytea,
    trace bytea, origin bytea, sender_path text, sender_key bytea, attempts int, error bytea, once bytea, expires bigint,
    digest bigint, client bigint, is_awaited bool, path_number int, line bigint);
CREATE TYPE motet.receipt AS (path text, key bytea, once bytea, expires bigint, digest bigint, client bigint,
    is_awaited bool, type bytea, data bytea);
CREATE TYPE motet.recalled_id AS (path text, key bytea, once bytea, most_listed int, after bytea);

-- A partition with its floors; see postgres_floors.h.
CREATE TYPE motet.part AS (path text, part int, post_floor bigint, due_floor bigint, has_backlogs bool, most int);
CREATE TYPE motet.gathering AS (path text, part int, post_floor bigint, due_floor bigint, has_backlogs bool, most int,
    backlog bigint);
CREATE TYPE motet.polled AS (path text, part int, post_floor bigint, due_floor bigint, has_backlogs bool, owner bigint,
    through bigint);
CREATE TYPE motet.part_name AS (path text, part int);
CREATE TYPE motet.reader AS (path text, part int, post_floor bigint, due_floor bigint, has_backlogs bool, most int,
    owner bigint, most_backlogs int, most_ahead bigint, full_at bigint, seen bigint, busy bytea[]);

-- A row of motet.read(). `reader` counts from 1, and `what` says which further columns it has:
--
--   snapshot      era and oldest_xid, and no reader
--   first rows    the id of the first post, and the due time of the first reminder
--   lost claim    none
--   has backlogs  count, which is 0 if they are all lines
--   message       all from backlog on
--   skipped       the same without the data, for a post whose key is busy
--   stray         the same without the data, for a message that belongs in another backlog
--   full          backlog
CREATE TYPE motet.finding AS (what text, reader int, era text, oldest_xid bigint, backlog bigint, backlog_due bigint, id bigint,
    due bigint, key bytea, count int, size int, nonce bigint, stored bigint, attempts int, starts int, is_alone bool,
    is_of_task bool, name bytea, schedule bytea, error bytea, type bytea, data bytea, trace bytea, origin bytea,
    sender_path text, sender_key bytea, line bigint);

-- Logical replication copies rows, but no sequence. The store remembers the oid of its sequence, which differs in each
-- such copy, unless that was made in the same steps. Then its sequence has at least never been called.
CREATE FUNCTION motet.has_moved() RETURNS bool LANGUAGE plpgsql AS $$
BEGIN
    RETURN NOT (SELECT is_called FROM motet.messages_id_seq)
        OR (SELECT sequence FROM motet.store) <> 'motet.messages_id_seq'::regclass;
END $$;

CREATE FUNCTION motet.catch_up() RETURNS void LANGUAGE plpgsql SET enable_seqscan = on AS $$
BEGIN
    LOCK motet_private.write_lock IN EXCLUSIVE MODE;
    IF motet.has_moved() THEN
        PERFORM setval('motet.messages_id_seq', greatest(last_value, (SELECT max(id) FROM motet.messages)))
            FROM motet.messages_id_seq;
        PERFORM setval('motet.inbox_id_seq', max(id)) FROM motet.inbox HAVING max(id) >= (SELECT last_value FROM motet.inbox_id_seq);
        UPDATE motet.store SET sequence = 'motet.messages_id_seq'::regclass, revision = revision + 1;
    END IF;
END $$;

-- Each statement that moves messages into a backlog or out of it calls this, once for all of them. A trigger would write
-- one version of the backlog's row for each message, and pass over all earlier ones each time.
CREATE FUNCTION motet.resize(its_path text, its_id bigint, more bigint, larger bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    is_over bool;
BEGIN
    UPDATE motet.backlogs SET count = count + more, size = size + larger WHERE (id, path) = (its_id, its_path)
        RETURNING count = 0 AND (due <> motet.at_claim() OR id <> key_backlog) INTO is_over;
    IF is_over THEN
        DELETE FROM motet.backlogs WHERE (id, path) = (its_id, its_path);
    END IF;
END $$;

CREATE FUNCTION motet.end_backlogs(its_path text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM motet.backlogs WHERE path = its_path AND due > 0;
    IF FOUND THEN
        UPDATE motet.messages SET backlog = 0 WHERE path = its_path AND backlog <> 0;
    END IF;
END $$;

-- Returns the backlog into which a message must move next, or NULL if it is where it belongs. A message passes through
-- the backlog of its key, since that can have earlier posts of its line.
CREATE FUNCTION motet.backlog_for(its_path text, present bigint, its_hash bigint, its_line bigint) RETURNS bigint
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN coalesce((SELECT id FROM motet.backlogs WHERE present = 0 AND (id, path) = (motet.backlog_of(its_hash), its_path)),
        (SELECT id FROM motet.backlogs WHERE its_line <> present AND (id, path) = (its_line, its_path)));
END $$;

-- The writer does not know in which backlog a message is by now, so this and the next try all three places.
CREATE FUNCTION motet.remove(handled motet.handled[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    b record;
    ids bigint[] := '{}';
BEGIN
    FOR b IN WITH gone AS (DELETE FROM motet.messages WHERE ctid = ANY (ARRAY(SELECT coalesce(
                (SELECT ctid FROM motet.messages
                    WHERE (path, part, backlog, due, id, nonce) = (h.path, h.part, 0, h.due, h.id, h.nonce)),
                (SELECT ctid FROM motet.messages
                    WHERE (path, part, backlog, due, id, nonce) = (h.path, h.part, h.backlog, h.due, h.id, h.nonce)),
                (SELECT ctid FROM motet.messages
                    WHERE (path, part, backlog, due, id, nonce) = (h.path, h.part, h.line, h.due, h.id, h.nonce)))
            FROM unnest(handled) h)) RETURNING path, backlog, size, id)
        SELECT path, backlog, count(*), sum(size), array_agg(id) FROM gone GROUP BY 1, 2 LOOP
        ids := ids || b.array_agg;
        IF b.backlog <> 0 THEN
            PERFORM motet.resize(b.path, b.backlog, -b.count, -b.sum);
        END IF;
    END LOOP;
    IF cardinality(ids) < cardinality(handled) THEN
        RAISE '%', coalesce((SELECT id FROM unnest(handled) WHERE id <> ALL (ids) LIMIT 1), handled[1].id) USING ERRCODE = 'MT007';
    END IF;
END $$;

-- An overdue reminder that yields gets a time, so that a survey can tell how long it has waited.
CREATE FUNCTION motet.record(all_attempts motet.attempt[], now bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    a motet.attempt;
    m record;
    next_backlog bigint;
BEGIN
    FOREACH a IN ARRAY all_attempts LOOP
        SELECT one.* INTO m FROM unnest(ARRAY[0, a.backlog, a.line]) wanted, LATERAL (
            SELECT ctid AS place, backlog, size, key FROM motet.messages
            WHERE (path, part, backlog, due, id, nonce) = (a.path, a.part, wanted, a.due, a.id, a.nonce) OFFSET 0) one LIMIT 1;
        IF NOT FOUND AND a.next = 'parks' THEN
            RAISE '%', a.id USING ERRCODE = 'MT007';
        END IF;
        CONTINUE WHEN NOT FOUND;
        a.line_due := CASE a.next WHEN 'yields' THEN a.line_due END;
        next_backlog := CASE a.next WHEN 'stays' THEN m.backlog WHEN 'waits' THEN coalesce(nullif(m.backlog, 0), a.backlog)
            WHEN 'yields' THEN a.line ELSE 0 END;
        UPDATE motet.messages SET attempts = a.attempts, error = a.error, starts = a.starts, is_alone = a.is_alone,
                backlog = next_backlog, line = CASE a.next WHEN 'yields' THEN a.line ELSE line END,
                due = CASE WHEN a.next = 'parks' THEN motet.parked()
                    WHEN a.next = 'yields' AND due = motet.overdue() THEN greatest(now, due) ELSE due END
            WHERE ctid = m.place;
        IF next_backlog NOT IN (0, m.backlog) THEN
            INSERT INTO motet.backlogs AS own (id, key_backlog, path, part, due, count, size, key)
                VALUES (next_backlog, a.backlog, a.path, a.part, coalesce(a.line_due, motet.overdue()), 1, m.size, m.key)
                ON CONFLICT (id, path) DO UPDATE SET count = own.count + 1, size = own.size + excluded.size,
                    due = coalesce(a.line_due, own.due);
        ELSIF a.next = 'yields' THEN
            UPDATE motet.backlogs SET due = a.line_due WHERE (id, path) = (a.line, a.path);
        END IF;
        IF m.backlog NOT IN (0, next_backlog) THEN
            PERFORM motet.resize(a.path, m.backlog, -1, -m.size);
        END IF;
    END LOOP;
END $$;

CREATE FUNCTION motet.set_backlogs(backlogs motet.backlog[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    b motet.backlog;
BEGIN
    FOREACH b IN ARRAY backlogs LOOP
        IF b.due = motet.at_claim() AND b.id = b.key_backlog THEN
            INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key)
                VALUES (b.id, b.id, b.path, b.part, b.due, 0, 0, b.key)
                ON CONFLICT (id, path) DO UPDATE SET due = excluded.due;
        ELSE
            DELETE FROM motet.backlogs WHERE (id, path) = (b.id, b.path) AND count = 0;
            UPDATE motet.backlogs SET due = b.due WHERE (id, path) = (b.id, b.path);
        END IF;
    END LOOP;
END $$;

-- Deletes the reminders of an actor, and the outcomes of its tasks.
CREATE FUNCTION motet.cancel_all(its_path text, its_key bytea) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    lowest bytea := motet.first_label(its_path, its_key);
    highest bytea := motet.last_label(its_path, its_key);
    gone record;
BEGIN
    FOR gone IN DELETE FROM motet.messages WHERE label BETWEEN lowest AND highest RETURNING backlog, size LOOP
        IF gone.backlog <> 0 THEN
            PERFORM motet.resize(its_path, gone.backlog, -1, -gone.size);
        END IF;
    END LOOP;
END $$;

CREATE FUNCTION motet.remind(reminders motet.reminder[], now bigint, its_nonce bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    gone record;
    r motet.reminder;
    wanted bytea;
BEGIN
    FOREACH r IN ARRAY reminders LOOP
        IF r.change = 'cancel all' THEN
            PERFORM motet.cancel_all(r.path, r.key);
            CONTINUE;
        END IF;
        wanted := motet.label_of(r.path, r.key, r.name, r.is_of_task);
        IF r.change = 'renew' THEN
            UPDATE motet.messages m SET type = r.type, data = r.data, trace = r.trace
                WHERE label = wanted AND schedule = r.schedule AND due <> motet.parked()
                    AND (SELECT b.due FROM motet.backlogs b WHERE (b.id, b.path) = (m.line, r.path)) IS DISTINCT FROM motet.at_claim();
            CONTINUE WHEN FOUND;
        END IF;
        DELETE FROM motet.messages WHERE label = wanted RETURNING backlog, size INTO gone;
        IF gone.backlog <> 0 THEN
            PERFORM motet.resize(r.path, gone.backlog, -1, -gone.size);
        END IF;
        CONTINUE WHEN r.change = 'cancel';
        r.count := coalesce(motet.count_of(r.path), r.count);
        INSERT INTO motet.messages (path, part, due, key, hash, count, name, is_of_task, label, schedule, type, data,
                trace, origin, nonce, stored, size)
            VALUES (r.path, motet.part_of(r.hash, r.count), r.due, r.key, r.hash, r.count, r.name, r.is_of_task, wanted,
                r.schedule, r.type, r.data, r.trace, r.origin, its_nonce, now, motet.row_size() + length(r.data));
    END LOOP;
END $$;

-- Forgets the receipts of posts that have failed, which leaves their idempotency keys unused.
CREATE FUNCTION motet.forget_receipts(freed motet.receipt[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r motet.receipt;
BEGIN
    FOREACH r IN ARRAY freed LOOP
        DELETE FROM motet.receipts WHERE (path, key, once) = (r.path, motet.short(r.key), r.once) AND is_awaited AND type IS NULL;
    END LOOP;
END $$;

-- The receipt of a post that had no row is new, unless its id has expired. A plain INSERT then costs a third less.
-- Receipts are always written in the order of their keys, so that two batches cannot deadlock.
CREATE FUNCTION motet.remember(receipts motet.receipt[], are_new bool) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF are_new THEN
        BEGIN
            INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data)
                SELECT path, motet.short(key), once, expires, digest, client, is_awaited, type, data
                FROM unnest(receipts) r ORDER BY r.path COLLATE "C", r.key, r.once;
            RETURN;
        EXCEPTION WHEN unique_violation THEN
        END;
    END IF;
    INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data)
        SELECT DISTINCT ON (r.path COLLATE "C", r.key, r.once)
            path, motet.short(key), once, expires, digest, client, is_awaited, type, data
        FROM unnest(receipts) WITH ORDINALITY r ORDER BY r.path COLLATE "C", r.key, r.once, ordinality DESC
        ON CONFLICT (path, key, once) DO UPDATE SET expires = excluded.expires, digest = excluded.digest,
            client = excluded.client, is_awaited = excluded.is_awaited, type = excluded.type, data = excluded.data;
END $$;

-- Returns whether it has left out a post because its idempotency key is known. `paths` lets it look up each count once.
CREATE FUNCTION motet.send(posts motet.post[], paths text[], now bigint, its_nonce bigint) RETURNS bool
LANGUAGE plpgsql AS $$
DECLARE
    counts int[] := ARRAY(SELECT motet.count_of(path) FROM unnest(paths) path);
    is_new bool[] := array_fill(true, ARRAY[cardinality(posts)]);
    o record;
BEGIN
    FOR o IN SELECT path, key, once, expires, digest, client, is_awaited, ordinality FROM unnest(posts) WITH ORDINALITY
            WHERE once IS NOT NULL ORDER BY path COLLATE "C", key, once, ordinality LOOP
        INSERT INTO motet.receipts AS own (path, key, once, expires, digest, client, is_awaited)
            VALUES (o.path, motet.short(o.key), o.once, o.expires, o.digest, o.client, o.is_awaited)
            ON CONFLICT (path, key, once) DO UPDATE SET expires = o.expires, digest = o.digest, client = o.client,
                is_awaited = o.is_awaited, type = NULL, data = NULL WHERE own.expires < now;
        is_new[o.ordinality] := FOUND;
    END LOOP;
    INSERT INTO motet.messages (path, part, due, key, hash, count, type, data, trace, origin, sender_path, sender_key,
            line, attempts, error, nonce, stored, size)
        SELECT path, motet.part_of(hash, coalesce(counts[path_number], count)), due, key, hash,
            coalesce(counts[path_number], count), type, data, trace, origin, sender_path, sender_key, nullif(line, 0), attempts, error,
            its_nonce, now, motet.row_size() + length(data)
        FROM unnest(posts) WITH ORDINALITY WHERE is_new[ordinality] ORDER BY ordinality;
    RETURN false = ANY (is_new);
END $$;

-- Deletes receipts that have expired since `first`, and returns where the next purge begins.
CREATE FUNCTION motet.purge(first bigint, now bigint, most bigint) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    WITH gone AS (DELETE FROM motet.receipts WHERE ctid = ANY (ARRAY(SELECT ctid FROM motet.receipts
            WHERE expires >= first AND expires < now ORDER BY expires LIMIT most FOR UPDATE SKIP LOCKED))
        RETURNING expires)
    SELECT CASE WHEN count(*) < most THEN now ELSE max(expires) END INTO first FROM gone;
    RETURN first;
END $$;

CREATE FUNCTION motet.gather(g motet.gathering, last_due bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    b record;
BEGIN
    IF g.backlog <> 0 THEN  -- the floors are those of the messages outside of backlogs
        g.post_floor := 0;
        g.due_floor := motet.overdue();
    END IF;
    FOR b IN WITH moved AS (UPDATE motet.messages SET backlog = motet.backlog_for(path, backlog, hash, line)
            WHERE ctid = ANY (ARRAY(SELECT place FROM (
                (SELECT ctid AS place, hash, line FROM motet.messages WHERE (path, part, backlog) = (g.path, g.part, g.backlog)
                    AND due BETWEEN g.due_floor AND last_due ORDER BY due, id LIMIT g.most)
                UNION ALL
                (SELECT ctid, hash, line FROM motet.messages
                    WHERE (path, part, backlog, due) = (g.path, g.part, g.backlog, motet.due_of_post())
                    AND id > g.post_floor ORDER BY id LIMIT g.most)) d
            WHERE motet.backlog_for(g.path, g.backlog, d.hash, d.line) IS NOT NULL))
            RETURNING backlog, size)
        SELECT backlog, count(*), sum(size) FROM moved GROUP BY 1 LOOP
        PERFORM motet.resize(g.path, b.backlog, b.count, b.sum);
        IF g.backlog <> 0 THEN
            PERFORM motet.resize(g.path, g.backlog, -b.count, -b.sum);
        END IF;
    END LOOP;
END $$;

-- The second half of motet.read(), for the readers that have backlogs.
CREATE FUNCTION motet.read_backlogs(readers motet.reader[], with_backlogs bool[], last_due bigint, bytes bigint,
    most_of_backlog bigint) RETURNS SETOF motet.finding LANGUAGE plpgsql STABLE AS $$
DECLARE
    f motet.finding;
    b record;
    ahead bigint;
BEGIN
    FOR b IN SELECT r.ordinality, r.path, r.part, r.most_ahead, d.* FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            SELECT id, due FROM motet.backlogs own WHERE (path, part) = (r.path, r.part) AND due > 0 AND due <= last_due
                AND key <> ALL (r.busy) AND (id = key_backlog OR (SELECT due > last_due FROM motet.backlogs
                    WHERE (id, path) = (own.key_backlog, r.path)) IS NOT TRUE)
            ORDER BY due LIMIT r.most_backlogs) d WHERE with_backlogs[r.ordinality] LOOP
        ahead := b.most_ahead;
        FOR f IN SELECT CASE WHEN line <> b.id AND (SELECT true FROM motet.backlogs WHERE (id, path) = (m.line, b.path))
                    THEN 'stray' ELSE 'message' END,
                b.ordinality::int, NULL::text, NULL::bigint, b.id, b.due, id, due, key, count, size, nonce, stored, attempts,
                starts, is_alone, is_of_task, name, schedule, error, type, data, trace, origin, sender_path, sender_key, line
            FROM ((SELECT * FROM motet.messages WHERE (path, part, backlog) = (b.path, b.part, b.id)
                    AND due > motet.due_of_post() ORDER BY due, id LIMIT most_of_backlog)
                UNION ALL
                (SELECT * FROM motet.messages WHERE (path, part, backlog, due) = (b.path, b.part, b.id, motet.due_of_post())
                    ORDER BY id LIMIT most_of_backlog)) m LOOP
            f.data := CASE f.what WHEN 'message' THEN f.data END;
            RETURN NEXT f;
            CONTINUE WHEN f.what = 'stray';
            bytes := bytes - f.size;
            ahead := ahead - f.size;
            EXIT WHEN ahead <= 0 OR f.attempts > 0 OR f.starts > 0;
        END LOOP;
        EXIT WHEN bytes <= 0;
    END LOOP;
    f := NULL;
    f.what := 'full';
    FOR f.reader, f.backlog IN SELECT r.ordinality, d.id FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            SELECT id FROM motet.backlogs WHERE (path, part) = (r.path, r.part) AND size > 0 AND size >= r.full_at
            OFFSET 0) d WHERE with_backlogs[r.ordinality] LOOP
        RETURN NEXT f;
    END LOOP;
END $$;

CREATE FUNCTION motet.read(readers motet.reader[], its_writer bigint, its_number bigint, last_due bigint,
    most_bytes bigint, most_of_backlog bigint) RETURNS SETOF motet.finding LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    is_current bool := motet.is_current('{}', its_writer, its_number);
    with_backlogs bool[];  -- NULL: the claim is lost
    first_posts bigint[];
    first_dues bigint[];
    f motet.finding;
    bytes bigint := most_bytes;
BEGIN
    SELECT '{}' || array_agg((SELECT (r.has_backlogs AND (SELECT true FROM motet.backlogs
                WHERE (path, part) = (r.path, r.part) AND due > 0 LIMIT 1)) IS TRUE
            FROM motet.claims WHERE (path, part, owner) = (r.path, r.part, r.owner) AND NOT is_suspended AND is_current)),
        array_agg((SELECT id FROM motet.messages WHERE (path, part, backlog, due) = (r.path, r.part, 0, motet.due_of_post())
            AND id > r.post_floor ORDER BY id LIMIT 1)),
        array_agg((SELECT due FROM motet.messages WHERE (path, part, backlog) = (r.path, r.part, 0)
            AND due BETWEEN r.due_floor AND last_due ORDER BY due LIMIT 1))
        INTO with_backlogs, first_posts, first_dues FROM unnest(readers) r;
    f.what := 'snapshot';
    f.era := motet.era();
    f.oldest_xid := pg_snapshot_xmin(pg_current_snapshot())::text;
    RETURN NEXT f;
    f := NULL;
    f.what := 'first rows';
    FOR f.reader, f.id, f.due IN SELECT place, post, due FROM unnest(first_posts, first_dues) WITH ORDINALITY
            first(post, due, place) WHERE coalesce(post, due) IS NOT NULL LOOP
        RETURN NEXT f;
    END LOOP;
    f.what := 'lost claim';
    FOREACH f.reader IN ARRAY array_positions(with_backlogs, NULL) LOOP
        RETURN NEXT f;
    END LOOP;
    f.what := 'has backlogs';
    FOREACH f.reader IN ARRAY array_positions(with_backlogs, true) LOOP
        f.count := (SELECT 1 FROM motet.backlogs WHERE (path, part) = ((readers[f.reader]).path, (readers[f.reader]).part)
            AND id = key_backlog LIMIT 1);
        RETURN NEXT f;
    END LOOP;
    FOR f IN SELECT CASE
                WHEN with_backlogs[r.ordinality] AND motet.backlog_for(r.path, 0, m.hash, m.line) IS NOT NULL THEN 'stray'
                WHEN m.key = ANY (r.busy) THEN 'skipped' ELSE 'message' END,
            r.ordinality::int, NULL::text, NULL::bigint, NULL::bigint, NULL::bigint, id, due, key, count, size, nonce, stored,
            attempts, starts, is_alone, is_of_task, name, schedule, error, type, data, trace, origin, sender_path, sender_key, line
        FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            (SELECT * FROM motet.messages WHERE (path, part, backlog) = (r.path, r.part, 0)
                AND due BETWEEN first_dues[r.ordinality] AND last_due AND key <> ALL (r.busy)
                ORDER BY due, id LIMIT r.most)
            UNION ALL
            (SELECT * FROM motet.messages WHERE (path, part, backlog, due) = (r.path, r.part, 0, motet.due_of_post())
                AND id >= first_posts[r.ordinality] AND (id > r.seen OR key <> ALL (r.busy)) ORDER BY id LIMIT r.most)) m
        WHERE with_backlogs[r.ordinality] IS NOT NULL LOOP
        IF f.what = 'message' THEN
            RETURN NEXT f;
            bytes := bytes - f.size;
            EXIT WHEN bytes <= 0;
        ELSE
            f.data := NULL;
            RETURN NEXT f;
        END IF;
    END LOOP;
    IF true = ANY (with_backlogs) THEN
        RETURN QUERY SELECT * FROM motet.read_backlogs(readers, with_backlogs, last_due, most_bytes, most_of_backlog);
    END IF;
    PERFORM motet.check_snapshot('{motet.claims, motet.messages, motet.backlogs}');
END $$;

-- Returns the counters of store::Poll, the partitions that have messages with a later id than the one seen, and how far
-- all transactions have ended. Each one that has changed the counters so far has a lower id than `xid`.
--
-- The search also passes over the messages that are gone. So after thousands, it leaves `parts` NULL.
CREATE FUNCTION motet.news(its_writer bigint, its_number bigint, seen_mark bigint, seen_id bigint, OUT era text,
    OUT mark bigint, OUT last_id bigint, OUT parts motet.part_name[], OUT oldest_xid bigint, OUT xid bigint)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    IF NOT motet.is_current('{}', its_writer, its_number) THEN
        RETURN;
    END IF;
    era := motet.era();
    mark := hashtextextended(concat_ws(' ', era, (SELECT last_value FROM motet.claim_changes)), 0);
    last_id := (SELECT last_value FROM motet.messages_id_seq);
    oldest_xid := pg_snapshot_xmin(pg_current_snapshot())::text;
    IF (mark, last_id) = (seen_mark, seen_id) THEN
        parts := '{}';
        RETURN;
    END IF;
    xid := pg_current_xact_id()::text;
    IF mark = seen_mark AND last_id - seen_id BETWEEN 0 AND 4096 THEN
        parts := ARRAY(SELECT DISTINCT (path, part)::motet.part_name FROM motet.messages WHERE id + 0 > seen_id);
        PERFORM motet.check_snapshot('{motet.messages}');
    END IF;
END $$;

-- Returns for each partition when it needs a read: 0 for now, or the time of its first reminder, but at most `through`.
CREATE FUNCTION motet.poll(wanted motet.polled[], last_due bigint, OUT times bigint[]) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    SELECT array_agg(CASE WHEN first.due <= last_due
            OR (SELECT true FROM motet.messages WHERE (path, part, backlog, due) = (w.path, w.part, 0, motet.due_of_post())
                AND id > w.post_floor LIMIT 1)
            OR (w.has_backlogs AND (SELECT true FROM motet.backlogs WHERE (path, part) = (w.path, w.part) AND due > 0 LIMIT 1))
            OR (SELECT owner = w.owner AND NOT is_suspended FROM motet.claims WHERE (path, part) = (w.path, w.part)) IS NOT TRUE
        THEN 0 ELSE coalesce(first.due, w.through) END ORDER BY w.ordinality) INTO times
    FROM unnest(wanted) WITH ORDINALITY w LEFT JOIN LATERAL (SELECT due FROM motet.messages
        WHERE (path, part, backlog) = (w.path, w.part, 0) AND due BETWEEN w.due_floor AND w.through ORDER BY due LIMIT 1) first ON true;
    PERFORM motet.check_snapshot('{motet.messages, motet.backlogs}');
END $$;

-- Returns a row for each of the first ids, with NULL if it has no receipt.
CREATE FUNCTION motet.recall(held motet.held[], its_writer bigint, its_number bigint, ids motet.recalled_id[], now bigint,
    bytes bigint)
RETURNS TABLE (expires bigint, digest bigint, client bigint, is_awaited bool, type bytea, data bytea, listed bytea[])
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    IF NOT motet.is_current(held, its_writer, its_number) THEN
        RETURN;
    END IF;
    FOR expires, digest, client, is_awaited, type, data, listed IN
        SELECT r.expires, r.digest, r.client, r.is_awaited, r.type, r.data, CASE WHEN a.most_listed > 0 THEN ARRAY(
                SELECT once FROM motet.receipts WHERE (path, key) = (a.path, motet.short(a.key)) AND once > a.after
                ORDER BY once LIMIT a.most_listed) END
            FROM unnest(ids) a LEFT JOIN LATERAL
                (SELECT * FROM motet.receipts WHERE (path, key, once) = (a.path, motet.short(a.key), a.once) LIMIT 1) r
                ON r.expires >= now LOOP
        RETURN NEXT;
        bytes := bytes - coalesce(length(data), 0) - coalesce(pg_column_size(listed), 0);
        EXIT WHEN bytes <= 0;
    END LOOP;
    PERFORM motet.check_snapshot('{motet.receipts}');
END $$;

-- Counts the posts in each line that is not that of an entity. `place` is the position of a claim, from 1. It steps from
-- backlog to backlog, so that reminders cost nothing.
CREATE FUNCTION motet.count_lines(claims motet.held[], most bigint)
RETURNS TABLE (place bigint, key bytea, line bigint, count bigint, is_failing bool) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN QUERY SELECT c.ordinality, p.key, p.line, count(*), bool_or(p.has_failed)
        FROM unnest(claims) WITH ORDINALITY c, LATERAL (
            SELECT m.* FROM (SELECT 0::bigint AS id UNION ALL
                SELECT id FROM motet.backlogs WHERE (path, part) = (c.path, c.part) AND due > 0) b, LATERAL (
                SELECT o.key, o.line, o.sender_path, o.error IS NOT NULL AS has_failed FROM motet.messages o
                WHERE (path, part, backlog, due) = (c.path, c.part, b.id, motet.due_of_post()) OFFSET 0) m LIMIT most) p
        WHERE p.sender_path IS NULL AND p.line IS NOT NULL GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
    PERFORM motet.check_snapshot('{motet.messages, motet.backlogs}');
END $$;

-- Returns one row for each partition, and then one that has only the number of parked messages.
CREATE FUNCTION motet.survey(wanted motet.part[], last_due bigint, most_counted bigint, most_searched bigint, most_parked bigint)
RETURNS TABLE (outside_backlogs bigint, in_backlogs bigint, backlogs bigint, bytes bigint, since bigint,
    oldest_key bytea, oldest_error bytea, parked bigint) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN QUERY SELECT outside.count, inside.sum, inside.count, coalesce(outside.sum, 0) + coalesce(inside.size, 0),
            oldest.time, oldest.key, oldest.error, NULL::bigint
        FROM unnest(wanted) WITH ORDINALITY w,
        LATERAL (SELECT count(*), sum(size) FROM (
            SELECT size FROM motet.messages WHERE (path, part, backlog) = (w.path, w.part, 0)
                AND due BETWEEN w.due_floor AND last_due
            UNION ALL SELECT size FROM motet.messages
                WHERE (path, part, backlog, due) = (w.path, w.part, 0, motet.due_of_post()) AND id > w.post_floor) due) outside,
        LATERAL (SELECT count(*), sum(b.count)::bigint, sum(size)::bigint AS size, (array_agg(id))[:most_searched] AS ids
            FROM (SELECT * FROM motet.backlogs WHERE w.has_backlogs AND (path, part) = (w.path, w.part) AND due > 0
                ORDER BY due LIMIT most_counted) b) inside
        LEFT JOIN LATERAL (SELECT d.* FROM unnest(
                CASE WHEN outside.count > 0 THEN array_append(inside.ids, 0::bigint) ELSE inside.ids END) b(number),
            LATERAL (
            (SELECT due AS time, key, error FROM motet.messages WHERE (path, part, backlog) = (w.path, w.part, b.number)
                AND due BETWEEN greatest(motet.overdue() + 1, CASE b.number WHEN 0 THEN w.due_floor END) AND last_due
                ORDER BY due, id LIMIT 1)
            UNION ALL
            (SELECT stored, key, error FROM motet.messages
                WHERE (path, part, backlog, due) = (w.path, w.part, b.number, motet.due_of_post())
                AND id > CASE b.number WHEN 0 THEN w.post_floor ELSE 0 END ORDER BY id LIMIT 1)) d
            ORDER BY d.time LIMIT 1) oldest ON true
        ORDER BY w.ordinality;
    parked := (SELECT count(*) FROM (SELECT FROM motet.messages WHERE due = motet.parked() LIMIT most_parked) first);
    PERFORM motet.check_snapshot('{motet.messages, motet.backlogs}');
    RETURN NEXT;
END $$;
