#include "core/features/durable/store/postgres_schema.h"

#include <string_view>
#include <utility>

#include "core/features/durable/store/rules.h"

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
    label bytea, PRIMARY KEY (path, part, due, id)) WITH (toast_tuple_target = 8160, vacuum_truncate = off);
CREATE UNIQUE INDEX named ON motet.messages (label) WHERE label IS NOT NULL;
CREATE INDEX parked ON motet.messages (path, part, due, id) WHERE due = {parked};
CREATE TABLE motet.once (path text COLLATE "C", value bytea, expires bigint, PRIMARY KEY (path, value));
CREATE INDEX expiring ON motet.once (expires);

CREATE TYPE motet.actor AS (path text, key bytea);
CREATE TYPE motet.save AS (path text, key bytea, type bytea, version int, data bytea);
CREATE TYPE motet.handled AS (path text, part int, due bigint, id bigint);
CREATE TYPE motet.failure AS (path text, part int, due bigint, id bigint, error bytea, next_due bigint);
CREATE TYPE motet.reminder AS (path text, key bytea, hash bigint, count int, due bigint, type bytea, data bytea,
    trace bytea, name bytea, schedule bytea, change text);
CREATE TYPE motet.post AS (path text, key bytea, hash bigint, count int, due bigint, type bytea, data bytea,
    trace bytea, once bytea, expires bigint, path_number int);
CREATE TYPE motet.reader AS (path text, part int, owner bigint, version bigint, most int, busy bytea[]);

-- An entry of an index has at most 2,704 bytes.
CREATE FUNCTION motet.short(key bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS
    'SELECT CASE WHEN length(key) <= 512 THEN key ELSE substr(key, 1, 512) || sha256(key) END';

-- The remainder of a hash without a sign.
CREATE FUNCTION motet.part_of(hash bigint, count int) RETURNS int LANGUAGE sql IMMUTABLE AS
    'SELECT ((((hash >> 32) & 4294967295) % count * 4294967296 + (hash & 4294967295)) % count)::int';

CREATE FUNCTION motet.label_of(path text, key bytea, name bytea) RETURNS bytea LANGUAGE sql STABLE AS
    $$SELECT sha256(sha256(key) || sha256(name) || convert_to(path, 'UTF8'))$$;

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
            UPDATE motet.messages SET count = c.count, part = motet.part_of(hash, c.count)
                WHERE path = c.path AND count <> c.count;
        END IF;
        INSERT INTO motet.claims VALUES (c.path, c.part, c.count, c.owner, 0, c.node)
            ON CONFLICT (path, part) DO UPDATE SET owner = c.owner, node = c.node RETURNING * INTO c;
        UPDATE motet.messages SET due = {overdue} WHERE (path, part, due) = (c.path, c.part, {at claim});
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

constexpr const char *kPgCommit = R"(
CREATE FUNCTION motet.remind(reminders motet.reminder[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r motet.reminder;
    wanted bytea;
BEGIN
    FOREACH r IN ARRAY reminders LOOP
        wanted := motet.label_of(r.path, r.key, r.name);
        IF r.change = 'renew' THEN
            UPDATE motet.messages SET type = r.type, data = r.data, trace = r.trace
                WHERE label = wanted AND schedule = r.schedule AND due <> {parked};
            CONTINUE WHEN FOUND;
        END IF;
        DELETE FROM motet.messages WHERE label = wanted;
        CONTINUE WHEN r.change = 'cancel';
        r.count := coalesce(motet.count_of(r.path), r.count);
        INSERT INTO motet.messages (path, part, due, key, count, name, schedule, type, data, trace, hash, label)
            VALUES (r.path, motet.part_of(r.hash, r.count), r.due, r.key, r.count, r.name, r.schedule, r.type, r.data,
                r.trace, r.hash, wanted);
    END LOOP;
END $$;

CREATE FUNCTION motet.send(posts motet.post[], paths text[], now bigint, purge_limit bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    counts int[] := ARRAY(SELECT motet.count_of(path) FROM unnest(paths) path);
    is_new bool[] := array_fill(true, ARRAY[cardinality(posts)]);
    o record;
BEGIN
    IF purge_limit > 0 THEN  -- a post has a value of once. They are sorted, so that two batches cannot deadlock
        FOR o IN SELECT path, once, expires, ordinality FROM unnest(posts) WITH ORDINALITY WHERE once <> ''
                ORDER BY path COLLATE "C", once, ordinality LOOP
            INSERT INTO motet.once VALUES (o.path, motet.short(o.once), o.expires) ON CONFLICT DO NOTHING;
            is_new[o.ordinality] := FOUND;
        END LOOP;
        DELETE FROM motet.once WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM motet.once WHERE expires < now ORDER BY expires LIMIT purge_limit FOR UPDATE SKIP LOCKED));
    END IF;
    INSERT INTO motet.messages (path, part, due, key, count, type, data, trace, hash)
        SELECT path, motet.part_of(hash, coalesce(counts[path_number], count)), due, key,
            coalesce(counts[path_number], count), type, data, trace, hash
        FROM unnest(posts) WITH ORDINALITY WHERE is_new[ordinality] ORDER BY ordinality;
END $$;

CREATE PROCEDURE motet.commit(held motet.claims[], saves motet.save[], deletions motet.actor[], handled motet.handled[],
    failures motet.failure[], reminders motet.reminder[], posts motet.post[], paths text[], now bigint,
    purge_limit bigint) LANGUAGE plpgsql AS $$
DECLARE
    c motet.claims;
    a motet.actor;
    f motet.failure;
{begin}
    {lock shared}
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
        DELETE FROM motet.messages WHERE ctid = ANY (ARRAY(
            SELECT (SELECT ctid FROM motet.messages WHERE (path, part, due, id) = (h.path, h.part, h.due, h.id))
            FROM unnest(handled) h));
    END IF;
    FOREACH f IN ARRAY failures LOOP
        UPDATE motet.messages SET attempts = attempts + 1, error = f.error, due = f.next_due
            WHERE (path, part, due, id) = (f.path, f.part, f.due, f.id);
    END LOOP;
    IF cardinality(reminders) > 0 THEN
        PERFORM motet.remind(reminders);
    END IF;
    IF cardinality(posts) > 0 THEN
        PERFORM motet.send(posts, paths, now, purge_limit);
    END IF;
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
    IF EXISTS (SELECT FROM unnest(held) h WHERE (SELECT owner = h.owner AND version = h.version FROM motet.claims
            WHERE (path, part) = (h.path, h.part)) IS NOT TRUE) THEN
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

-- Returns a row without an id for each partition whose claim is lost, then the messages of the others.
CREATE FUNCTION motet.read(readers motet.reader[], last_due bigint, bytes bigint) RETURNS SETOF motet.messages
{read settings} AS $$
DECLARE
    is_held bool[] := ARRAY(SELECT (SELECT owner = r.owner AND version = r.version FROM motet.claims
        WHERE (path, part) = (r.path, r.part)) IS TRUE FROM unnest(readers) r);
    m motet.messages;
BEGIN
    IF false = ANY (is_held) THEN
        FOR m.path, m.part IN SELECT path, part FROM unnest(readers) WITH ORDINALITY WHERE NOT is_held[ordinality] LOOP
            RETURN NEXT m;
        END LOOP;
    END IF;
    FOR m IN SELECT d.* FROM unnest(readers) WITH ORDINALITY r, LATERAL (
            (SELECT * FROM motet.messages WHERE (path, part) = (r.path, r.part) AND due BETWEEN {overdue} AND last_due
                AND key <> ALL (r.busy) ORDER BY due, id LIMIT r.most)
            UNION ALL
            (SELECT * FROM motet.messages WHERE (path, part, due) = (r.path, r.part, {post})
                AND key <> ALL (r.busy) ORDER BY id LIMIT r.most)) d WHERE is_held[r.ordinality] LOOP
        EXIT WHEN bytes <= 0;
        bytes := bytes - length(m.data);
        RETURN NEXT m;
    END LOOP;
END $$;
)";

constexpr const char *kPgOperators = R"(
CREATE PROCEDURE motet.delete_state(its_path text, its_key bytea, hash bigint, OUT changed bigint)
LANGUAGE plpgsql AS $$
DECLARE
{begin}
    {lock alone}
    DELETE FROM motet.states WHERE (path, key) = (its_path, motet.short(its_key));
    GET DIAGNOSTICS changed = ROW_COUNT;
    UPDATE motet.claims SET owner = 0 WHERE changed > 0 AND path = its_path AND part = motet.part_of(hash, count);
    COMMIT;
END $$;

CREATE PROCEDURE motet.unpark(wanted bigint, retries bool, OUT changed bigint) LANGUAGE plpgsql AS $$
DECLARE
{begin}
    {lock alone}
    IF retries THEN
        UPDATE motet.messages SET due = CASE WHEN label IS NULL THEN {post} ELSE {overdue} END, attempts = 0, error = NULL
            WHERE due = {parked} AND (wanted IS NULL OR id = wanted);
    ELSE
        DELETE FROM motet.messages WHERE due = {parked} AND (wanted IS NULL OR id = wanted);
    END IF;
    GET DIAGNOSTICS changed = ROW_COUNT;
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
        INSERT INTO motet.once SELECT target, value, expires FROM motet.once WHERE path = source ON CONFLICT DO NOTHING;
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
END $creation$;
COMMIT;
)";

