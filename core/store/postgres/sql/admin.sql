-- What operators do: they view and edit one key, retry and discard messages, and fork a store.

-- Each change begins with this. All commits of the cluster queue behind it, even while it only waits for its lock. So it
-- gives up soon, and the command tries again after a pause.
CREATE FUNCTION motet.hold_commits() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    SET LOCAL lock_timeout = '1s';
    LOCK motet_private.write_lock IN EXCLUSIVE MODE;
EXCEPTION WHEN lock_not_available THEN
    RAISE 'motet_private.write_lock: another session holds a lock' USING ERRCODE = 'MT004';
END $$;

-- A member names the operator for whom it acts. Otherwise that is the login of this session.
CREATE FUNCTION motet.author(who text) RETURNS text STABLE RETURN coalesce(nullif(who, ''), 'login ' || session_user);

CREATE FUNCTION motet.record(by_whom text, command text, its_path text DEFAULT '', its_key bytea DEFAULT '') RETURNS void
LANGUAGE sql AS $$
    INSERT INTO motet.changes (author, what, path, key) VALUES (motet.author(by_whom), command, its_path, its_key) $$;

CREATE FUNCTION motet.record_work(by_whom text, command text, places tid[], serials bigint[]) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO motet.changes (author, what, path, key)
    SELECT motet.author(by_whom), command || ' ' || encode(coalesce(type, ''), 'escape')
        || CASE WHEN count(*) > 1 THEN ' (' || count(*) || ' times)' ELSE '' END, path, key
    FROM (SELECT false AS is_task, path, key, type FROM motet.messages WHERE ctid = ANY (places) AND NOT is_discarded
        UNION ALL SELECT true, path, key, type FROM motet.tasks WHERE serial = ANY (serials) AND state <> 'canceled') work
    GROUP BY is_task, path, key, type ORDER BY is_task, path, key, type;
END $$;

-- Users can lock a public table for hours, so a change gives up on one even sooner.
CREATE FUNCTION motet.edit_rows(writes motet.row_write[]) RETURNS void LANGUAGE plpgsql SET lock_timeout = '50ms' AS $$
BEGIN
    PERFORM motet.write_rows(writes, '{}');
END $$;

-- The newest posts come first. Without claims, each sender has guessed the number of partitions.
CREATE FUNCTION motet.places_of_posts(its_path text, its_hash bigint, most_lines bigint)
RETURNS TABLE (its_part int, its_backlog bigint, its_due bigint) LANGUAGE plpgsql STABLE AS $$
DECLARE
    own int := motet.part_of(its_hash, motet.count_of(its_path));
BEGIN
    its_part := -1;
    LOOP
        its_part := CASE WHEN own IS NULL THEN (SELECT min(part) FROM motet.messages WHERE path = its_path
            AND part > its_part) WHEN its_part < 0 THEN own END;
        EXIT WHEN its_part IS NULL;
        FOR its_backlog, its_due IN VALUES (0, motet.due_of_post()), (motet.backlog_of(its_hash), motet.due_of_post())
                UNION ALL (SELECT id, motet.due_of_post() FROM motet.backlogs WHERE key_backlog = motet.backlog_of(its_hash)
                    AND id <> key_backlog AND path || '' = its_path ORDER BY id + 0 LIMIT most_lines)
                UNION ALL VALUES (0, motet.parked()) LOOP
            RETURN NEXT;
        END LOOP;
    END LOOP;
END $$;

-- This search and the next return the messages that they have found, and a row of NULL if they have reached their limit.
CREATE FUNCTION motet.find_waiting(its_path text, its_key bytea, its_hash bigint, most_read bigint)
RETURNS TABLE (its_place tid, its_id bigint) LANGUAGE plpgsql STABLE AS $$
BEGIN
    FOR its_place, its_id IN SELECT CASE WHEN m.number < most_read THEN m.place END, CASE WHEN m.number < most_read THEN m.id END
        FROM motet.places_of_posts(its_path, its_hash, most_read) p, LATERAL (
            SELECT ctid AS place, id, key = its_key AND name IS NULL AS is_own, row_number() OVER (ORDER BY id) AS number
            FROM motet.messages WHERE (path, part, backlog, due) = (its_path, p.its_part, p.its_backlog, p.its_due)
            ORDER BY id LIMIT most_read) m
        WHERE m.is_own OR m.number = most_read LOOP
        RETURN NEXT;
    END LOOP;
