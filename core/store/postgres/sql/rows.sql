-- The public tables, which hold the rows of entities and their published states. motet.definition_of() returns
-- the statement that creates one, and is made of tables.sql.
--
-- Keys, ids and JSON arrive as bytea in UTF-8. So one that the encoding of the database lacks fails only where it is
-- written. A list has the digits of its numbers as ids.
--
-- EXECUTE plans a statement each time. But the statistics can still be those of an empty table, and users add indexes.
-- So no statement joins a public table, and one that needs an order may not sort, which leaves only the primary key.
-- None has id = ANY (...), for which the planner can read all rows of the key.

CREATE TYPE motet.row_table AS (name text, path text, collection text, kind text);
CREATE TYPE motet.row_index AS (table_name text, stem text, tag text, is_unique bool, columns text);
-- A clear has a path, a key, `through` and `spared`, and no name if it concerns all tables. The other actions have arrays.
-- A put also has the tags of the unique indexes on which its class relies, with a space after each.
CREATE TYPE motet.row_write AS (action text, name text, kind text, path text, key bytea, through bigint, spared bytea,
    keys bytea[], ids bytea[], jsons bytea[], all_data bytea[], unique_tags text);
CREATE TYPE motet.row_counter AS (name text, key bytea, last bigint, trimmed bigint, incarnation bigint, writer bigint,
    number bigint);
CREATE TYPE motet.row_mark AS (path text, part int, form bytea);
CREATE TYPE motet.row_range AS (name text, kind text, key bytea, first bytea, last bytea, is_reversed bool, most int,
    most_bytes bigint, writer bigint);

CREATE FUNCTION motet.text_of(bytes bytea) RETURNS text LANGUAGE sql STABLE AS $$SELECT convert_from(bytes, 'UTF8')$$;

CREATE FUNCTION motet.type_of_id(kind text) RETURNS text LANGUAGE sql IMMUTABLE AS
    $$SELECT CASE kind WHEN 'list' THEN 'bigint' ELSE 'text' END$$;

-- It takes no lock.
CREATE FUNCTION motet.has_table(name text) RETURNS bool LANGUAGE sql STABLE AS
    $$SELECT to_regclass('motet.' || quote_ident(name)) IS NOT NULL$$;

