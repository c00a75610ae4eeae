#include "core/store/postgres/postgres_schema.h"

#include <string_view>
#include <utility>

#include "core/store/rules.h"

namespace motet::store {

namespace {

// Free space in the pages lets an update leave the index alone. Names of Motet are text; all that a program chooses is
// bytea, so that no value can fail a batch.
constexpr const char *kPgTables = R"(
CREATE TABLE motet.store (id text PRIMARY KEY, format int, system text);
CREATE TABLE motet.claims (path text COLLATE "C", part int, count int, owner bigint, version bigint, node text,
    PRIMARY KEY (path, part)) WITH (fillfactor = 20);
CREATE TABLE motet.states (path text COLLATE "C", key bytea, type bytea, version int, data bytea, long_key bytea,
    PRIMARY KEY (path, key)) WITH (fillfactor = 50, toast_tuple_target = 8160);
CREATE TABLE motet.messages (path text COLLATE "C", part int, due bigint, id bigserial, key bytea, count int,
    name bytea, schedule bytea, attempts int DEFAULT 0, error bytea, type bytea, data bytea, trace bytea, hash bigint,
    nonce bigint, stored bigint, backlog bigint DEFAULT 0, size int, starts int DEFAULT 0, is_alone bool DEFAULT false,
    label bytea, origin bytea, PRIMARY KEY (path, part, backlog, due, id))
    WITH (toast_tuple_target = 8160, vacuum_truncate = off);
CREATE UNIQUE INDEX named ON motet.messages (label) WHERE label IS NOT NULL;
CREATE INDEX parked ON motet.messages (path, part, backlog, due, id) WHERE due = {parked};
-- The conditions keep the planner from taking these two indexes to find one backlog.
CREATE TABLE motet.backlogs (id bigint, path text COLLATE "C", part int, due bigint, count bigint, size bigint,
    key bytea, PRIMARY KEY (id, path)) WITH (vacuum_truncate = off);
CREATE INDEX due_backlogs ON motet.backlogs (path, part, due) WHERE due > 0;
CREATE INDEX large_backlogs ON motet.backlogs (path, part, size) WHERE size > 0;
CREATE TABLE motet.floors (path text COLLATE "C", part int, id bigint, next_id bigint, next_xid xid8,
    PRIMARY KEY (path, part)) WITH (fillfactor = 20);
CREATE TABLE motet.once (path text COLLATE "C", value bytea, expires bigint, digest bigint, client bigint, type bytea,
    data bytea, PRIMARY KEY (path, value)) WITH (fillfactor = 70);
CREATE INDEX expiring ON motet.once (expires);

CREATE TYPE motet.actor AS (path text, key bytea);
CREATE TYPE motet.save AS (path text, key bytea, type bytea, version int, data bytea);
CREATE TYPE motet.handled AS (path text, part int, backlog bigint, due bigint, id bigint);
CREATE TYPE motet.attempt AS (path text, part int, backlog bigint, due bigint, id bigint, next text, attempts int,
    error bytea, starts int, is_alone int);
CREATE TYPE motet.backlog AS (id bigint, path text, part int, due bigint, key bytea);
CREATE TYPE motet.gather AS (path text, part int, most int);
CREATE TYPE motet.reminder AS (path text, key bytea, hash bigint, count int, due bigint, type bytea, data bytea,
    trace bytea, name bytea, schedule bytea, change text);
CREATE TYPE motet.post AS (path text, key bytea, hash bigint, count int, due bigint, type bytea, data bytea,
    trace bytea, once bytea, expires bigint, digest bigint, client bigint, origin bytea, attempts int, error bytea,
    path_number int);
CREATE TYPE motet.receipt AS (path text, once bytea, expires bigint, digest bigint, client bigint, type bytea,
    data bytea);
CREATE TYPE motet.reader AS (path text, part int, owner bigint, version bigint, most int, most_backlogs int,
    most_ahead bigint, full_at bigint, seen bigint, busy bytea[]);

-- An entry of an index has at most 2,704 bytes.
CREATE FUNCTION motet.short(key bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS
    'SELECT CASE WHEN length(key) <= 512 THEN key ELSE substr(key, 1, 512) || sha256(key) END';

-- The remainder of a hash without a sign.
CREATE FUNCTION motet.part_of(hash bigint, count int) RETURNS int LANGUAGE sql IMMUTABLE AS
    'SELECT ((((hash >> 32) & 4294967295) % count * 4294967296 + (hash & 4294967295)) % count)::int';

CREATE FUNCTION motet.backlog_of(hash bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS
    'SELECT hash & 9223372036854775807 | 1';

-- The labels of one actor begin with the same 32 bytes, so one range of their index has all its reminders.
CREATE FUNCTION motet.label_of(path text, key bytea, name bytea) RETURNS bytea LANGUAGE sql STABLE AS
    $$SELECT sha256(sha256(key) || convert_to(path, 'UTF8')) || sha256(name)$$;

CREATE FUNCTION motet.count_of(wanted text) RETURNS int LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT count FROM motet.claims WHERE path = wanted LIMIT 1);
END $$;
)";

// A session keeps its plans, also those for tables that were nearly empty. So no statement joins a table with an array,
// and only one index fits each.
constexpr const char *kPgReadSettings = R"(LANGUAGE plpgsql STABLE
    SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET plan_cache_mode = force_generic_plan)";

// The beginning of each procedure. It sets what the defaults of the server must not change.
constexpr const char *kPgBegin = R"(
    ignored text;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        COMMIT;
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    END IF;
    ignored := set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
        || set_config('jit', 'off', true) || set_config('plan_cache_mode', 'force_generic_plan', true)
        || set_config('lock_timeout', '10s', true) || set_config('client_min_messages', 'warning', true)
        || CASE WHEN current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', 'on', true) END;
)";