END $$;

-- It steps from backlog to backlog in the index, so that reminders cost nothing. Those of one partition have the
-- backlog 0.
CREATE FUNCTION motet.find_sent(its_path text, its_key bytea, most_read bigint)
RETURNS TABLE (its_place tid, its_id bigint) LANGUAGE plpgsql STABLE AS $$
DECLARE
    at_path text := '';
    at_part int := 0;
    at_backlog bigint := 0;
    is_own bool;
BEGIN
    WHILE most_read > 0 LOOP
        SELECT path, part, backlog INTO at_path, at_part, at_backlog FROM motet.messages
            WHERE (path, part, backlog) > (at_path, at_part, at_backlog) ORDER BY path, part, backlog LIMIT 1;
        IF NOT FOUND THEN
            RETURN;
        END IF;
        FOR its_place, its_id, is_own IN SELECT d.* FROM unnest(ARRAY[motet.due_of_post(), motet.parked()]) wanted, LATERAL (
                SELECT ctid, id, (sender_path, sender_key) = (its_path, its_key)
                FROM motet.messages WHERE (path, part, backlog, due) = (at_path, at_part, at_backlog, wanted)
                ORDER BY id LIMIT most_read) d LIMIT most_read LOOP
            most_read := most_read - 1;
            IF is_own THEN
                RETURN NEXT;
            END IF;
        END LOOP;
        most_read := most_read - 1;
    END LOOP;
    RETURN QUERY SELECT NULL::tid, NULL::bigint;
END $$;

-- Returns the lists named, waiting and sent. A row without a message says that its list is partial.
CREATE FUNCTION motet.messages_of_key(its_path text, its_key bytea, its_hash bigint, most bigint, most_bytes bigint,
    most_read bigint) RETURNS TABLE (list text, data_size int, message motet.messages) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    lowest bytea := motet.first_label(its_path, its_key);
    highest bytea := motet.last_label(its_path, its_key);
    place tid;
BEGIN
    FOR list, place IN (SELECT 'named', its_place FROM (SELECT ctid AS its_place, due, id FROM motet.messages
                WHERE label BETWEEN lowest AND highest LIMIT most_read) named ORDER BY due, id LIMIT most)
            UNION ALL (SELECT 'waiting', its_place FROM motet.find_waiting(its_path, its_key, its_hash, most_read)
                ORDER BY its_id LIMIT most)
            UNION ALL (SELECT 'sent', its_place FROM motet.find_sent(its_path, its_key, most_read)
                ORDER BY its_id LIMIT most) LOOP
        SELECT * INTO message FROM motet.messages WHERE ctid = place;
        data_size := length(message.data);
        message.data := CASE WHEN data_size <= most_bytes THEN message.data END;
        RETURN NEXT;
    END LOOP;
    PERFORM motet.check_snapshot('{motet.messages, motet.backlogs}');
END $$;

-- For each collection it returns a row without an id, and then its rows. If its table is locked, a row that says so
-- takes their place.
CREATE FUNCTION motet.rows_of_key(its_path text, its_key bytea, most bigint, most_bytes bigint)
RETURNS TABLE (collection text, kind text, saved bigint, id text, value text, is_locked bool) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan
SET enable_sort = off SET lock_timeout = '50ms' AS $$
DECLARE
    table_name text;