-- Returns the SQLSTATE for an error of a public table; see StoreCommits::commit(). It is MT004 for a lock, a conflict with
-- another transaction or a lack of resources, MT003 if the table is to blame, and MT006 if the code does not tell. All
-- others give MT002, since a trigger can raise any code. NULL: the server accepts no writes.
CREATE FUNCTION motet.blame(code text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN code = '25006' THEN NULL WHEN code ~ '^(40|53|55P03|58)' THEN 'MT004'
        WHEN code ~ '^(08|25|57|72|XX)' THEN 'MT006' WHEN code ~ '^(0A|3F|42|55)' THEN 'MT003' ELSE 'MT002' END $$;

CREATE FUNCTION motet.forget_table(its_name text) RETURNS void LANGUAGE sql AS $$
    DELETE FROM motet.row_tables WHERE name = its_name;
    DELETE FROM motet.row_counters WHERE name = its_name;
    DELETE FROM motet.row_clears WHERE name = its_name $$;

-- Returns a table and all its partitions. Unlike pg_partition_tree(), it takes no lock.
CREATE FUNCTION motet.with_partitions(name text) RETURNS oid[] LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN ARRAY(WITH RECURSIVE tree(id) AS (SELECT to_regclass('motet.' || quote_ident(name))::oid
        UNION ALL SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id) SELECT id FROM tree);
END $$;

-- A policy would hide rows from reads and deletions without an error. Setting row_security to off would turn that into
-- an error too, but also in the triggers of users.
CREATE FUNCTION motet.check_policies(name text) RETURNS void LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF row_security_active('motet.' || quote_ident(name)) THEN
        RAISE insufficient_privilege USING MESSAGE = format('row-level security applies to the login %s, which must see '
            'all rows; make it the owner of the table without FORCE ROW LEVEL SECURITY, or give it BYPASSRLS', current_user);
    END IF;
END $$;

-- Raises an error if a table could lose a write, change a row behind its entity, or return rows in another order.
-- format_type() obeys quote_all_identifiers.
CREATE FUNCTION motet.check_table(t motet.row_table) RETURNS void LANGUAGE plpgsql STABLE SET quote_all_identifiers = off AS $$
DECLARE
    tree oid[] := motet.with_partitions(t.name);
    own_columns text[] := CASE t.kind WHEN 'state' THEN '{key text C, value jsonb}'
        WHEN 'list' THEN '{key text C, id bigint, value jsonb, data bytea}'
        ELSE '{key text C, id text C, value jsonb, data bytea}' END;
    fault text;
BEGIN
    PERFORM motet.check_policies(t.name);
    fault := coalesce(
        CASE WHEN tree && motet.distributed_tables()
            THEN 'Citus has distributed it, so a confirmed row could stay invisible; use undistribute_table()' END,
        (SELECT format('%s is %s, in which a write can get lost; use an ordinary table', relname,
                CASE WHEN relkind IN ('r', 'p') THEN 'an unlogged table' WHEN relkind = 'f' THEN 'a foreign table' ELSE 'a view' END)
            FROM pg_class WHERE oid = ANY (tree) AND (relkind NOT IN ('r', 'p') OR relpersistence <> 'p') LIMIT 1),
        (SELECT format('its rule %s can replace a write; use a trigger instead', rulename)
            FROM pg_rewrite WHERE ev_class = tree[1] LIMIT 1),
        (SELECT format('its foreign key %s would change rows behind their entity; use NO ACTION or RESTRICT', conname)
            FROM pg_constraint WHERE conrelid = ANY (tree) AND contype = 'f'
                AND (confdeltype NOT IN ('a', 'r') OR confupdtype NOT IN ('a', 'r')) LIMIT 1));
    IF fault IS NULL AND NOT (own_columns <@ ARRAY(SELECT concat_ws(' ', attname, format_type(atttypid, atttypmod), collname)
                FROM pg_attribute LEFT JOIN pg_collation c ON c.oid = attcollation WHERE attrelid = tree[1])
            AND EXISTS (SELECT FROM pg_constraint WHERE conrelid = tree[1] AND contype = 'p' AND NOT condeferrable
                AND ARRAY(SELECT (SELECT attname::text FROM pg_attribute WHERE (attrelid, attnum) = (conrelid, number))
                    FROM unnest(conkey) number) = CASE t.kind WHEN 'state' THEN '{key}'::text[] ELSE '{key, id}' END)) THEN
        fault := 'it needs the columns, collations and primary key of this statement: ' || motet.definition_of(t.name, t.kind);
    END IF;
    IF fault IS NOT NULL THEN
        RAISE insufficient_privilege USING MESSAGE = fault;
    END IF;
EXCEPTION WHEN insufficient_privilege THEN
    RAISE '%: %', t.name, SQLERRM USING ERRCODE = 'MT003';
END $$;

-- Returns the tables that no longer pass that check. It waits for no lock, because it reads only the catalog.
CREATE FUNCTION motet.faulty_tables() RETURNS TABLE (its_name text, fault text) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    t motet.row_table;
BEGIN
    FOR t IN SELECT name, path, collection, kind FROM motet.row_tables WHERE motet.has_table(name) ORDER BY name LOOP
        BEGIN
            PERFORM motet.check_table(t);
        EXCEPTION WHEN SQLSTATE 'MT003' THEN
            its_name := t.name;
            fault := SQLERRM;
            RETURN NEXT;
        WHEN undefined_table THEN  -- it was dropped just now
        END;
    END LOOP;
END $$;

CREATE FUNCTION motet.create_table(t motet.row_table) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    other motet.row_tables;
BEGIN
    IF length(t.name) > 63 THEN
        RAISE '%: the name of a table has at most 63 characters', t.name USING ERRCODE = 'MT003';
    END IF;
    IF motet.has_table(t.name) AND NOT EXISTS (SELECT FROM motet.row_tables WHERE name = t.name AND kind <> t.kind) THEN
        PERFORM motet.check_table(t);
    END IF;
    FOR attempt IN 1..2 LOOP
        IF EXISTS (SELECT FROM motet.row_tables WHERE (name, path, collection, kind) = (t.name, t.path, t.collection, t.kind))
            AND motet.has_table(t.name) THEN
            RETURN;
        END IF;
        -- This mode excludes other creations, but no commit. Another node can have been faster.
        LOCK motet_private.write_lock IN SHARE UPDATE EXCLUSIVE MODE;
    END LOOP;
    FOR other IN SELECT * FROM motet.row_tables WHERE (name = t.name OR (path, collection) = (t.path, t.collection))
            AND (name, path, collection, kind) <> (t.name, t.path, t.collection, t.kind) LOOP
        IF motet.has_table(other.name) THEN
            RAISE '%: % already has the table % with another kind or spelling; choose another name, or drop that table',
                t.name, other.path, other.name USING ERRCODE = 'MT003';
        END IF;
        PERFORM motet.forget_table(other.name);
    END LOOP;
    IF t.kind = 'list' AND motet.has_table(t.name) THEN
        EXECUTE format('INSERT INTO motet.row_counters (name, key, last, trimmed) '
            'SELECT $1, key, max(id), 0 FROM motet.%I GROUP BY key', t.name) USING t.name;
    END IF;
    INSERT INTO motet.row_tables (name, path, collection, kind) VALUES (t.name, t.path, t.collection, t.kind)
        ON CONFLICT (name) DO NOTHING;
    DELETE FROM motet.row_marks WHERE t.kind = 'state' AND path = t.path;
    IF NOT motet.has_table(t.name) THEN
        BEGIN
            EXECUTE motet.definition_of(t.name, t.kind);
        EXCEPTION WHEN insufficient_privilege THEN
            RAISE '% is missing, and the login % cannot create it; run `motet migrate FILE` with the schemas of this release and '
                'the login that owns the tables, which runs %', t.name, current_user, motet.definition_of(t.name, t.kind)
                USING ERRCODE = 'MT003';
        END;
    END IF;
END $$;

CREATE PROCEDURE motet.create_tables(wanted motet.row_table[], indexes motet.row_index[]) LANGUAGE plpgsql AS $$
DECLARE
    t motet.row_table;
    i motet.row_index;
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    FOREACH t IN ARRAY wanted LOOP
        PERFORM motet.create_table(t);
    END LOOP;
    FOREACH i IN ARRAY indexes LOOP
        PERFORM motet.index_new_table(i);
    END LOOP;
    COMMIT;
END $$;

-- Returns whether a user's addition can refuse or skip a deletion. A foreign key that points at the table is a trigger
-- on it, and the bit 8 stands for DELETE.
CREATE FUNCTION motet.guards_deletions(name text) RETURNS bool LANGUAGE plpgsql STABLE AS $$
DECLARE
    tree oid[] := motet.with_partitions(name);
BEGIN
    RETURN EXISTS (SELECT FROM pg_trigger WHERE tgrelid = ANY (tree) AND tgtype & 8 <> 0)
        OR EXISTS (SELECT FROM pg_rewrite WHERE ev_class = tree[1]);
END $$;

-- It deletes at most `most` rows. A later commit could not undo the first part, so it deletes all if the table can refuse
-- that, or could refuse a new row because of one that is left. The deleted rows stay in the index until a vacuum, so a
-- list that is trimmed again and again begins where it has ended the last time.
CREATE FUNCTION motet.clear_table(t motet.row_tables, its_key text, its_through bigint, its_spared text[], most bigint)
RETURNS void LANGUAGE plpgsql SET enable_sort = off AS $$
DECLARE
    cleared text := 'key = $1' || CASE t.kind WHEN 'state' THEN '' WHEN 'map' THEN ' AND id <> ALL ($4)'
        ELSE ' AND id > $2 AND id::text <> ALL ($4)' END;
    through text := CASE t.kind WHEN 'list' THEN ' AND id <= $3' ELSE '' END;
    lowest bigint := 0;
    is_guarded bool;
    gone bigint;
BEGIN
    DELETE FROM motet.row_clears WHERE (name, key) = (t.name, its_key);
    IF NOT FOUND AND t.kind = 'list' THEN
        lowest := coalesce((SELECT trimmed FROM motet.row_counters WHERE (name, key) = (t.name, its_key)), 0);
    END IF;
    IF NOT motet.has_table(t.name) THEN
        RETURN;
    END IF;
    PERFORM motet.check_policies(t.name);
    is_guarded := motet.guards_deletions(t.name);
    most := CASE WHEN NOT is_guarded AND NOT EXISTS (SELECT FROM unnest(motet.with_partitions(t.name)) part, pg_index
        WHERE indrelid = part AND (indisunique OR indisexclusion) AND NOT indisprimary) THEN most END;
    EXECUTE format('DELETE FROM motet.%1$I WHERE %2$s' || CASE t.kind WHEN 'state' THEN '' ELSE
            ' AND id <= (SELECT max(id) FROM (SELECT id FROM motet.%1$I WHERE %2$s%3$s ORDER BY id LIMIT $5) chunk)' END,
            t.name, cleared, through)
        USING its_key, lowest, its_through, its_spared, most;
    GET DIAGNOSTICS gone = ROW_COUNT;
    IF gone = most THEN
        INSERT INTO motet.row_clears (name, key, through, spared) VALUES (t.name, its_key, its_through, its_spared);
    ELSIF is_guarded THEN
        EXECUTE format('SELECT EXISTS (SELECT FROM motet.%I WHERE %s%s)', t.name, cleared, through) INTO is_guarded
            USING its_key, lowest, its_through, its_spared;
        IF is_guarded THEN
            RAISE 'a trigger has skipped the deletion of a row; let it raise an error instead';
        END IF;
    END IF;
END $$;

-- A later deletion would miss a row that a trigger has given another key or id, and a read would return other data. So
-- this reads the rows back if the table or a partition can have a trigger. RETURNING would miss what AFTER triggers do.
CREATE FUNCTION motet.check_written(w motet.row_write) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    differs bool;
BEGIN
    IF (SELECT relhastriggers OR relhassubclass FROM pg_class WHERE oid = to_regclass('motet.' || quote_ident(w.name))) THEN
        EXECUTE format('SELECT EXISTS (SELECT FROM unnest($1, $2, $3) own(key, id, data) WHERE (SELECT ' || CASE w.kind
                WHEN 'state' THEN 'true FROM motet.%I t WHERE'
                ELSE 't.data IS NOT DISTINCT FROM own.data FROM motet.%I t WHERE t.id = motet.text_of(own.id)::%s AND' END
                || ' t.key = motet.text_of(own.key)) IS NOT TRUE)', w.name, motet.type_of_id(w.kind))
            INTO differs USING w.keys, w.ids, w.all_data;
    END IF;
    IF differs THEN
        RAISE 'a trigger has changed the key, id or data of a row; let it change only value and your own columns';
    END IF;
END $$;

CREATE FUNCTION motet.change_rows(w motet.row_write) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    keys bytea[] := w.keys;  -- a field finds an element only by passing over those before it
    ids bytea[] := w.ids;
    one_row text;
    changed bigint;
BEGIN
    PERFORM motet.check_policies(w.name);
    IF w.action = 'erase' THEN
        one_row := format('FROM motet.%I WHERE key = $1' || CASE w.kind WHEN 'state' THEN '' ELSE ' AND id = $2::%s' END,
            w.name, motet.type_of_id(w.kind));
        FOR place IN 1..cardinality(keys) LOOP
            EXECUTE 'DELETE ' || one_row USING motet.text_of(keys[place]), motet.text_of(ids[place]);
            GET DIAGNOSTICS changed = ROW_COUNT;
            CONTINUE WHEN changed > 0;
            EXECUTE 'SELECT count(*) ' || one_row INTO changed USING motet.text_of(keys[place]), motet.text_of(ids[place]);
            IF changed > 0 THEN
                RAISE 'a trigger has skipped the deletion of a row; let it raise an error instead';
            END IF;
        END LOOP;
        RETURN;
    ELSIF w.kind = 'state' THEN
        IF w.action = 'fill' THEN
            EXECUTE format('SELECT array_agg(key), array_agg(doc) FROM unnest($1, $2) own(key, doc) WHERE (SELECT t.value '
                'FROM motet.%I t WHERE t.key = motet.text_of(own.key)) IS DISTINCT FROM motet.text_of(own.doc)::jsonb', w.name)
                INTO w.keys, w.jsons USING w.keys, w.jsons;
            keys := w.keys;
            w.ids := NULL;
            w.all_data := NULL;
        END IF;
        EXECUTE format('INSERT INTO motet.%I (key, value) SELECT convert_from(unnest($1), ''UTF8''), '
            'convert_from(unnest($2), ''UTF8'')::jsonb ON CONFLICT (key) DO UPDATE SET value = excluded.value', w.name)
            USING w.keys, w.jsons;
    ELSE
        EXECUTE format('INSERT INTO motet.%I (key, id, value, data) SELECT convert_from(unnest($1), ''UTF8''), '
            'convert_from(unnest($2), ''UTF8'')::%s, convert_from(unnest($3), ''UTF8'')::jsonb, unnest($4) '
            'ON CONFLICT (key, id) DO UPDATE SET value = excluded.value, data = excluded.data',
            w.name, motet.type_of_id(w.kind)) USING w.keys, w.ids, w.jsons, w.all_data;
    END IF;
    GET DIAGNOSTICS changed = ROW_COUNT;
    IF changed < cardinality(keys) THEN
        RAISE 'a trigger has skipped the write of a row; let it raise an error instead';
    END IF;
    IF w.unique_tags <> '' AND EXISTS (SELECT FROM unnest(string_to_array(rtrim(w.unique_tags), ' ')) tag WHERE NOT EXISTS (
            SELECT FROM pg_index JOIN pg_class c ON c.oid = indexrelid
            WHERE indrelid = to_regclass('motet.' || quote_ident(w.name)) AND indisready AND right(relname, length(tag)) = tag)) THEN
        -- A failover or an administrator has taken it away. As for a lock, the step waits, until it is built again.
        RAISE 'a unique index that its class declares is missing' USING ERRCODE = '55P03';
    END IF;
    PERFORM motet.check_written(w);
END $$;

-- A deferred constraint would fail in COMMIT, where its error cannot be told from others. The detail of an error can quote
-- the row of another entity, so it is kept only if the table is to blame, and not a value.
CREATE FUNCTION motet.write_rows(writes motet.row_write[], counters motet.row_counter[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    w motet.row_write;
    c motet.row_counter;
    t motet.row_tables;
    its_name text;
    detail text;
BEGIN
    FOREACH w IN ARRAY writes LOOP
        IF w.action <> 'clear' THEN
            its_name := w.name;
            PERFORM motet.change_rows(w);
            CONTINUE;
        END IF;
        FOR t IN SELECT * FROM motet.row_tables WHERE path = w.path AND (w.name IS NULL OR w.name = name) LOOP
            its_name := t.name;
            IF w.name IS NULL THEN
                DELETE FROM motet.row_counters WHERE (name, key) = (t.name, motet.text_of(w.key));
            END IF;
            PERFORM motet.clear_table(t, motet.text_of(w.key), w.through,
                ARRAY(SELECT jsonb_array_elements_text(motet.text_of(w.spared)::jsonb -> t.name)), motet.most_cleared());
        END LOOP;
    END LOOP;
    FOREACH c IN ARRAY counters LOOP
        its_name := c.name;
        IF c.last = 0 THEN
            DELETE FROM motet.row_counters WHERE (name, key) = (c.name, motet.text_of(c.key));
        ELSE
            INSERT INTO motet.row_counters (name, key, last, trimmed, incarnation, writer, number)
                VALUES (c.name, motet.text_of(c.key), c.last, c.trimmed, c.incarnation, c.writer, c.number)
                ON CONFLICT (name, key) DO UPDATE SET last = excluded.last, trimmed = excluded.trimmed,
                    incarnation = excluded.incarnation, writer = excluded.writer, number = excluded.number,
                    saved = excluded.saved;
        END IF;
    END LOOP;
    its_name := NULL;
    SET CONSTRAINTS ALL IMMEDIATE;
EXCEPTION WHEN OTHERS OR assert_failure OR query_canceled THEN
    IF motet.blame(SQLSTATE) IS NULL THEN
        RAISE;
    ELSIF its_name IS NULL THEN
        GET STACKED DIAGNOSTICS its_name = TABLE_NAME;
    END IF;
    IF motet.blame(SQLSTATE) = 'MT003' THEN
        GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
    END IF;
    RAISE '%', concat_ws(': ', nullif(its_name, ''), CASE SQLSTATE WHEN '55P03' THEN 'another session holds a lock' ELSE SQLERRM END,
        nullif(detail, '')) USING ERRCODE = motet.blame(SQLSTATE), TABLE = coalesce(its_name, '');
END $$;

-- Writes the rows of a commit or a rehearsal. mark: see motet.abandon(). lock_wait: in milliseconds.
CREATE FUNCTION motet.try_rows(mark bigint, lock_wait bigint, writes motet.row_write[], counters motet.row_counter[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    usual text := current_setting('lock_timeout');
    ignored text;
BEGIN
    ignored := pg_try_advisory_xact_lock_shared(mark) || set_config('lock_timeout', lock_wait::text, true);
    PERFORM motet.write_rows(coalesce(writes, '{}'), coalesce(counters, '{}'));
    ignored := set_config('lock_timeout', usual, true);
END $$;

CREATE PROCEDURE motet.rehearse(mark bigint, lock_wait bigint, writes motet.row_write[], counters motet.row_counter[])
LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    PERFORM motet.try_rows(mark, lock_wait, writes, counters);
    ROLLBACK;
END $$;

-- It waits up to 2 s for the statement to end. A trigger can ignore the cancel, and short rehearsals would otherwise
-- leave such sessions behind faster than they end.
CREATE FUNCTION motet.abandon_rehearsal(mark bigint) RETURNS bool LANGUAGE plpgsql AS $$
BEGIN
    IF NOT motet.abandon(mark) THEN
        RETURN false;
    END IF;
    FOR pause IN 0..10 LOOP
        EXIT WHEN pg_try_advisory_xact_lock(mark);
        PERFORM pg_sleep(0.001 * 2 ^ pause);
    END LOOP;
    RETURN true;
END $$;

CREATE FUNCTION motet.mark(marks motet.row_mark[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    m motet.row_mark;
BEGIN
    FOREACH m IN ARRAY marks LOOP
        IF m.form IS NULL THEN
            DELETE FROM motet.row_marks WHERE (path, part) = (m.path, m.part);
        ELSE
            INSERT INTO motet.row_marks (path, part, form) VALUES (m.path, m.part, m.form)
                ON CONFLICT (path, part) DO UPDATE SET form = excluded.form;
        END IF;
    END LOOP;
END $$;

-- For each of the first ranges, it returns a 'counter', then each 'row', and perhaps 'locked' or an 'error'.
CREATE FUNCTION motet.scan(held motet.held[], its_writer bigint, its_number bigint, ranges motet.row_range[],
    bytes bigint) RETURNS TABLE (what text, last bigint, trimmed bigint, incarnation bigint, writer bigint, number bigint,
    reached bigint, id text, data bytea, error text)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan
SET enable_sort = off SET lock_timeout = '50ms' AS $$
DECLARE
    r motet.row_range;
BEGIN
    IF NOT motet.is_current(held, its_writer, its_number) THEN
        RETURN;
    END IF;
    FOREACH r IN ARRAY ranges LOOP
        what := 'counter';
        data := NULL;
        SELECT c.last, c.trimmed, c.incarnation, c.writer, c.number INTO last, trimmed, incarnation, writer, number
            FROM motet.row_counters c WHERE r.kind = 'list' AND (name, key) = (r.name, motet.text_of(r.key));
        reached := -1;
        IF r.writer <> 0 THEN
            reached := coalesce((SELECT max(c.number) FROM motet.commits c WHERE c.writer = r.writer),
                (SELECT p.number FROM motet.past_writers p WHERE p.writer = r.writer), -1);
            PERFORM motet.check_snapshot('{motet.commits, motet.past_writers}');
        END IF;
        RETURN NEXT;
        CONTINUE WHEN r.most <= 0;
        what := 'row';
        BEGIN
            PERFORM motet.check_policies(r.name);
            FOR id, data IN EXECUTE format('SELECT t.id::text, data FROM motet.%1$I t WHERE key = $1'
                    || CASE WHEN r.first IS NOT NULL THEN ' AND id >= $2::%2$s' ELSE '' END
                    || CASE WHEN r.last IS NOT NULL THEN ' AND id <= $3::%2$s' ELSE '' END
                    || ' ORDER BY t.id %3$s LIMIT $4',
                    r.name, motet.type_of_id(r.kind), CASE WHEN r.is_reversed THEN 'DESC' END)
                USING motet.text_of(r.key), motet.text_of(r.first), motet.text_of(r.last), r.most LOOP
                RETURN NEXT;
                bytes := bytes - coalesce(length(data), 0);
                r.most_bytes := r.most_bytes - coalesce(length(data), 0);
                EXIT WHEN r.most_bytes <= 0;
            END LOOP;
        EXCEPTION WHEN OTHERS THEN
            IF SQLSTATE ~ '^(25|53|57|58)' THEN  -- the server's own trouble
                RAISE;
            ELSIF motet.blame(SQLSTATE) = 'MT004' THEN
                what := 'locked';
                RETURN NEXT;
                EXIT;
            END IF;
            what := 'error';
            error := r.name || ': ' || SQLERRM;
            RETURN NEXT;
        END;
        EXIT WHEN bytes <= 0;
    END LOOP;
    PERFORM motet.check_snapshot('motet.row_counters'::regclass || ARRAY(
        SELECT unnest(motet.with_partitions(name))::regclass FROM (SELECT DISTINCT name FROM unnest(ranges)) tables));
END $$;

CREATE FUNCTION motet.row_keys(its_name text, after bytea, most bigint) RETURNS SETOF text
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan
SET enable_sort = off SET lock_timeout = '50ms' AS $$
BEGIN
    PERFORM motet.check_policies(its_name);
    RETURN QUERY EXECUTE format('SELECT key FROM motet.%I %s ORDER BY key LIMIT $2', its_name,
        CASE WHEN after IS NOT NULL THEN 'WHERE key > $1' END) USING motet.text_of(after), most;
    PERFORM motet.check_snapshot(motet.with_partitions(its_name)::regclass[]);
EXCEPTION WHEN OTHERS THEN
    IF motet.blame(SQLSTATE) IS NULL THEN
        RAISE;
    END IF;
    RAISE '%: %', its_name, SQLERRM USING ERRCODE = 'MT003';
END $$;