// Each write is a procedure that commits by itself. So the server never holds a lock while it waits for a client, which
// may be stopped or cut off.
//
// Each write first takes one advisory lock: alone if it changes a count or comes from an operator, otherwise shared. So
// a post is either visible to the claim that moves the messages of its path, or sees the new count.
constexpr const char *kPgClaims = R"(
CREATE PROCEDURE motet.claim(wanted motet.claims[], OUT stored motet.claims[]) LANGUAGE plpgsql AS $$
DECLARE
    c motet.claims;
{begin}
    IF EXISTS (SELECT FROM unnest(wanted) w WHERE motet.count_of(w.path) IS DISTINCT FROM w.count) THEN
        {lock alone}
    END IF;
    {lock shared}
    FOREACH c IN ARRAY wanted LOOP
        IF motet.count_of(c.path) IS DISTINCT FROM c.count THEN
            {lock alone}
            UPDATE motet.claims SET owner = 0, count = c.count WHERE path = c.path;
            PERFORM motet.end_backlogs(c.path);
            UPDATE motet.messages SET count = c.count, part = motet.part_of(hash, c.count)
                WHERE path = c.path AND count <> c.count;
        END IF;
        INSERT INTO motet.claims VALUES (c.path, c.part, c.count, c.owner, 0, c.node)
            ON CONFLICT (path, part) DO UPDATE SET owner = c.owner, node = c.node RETURNING * INTO c;
        UPDATE motet.messages SET due = {overdue} WHERE (path, part, backlog, due) = (c.path, c.part, 0, {at claim});
        DELETE FROM motet.floors WHERE (path, part) = (c.path, c.part);
        DELETE FROM motet.backlogs WHERE (path, part, due) = (c.path, c.part, {at claim}) AND due > 0 AND count = 0;
        UPDATE motet.backlogs SET due = {overdue} WHERE (path, part, due) = (c.path, c.part, {at claim}) AND due > 0;
        stored := array_append(stored, c);
    END LOOP;
    COMMIT;
END $$;

-- It writes, so that it waits for running commits and for the standby.
CREATE PROCEDURE motet.check(wanted motet.claims[], OUT stored motet.claims[]) LANGUAGE plpgsql AS $$
DECLARE
    w record;
    c motet.claims;
{begin}
    {lock shared}
    FOR w IN SELECT * FROM unnest(wanted) WITH ORDINALITY ORDER BY path, part LOOP
        UPDATE motet.claims SET version = version WHERE (path, part) = (w.path, w.part) RETURNING * INTO c;
        IF NOT FOUND THEN
            c := ROW(w.path, w.part, w.count, 0, 0, '');
        END IF;
        stored[w.ordinality] := c;
    END LOOP;
    COMMIT;
END $$;
)";

