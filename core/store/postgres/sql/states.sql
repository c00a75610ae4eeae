-- Loads of states, and uploads of large ones. motet.commit() saves them.

CREATE TYPE motet.actor AS (path text, key bytea);
CREATE TYPE motet.upload AS (path text, key bytea, type bytea, version int, number bigint);

-- lists: the names of tables, with commas. row_key: the key as those have it.
CREATE TYPE motet.loaded_actor AS (path text, key bytea, lists text, row_key bytea, once bytea);

-- Returns a row for each of the first actors, with NULL if it has no state. Each list has three numbers in `counters`.
-- All statements of a stable function see one snapshot.
CREATE FUNCTION motet.load(held motet.held[], its_writer bigint, its_number bigint, actors motet.loaded_actor[],
    bytes bigint, most_listed bigint)
RETURNS TABLE (type bytea, version int, data bytea, counters bigint[], listed bytea[], has_once bool)
LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    IF NOT motet.is_current(held, its_writer, its_number) THEN
        RETURN;
    END IF;
    FOR type, version, data, counters, listed, has_once IN SELECT s.type, s.version, s.data,
                CASE WHEN a.lists <> '' THEN ARRAY(SELECT unnest(coalesce((SELECT ARRAY[last, trimmed, incarnation]
                    FROM motet.row_counters WHERE (name, key) = (list, motet.text_of(a.row_key))), '{0, 0, 0}'))
                    FROM unnest(string_to_array(a.lists, ',')) list) END,
                CASE WHEN a.once <> '' THEN ARRAY(SELECT once FROM motet.receipts
                    WHERE (path, key) = (a.path, motet.short(a.key)) ORDER BY once LIMIT most_listed) END,
                (SELECT true FROM motet.receipts WHERE a.once <> '' AND (path, key, once) = (a.path, motet.short(a.key), a.once))
            FROM unnest(actors) WITH ORDINALITY a LEFT JOIN LATERAL
                (SELECT * FROM motet.states WHERE (path, key) = (a.path, motet.short(a.key)) LIMIT 1) s ON true
            ORDER BY a.ordinality LOOP
        RETURN NEXT;
        bytes := bytes - coalesce(length(data), 0) - coalesce(pg_column_size(listed), 0);
        EXIT WHEN bytes <= 0;
    END LOOP;
    PERFORM motet.check_snapshot('{motet.states, motet.row_counters, motet.receipts}');
END $$;

CREATE FUNCTION motet.forget_uploads() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM motet.states WHERE ctid = ANY (ARRAY(SELECT ctid FROM motet.states
        WHERE path = '' AND upload_expires < now() FOR UPDATE SKIP LOCKED));
END $$;

CREATE PROCEDURE motet.upload(numbers bigint[], all_data bytea[], lasts bigint) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    SET LOCAL synchronous_commit = local;
    PERFORM motet.forget_uploads();
    INSERT INTO motet.states (path, key, data, upload_expires)
        SELECT '', int8send(number), data, now() + lasts * interval '1 ms' FROM unnest(numbers, all_data) u(number, data);
    COMMIT;
END $$;

-- It does not touch the data, which PostgreSQL keeps apart.
CREATE FUNCTION motet.take_uploads(uploads motet.upload[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    u motet.upload;
BEGIN
    FOREACH u IN ARRAY uploads LOOP
        DELETE FROM motet.states WHERE (path, key) = (u.path, motet.short(u.key));
        UPDATE motet.states SET path = u.path, key = motet.short(u.key), type = u.type, version = u.version,
                long_key = CASE WHEN length(u.key) > 512 THEN u.key END, saved = now(), upload_expires = NULL
            WHERE (path, key) = ('', int8send(u.number));
        IF NOT FOUND THEN
            RAISE 'the upload of a large state is gone, so it must be sent again';
        END IF;
    END LOOP;
END $$;

CREATE TYPE motet.recorded_schema AS (class text, fingerprint text, is_hosted bool, json bytea);

CREATE PROCEDURE motet.record_schemas(added motet.recorded_schema[]) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    INSERT INTO motet.schemas (class, fingerprint, is_hosted, json) SELECT * FROM unnest(added) ON CONFLICT DO NOTHING;
    COMMIT;
END $$;

-- The lock keeps two new releases from getting the same number, and holds up no commit.
CREATE PROCEDURE motet.number_release(its_path text, its_names bigint, known bigint, OUT its_number int) LANGUAGE plpgsql AS $$
BEGIN
    CALL motet.enter();
    IF NOT EXISTS (SELECT FROM motet.releases WHERE path = its_path AND names = its_names) THEN
        LOCK motet_private.write_lock IN SHARE UPDATE EXCLUSIVE MODE;
        INSERT INTO motet.releases (path, names, number)
        SELECT its_path, its_names, coalesce(nullif(known, 0), max(number) + 1, 1) FROM motet.releases WHERE path = its_path
        ON CONFLICT DO NOTHING;
    END IF;
    SELECT number INTO its_number FROM motet.releases WHERE path = its_path AND names = its_names;
    COMMIT;
END $$;