BEGIN
    FOR table_name, collection, kind IN SELECT t.name, t.collection, t.kind FROM motet.row_tables t
            WHERE path = its_path AND t.kind <> 'state' AND motet.has_table(name) ORDER BY t.collection COLLATE "C" LOOP
        PERFORM motet.check_policies(table_name);
        id := NULL;
        is_locked := false;
        saved := (SELECT extract(epoch FROM c.saved) * 1000 FROM motet.row_counters c
            WHERE (name, key) = (table_name, motet.text_of(its_key)));
        RETURN NEXT;
        BEGIN
            FOR id, value IN EXECUTE format('SELECT t.id::text, CASE WHEN octet_length(value::text) <= $2 '
                    'THEN value::text END FROM motet.%I t WHERE key = $1 ORDER BY t.id DESC LIMIT $3', table_name)
                    USING motet.text_of(its_key), most_bytes, most LOOP
                RETURN NEXT;
            END LOOP;
        EXCEPTION WHEN lock_not_available THEN
            is_locked := true;
            RETURN NEXT;
        END;
        PERFORM motet.check_snapshot(motet.with_partitions(table_name)::regclass[]);
    END LOOP;
    PERFORM motet.check_snapshot('{motet.row_tables, motet.row_counters}');
EXCEPTION WHEN insufficient_privilege THEN
    RAISE '%: %', table_name, SQLERRM USING ERRCODE = 'MT003';
END $$;

CREATE PROCEDURE motet.put(its_path text, its_key bytea, its_hash bigint, row_key bytea, new_type bytea,
    new_version bigint, new_data bytea, new_json bytea, republishes bool, by_whom text, command text,
    OUT type bytea, OUT version int, OUT data bytea) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    PERFORM motet.hold_commits();
    SELECT s.type, s.version, s.data INTO type, version, data FROM motet.states s
        WHERE (path, key) = (its_path, motet.short(its_key));
    IF FOUND THEN
        UPDATE motet.states s SET type = new_type, version = coalesce(new_version, s.version), data = new_data, saved = now()
            WHERE (path, key) = (its_path, motet.short(its_key));
        PERFORM motet.suspend(its_path, its_key, its_hash, false);
        PERFORM motet.record(by_whom, command, its_path, its_key);
        UPDATE motet.backlogs SET due = motet.overdue()
            WHERE key_backlog = motet.backlog_of(its_hash) AND id <> key_backlog AND path || '' = its_path;
        PERFORM motet.edit_rows(ARRAY(
            SELECT ('put', name, kind, NULL, NULL, NULL, NULL, ARRAY[row_key], NULL, ARRAY[new_json], NULL, NULL)::motet.row_write
            FROM motet.row_tables WHERE path = its_path AND kind = 'state' AND motet.has_table(name)));
        DELETE FROM motet.row_marks WHERE republishes
            AND (path, part) = (its_path, motet.part_of(its_hash, motet.count_of(its_path)));
    END IF;
    COMMIT;
END $$;

-- Deletes these messages. One that has an origin is parked instead, until a commit replaces it by its
-- outcome. That update moves its row, so the deletion does not find it.
CREATE FUNCTION motet.discard_messages(places tid[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    b record;
BEGIN
    FOR b IN SELECT path, backlog, count(*), sum(size) FROM motet.messages WHERE ctid = ANY (places) AND backlog <> 0
            GROUP BY 1, 2 LOOP
        UPDATE motet.backlogs SET due = 1 WHERE (id, path) = (b.backlog, b.path) AND id <> key_backlog;
        PERFORM motet.resize(b.path, b.backlog, -b.count, -b.sum);
    END LOOP;
    UPDATE motet.messages SET due = motet.parked(), backlog = 0, starts = 0, is_discarded = true, resumes = NULL
        WHERE ctid = ANY (places) AND origin IS NOT NULL;
    DELETE FROM motet.messages WHERE ctid = ANY (places) AND NOT is_discarded;
END $$;

-- The actor can go on between two rounds. It must not get a post without the earlier ones, so the newest go first.
CREATE FUNCTION motet.erase_posts(its_path text, its_key bytea, its_hash bigint, most bigint) RETURNS bigint
LANGUAGE plpgsql AS $$
DECLARE
    p record;
    places tid[] := '{}';
BEGIN
    FOR p IN SELECT * FROM motet.places_of_posts(its_path, its_hash, NULL) LOOP
        EXIT WHEN cardinality(places) = most;
        places := places || ARRAY(SELECT ctid FROM motet.messages
            WHERE (path, part, backlog, due) = (its_path, p.its_part, p.its_backlog, p.its_due) AND key = its_key
                AND name IS NULL AND NOT is_discarded ORDER BY id DESC LIMIT most - cardinality(places));
    END LOOP;
    PERFORM motet.discard_messages(places);
    RETURN cardinality(places);
END $$;

-- A receipt without a type belongs to a post that can still be handled, until the last round. most: NULL for all.
CREATE FUNCTION motet.erase_replies(its_path text, its_key bytea, lowest bytea, with_pending bool, most bigint,
    new_type bytea, new_data bytea, OUT changed bigint, OUT reached bytea) LANGUAGE plpgsql AS $$
BEGIN
    WITH own AS (UPDATE motet.receipts SET type = new_type, data = new_data WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM motet.receipts WHERE (path, key) = (its_path, motet.short(its_key)) AND once >= lowest
                AND (with_pending OR type IS NOT NULL) AND data IS DISTINCT FROM new_data ORDER BY once LIMIT most))
        RETURNING once)
    SELECT count(*), (SELECT once FROM own ORDER BY once DESC LIMIT 1) INTO changed, reached FROM own;