// Each statement that moves messages into a backlog or out of it calls resize(), once for all of them. A trigger would
// write one version of the backlog's row for each message, and pass over all earlier ones each time.
constexpr const char *kPgBacklogs = R"(
CREATE FUNCTION motet.resize(its_path text, its_id bigint, more bigint, larger bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    is_over bool;
BEGIN
    UPDATE motet.backlogs SET count = count + more, size = size + larger WHERE (id, path) = (its_id, its_path)
        RETURNING count = 0 AND due <> {at claim} INTO is_over;
    IF is_over THEN
        DELETE FROM motet.backlogs WHERE (id, path) = (its_id, its_path);
    END IF;
END $$;

CREATE FUNCTION motet.end_backlogs(its_path text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM motet.backlogs WHERE path = its_path AND due > 0;
    IF FOUND THEN
        DELETE FROM motet.floors WHERE path = its_path;
        UPDATE motet.messages SET backlog = 0 WHERE path = its_path AND backlog <> 0;
    END IF;
END $$;

CREATE FUNCTION motet.remove(handled motet.handled[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    b record;
BEGIN
    FOR b IN WITH gone AS (DELETE FROM motet.messages WHERE ctid = ANY (ARRAY(SELECT coalesce(
                (SELECT ctid FROM motet.messages WHERE (path, part, backlog, due, id) = (h.path, h.part, 0, h.due, h.id)),
                (SELECT ctid FROM motet.messages
                    WHERE (path, part, backlog, due, id) = (h.path, h.part, h.backlog, h.due, h.id)))
            FROM unnest(handled) h)) RETURNING path, backlog, size)
        SELECT path, backlog, count(*), sum(size) FROM gone WHERE backlog <> 0 GROUP BY 1, 2 LOOP
        PERFORM motet.resize(b.path, b.backlog, -b.count, -b.sum);
    END LOOP;
END $$;

CREATE FUNCTION motet.record(all_attempts motet.attempt[], backlogs motet.backlog[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    a motet.attempt;
    b motet.backlog;
    m record;
    next_backlog bigint;
BEGIN
    FOREACH a IN ARRAY all_attempts LOOP
        SELECT * INTO m FROM (
            SELECT ctid AS place, backlog, size, key FROM motet.messages
                WHERE (path, part, backlog, due, id) = (a.path, a.part, 0, a.due, a.id)
            UNION ALL SELECT ctid, backlog, size, key FROM motet.messages
                WHERE (path, part, backlog, due, id) = (a.path, a.part, a.backlog, a.due, a.id)) either;
        CONTINUE WHEN NOT FOUND;
        next_backlog := CASE a.next WHEN 'stays' THEN m.backlog WHEN 'waits' THEN a.backlog ELSE 0 END;
        UPDATE motet.messages SET attempts = a.attempts, error = a.error, starts = a.starts, is_alone = a.is_alone <> 0,
            backlog = next_backlog, due = CASE a.next WHEN 'parks' THEN {parked} ELSE due END WHERE ctid = m.place;
        IF next_backlog > m.backlog THEN
            INSERT INTO motet.backlogs AS own VALUES (a.backlog, a.path, a.part, {overdue}, 1, m.size, m.key)
                ON CONFLICT (id, path) DO UPDATE SET count = own.count + 1, size = own.size + excluded.size;
        ELSIF next_backlog < m.backlog THEN
            PERFORM motet.resize(a.path, a.backlog, -1, -m.size);
        END IF;
    END LOOP;
    FOREACH b IN ARRAY backlogs LOOP
        IF b.due = {at claim} THEN
            INSERT INTO motet.backlogs VALUES (b.id, b.path, b.part, b.due, 0, 0, b.key)
                ON CONFLICT (id, path) DO UPDATE SET due = excluded.due;
        ELSE
            DELETE FROM motet.backlogs WHERE (id, path) = (b.id, b.path) AND count = 0;
            UPDATE motet.backlogs SET due = b.due WHERE (id, path) = (b.id, b.path);
        END IF;
    END LOOP;
END $$;

-- A moved row leaves a dead entry in the index until the next vacuum, and each read would pass over all of these. So a
-- partition has a floor: no post outside of its backlogs has an id up to that, or ever will. Ids do not commit in their
-- order. But last_id was read before this transaction got its xid, so when all transactions up to this one have ended,
-- each post up to last_id is visible.
CREATE FUNCTION motet.move_strays(g motet.gather, last_due bigint, last_id bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    b record;
    f motet.floors;
BEGIN
    SELECT * INTO f FROM motet.floors WHERE (path, part) = (g.path, g.part);
    f.id := coalesce(f.id, 0);
    FOR b IN WITH moved AS (UPDATE motet.messages SET backlog = motet.backlog_of(hash) WHERE ctid = ANY (ARRAY(
            SELECT place FROM (
                (SELECT ctid AS place, hash FROM motet.messages WHERE (path, part, backlog) = (g.path, g.part, 0)
                    AND due BETWEEN {overdue} AND last_due ORDER BY due, id LIMIT g.most)
                UNION ALL
                (SELECT ctid, hash FROM motet.messages WHERE (path, part, backlog, due) = (g.path, g.part, 0, {post})
                    AND id > f.id ORDER BY id LIMIT g.most)) d
            WHERE (SELECT true FROM motet.backlogs WHERE (id, path) = (motet.backlog_of(d.hash), g.path))))
            RETURNING backlog, size)
        SELECT backlog, count(*), sum(size) FROM moved GROUP BY 1 LOOP
        PERFORM motet.resize(g.path, b.backlog, b.count, b.sum);
    END LOOP;
    IF f.next_xid IS NULL THEN
        INSERT INTO motet.floors VALUES (g.path, g.part, 0, last_id, pg_current_xact_id());
    ELSIF f.next_xid < pg_snapshot_xmin(pg_current_snapshot()) THEN
        f.id := least(f.next_id, (SELECT id - 1 FROM motet.messages
            WHERE (path, part, backlog, due) = (g.path, g.part, 0, {post}) AND id > f.id ORDER BY id LIMIT 1));
        UPDATE motet.floors SET id = f.id, next_id = last_id, next_xid = pg_current_xact_id()
            WHERE (path, part) = (g.path, g.part);
    END IF;
END $$;
)";

constexpr const char *kPgCommit = R"(
CREATE FUNCTION motet.cancel_all(its_path text, its_key bytea) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    lowest bytea := substr(motet.label_of(its_path, its_key, ''), 1, 32);
    highest bytea := lowest || decode(repeat('ff', 32), 'hex');
    gone record;
    number bigint := 0;
BEGIN
    FOR gone IN DELETE FROM motet.messages WHERE label BETWEEN lowest AND highest RETURNING backlog, size LOOP
        number := number + 1;
        IF gone.backlog <> 0 THEN
            PERFORM motet.resize(its_path, gone.backlog, -1, -gone.size);
        END IF;
    END LOOP;
    RETURN number;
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
        wanted := motet.label_of(r.path, r.key, r.name);
        IF r.change = 'renew' THEN
            UPDATE motet.messages SET type = r.type, data = r.data, trace = r.trace
                WHERE label = wanted AND schedule = r.schedule AND due <> {parked};
            CONTINUE WHEN FOUND;
        END IF;
        DELETE FROM motet.messages WHERE label = wanted RETURNING backlog, size INTO gone;
        IF gone.backlog <> 0 THEN
            PERFORM motet.resize(r.path, gone.backlog, -1, -gone.size);
        END IF;
        CONTINUE WHEN r.change = 'cancel';
        r.count := coalesce(motet.count_of(r.path), r.count);
        INSERT INTO motet.messages (path, part, due, key, count, name, schedule, type, data, trace, hash, label,
                nonce, stored, size)
            VALUES (r.path, motet.part_of(r.hash, r.count), r.due, r.key, r.count, r.name, r.schedule, r.type, r.data,
                r.trace, r.hash, wanted, its_nonce, now, {row size} + length(r.data));
    END LOOP;
END $$;

-- Returns whether it has left out a post. The values of once are sorted, so that two batches cannot deadlock.
CREATE FUNCTION motet.send(posts motet.post[], paths text[], now bigint, its_nonce bigint) RETURNS bool
LANGUAGE plpgsql AS $$
DECLARE
    counts int[] := ARRAY(SELECT motet.count_of(path) FROM unnest(paths) path);
    is_new bool[] := array_fill(true, ARRAY[cardinality(posts)]);
    o record;
BEGIN
    FOR o IN SELECT path, once, expires, digest, client, ordinality FROM unnest(posts) WITH ORDINALITY WHERE once <> ''
            ORDER BY path COLLATE "C", once, ordinality LOOP
        INSERT INTO motet.once AS own VALUES (o.path, motet.short(o.once), o.expires, o.digest, o.client)
            ON CONFLICT (path, value) DO UPDATE SET expires = o.expires, digest = o.digest, client = o.client,
                type = NULL, data = NULL WHERE own.expires < now;
        is_new[o.ordinality] := FOUND;
    END LOOP;
    INSERT INTO motet.messages (path, part, due, key, count, type, data, trace, hash, nonce, stored, size, origin,
            attempts, error)
        SELECT path, motet.part_of(hash, coalesce(counts[path_number], count)), due, key,
            coalesce(counts[path_number], count), type, data, trace, hash, its_nonce, now, {row size} + length(data),
            origin, attempts, error
        FROM unnest(posts) WITH ORDINALITY WHERE is_new[ordinality] ORDER BY ordinality;
    RETURN false = ANY (is_new);
END $$;

CREATE PROCEDURE motet.commit(held motet.claims[], saves motet.save[], deletions motet.actor[], handled motet.handled[],
    attempts motet.attempt[], backlogs motet.backlog[], reminders motet.reminder[], posts motet.post[], paths text[],
    receipts motet.receipt[], gathers motet.gather[], now bigint, nonce bigint, purge_limit bigint,
    OUT has_repeats bool) LANGUAGE plpgsql AS $$
DECLARE
    c motet.claims;
    a motet.actor;
    g motet.gather;
    last_id bigint;
{begin}
    {lock shared}
    IF cardinality(gathers) > 0 THEN
        last_id := (SELECT last_value - 1 FROM motet.messages_id_seq);
    END IF;
    FOREACH c IN ARRAY held LOOP
        UPDATE motet.claims SET version = version + 1
            WHERE (path, part, owner, version) = (c.path, c.part, c.owner, c.version);
        IF NOT FOUND THEN
            RAISE 'partition % of % has another owner or version', c.part, c.path USING ERRCODE = 'MT001';
        END IF;
    END LOOP;
    INSERT INTO motet.states
        SELECT path, motet.short(key), type, version, data, CASE WHEN length(key) > 512 THEN key END FROM unnest(saves)
        ON CONFLICT (path, key) DO UPDATE SET type = excluded.type, version = excluded.version, data = excluded.data;
    FOREACH a IN ARRAY deletions LOOP
        DELETE FROM motet.states WHERE (path, key) = (a.path, motet.short(a.key));
    END LOOP;
    IF cardinality(handled) > 0 THEN
        PERFORM motet.remove(handled);
    END IF;
    IF cardinality(attempts) + cardinality(backlogs) > 0 THEN
        PERFORM motet.record(attempts, backlogs);
    END IF;
    IF cardinality(reminders) > 0 THEN
        PERFORM motet.remind(reminders, now, nonce);
    END IF;
    IF cardinality(receipts) > 0 THEN
        INSERT INTO motet.once AS own SELECT DISTINCT ON (path COLLATE "C", once)
                path, motet.short(once), expires, digest, client, type, data
            FROM unnest(receipts) ORDER BY path COLLATE "C", once, expires DESC
            ON CONFLICT (path, value) DO UPDATE SET expires = excluded.expires, digest = excluded.digest,
                client = excluded.client, type = excluded.type, data = excluded.data
            WHERE own.expires <= excluded.expires;
    END IF;
    IF cardinality(posts) > 0 THEN
        has_repeats := motet.send(posts, paths, now, nonce);
    END IF;
    IF purge_limit > 0 THEN  -- it comes last, so that no batch waits for another one while it holds these rows
        DELETE FROM motet.once WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM motet.once WHERE expires < now ORDER BY expires LIMIT purge_limit FOR UPDATE SKIP LOCKED));
    END IF;
    FOREACH g IN ARRAY gathers LOOP
        PERFORM motet.move_strays(g, greatest(now, {overdue}), last_id);
    END LOOP;
    COMMIT;
END $$;
)";

constexpr const char *kPgReads = R"(
-- Returns a row for each of the first actors, with NULL if it has no state. All statements of a stable function see one
-- snapshot.
CREATE FUNCTION motet.load(held motet.claims[], actors motet.actor[], bytes bigint) RETURNS SETOF motet.states
{read settings} AS $$
DECLARE
    s motet.states;
BEGIN
    IF {is outdated} THEN
        RETURN;
    END IF;
    FOR s IN SELECT stored.* FROM unnest(actors) WITH ORDINALITY a LEFT JOIN LATERAL
            (SELECT * FROM motet.states WHERE (path, key) = (a.path, motet.short(a.key)) LIMIT 1) stored ON true
            ORDER BY a.ordinality LOOP
        RETURN NEXT s;
        bytes := bytes - coalesce(length(s.data), 0);
        EXIT WHEN bytes <= 0;
    END LOOP;
END $$;

-- Each row has the number of its reader as `part`. As `backlog`, it has the due time of its backlog, or a PgFinding.
CREATE FUNCTION motet.read(readers motet.reader[], last_due bigint, most_bytes bigint) RETURNS SETOF motet.messages
{read settings} AS $$
DECLARE
    has_backlogs bool[] := ARRAY(SELECT (SELECT (SELECT true FROM motet.backlogs  -- NULL: the claim is lost
            WHERE (path, part) = (r.path, r.part) AND due > 0 LIMIT 1) IS TRUE
        FROM motet.claims WHERE (path, part, owner, version) = (r.path, r.part, r.owner, r.version))
        FROM unnest(readers) r);
    m motet.messages;
    b record;
    bytes bigint := most_bytes;
    ahead bigint;
BEGIN
    m.backlog := {lost claim};
    FOREACH m.part IN ARRAY array_positions(has_backlogs, NULL) LOOP
        RETURN NEXT m;
    END LOOP;
    m.backlog := {has backlogs};
    FOREACH m.part IN ARRAY array_positions(has_backlogs, true) LOOP
        RETURN NEXT m;
    END LOOP;
    FOR m IN SELECT NULL::text, r.ordinality::int, d.due, d.id, d.key, d.count, d.name, d.schedule, d.attempts, d.error,
            d.type, d.data, d.trace, NULL::bigint, d.nonce, d.stored, CASE
                WHEN has_backlogs[r.ordinality] AND
                    (SELECT true FROM motet.backlogs WHERE (id, path) = (motet.backlog_of(d.hash), r.path)) THEN {stray}
                WHEN d.key = ANY (r.busy) THEN {skipped} ELSE d.backlog END, d.size, d.starts, d.is_alone, NULL::bytea,
            d.origin
        FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            (SELECT * FROM motet.messages WHERE (path, part, backlog) = (r.path, r.part, 0)
                AND due BETWEEN {overdue} AND last_due AND key <> ALL (r.busy) ORDER BY due, id LIMIT r.most)
            UNION ALL
            (SELECT * FROM motet.messages WHERE (path, part, backlog, due) = (r.path, r.part, 0, {post})
                AND id > CASE WHEN has_backlogs[r.ordinality] THEN
                    coalesce((SELECT id FROM motet.floors WHERE (path, part) = (r.path, r.part)), 0) ELSE 0 END
                AND (id > r.seen OR key <> ALL (r.busy)) ORDER BY id LIMIT r.most)) d
        WHERE has_backlogs[r.ordinality] IS NOT NULL LOOP
        IF m.backlog = 0 THEN
            RETURN NEXT m;
            bytes := bytes - m.size;
            EXIT WHEN bytes <= 0;
        ELSE
            m.data := NULL;
            RETURN NEXT m;
        END IF;
    END LOOP;
    IF (true = ANY (has_backlogs)) IS NOT TRUE THEN
        RETURN;
    END IF;
    bytes := most_bytes;
    FOR b IN SELECT r.ordinality, r.path, r.part, r.most_ahead, d.* FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            SELECT id, due FROM motet.backlogs WHERE (path, part) = (r.path, r.part) AND due > 0 AND due <= last_due
                AND key <> ALL (r.busy) ORDER BY due LIMIT r.most_backlogs) d WHERE has_backlogs[r.ordinality] LOOP
        ahead := b.most_ahead;
        FOR m IN (SELECT * FROM motet.messages WHERE (path, part, backlog) = (b.path, b.part, b.id) AND due > {post}
                    ORDER BY due, id LIMIT {most of backlog})
                UNION ALL
                (SELECT * FROM motet.messages WHERE (path, part, backlog, due) = (b.path, b.part, b.id, {post})
                    ORDER BY id LIMIT {most of backlog}) LOOP
            m.part := b.ordinality;
            m.backlog := b.due;
            RETURN NEXT m;
            bytes := bytes - m.size;
            ahead := ahead - m.size;
            EXIT WHEN ahead <= 0 OR m.attempts > 0 OR m.starts > 0;
        END LOOP;
        EXIT WHEN bytes <= 0;
    END LOOP;
    m := NULL;
    m.backlog := {full};
    FOR m.part, m.key IN SELECT r.ordinality, d.key FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            SELECT key FROM motet.backlogs WHERE (path, part) = (r.path, r.part) AND size > 0 AND size >= r.full_at
            OFFSET 0) d WHERE has_backlogs[r.ordinality] LOOP
        RETURN NEXT m;
    END LOOP;