std::string pg_literal(std::string_view text) {
    constexpr const char *kDigits = "0123456789abcdef";
    std::string literal = "E'";
    for (const unsigned char byte : text) {
        literal += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    }
    return literal + "'";
}

}  // namespace

std::string postgres_schema(const std::string &id, const std::string &system) {
    const std::pair<std::string_view, std::string> parts[] = {
        {"{contents}", std::string(kPgTables) + kPgClaims + kPgCommit + kPgReads + kPgOperators + kPgPaths},
        {"{begin}", kPgBegin},
        {"{read settings}", kPgReadSettings},
        {"{lock alone}", "ignored := pg_advisory_xact_lock({lock});"},
        {"{lock shared}", "ignored := pg_advisory_xact_lock_shared({lock});"},
        {"{lock}", std::to_string(0x4d6f746574)},  // "Motet"
        {"{post}", std::to_string(kPost)},
        {"{overdue}", std::to_string(kOverdue)},
        {"{at claim}", std::to_string(kAtClaim)},
        {"{parked}", std::to_string(kParked)},
        {"{format}", std::to_string(kStoreFormat)},
        {"{id}", pg_literal(id)},
        {"{system}", pg_literal(system)},
    };
    std::string sql = kPgCreation;
    for (const auto &[name, text] : parts) {
        for (size_t at = sql.find(name); at != sql.npos; at = sql.find(name, at)) {
            sql.replace(at, name.size(), text);
        }
    }
    return sql;
}

}  // namespace motet::store