END $$;

CREATE FUNCTION motet.all_sent(its_path text, its_key bytea) RETURNS motet.handled[]
LANGUAGE plpgsql STABLE SET enable_seqscan = on AS $$
BEGIN
    RETURN ARRAY(SELECT (path, part, motet.backlog_of(hash), due, id, line, nonce)::motet.handled FROM motet.messages
        WHERE (sender_path, sender_key) = (its_path, its_key) AND motet.check_snapshot('{motet.messages}'));
END $$;

-- One round of an Erasure. To find the sent posts it reads all messages, and also all rows of the class in the inbox. So it
-- does that before it takes the lock, for which all commits wait. A row that has been moved by then is erased as a post.
CREATE PROCEDURE motet.erase(its_path text, its_key bytea, its_hash bigint, row_key bytea, anonymous bytea,
    new_type bytea, new_data bytea, most bigint, by_whom text, command text, INOUT reached bytea,
    OUT changed bigint, OUT has_more bool) LANGUAGE plpgsql AS $$
DECLARE
    sent motet.handled[] := '{}';
    h motet.handled;
    replies record;
    unmoved bigint := 0;
    clear motet.row_write := ('clear', NULL, NULL, its_path, row_key, 9223372036854775807, '{}', NULL, NULL, NULL, NULL, NULL);
BEGIN
    CALL motet.enter();
    IF anonymous IS NOT NULL THEN
        sent := motet.all_sent(its_path, its_key);
        DELETE FROM motet.inbox WHERE entity = substring(its_path, '[^/]*$') AND key = motet.text_of(row_key);
        GET DIAGNOSTICS unmoved = ROW_COUNT;
    END IF;
    PERFORM motet.hold_commits();
    PERFORM motet.record(by_whom, command, its_path, its_key);
    FOREACH h IN ARRAY sent LOOP
        UPDATE motet.messages SET origin = anonymous, sender_path = NULL, sender_key = NULL
            WHERE (path, part, due, id) = (h.path, h.part, h.due, h.id) AND backlog IN (0, h.backlog, h.line);
    END LOOP;
    changed := motet.erase_posts(its_path, its_key, its_hash, most);
    replies := motet.erase_replies(its_path, its_key, reached, false, CASE WHEN changed < most THEN most ELSE 0 END,
        new_type, new_data);
    reached := coalesce(replies.reached, reached);
    has_more := greatest(changed, replies.changed) >= most;
    IF changed > 0 OR NOT has_more THEN
        PERFORM motet.suspend(its_path, its_key, its_hash, true);
    END IF;
    changed := changed + replies.changed + unmoved;
    IF NOT has_more THEN
        replies := motet.erase_replies(its_path, its_key, '', true, NULL, new_type, new_data);
        changed := changed + replies.changed;
        DELETE FROM motet.states WHERE (path, key) = (its_path, motet.short(its_key));
        PERFORM motet.cancel_all(its_path, its_key);
        PERFORM motet.cancel_tasks(ARRAY(SELECT motet.tasks_of(its_path, its_key)));
        PERFORM motet.edit_rows(ARRAY[clear]);
    ELSIF anonymous IS NOT NULL THEN
        -- If a table refuses the last round, nothing may be gone by then. So the first one tries that, and undoes it.
        BEGIN
            PERFORM motet.edit_rows(ARRAY[clear]);
            RAISE SQLSTATE 'MT005';
        EXCEPTION WHEN SQLSTATE 'MT005' THEN
        END;
    END IF;
    COMMIT;