END $$;

-- Returns a row for each of the first ids, with NULL if it has no receipt. The key of an actor stands for the id.
CREATE FUNCTION motet.recall(held motet.claims[], ids motet.actor[], now bigint, bytes bigint)
RETURNS SETOF motet.once {read settings} AS $$
DECLARE
    o motet.once;
BEGIN
    IF {is outdated} THEN
        RETURN;
    END IF;
    FOR o IN SELECT stored.* FROM unnest(ids) WITH ORDINALITY a LEFT JOIN LATERAL
            (SELECT * FROM motet.once WHERE (path, value) = (a.path, motet.short(a.key)) LIMIT 1) stored
            ON stored.expires >= now ORDER BY a.ordinality LOOP
        RETURN NEXT o;
        bytes := bytes - coalesce(length(o.data), 0);
        EXIT WHEN bytes <= 0;
    END LOOP;
END $$;

-- Returns one row for each partition, and then one with the number of parked messages.
CREATE FUNCTION motet.survey(wanted motet.claims[], last_due bigint)
RETURNS TABLE (number bigint, bytes bigint, since bigint, its_key bytea, its_error bytea, cost bigint)
{read settings} AS $$
BEGIN
    RETURN QUERY SELECT outside.count + coalesce(inside.sum, 0), coalesce(outside.sum, 0) + coalesce(inside.size, 0),
            oldest.time, oldest.key, oldest.error, outside.count + inside.count * {cost of backlog}
        FROM unnest(wanted) WITH ORDINALITY w,
        LATERAL (SELECT count(*), sum(size) FROM motet.messages
            WHERE (path, part, backlog) = (w.path, w.part, 0) AND due <= last_due) outside,
        LATERAL (SELECT count(*), sum(b.count)::bigint, sum(size)::bigint AS size, array_agg(id) AS ids
            FROM motet.backlogs b WHERE (path, part) = (w.path, w.part) AND due > 0) inside
        LEFT JOIN LATERAL (SELECT d.* FROM unnest(array_append(inside.ids, 0::bigint)) b(number), LATERAL (
            (SELECT due AS time, key, error FROM motet.messages WHERE (path, part, backlog) = (w.path, w.part, b.number)
                AND due > {overdue} AND due <= last_due ORDER BY due, id LIMIT 1)
            UNION ALL
            (SELECT stored, key, error FROM motet.messages
                WHERE (path, part, backlog, due) = (w.path, w.part, b.number, {post}) ORDER BY id LIMIT 1)) d
            ORDER BY d.time LIMIT 1) oldest ON true
        ORDER BY w.ordinality;
    number := (SELECT count(*) FROM motet.messages WHERE due = {parked});
    RETURN NEXT;