END $$;

CREATE FUNCTION motet.clears_of(its_path text, row_key bytea) RETURNS motet.row_write[] LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN ARRAY(SELECT ('clear', name, NULL, its_path, row_key, through,
            convert_to(jsonb_build_object(name, spared)::text, 'UTF8'), NULL, NULL, NULL, NULL, NULL)::motet.row_write
        FROM motet.row_clears JOIN motet.row_tables USING (name) WHERE path = its_path AND key = motet.text_of(row_key)
            AND motet.check_snapshot('{motet.row_clears, motet.row_tables}'));
END $$;

CREATE PROCEDURE motet.finish_edit(its_path text, its_hash bigint, row_key bytea, OUT has_rows bool,
    OUT awaits_owner bool) LANGUAGE plpgsql AS $$
DECLARE
    its_part int;
BEGIN
    CALL motet.enter();
    IF cardinality(motet.clears_of(its_path, row_key)) > 0 THEN
        PERFORM motet.hold_commits();
        PERFORM motet.edit_rows(motet.clears_of(its_path, row_key));
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    its_part := motet.part_of(its_hash, motet.count_of(its_path));
    UPDATE motet.claims c SET owner = 0 WHERE (path, part) = (its_path, its_part) AND owner <> 0 AND is_suspended
        AND NOT EXISTS (SELECT FROM motet.nodes WHERE node = c.node AND expires > now());
    DELETE FROM motet.edits e WHERE (SELECT owner = e.owner AND is_suspended FROM motet.claims
        WHERE (path, part) = (e.path, e.part)) IS NOT TRUE;
    has_rows := cardinality(motet.clears_of(its_path, row_key)) > 0;
    awaits_owner := EXISTS (SELECT FROM motet.edits WHERE (path, part) = (its_path, its_part));
    COMMIT;
END $$;

-- Takes the lock of an operator, and returns the places of the messages of a Selection. A condition that is NULL does
-- not apply. No index has the ids, so that search can take long. It comes before the lock, for which all commits wait.
CREATE FUNCTION motet.lock_and_select(only_parked bool, its_id bigint, its_nonce bigint, its_path text, its_key bytea)
RETURNS tid[] LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET enable_seqscan = on AS $$
DECLARE
    its_part int;
BEGIN
    IF its_id IS NOT NULL THEN
        SELECT path, part INTO its_path, its_part FROM motet.messages WHERE (id, nonce) = (its_id, its_nonce)
            AND (NOT only_parked OR due = motet.parked()) AND (its_path IS NULL OR path = its_path);
        IF NOT FOUND THEN
            RETURN '{}';
        END IF;
    END IF;
    PERFORM motet.hold_commits();
    RETURN ARRAY(SELECT ctid FROM motet.messages WHERE (NOT only_parked OR due = motet.parked())
        AND (its_id IS NULL OR (id, nonce) = (its_id, its_nonce)) AND (its_path IS NULL OR path = its_path)
        AND (its_part IS NULL OR part = its_part) AND (its_key IS NULL OR key = its_key));
END $$;

CREATE FUNCTION motet.select_parked_tasks(its_path text, its_key bytea) RETURNS bigint[]
LANGUAGE plpgsql STABLE SET enable_seqscan = on AS $$
BEGIN
    RETURN ARRAY(SELECT serial FROM motet.tasks
        WHERE state = 'parked' AND (its_path IS NULL OR path = its_path) AND (its_key IS NULL OR key = its_key)
            AND motet.check_snapshot('{motet.tasks}'));
END $$;

CREATE PROCEDURE motet.retry(its_id bigint, its_nonce bigint, its_path text, its_key bytea, by_whom text, command text,
    OUT changed bigint) LANGUAGE plpgsql AS $$
DECLARE
    places tid[];
    serials bigint[];
    woken bigint;
BEGIN
    CALL motet.enter();
    places := motet.lock_and_select(true, its_id, its_nonce, its_path, its_key);
    serials := CASE WHEN its_id IS NULL THEN motet.select_parked_tasks(its_path, its_key) ELSE '{}' END;
    PERFORM motet.record_work(by_whom, command, places, serials);
    UPDATE motet.messages SET resumes = NULL, attempts = 0, error = NULL,
            due = coalesce(resumes, CASE WHEN name IS NULL THEN motet.due_of_post() ELSE motet.overdue() END)
        WHERE ctid = ANY (places) AND NOT is_discarded;
    GET DIAGNOSTICS changed = ROW_COUNT;
    IF its_id IS NULL THEN
        UPDATE motet.tasks SET state = 'delayed', attempts = 0, crashes = 0, failures = 0, error = NULL, barred = ''
            WHERE serial = ANY (serials);
        WITH lines AS (UPDATE motet.backlogs SET due = motet.overdue() WHERE id <> key_backlog AND due = motet.at_claim()
                AND (its_path IS NULL OR path = its_path) AND (its_key IS NULL OR key = its_key) RETURNING path, key),
            recorded AS (INSERT INTO motet.changes (author, what, path, key)
                SELECT DISTINCT motet.author(by_whom), command, path, key FROM lines)
        SELECT count(*) INTO woken FROM lines;
        changed := changed + cardinality(serials) + woken;
    END IF;
    UPDATE motet.store SET revision = revision + 1;
    COMMIT;
END $$;

-- This and the next lock only their own tasks, as an exchange does. So the commits go on beside them.
CREATE PROCEDURE motet.retry_tasks(serials bigint[], now bigint, by_whom text, command text, OUT changed bigint)
LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    PERFORM motet.lock_tasks(serials);
    serials := ARRAY(SELECT serial FROM motet.tasks WHERE serial = ANY (serials)
        AND (state = 'parked' OR state = 'delayed' AND failures > 0 OR state IN ('new', 'ready') AND barred <> ''));
    changed := cardinality(serials);
    PERFORM motet.record_work(by_whom, command, '{}', serials);
    UPDATE motet.tasks SET state = 'new', due = now + motet.clock_lead(now), barred = ''
        WHERE serial = ANY (serials) AND state <> 'parked';
    UPDATE motet.tasks SET state = 'delayed', attempts = 0, crashes = 0, failures = 0, error = NULL, barred = ''
        WHERE serial = ANY (serials) AND state = 'parked';
    COMMIT;
END $$;

CREATE PROCEDURE motet.abort_tasks(serials bigint[], its_type bytea, its_data bytea, now bigint, its_nonce bigint,
    by_whom text, command text, OUT changed bigint) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    IF motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    PERFORM motet.lock_tasks(serials);
    SELECT count(*) INTO changed FROM motet.tasks WHERE serial = ANY (serials) AND state <> 'canceled';
    PERFORM motet.record_work(by_whom, command, '{}', serials);
    PERFORM motet.fail_tasks(serials, its_type, its_data, now, its_nonce);
    COMMIT;
END $$;

CREATE PROCEDURE motet.pause_kind(its_kind text, pauses bool, by_whom text, command text, OUT is_known bool)
LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    UPDATE motet.task_kinds SET is_paused = pauses WHERE kind = its_kind;
    is_known := FOUND;
    PERFORM motet.record(by_whom, command) WHERE is_known;
    COMMIT;
END $$;

CREATE PROCEDURE motet.ignore(its_path text, names text[], by_whom text, command text, OUT is_known bool)
LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    PERFORM motet.hold_commits();
    UPDATE motet.claims SET owner = 0 WHERE path = its_path;
    is_known := FOUND;
    INSERT INTO motet.ignored_fields (path, name) SELECT its_path, unnest(names) WHERE is_known ON CONFLICT DO NOTHING;
    PERFORM motet.record(by_whom, command, its_path) WHERE is_known;
    COMMIT;