END $$;
)";

constexpr const char *kPgIsOutdated = R"(EXISTS (SELECT FROM unnest(held) h WHERE (
    SELECT owner = h.owner AND version = h.version FROM motet.claims WHERE (path, part) = (h.path, h.part)) IS NOT TRUE))";

constexpr const char *kPgSelected = R"((only_parked = 0 OR due = {parked})
    AND (its_id IS NULL OR (id, nonce) = (its_id, its_nonce)) AND (its_path = '' OR path = its_path)
    AND (its_part IS NULL OR part = its_part) AND (its_key IS NULL OR key = its_key))";

constexpr const char *kPgOperators = R"(
CREATE PROCEDURE motet.delete_state(its_path text, its_key bytea, hash bigint, OUT changed bigint)
LANGUAGE plpgsql AS $$
DECLARE
{begin}
    {lock alone}
    DELETE FROM motet.states WHERE (path, key) = (its_path, motet.short(its_key));
    GET DIAGNOSTICS changed = ROW_COUNT;
    changed := changed + motet.cancel_all(its_path, its_key);
    UPDATE motet.claims SET owner = 0 WHERE changed > 0 AND path = its_path AND part = motet.part_of(hash, count);
    COMMIT;
END $$;

-- No index has the ids, so the search can take long. It comes before the lock, for which all commits wait.
CREATE PROCEDURE motet.retry_or_discard(retries bool, only_parked bigint, its_id bigint, its_nonce bigint,
    its_path text, its_key bytea, OUT changed bigint) LANGUAGE plpgsql AS $$