END $$;

CREATE PROCEDURE motet.heed(its_path text, its_name text) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    DELETE FROM motet.ignored_fields WHERE (path, name) = (its_path, its_name);
    COMMIT;
END $$;

CREATE PROCEDURE motet.discard(only_parked bool, its_id bigint, its_nonce bigint, its_path text, its_key bytea,
    by_whom text, command text, OUT changed bigint) LANGUAGE plpgsql AS $$
DECLARE
    places tid[];
    serials bigint[];
    p record;
BEGIN
    CALL motet.enter();
    places := motet.lock_and_select(only_parked, its_id, its_nonce, its_path, its_key);
    serials := CASE WHEN its_id IS NULL THEN motet.select_parked_tasks(its_path, its_key) ELSE '{}' END;
    PERFORM motet.record_work(by_whom, command, places, serials);
    FOR p IN SELECT DISTINCT path, part FROM motet.messages WHERE ctid = ANY (places) AND due <> motet.parked() LOOP
        UPDATE motet.claims SET owner = 0 WHERE (path, part) = (p.path, p.part) AND owner <> 0;
    END LOOP;
    PERFORM motet.discard_messages(places);
    DELETE FROM motet.tasks WHERE serial = ANY (serials);
    changed := cardinality(places) + cardinality(serials);
    COMMIT;
END $$;

CREATE PROCEDURE motet.fork(new_id text, reason bytea, by_whom text, command text, OUT host text, OUT paused bigint,
    OUT deleted bigint) LANGUAGE plpgsql AS $$
DECLARE
    paused_tasks bigint;
BEGIN
    CALL motet.enter();
    PERFORM motet.hold_commits();
    host := (SELECT node FROM motet.nodes WHERE expires > now() LIMIT 1);
    IF host IS NULL THEN
        DELETE FROM motet.backlogs;
        UPDATE motet.messages SET backlog = 0, resumes = due, due = motet.parked(), error = reason, starts = 0,
            is_alone = false WHERE due <> motet.parked();
        GET DIAGNOSTICS paused = ROW_COUNT;
        UPDATE motet.task_queues SET hosts = '{}';
        DELETE FROM motet.tasks WHERE state = 'canceled';
        UPDATE motet.tasks SET state = 'parked', node = NULL, run = NULL, turn = NULL, error = reason WHERE state <> 'parked';
        GET DIAGNOSTICS paused_tasks = ROW_COUNT;
        paused := paused + paused_tasks;
        DELETE FROM motet.inbox;
        GET DIAGNOSTICS deleted = ROW_COUNT;
        UPDATE motet.claims SET owner = 0, node = NULL;
        UPDATE motet.store SET id = new_id, revision = revision + 1;
        PERFORM motet.record(by_whom, command);
        IF to_regclass('motet.members') IS NOT NULL THEN
            DELETE FROM motet.members;
            DELETE FROM motet.beats;
            DELETE FROM motet.clients;
        END IF;
    END IF;
    COMMIT;
END $$;

-- Returns the next paths that have claims, and also states or messages.
CREATE FUNCTION motet.paths(after text, only_unhosted bool, most bigint) RETURNS TABLE (its_path text, its_host text)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    its_path := after;
    WHILE most > 0 LOOP
        its_path := (SELECT min(path) FROM motet.claims WHERE path > its_path COLLATE "C");
        EXIT WHEN its_path IS NULL;
        its_host := motet.host_of(its_path);
        CONTINUE WHEN only_unhosted AND its_host IS NOT NULL;
        CONTINUE WHEN NOT EXISTS (SELECT FROM motet.states WHERE path = its_path)
            AND NOT EXISTS (SELECT FROM motet.messages WHERE path = its_path);
        most := most - 1;
        RETURN NEXT;
    END LOOP;
    PERFORM motet.check_snapshot('{motet.claims, motet.nodes, motet.states, motet.messages}');
END $$;