DECLARE
    its_part int;
    b record;
{begin}
    ignored := set_config('plan_cache_mode', 'force_custom_plan', true) || set_config('enable_seqscan', 'on', true);
    IF its_id IS NOT NULL THEN
        SELECT path, part INTO its_path, its_part FROM motet.messages WHERE {selected};
        its_path := coalesce(its_path, '/');
    END IF;
    {lock alone}
    IF retries THEN
        UPDATE motet.messages SET due = CASE WHEN label IS NULL THEN {post} ELSE {overdue} END, attempts = 0, error = NULL
            WHERE {selected};
        GET DIAGNOSTICS changed = ROW_COUNT;
        DELETE FROM motet.floors;
    ELSE
        changed := 0;
        FOR b IN WITH gone AS (DELETE FROM motet.messages WHERE {selected} RETURNING path, part, backlog, due, size)
            SELECT path, part, backlog, count(*), sum(size), bool_or(due <> {parked}) AS is_live FROM gone
            GROUP BY 1, 2, 3 LOOP
            changed := changed + b.count;
            PERFORM motet.resize(b.path, b.backlog, -b.count, -b.sum);
            UPDATE motet.claims SET owner = 0 WHERE b.is_live AND (path, part) = (b.path, b.part) AND owner <> 0;
        END LOOP;
    END IF;
    COMMIT;
END $$;
)";

// In a move, the states go first, so that those which are left name the keys whose messages stay. The target gets a
// claim without an owner if it has none, because the paths are found by their claims.
constexpr const char *kPgPaths = R"(
CREATE TABLE motet.nodes (node text PRIMARY KEY, expires timestamptz) WITH (fillfactor = 20);

CREATE PROCEDURE motet.heartbeat(its_node text, lasts bigint) LANGUAGE plpgsql AS $$
DECLARE
{begin}
    ignored := set_config('synchronous_commit', 'off', true);
    INSERT INTO motet.nodes VALUES (its_node, now() + lasts * interval '1 ms')
        ON CONFLICT (node) DO UPDATE SET expires = excluded.expires;
    DELETE FROM motet.nodes WHERE node = ANY (ARRAY(
        SELECT node FROM motet.nodes WHERE expires <= now() FOR UPDATE SKIP LOCKED));
    COMMIT;
END $$;

CREATE FUNCTION motet.host_of(wanted text) RETURNS text {read settings} AS $$
BEGIN
    RETURN (SELECT c.node FROM motet.claims c WHERE c.path = wanted
        AND (SELECT expires > now() FROM motet.nodes WHERE node = c.node) LIMIT 1);
END $$;

CREATE FUNCTION motet.rival(wanted text, own bigint) RETURNS TABLE (its_node text, its_left bigint)
{read settings} AS $$
BEGIN
    RETURN QUERY SELECT n.node, (extract(epoch FROM n.expires - now()) * 1000)::bigint FROM motet.nodes n
        WHERE n.expires > now() AND n.node = ANY (ARRAY(
            SELECT DISTINCT c.node FROM motet.claims c WHERE c.path = wanted AND (c.owner >> 32) NOT IN (0, own)))
        ORDER BY n.expires DESC LIMIT 1;
END $$;

CREATE FUNCTION motet.paths(after text, only_unhosted bool, most bigint) RETURNS TABLE (its_path text, its_host text)
{read settings} AS $$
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
END $$;

CREATE PROCEDURE motet.move_path(source text, target text, skips bool, OUT its_host text, OUT existing bigint,
    OUT example bytea, OUT moved_states bigint, OUT moved_messages bigint) LANGUAGE plpgsql AS $$
DECLARE
    parts int;
{begin}
    {lock alone}
    its_host := motet.host_of(source);
    IF its_host IS NULL THEN
        SELECT count(*) OVER (), coalesce(long_key, key) INTO existing, example FROM motet.states s WHERE path = source
            AND (SELECT true FROM motet.states WHERE (path, key) = (target, s.key)) ORDER BY key LIMIT 1;
    END IF;
    IF its_host IS NULL AND (existing IS NULL OR skips) THEN
        PERFORM motet.end_backlogs(source);
        parts := coalesce(motet.count_of(target), motet.count_of(source), 1);
        UPDATE motet.states s SET path = target WHERE path = source
            AND (SELECT true FROM motet.states WHERE (path, key) = (target, s.key)) IS NULL;
        GET DIAGNOSTICS moved_states = ROW_COUNT;
        DELETE FROM motet.messages m WHERE path = source AND label IS NOT NULL
            AND (SELECT true FROM motet.states WHERE (path, key) = (source, motet.short(m.key))) IS NULL
            AND (SELECT true FROM motet.messages WHERE label = motet.label_of(target, m.key, m.name));
        UPDATE motet.messages m SET path = target, count = parts, part = motet.part_of(hash, parts),
                label = CASE WHEN label IS NOT NULL THEN motet.label_of(target, key, name) END
            WHERE path = source
            AND (SELECT true FROM motet.states WHERE (path, key) = (source, motet.short(m.key))) IS NULL;
        GET DIAGNOSTICS moved_messages = ROW_COUNT;
    END IF;
    IF moved_states + moved_messages > 0 THEN
        INSERT INTO motet.once SELECT target, value, expires, digest, client, type, data FROM motet.once
            WHERE path = source ON CONFLICT DO NOTHING;
        INSERT INTO motet.claims VALUES (target, 0, parts, 0, 0, '') ON CONFLICT DO NOTHING;
        UPDATE motet.claims SET owner = 0 WHERE path IN (source, target);
    END IF;
    COMMIT;
END $$;
)";

// An administrator can have created the schema, for a user that may not.
constexpr const char *kPgCreation = R"(
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL synchronous_commit = on;
DO $creation$
DECLARE
    ignored text;
BEGIN
{lock alone}
IF EXISTS (SELECT FROM pg_tables WHERE schemaname = 'motet' AND tablename = 'store') THEN
    RETURN;
ELSIF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'motet') THEN
    CREATE SCHEMA motet;
END IF;
{contents}
INSERT INTO motet.store VALUES ({id}, {format}, {system});
{migrations}
END $creation$;
COMMIT;
)";

// All of the above is the first format. Each login that may use the schema must be able to check the format.
constexpr const char *kPgFormat3 = R"(
CREATE TABLE motet.store_formats (format int PRIMARY KEY, needs int, motet_version text);
GRANT SELECT ON motet.store_formats TO PUBLIC;
)";

std::string pg_literal(std::string_view text) {
    constexpr const char *kDigits = "0123456789abcdef";
    std::string literal = "E'";
    for (const unsigned char byte : text) {
        literal += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    }
    return literal + "'";
}

using PgParts = std::initializer_list<std::pair<std::string_view, std::string>>;

std::string pg_replace(std::string sql, PgParts parts) {
    for (const auto &[name, text] : parts) {
        for (size_t at = sql.find(name); at != sql.npos; at = sql.find(name, at)) {
            sql.replace(at, name.size(), text);
        }
    }
    return sql;
}

std::string pg_expand(std::string sql) {
    const PgParts parts = {
        {"{begin}", kPgBegin},
        {"{is outdated}", kPgIsOutdated},
        {"{selected}", kPgSelected},
        {"{row size}", std::to_string(kRowSize)},
        {"{most of backlog}", std::to_string(kMaxOfBacklog)},
        {"{cost of backlog}", std::to_string(kSurveyCostOfBacklog)},
        {"{lost claim}", std::to_string(kPgLostClaim)},
        {"{stray}", std::to_string(kPgStray)},
        {"{skipped}", std::to_string(kPgSkipped)},
        {"{has backlogs}", std::to_string(kPgHasBacklogs)},
        {"{full}", std::to_string(kPgFull)},
        {"{read settings}", kPgReadSettings},
        {"{lock alone}", "ignored := pg_advisory_xact_lock({lock});"},
        {"{lock shared}", "ignored := pg_advisory_xact_lock_shared({lock});"},
        {"{lock}", std::to_string(0x4d6f746574)},  // "Motet"
        {"{post}", std::to_string(kPost)},
        {"{overdue}", std::to_string(kOverdue)},
        {"{at claim}", std::to_string(kAtClaim)},
        {"{parked}", std::to_string(kParked)},
    };
    return pg_replace(std::move(sql), parts);
}

}  // namespace

Formats postgres_store_formats() {
    return {.subject = "the store",
            .table = "motet.store_formats",
            .first = kFirstStoreFormat,
            .migrations = {{pg_expand(kPgFormat3)}}};
}

std::string postgres_schema(const std::string &id, const std::string &system) {
    const PgParts parts = {
        {"{contents}",
         std::string(kPgTables) + kPgClaims + kPgBacklogs + kPgCommit + kPgReads + kPgOperators + kPgPaths},
        {"{migrations}", postgres_migrations(postgres_store_formats())},
        {"{format}", std::to_string(kFirstStoreFormat)},
        {"{id}", pg_literal(id)},
        {"{system}", pg_literal(system)},
    };
    return pg_expand(pg_replace(kPgCreation, parts));
}

}  // namespace motet::store
