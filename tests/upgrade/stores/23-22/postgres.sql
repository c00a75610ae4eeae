-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE SCHEMA motet;


CREATE SCHEMA motet_private;


CREATE TYPE motet.actor AS (
	path text,
	key bytea
);


CREATE TYPE motet.attempt AS (
	path text,
	part integer,
	backlog bigint,
	due bigint,
	id bigint,
	line bigint,
	nonce bigint,
	next text,
	attempts integer,
	error bytea,
	starts integer,
	is_alone boolean,
	line_due bigint
);


CREATE TYPE motet.backlog AS (
	id bigint,
	key_backlog bigint,
	path text,
	part integer,
	due bigint,
	key bytea
);


CREATE TYPE motet.edited_key AS (
	key bytea,
	is_erased boolean
);


CREATE TYPE motet.ended_task AS (
	place tid,
	path text,
	key bytea,
	count integer,
	name bytea,
	trace bytea,
	hash bigint,
	label bytea,
	type bytea,
	data bytea,
	origin bytea
);


CREATE TYPE motet.exchange AS (
	node text,
	now bigint,
	lead bigint,
	nonce bigint,
	lasts bigint,
	renews boolean,
	forgotten text[],
	failure_type bytea,
	era text
);


CREATE TYPE motet.finding AS (
	what text,
	reader integer,
	era text,
	oldest_xid bigint,
	backlog bigint,
	backlog_due bigint,
	id bigint,
	due bigint,
	key bytea,
	count integer,
	size integer,
	nonce bigint,
	stored bigint,
	attempts integer,
	starts integer,
	is_alone boolean,
	is_of_task boolean,
	name bytea,
	schedule bytea,
	error bytea,
	type bytea,
	data bytea,
	trace bytea,
	origin bytea,
	sender_path text,
	sender_key bytea,
	line bigint
);


CREATE TYPE motet.found_claim AS (
	count integer,
	owner bigint,
	is_suspended boolean,
	cluster integer,
	node text
);


CREATE TYPE motet.found_task AS (
	serial bigint,
	kind text,
	path text,
	key bytea,
	count integer,
	name bytea,
	started bigint,
	due bigint,
	deadline bigint,
	type bytea,
	data bytea,
	trace bytea,
	terms bytea,
	on_failure bytea,
	node text,
	run bigint,
	runs integer,
	attempts integer,
	crashes integer,
	failures integer,
	error bytea,
	group_id bigint
);


CREATE TYPE motet.gathering AS (
	path text,
	part integer,
	post_floor bigint,
	due_floor bigint,
	has_backlogs boolean,
	most integer,
	backlog bigint
);


CREATE TYPE motet.handled AS (
	path text,
	part integer,
	backlog bigint,
	due bigint,
	id bigint,
	line bigint,
	nonce bigint
);


CREATE TYPE motet.held AS (
	path text,
	part integer,
	owner bigint
);


CREATE TYPE motet.inbox_queue AS (
	entity text,
	background boolean,
	waits boolean
);


CREATE TYPE motet.inbox_row AS (
	id bigint,
	listed_key bytea,
	key bytea,
	hash bigint,
	line bigint,
	trace bytea
);


CREATE TYPE motet.key_row AS (
	kind text,
	key text,
	address text,
	login text
);


CREATE TYPE motet.loaded_actor AS (
	path text,
	key bytea,
	lists text,
	row_key bytea,
	once bytea
);


CREATE TYPE motet.member_row AS (
	uid bigint,
	address text,
	since bigint,
	beat bigint,
	wait_ns bigint,
	evicted boolean,
	unreachable bytea
);


CREATE TYPE motet.met_group AS (
	place tid,
	id bigint,
	barred text,
	first bigint,
	next bigint,
	running integer,
	number integer
);


CREATE TYPE motet.new_claim AS (
	path text,
	part integer,
	count integer,
	owner bigint,
	cluster integer,
	node text
);


CREATE TYPE motet.part AS (
	path text,
	part integer,
	post_floor bigint,
	due_floor bigint,
	has_backlogs boolean,
	most integer
);


CREATE TYPE motet.part_name AS (
	path text,
	part integer
);


CREATE TYPE motet.polled AS (
	path text,
	part integer,
	post_floor bigint,
	due_floor bigint,
	has_backlogs boolean,
	owner bigint,
	through bigint
);


CREATE TYPE motet.post AS (
	path text,
	key bytea,
	hash bigint,
	count integer,
	due bigint,
	type bytea,
	data bytea,
	trace bytea,
	origin bytea,
	sender_path text,
	sender_key bytea,
	attempts integer,
	error bytea,
	once bytea,
	expires bigint,
	digest bigint,
	client bigint,
	is_awaited boolean,
	path_number integer,
	line bigint
);


CREATE TYPE motet.reader AS (
	path text,
	part integer,
	post_floor bigint,
	due_floor bigint,
	has_backlogs boolean,
	most integer,
	owner bigint,
	most_backlogs integer,
	most_ahead bigint,
	full_at bigint,
	seen bigint,
	busy bytea[]
);


CREATE TYPE motet.recalled_id AS (
	path text,
	key bytea,
	once bytea,
	most_listed integer,
	after bytea
);


CREATE TYPE motet.receipt AS (
	path text,
	key bytea,
	once bytea,
	expires bigint,
	digest bigint,
	client bigint,
	is_awaited boolean,
	type bytea,
	data bytea
);


CREATE TYPE motet.recorded_schema AS (
	class text,
	fingerprint text,
	is_hosted boolean,
	json bytea
);


CREATE TYPE motet.reminder AS (
	path text,
	key bytea,
	hash bigint,
	count integer,
	due bigint,
	type bytea,
	data bytea,
	trace bytea,
	origin bytea,
	name bytea,
	is_of_task boolean,
	schedule bytea,
	change text
);


CREATE TYPE motet.removal AS (
	uid bigint,
	beat bigint
);


CREATE TYPE motet.row_counter AS (
	name text,
	key bytea,
	last bigint,
	trimmed bigint,
	incarnation bigint,
	writer bigint,
	number bigint
);


CREATE TYPE motet.row_index AS (
	table_name text,
	stem text,
	tag text,
	is_unique boolean,
	columns text
);


CREATE TYPE motet.row_mark AS (
	path text,
	part integer,
	form bytea
);


CREATE TYPE motet.row_range AS (
	name text,
	kind text,
	key bytea,
	first bytea,
	last bytea,
	is_reversed boolean,
	most integer,
	most_bytes bigint,
	writer bigint
);


CREATE TYPE motet.row_table AS (
	name text,
	path text,
	collection text,
	kind text
);


CREATE TYPE motet.row_write AS (
	action text,
	name text,
	kind text,
	path text,
	key bytea,
	through bigint,
	spared bytea,
	keys bytea[],
	ids bytea[],
	jsons bytea[],
	all_data bytea[],
	unique_tags text
);


CREATE TYPE motet.save AS (
	path text,
	key bytea,
	type bytea,
	version integer,
	data bytea
);


CREATE TYPE motet.task_change AS (
	path text,
	key bytea,
	name bytea,
	hash bigint,
	count integer,
	kind text,
	serial bigint,
	started bigint,
	due bigint,
	deadline bigint,
	group_name bytea,
	group_id bigint,
	type bytea,
	trace bytea,
	terms bytea,
	on_failure bytea,
	late bytea,
	data bytea
);


CREATE TYPE motet.task_end AS (
	serial bigint,
	run bigint,
	next text,
	due bigint,
	attempts integer,
	crashes integer,
	error bytea,
	type bytea,
	data bytea,
	origin bytea,
	release text
);


CREATE TYPE motet.task_host AS (
	node text,
	kind text,
	lasts boolean,
	is_failing boolean
);


CREATE TYPE motet.task_lease AS (
	node text,
	expires bigint,
	places integer,
	cluster_limit integer,
	spacing bigint,
	is_failing boolean,
	group_limit integer,
	groups bigint[]
);


CREATE TYPE motet.task_offer AS (
	kind text,
	room integer,
	places integer,
	cluster_limit integer,
	spacing bigint,
	is_failing boolean,
	group_limit integer,
	release text,
	unused_starts integer,
	groups bigint[],
	only_returned boolean
);


CREATE TYPE motet.task_ring AS (
	barred text,
	front bigint
);


CREATE TYPE motet.task_run AS (
	serial bigint,
	run bigint
);


CREATE TYPE motet.upload AS (
	path text,
	key bytea,
	type bytea,
	version integer,
	number bigint
);


CREATE FUNCTION motet.abandon(mark bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET role TO 'none'
    AS $$
BEGIN
    PERFORM pg_cancel_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND granted
        AND (classid::bigint, objid::bigint) = ((mark >> 32) & 4294967295, mark & 4294967295);
    RETURN FOUND;
EXCEPTION WHEN insufficient_privilege THEN
    RETURN true;
END $$;


CREATE FUNCTION motet.abandon_rehearsal(mark bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.abort_tasks(IN serials bigint[], IN its_type bytea, IN its_data bytea, IN now bigint, IN its_nonce bigint, IN by_whom text, IN command text, OUT changed bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.add_operator(IN own_key text, IN its_member text, IN life_ms bigint)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    caller name := coalesce(nullif(current_setting('role'), 'none'), session_user);
BEGIN
    IF NOT has_table_privilege(caller, 'motet.members', 'SELECT')
            OR NOT has_table_privilege(caller, to_regclass('motet.states'), 'SELECT') THEN
        RAISE insufficient_privilege USING MESSAGE = 'permission denied: an operator must be able to read all tables of Motet';
    END IF;
    PERFORM set_config('synchronous_commit', 'off', true);  -- an operator is needed most when the standby is gone
    DELETE FROM motet.operators WHERE (login, key) IN (
        SELECT login, key FROM motet.operators WHERE expires < now() FOR UPDATE SKIP LOCKED);
    IF length(own_key) > 64 OR length(its_member) > 511
            OR (SELECT count(*) FROM motet.operators WHERE login = session_user) >= 10000 THEN
        RAISE 'a login has at most 10000 rows in motet.operators, each with one key and one address';
    END IF;
    INSERT INTO motet.operators VALUES (session_user, own_key, its_member,
            has_table_privilege(caller, 'motet.members', 'INSERT'), now() + least(life_ms, 60000) * interval '1 ms')
        ON CONFLICT (login, key) DO UPDATE SET may_change = excluded.may_change, expires = excluded.expires;
END $$;


CREATE FUNCTION motet.add_task_kind(its_kind text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM motet.task_kinds WHERE kind = its_kind) THEN
        INSERT INTO motet.task_kinds (kind) VALUES (its_kind) ON CONFLICT DO NOTHING;
    END IF;
END $$;


CREATE FUNCTION motet.all_sent(its_path text, its_key bytea) RETURNS motet.handled[]
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'on'
    AS $$
BEGIN
    RETURN ARRAY(SELECT (path, part, motet.backlog_of(hash), due, id, line, nonce)::motet.handled FROM motet.messages
        WHERE (sender_path, sender_key) = (its_path, its_key) AND motet.check_snapshot('{motet.messages}'));
END $$;


SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE motet.tasks (
    serial bigint NOT NULL,
    started bigint NOT NULL,
    due bigint NOT NULL,
    deadline bigint,
    alarm bigint GENERATED ALWAYS AS (
CASE
    WHEN (state = ANY (ARRAY['new'::text, 'delayed'::text])) THEN LEAST(due, deadline)
    WHEN (state = 'ready'::text) THEN deadline
    ELSE NULL::bigint
END) STORED,
    group_id bigint NOT NULL,
    turn bigint,
    run bigint,
    hash bigint,
    count integer,
    runs integer DEFAULT 0 NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    crashes integer DEFAULT 0 NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    state text NOT NULL COLLATE pg_catalog."C",
    node text COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    barred text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    path text COLLATE pg_catalog."C",
    key bytea,
    name bytea,
    label bytea,
    group_name bytea,
    type bytea,
    data bytea,
    trace bytea,
    terms bytea,
    on_failure bytea,
    late bytea,
    error bytea,
    CONSTRAINT tasks_check CHECK ((state = ANY (
CASE
    WHEN (node IS NULL) THEN '{new,delayed,ready,parked}'::text[]
    ELSE '{running,canceled}'::text[]
END)))
)
WITH (vacuum_truncate=off, autovacuum_vacuum_scale_factor='0.02');


CREATE FUNCTION motet.as_found(t motet.tasks, data bytea, lead bigint) RETURNS motet.found_task
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT (t.serial, t.kind, t.path, t.key, t.count, t.name, t.started, t.due - lead, t.deadline - lead, t.type, data,
        t.trace, t.terms, t.on_failure, t.node, t.run, t.runs, t.attempts, t.crashes, t.failures, t.error,
        t.group_id)::motet.found_task
$$;


CREATE FUNCTION motet.at_claim() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN '9223372036854775806'::bigint;


CREATE FUNCTION motet.author(who text) RETURNS text
    LANGUAGE sql STABLE
    RETURN COALESCE(NULLIF(who, ''::text), ('login '::text || (SESSION_USER)::text));


CREATE FUNCTION motet.backlog_for(its_path text, present bigint, its_hash bigint, its_line bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN coalesce((SELECT id FROM motet.backlogs WHERE present = 0 AND (id, path) = (motet.backlog_of(its_hash), its_path)),
        (SELECT id FROM motet.backlogs WHERE its_line <> present AND (id, path) = (its_line, its_path)));
END $$;


CREATE FUNCTION motet.backlog_of(hash bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN ((hash & '9223372036854775807'::bigint) | (1)::bigint);


CREATE FUNCTION motet.beat_of(its_cluster text, its_uid bigint) RETURNS SETOF bigint
    LANGUAGE sql STABLE
    AS $$SELECT beat FROM motet.beats WHERE (cluster, uid) = (its_cluster, its_uid) ORDER BY beat DESC LIMIT 1$$;


CREATE FUNCTION motet.blame(code text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT CASE WHEN code = '25006' THEN NULL WHEN code ~ '^(40|53|55P03|58)' THEN 'MT004'
        WHEN code ~ '^(08|25|57|72|XX)' THEN 'MT006' WHEN code ~ '^(0A|3F|42|55)' THEN 'MT003' ELSE 'MT002' END $$;


CREATE FUNCTION motet.builders_of(tables oid[]) RETURNS integer[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    pids int[] := ARRAY(SELECT pid FROM pg_locks WHERE relation = ANY (tables) AND mode = 'ShareUpdateExclusiveLock'
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database()));
BEGIN
    RETURN ARRAY(SELECT unnest(pids) EXCEPT SELECT pid FROM pg_stat_activity WHERE usename IS NULL);
EXCEPTION WHEN insufficient_privilege THEN
    RETURN pids;
END $$;


CREATE FUNCTION motet.cancel_all(its_path text, its_key bytea) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.cancel_tasks(serials bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM motet.lock_tasks(serials);
    DELETE FROM motet.tasks WHERE serial = ANY (serials) AND node IS NULL;
    UPDATE motet.tasks SET state = 'canceled', path = NULL, key = NULL, hash = NULL, name = NULL, label = NULL,
        group_name = NULL, data = NULL, trace = NULL, terms = NULL, on_failure = NULL, late = NULL, failures = 0, error = NULL
        WHERE serial = ANY (serials);
END $$;


CREATE FUNCTION motet.catch_up() RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'on'
    AS $$
BEGIN
    LOCK motet_private.write_lock IN EXCLUSIVE MODE;
    IF motet.has_moved() THEN
        PERFORM setval('motet.messages_id_seq', greatest(last_value, (SELECT max(id) FROM motet.messages)))
            FROM motet.messages_id_seq;
        PERFORM setval('motet.inbox_id_seq', max(id)) FROM motet.inbox HAVING max(id) >= (SELECT last_value FROM motet.inbox_id_seq);
        UPDATE motet.store SET sequence = 'motet.messages_id_seq'::regclass, revision = revision + 1;
    END IF;
END $$;


CREATE PROCEDURE motet.change_cluster(IN held motet.held[], IN new_cluster bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.change_rows(w motet.row_write) RETURNS void
    LANGUAGE plpgsql
    AS $_$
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
END $_$;


CREATE FUNCTION motet.change_tasks(changes motet.task_change[], now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    lead bigint := motet.clock_lead(now);
    c motet.task_change;
    labels bytea[];
    ended bigint[];
    wanted bytea;
BEGIN
    FOREACH c IN ARRAY changes LOOP
        wanted := motet.label_of(c.path, c.key, c.name, true);
        labels := labels || wanted;
        -- An exchange can turn the task into its outcome meanwhile, so one statement looks for both.
        IF c.kind IS NULL AND c.serial <> 0 THEN
            IF EXISTS (SELECT FROM motet.tasks WHERE label = wanted) OR EXISTS (SELECT FROM motet.messages WHERE label = wanted) THEN
                RAISE 'tasks: %', c.serial USING ERRCODE = 'MT002';
            END IF;
        END IF;
        IF c.name IS NULL THEN
            ended := ended || ARRAY(SELECT motet.tasks_of(c.path, c.key));
        END IF;
    END LOOP;
    ended := ended || ARRAY(SELECT serial FROM motet.tasks WHERE label = ANY (labels));
    IF cardinality(ended) > 0 THEN
        PERFORM motet.cancel_tasks(ended);
    END IF;
    INSERT INTO motet.tasks (serial, kind, state, started, due, deadline, path, key, hash, count, name, label, group_name,
            group_id, type, data, trace, terms, on_failure, late)
        SELECT serial, kind, CASE WHEN due > now THEN 'delayed' ELSE 'new' END, started, greatest(due, now) + lead,
            nullif(deadline, 0) + lead, path, key, hash, count, name, labels[ordinality], group_name, group_id, type, data,
            trace, terms, on_failure, late
        FROM unnest(changes) WITH ORDINALITY WHERE kind IS NOT NULL;
END $$;


CREATE PROCEDURE motet."check"(IN wanted motet.held[], IN its_writer bigint, IN its_number bigint, IN new_writer bigint, OUT claims motet.found_claim[], OUT last_number bigint, OUT last_made bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.check_not_distributed() RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    distributed oid[] := motet.distributed_tables();
    its_name name;
BEGIN
    FOR its_name IN SELECT relname FROM pg_class WHERE oid = ANY (distributed) AND relnamespace = 'motet'::regnamespace
            AND NOT starts_with(relname, 'rows_') AND NOT relispartition LOOP
        RAISE 'Citus has distributed motet.%, so a confirmed change could stay invisible; use undistribute_table()', its_name;
    END LOOP;
END $$;


CREATE FUNCTION motet.check_policies(name text) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF row_security_active('motet.' || quote_ident(name)) THEN
        RAISE insufficient_privilege USING MESSAGE = format('row-level security applies to the login %s, which must see '
            'all rows; make it the owner of the table without FORCE ROW LEVEL SECURITY, or give it BYPASSRLS', current_user);
    END IF;
END $$;


CREATE FUNCTION motet.check_published(its_name text, tag text, fields text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    its_path text := (SELECT path FROM motet.row_tables WHERE name = its_name);
BEGIN
    IF NOT motet.has_index((motet.with_partitions(its_name))[1], tag)
            AND (motet.host_of(its_path) IS NOT NULL OR EXISTS (SELECT FROM motet.states WHERE path = its_path))
            AND NOT EXISTS (SELECT FROM motet.row_marks, split_part(motet.text_of(form), ' ', 1) partitions
                WHERE path = its_path AND motet.text_of(form) LIKE '%' || fields
                GROUP BY partitions HAVING count(*)::text = partitions) THEN
        RAISE '% does not have the indexed fields of all stored states yet; first run a release that declares the index '
            'without "unique", which publishes them', its_name;
    END IF;
END $$;


CREATE FUNCTION motet.check_snapshot(tables regclass[]) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    rewritten regclass;
BEGIN
    SELECT one INTO rewritten FROM unnest(tables) one WHERE one IS NOT NULL
        AND (SELECT relfilenode IN (0, pg_relation_filenode(oid)) FROM pg_class WHERE oid = one) IS NOT TRUE;
    IF FOUND THEN
        RAISE '% was rewritten during a read', rewritten USING ERRCODE = 'MT004';
    END IF;
    RETURN true;
END $$;


CREATE FUNCTION motet.check_table(t motet.row_table) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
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


CREATE FUNCTION motet.check_written(w motet.row_write) RETURNS void
    LANGUAGE plpgsql
    AS $_$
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
END $_$;


CREATE FUNCTION motet.choose_tasks(its_kind text, rings motet.task_ring[], hosts motet.task_lease[], allowed bigint, most_of_group integer, INOUT bytes bigint, OUT chosen tid[], OUT served motet.met_group[], OUT is_cut_short boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    ring motet.task_ring;
    g motet.met_group;
    t record;
    waiting motet.met_group[] := '{}';
    rest motet.met_group[];
    fronts motet.met_group[] := '{}';
    twins bigint[] := '{}';  -- a group can be in several rings, but gets only one place in each round
    met int := 0;
    empty int := 0;
    level int := 0;
BEGIN
    chosen := '{}';
    <<search>> FOREACH ring IN ARRAY rings LOOP
        FOR g IN WITH busy AS MATERIALIZED (SELECT ARRAY(SELECT unnest(groups) FROM unnest(hosts) ORDER BY 1) AS ids)
                SELECT ctid, id, barred, first, first, width_bucket(id, (SELECT ids FROM busy))
                    - width_bucket(id - 1, (SELECT ids FROM busy)), (turn = ring.front)::int
                FROM motet.task_groups WHERE (kind, barred) = (its_kind, ring.barred) AND turn >= ring.front ORDER BY turn LOOP
            EXIT search WHEN cardinality(chosen) >= allowed OR bytes <= 0 OR empty >= motet.most_sorted();
            met := met + 1;
            IF g.number = 1 THEN
                g.number := met;
                fronts := fronts || g;
            END IF;
            g.number := met;
            IF g.running = 0 AND g.id <> ALL (twins) THEN
                t := motet.next_task(g);
                served := served || g;
                empty := empty + (t.place IS NULL)::int;
                CONTINUE WHEN t.place IS NULL;
                chosen := chosen || t.place;
                bytes := bytes - t.size;
                g.next := t.its_turn + 1;
                IF cardinality(rings) > 1 THEN
                    twins := twins || g.id;
                END IF;
            END IF;
            waiting := waiting || g;
        END LOOP;
    END LOOP;
    <<rounds>> WHILE cardinality(waiting) > 0 AND cardinality(chosen) < allowed LOOP
        level := greatest(level + 1, (SELECT min(running) FROM unnest(waiting)));
        EXIT WHEN level >= most_of_group;
        rest := '{}';
        twins := '{}';
        FOREACH g IN ARRAY waiting LOOP
            EXIT rounds WHEN cardinality(chosen) >= allowed OR bytes <= 0 OR empty >= motet.most_sorted();
            IF g.running <= level AND g.id <> ALL (twins) THEN
                t := motet.next_task(g);
                IF g.next = g.first THEN
                    served := served || g;
                    empty := empty + (t.place IS NULL)::int;
                END IF;
                CONTINUE WHEN t.place IS NULL;
                chosen := chosen || t.place;
                bytes := bytes - t.size;
                g.next := t.its_turn + 1;
                IF cardinality(rings) > 1 THEN
                    twins := twins || g.id;
                END IF;
            END IF;
            rest := rest || g;
        END LOOP;
        waiting := rest;
    END LOOP;
    is_cut_short := empty >= motet.most_sorted();
    IF cardinality(chosen) > 0 THEN
        served := served || fronts;
    END IF;
END $$;


CREATE PROCEDURE motet.claim(IN wanted motet.new_claim[], IN new_writer bigint, OUT era text, OUT last_id bigint, OUT xid xid8)
    LANGUAGE plpgsql
    AS $$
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


CREATE TABLE motet.row_tables (
    name text NOT NULL COLLATE pg_catalog."C",
    path text NOT NULL COLLATE pg_catalog."C",
    collection text NOT NULL,
    kind text NOT NULL,
    builder bigint,
    builder_expires timestamp with time zone,
    CONSTRAINT row_tables_kind_check CHECK ((kind = ANY (ARRAY['state'::text, 'list'::text, 'map'::text])))
);


CREATE FUNCTION motet.clear_table(t motet.row_tables, its_key text, its_through bigint, its_spared text[], most bigint) RETURNS void
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    AS $_$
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
END $_$;


CREATE FUNCTION motet.clears_of(its_path text, row_key bytea) RETURNS motet.row_write[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN ARRAY(SELECT ('clear', name, NULL, its_path, row_key, through,
            convert_to(jsonb_build_object(name, spared)::text, 'UTF8'), NULL, NULL, NULL, NULL, NULL)::motet.row_write
        FROM motet.row_clears JOIN motet.row_tables USING (name) WHERE path = its_path AND key = motet.text_of(row_key)
            AND motet.check_snapshot('{motet.row_clears, motet.row_tables}'));
END $$;


CREATE PROCEDURE motet.client_keys(IN own_cluster text, IN timeout_ms text, IN own_key text, IN own_address text, IN life_ms bigint, OUT c_rows motet.key_row[])
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
    expiry timestamptz := clock_timestamp() + least(life_ms, 60000) * interval '1 ms';
BEGIN
    PERFORM set_config('lock_timeout', timeout_ms, true);
    UPDATE motet.clients SET expires = expiry WHERE cluster = own_cluster AND login = session_user AND key = own_key
        AND address = own_address;
    IF NOT FOUND AND own_key <> '' THEN
        DELETE FROM motet.clients WHERE (cluster, login, key) IN (
            SELECT cluster, login, key FROM motet.clients WHERE expires < now() FOR UPDATE SKIP LOCKED);
        IF (SELECT count(*) FROM motet.clients WHERE login = session_user) >= 10000 THEN
            RAISE 'the login % has 10000 rows in motet.clients, which is the limit', session_user;
        END IF;
        INSERT INTO motet.clients VALUES (own_cluster, session_user, own_key, own_address, now(), expiry)
            ON CONFLICT (cluster, login, key) DO UPDATE SET address = own_address, since = now(), expires = expiry;
    END IF;
    c_rows := ARRAY(SELECT ('member', key, address, NULL)::motet.key_row FROM motet.members
        WHERE cluster = own_cluster ORDER BY since);
END $$;


CREATE FUNCTION motet.clock_lead(now bigint) RETURNS bigint
    LANGUAGE sql
    RETURN ((floor((EXTRACT(epoch FROM clock_timestamp()) * (1000)::numeric)))::bigint - now);


CREATE PROCEDURE motet.commit(IN held motet.held[], IN its_writer bigint, IN its_number bigint, IN now bigint, IN nonce bigint, IN saves motet.save[], IN deletions motet.actor[], IN uploads motet.upload[], IN row_writes motet.row_write[], IN counters motet.row_counter[], IN marks motet.row_mark[], IN task_changes motet.task_change[], IN handled motet.handled[], IN attempts motet.attempt[], IN backlogs motet.backlog[], IN reminders motet.reminder[], IN freed motet.receipt[], IN receipts motet.receipt[], IN posts motet.post[], IN paths text[], IN gathers motet.gathering[], IN purge_limit bigint, INOUT purged bigint, OUT has_repeats boolean, OUT era text, OUT last_id bigint, OUT xid xid8)
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.continue_build(IN wanted motet.row_index[], IN its_builder bigint, IN only_cleans boolean, IN has_duplicates boolean, OUT statement text)
    LANGUAGE plpgsql
    AS $$
DECLARE
    i motet.row_index := wanted[1];
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    PERFORM FROM motet.row_tables WHERE name = i.table_name
        AND (builder = its_builder OR builder_expires IS NULL OR builder_expires < now()) FOR UPDATE;
    IF FOUND AND motet.builders_of(motet.with_partitions(i.table_name)) = '{}' THEN
        statement := motet.next_of_build(i, only_cleans, has_duplicates);
        UPDATE motet.row_tables SET builder = its_builder,
            builder_expires = CASE WHEN statement IS NOT NULL THEN clock_timestamp() + interval '10 s' END WHERE name = i.table_name;
    END IF;
    COMMIT;
END $$;


CREATE FUNCTION motet.count_lines(claims motet.held[], most bigint) RETURNS TABLE(place bigint, key bytea, line bigint, count bigint, is_failing boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.count_new_posts(first_id bigint, last_id bigint, its_nonce bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    RETURN (SELECT count(*) FROM motet.messages WHERE id + 0 BETWEEN first_id AND last_id
        AND nonce = its_nonce AND backlog + 0 = 0 AND due + 0 = motet.due_of_post());
END $$;


CREATE FUNCTION motet.count_of(wanted text) RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    its_count int := (SELECT count FROM motet.claims WHERE path = wanted LIMIT 1);
BEGIN
    IF its_count IS NULL THEN
        PERFORM motet.check_snapshot('{motet.claims}');
    END IF;
    RETURN its_count;
END $$;


CREATE FUNCTION motet.create_table(t motet.row_table) RETURNS void
    LANGUAGE plpgsql
    AS $_$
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
END $_$;


CREATE PROCEDURE motet.create_tables(IN wanted motet.row_table[], IN indexes motet.row_index[])
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.definition_of(name text, kind text) RETURNS text
    LANGUAGE sql STABLE
    RETURN replace(CASE kind WHEN 'state'::text THEN 'CREATE TABLE IF NOT EXISTS motet.@table (key text COLLATE "C", value jsonb, PRIMARY KEY (key))
WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = 70)'::text WHEN 'list'::text THEN 'CREATE TABLE IF NOT EXISTS motet.@table (key text COLLATE "C", id bigint, value jsonb, data bytea, PRIMARY KEY (key, id))
WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = 100)'::text WHEN 'map'::text THEN 'CREATE TABLE IF NOT EXISTS motet.@table (key text COLLATE "C", id text COLLATE "C", value jsonb, data bytea, PRIMARY KEY (key, id))
WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = 70)'::text ELSE NULL::text END, '@table'::text, quote_ident(name));


CREATE PROCEDURE motet.discard(IN only_parked boolean, IN its_id bigint, IN its_nonce bigint, IN its_path text, IN its_key bytea, IN by_whom text, IN command text, OUT changed bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.discard_messages(places tid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.distributed_tables() RETURNS oid[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF to_regclass('pg_catalog.pg_dist_partition') IS NULL THEN
        RETURN '{}';
    END IF;
    RETURN ARRAY(SELECT logicalrelid::oid FROM pg_catalog.pg_dist_partition
        WHERE partmethod <> 'n' OR repmodel = 't' OR colocationid <> 0);
END $$;


CREATE FUNCTION motet.due_of_post() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN (0)::bigint;


CREATE FUNCTION motet.edit_rows(writes motet.row_write[]) RETURNS void
    LANGUAGE plpgsql
    SET lock_timeout TO '50ms'
    AS $$
BEGIN
    PERFORM motet.write_rows(writes, '{}');
END $$;


CREATE FUNCTION motet.end_backlogs(its_path text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM motet.backlogs WHERE path = its_path AND due > 0;
    IF FOUND THEN
        UPDATE motet.messages SET backlog = 0 WHERE path = its_path AND backlog <> 0;
    END IF;
END $$;


CREATE FUNCTION motet.end_claim() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM motet.hold_fence(OLD.node);
    RETURN NULL;
END $$;


CREATE FUNCTION motet.end_tasks(x motet.exchange, ends motet.task_end[], locked bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    one motet.task_end;
    all_serials bigint[];
    are_silent bool := true;
    has_stays bool := false;
    stays motet.task_end[];
    serials bigint[];
    ended motet.ended_task[];
BEGIN
    FOREACH one IN ARRAY ends LOOP
        all_serials := all_serials || one.serial;
        are_silent := are_silent AND one.next = 'succeeds' AND one.type IS NULL;
        has_stays := has_stays OR one.next NOT IN ('succeeds', 'fails');
    END LOOP;
    IF NOT are_silent OR cardinality(locked || all_serials) > 1 THEN  -- a single delete needs no order
        PERFORM motet.lock_tasks(locked || all_serials);
    END IF;
    IF are_silent THEN
        DELETE FROM motet.tasks WHERE serial = ANY (all_serials) AND state <> 'canceled';
        RETURN;
    END IF;
    IF has_stays THEN
        SELECT array_agg(e), array_agg(e.serial) INTO stays, serials FROM unnest(ends) e WHERE e.next NOT IN ('succeeds', 'fails')
            AND (SELECT run = e.run AND state = 'running' FROM motet.tasks WHERE serial = e.serial);
    END IF;
    IF serials IS NOT NULL THEN
        UPDATE motet.tasks t SET node = NULL, run = NULL, (state, due, barred, deadline, attempts, crashes, failures, error) = (
                SELECT CASE WHEN e.next = 'parks' THEN 'parked' WHEN e.due > x.now THEN 'delayed' ELSE 'new' END,
                    greatest(e.due, x.now) + x.lead, t.barred || CASE e.next WHEN 'returns' THEN e.release || ' ' ELSE '' END,
                    CASE WHEN e.next <> 'parks' THEN t.deadline END, t.attempts + e.attempts, t.crashes + e.crashes,
                    CASE WHEN e.error IS NOT NULL THEN t.failures + (e.next <> 'returns')::int WHEN e.due = 0 THEN t.failures ELSE 0 END,
                    coalesce(e.error, CASE WHEN e.due = 0 THEN t.error END)
                FROM unnest(ARRAY[stays[array_position(serials, t.serial)]]) e)
            WHERE serial = ANY (serials);
    END IF;
    ended := ARRAY(SELECT (SELECT (ctid, path, key, count, name, trace, hash, label, e.type, e.data, e.origin)
            ::motet.ended_task FROM motet.tasks WHERE serial = e.serial AND (e.next = 'succeeds' OR run = e.run)
            AND state <> 'canceled') FROM unnest(ends) e WHERE e.next IN ('succeeds', 'fails'));
    IF cardinality(ended) > 0 THEN
        DELETE FROM motet.tasks WHERE ctid = ANY (ARRAY(SELECT place FROM unnest(ended)));
        PERFORM motet.post_outcomes(ended, x.now, x.nonce);
    END IF;
END $$;


CREATE PROCEDURE motet.enter()
    LANGUAGE plpgsql
    AS $$
DECLARE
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
END $$;


CREATE FUNCTION motet.era() RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN (SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), tableoid, revision) FROM motet.store);
END $$;


CREATE PROCEDURE motet.erase(IN its_path text, IN its_key bytea, IN its_hash bigint, IN row_key bytea, IN anonymous bytea, IN new_type bytea, IN new_data bytea, IN most bigint, IN by_whom text, IN command text, INOUT reached bytea, OUT changed bigint, OUT has_more boolean)
    LANGUAGE plpgsql
    AS $_$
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
END $_$;


CREATE FUNCTION motet.erase_posts(its_path text, its_key bytea, its_hash bigint, most bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.erase_replies(its_path text, its_key bytea, lowest bytea, with_pending boolean, most bigint, new_type bytea, new_data bytea, OUT changed bigint, OUT reached bytea) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    WITH own AS (UPDATE motet.receipts SET type = new_type, data = new_data WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM motet.receipts WHERE (path, key) = (its_path, motet.short(its_key)) AND once >= lowest
                AND (with_pending OR type IS NOT NULL) AND data IS DISTINCT FROM new_data ORDER BY once LIMIT most))
        RETURNING once)
    SELECT count(*), (SELECT once FROM own ORDER BY once DESC LIMIT 1) INTO changed, reached FROM own;
END $$;


CREATE FUNCTION motet.exchange_kind(x motet.exchange, o motet.task_offer, INOUT bytes bigint, OUT taken motet.found_task[], OUT late_tasks motet.found_task[], OUT next_due bigint, OUT has_more boolean) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    at bigint := x.now + x.lead;
    horizon bigint := at + motet.foresight(o.room IS NOT NULL);
    most int := motet.most_sorted() + coalesce(o.room, 0);
    seen record := motet.read_queue(o.kind, x.era);
    q motet.task_queues := seen.q;
    hosts motet.task_lease[] := motet.next_hosts(x, o, q.hosts, '{}');
    rings motet.task_ring[] := motet.rings_for(q.rings, o.release, o.only_returned);
    paused bool;
    room bigint;
    allowed bigint;
    gap bigint;  -- this and the next are microseconds
    first_start bigint;
    found_due record;
    late_serials bigint[];
    most_of_group int;
    chosen tid[] := '{}';
    groups bigint[] := '{}';
    served motet.met_group[];
    is_cut_short bool;
BEGIN
    has_more := cardinality(rings) > 0;
    IF seen.notes IS NULL AND (NOT has_more OR o.room = 0) AND coalesce(o.unused_starts, 0) = 0
            AND hosts @> q.hosts AND hosts <@ q.hosts THEN
        q := motet.raise_alarm_floor(q, horizon);
        IF q.alarm > at THEN
            next_due := nullif(q.alarm, horizon);
            has_more := has_more AND NOT (SELECT is_paused FROM motet.task_kinds WHERE kind = o.kind);
            RETURN;
        END IF;
    END IF;
    IF q.version = 0 THEN
        PERFORM motet.add_task_kind(o.kind);
    END IF;
    SELECT is_paused INTO paused FROM motet.task_kinds WHERE kind = o.kind FOR NO KEY UPDATE;
    at := x.now + motet.clock_lead(x.now);  -- it can have waited, and the rate needs times in the order of the lock
    horizon := at + motet.foresight(o.room IS NOT NULL);
    LOOP  -- it reads the queue again only if another exchange has replaced it before the lock
        DELETE FROM motet.task_queues WHERE (kind, version) = (q.kind, q.version);
        EXIT WHEN FOUND;
        seen := motet.read_queue(o.kind, x.era);
        q := seen.q;
        hosts := motet.next_hosts(x, o, q.hosts, '{}');
        rings := motet.rings_for(q.rings, o.release, o.only_returned);
        EXIT WHEN q.version = 0;
    END LOOP;
    DELETE FROM motet.task_notes WHERE ctid = ANY (seen.notes);

    SELECT CASE WHEN paused OR o.room IS NULL THEN 0 ELSE greatest(least(o.room, min(nullif(cluster_limit, 0)) - sum(places)), 0) END,
        coalesce(max(spacing), 0), min(nullif(group_limit, 0)) INTO room, gap, most_of_group FROM unnest(hosts);
    q.last_start := least(q.last_start, at * 1000) - gap * coalesce(o.unused_starts, 0);  -- a clock can step back
    first_start := greatest(q.last_start + gap, at * 1000 - motet.rate_slack());
    allowed := CASE WHEN gap = 0 THEN room ELSE least(room, (at * 1000 - first_start + gap) / gap) END;

    SELECT count(*), sum(size) AS size, bool_or(barred <> '') AS has_barred, array_agg(serial) FILTER (WHERE is_late) AS late,
            array_agg(place) FILTER (WHERE NOT is_late) AS places, sum(size) FILTER (WHERE NOT is_late) AS size_in_time
        INTO found_due FROM (SELECT ctid AS place, serial, barred, (deadline <= at) IS TRUE AS is_late, length(data) AS size
            FROM motet.tasks WHERE kind = o.kind AND (alarm, serial) >= (q.alarm, q.alarm_serial) AND alarm <= at
            ORDER BY alarm, serial LIMIT most FOR UPDATE SKIP LOCKED) due;
    late_serials := found_due.late;
    IF late_serials IS NOT NULL THEN
        late_tasks := ARRAY(SELECT motet.as_found(t, NULL, x.lead) FROM motet.tasks t
            WHERE serial = ANY (late_serials) ORDER BY serial);
        -- A parked task loses its deadline, so that a retry can run it.
        UPDATE motet.tasks SET state = 'parked', turn = NULL, deadline = NULL,
            error = coalesce(error, 'it has reached its timeout') WHERE serial = ANY (late_serials) AND on_failure IS NULL;
        late_serials := ARRAY(SELECT serial FROM unnest(late_tasks) WHERE on_failure IS NOT NULL);
        PERFORM motet.fail_tasks(late_serials, x.failure_type, NULL, x.now, x.nonce);
    END IF;
    IF found_due.places IS NOT NULL THEN
        IF found_due.count <= allowed AND found_due.size < bytes AND most_of_group IS NULL AND cardinality(rings) = 0
                AND NOT found_due.has_barred AND NOT o.only_returned THEN
            -- All can run at once, so their groups need no turns.
            chosen := found_due.places;
            bytes := bytes - coalesce(found_due.size_in_time, 0);
        ELSE
            q := motet.make_ready(q, found_due.places);
            rings := motet.rings_for(q.rings, o.release, o.only_returned);
        END IF;
    END IF;
    IF allowed > 0 AND cardinality(rings) > 0 THEN
        SELECT * INTO bytes, chosen, served, is_cut_short
            FROM motet.choose_tasks(o.kind, rings, hosts, allowed, most_of_group, bytes);
    END IF;
    IF cardinality(chosen) > 0 THEN
        WITH begun AS (UPDATE motet.tasks t SET state = 'running', turn = NULL, node = x.node, run = x.nonce, runs = runs + 1
                WHERE ctid = ANY (chosen) RETURNING due, serial, group_id, motet.as_found(t, data, x.lead) AS task)
            SELECT array_agg(task ORDER BY due, serial), array_agg(group_id) INTO taken, groups FROM begun;
        q.last_start := first_start + gap * (cardinality(chosen) - 1);
    END IF;
    IF cardinality(served) > 0 THEN
        q := motet.move_back(q, served);
        rings := motet.rings_for(q.rings, o.release, o.only_returned);
    END IF;
    has_more := NOT paused AND cardinality(rings) > 0;

    -- This read also finds the tasks that were skipped, whose cancel can still roll back.
    q := motet.raise_alarm_floor(q, horizon);
    next_due := least(CASE WHEN is_cut_short THEN x.now + x.lead END,
        CASE WHEN q.alarm > at THEN nullif(q.alarm, horizon) WHEN found_due.count = most THEN x.now + x.lead
            ELSE at + 20 END,
        CASE WHEN has_more AND allowed < room AND cardinality(chosen) = allowed
            THEN (first_start + gap * cardinality(chosen) + 999) / 1000 END);
    q.hosts := motet.next_hosts(x, o, q.hosts, groups);
    q.version := q.version + 1;
    INSERT INTO motet.task_queues SELECT q.*;
END $$;


CREATE PROCEDURE motet.exchange_tasks(IN its_node text, IN now bigint, IN its_nonce bigint, IN lasts bigint, IN ends motet.task_end[], IN leaves boolean, IN renews boolean, IN lost text[], IN offers motet.task_offer[], IN tends boolean, IN failure_type bytea, IN bytes bigint, IN lists_own boolean, IN lists_hosts boolean, OUT canceled bigint[], OUT orphans motet.found_task[], OUT late_tasks motet.found_task[], OUT taken motet.found_task[], OUT backlogged text[], OUT next_due bigint, OUT own motet.task_run[], OUT hosts motet.task_host[])
    LANGUAGE plpgsql
    AS $$
DECLARE
    x motet.exchange;
    o motet.task_offer;
    part record;
BEGIN
    CALL motet.enter();
    IF motet.has_moved() THEN
        PERFORM motet.catch_up();
    END IF;
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    -- This waits for a rewrite of a table, which the STABLE functions below would take for empty; see motet.check_snapshot().
    PERFORM FROM motet.task_kinds, motet.task_queues, motet.task_notes, motet.tasks WHERE false;
    x := (its_node, now, motet.clock_lead(now), its_nonce, lasts, renews, '{}'::text[], failure_type, motet.era());
    IF leaves THEN
        PERFORM motet.end_tasks(x, ends, ARRAY(SELECT serial FROM motet.tasks WHERE node = its_node));
        UPDATE motet.tasks SET state = 'new', due = now + x.lead, node = NULL, run = NULL
            WHERE node = its_node AND state = 'running';
    ELSIF cardinality(ends) > 0 THEN
        PERFORM motet.end_tasks(x, ends, '{}');
    END IF;
    canceled := motet.forget_canceled(ARRAY[its_node]);
    IF cardinality(lost) > 0 THEN
        lost := ARRAY(SELECT node FROM motet.task_hosts() WHERE node = ANY (lost) GROUP BY node
            HAVING max(expires) <= now + x.lead);
        PERFORM motet.forget_canceled(lost);
        orphans := ARRAY(SELECT motet.as_found(t, NULL, x.lead) FROM motet.tasks t
            WHERE node = ANY (lost) AND state = 'running' ORDER BY node, serial + 0);
        x.forgotten := ARRAY(SELECT unnest(lost) EXCEPT SELECT node COLLATE "default" FROM motet.tasks WHERE node = ANY (lost));
    END IF;
    IF renews OR tends OR cardinality(x.forgotten) > 0 THEN
        offers := offers || ARRAY(SELECT (k.kind, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)::motet.task_offer
            FROM motet.task_kinds k LEFT JOIN motet.task_hosts() h ON h.kind = k.kind
            WHERE k.kind <> ALL (ARRAY(SELECT kind FROM unnest(offers))) GROUP BY k.kind
            HAVING bool_or(node = ANY (x.forgotten) OR (renews AND node = its_node))
                OR (tends AND bool_or(expires > now + x.lead) IS NOT TRUE));
    END IF;
    IF cardinality(offers) > 1 THEN
        offers := ARRAY(SELECT one FROM unnest(offers) one ORDER BY kind COLLATE "C");
    END IF;
    FOREACH o IN ARRAY offers LOOP
        part := motet.exchange_kind(x, o, bytes);
        bytes := part.bytes;
        taken := taken || part.taken;
        late_tasks := late_tasks || part.late_tasks;
        next_due := least(next_due, part.next_due - x.lead);
        backlogged := CASE WHEN part.has_more THEN backlogged || o.kind ELSE backlogged END;
    END LOOP;
    IF lists_own THEN
        own := ARRAY(SELECT (serial, run)::motet.task_run FROM motet.tasks WHERE node = its_node);
    END IF;
    IF lists_hosts THEN
        hosts := ARRAY(SELECT (node, kind, expires > now + x.lead, is_failing)::motet.task_host FROM motet.task_hosts()
            ORDER BY node COLLATE "C", kind COLLATE "C");
    END IF;
    -- If a crash loses any other exchange, the next one does its work again. So the kinds need not stay locked that long.
    IF cardinality(ends) + cardinality(canceled) = 0 AND NOT leaves AND taken IS NULL AND late_tasks IS NULL THEN
        SET LOCAL synchronous_commit = off;
    END IF;
    COMMIT;
END $$;


CREATE FUNCTION motet.fail_tasks(serials bigint[], its_type bytea, its_data bytea, now bigint, its_nonce bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM motet.lock_tasks(serials);
    PERFORM motet.post_outcomes(ARRAY(
        SELECT (ctid, path, key, count, name, trace, hash, label, its_type, coalesce(its_data, late), on_failure)
            ::motet.ended_task FROM motet.tasks WHERE serial = ANY (serials) AND on_failure IS NOT NULL ORDER BY serial),
        now, its_nonce);
    PERFORM motet.cancel_tasks(serials);
END $$;


CREATE FUNCTION motet.faulty_tables() RETURNS TABLE(its_name text, fault text)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.find_sent(its_path text, its_key bytea, most_read bigint) RETURNS TABLE(its_place tid, its_id bigint)
    LANGUAGE plpgsql STABLE
    AS $$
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


CREATE FUNCTION motet.find_waiting(its_path text, its_key bytea, its_hash bigint, most_read bigint) RETURNS TABLE(its_place tid, its_id bigint)
    LANGUAGE plpgsql STABLE
    AS $$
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


CREATE PROCEDURE motet.finish_edit(IN its_path text, IN its_hash bigint, IN row_key bytea, OUT has_rows boolean, OUT awaits_owner boolean)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.first_label(path text, key bytea) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN sha256((sha256(key) || convert_to(path, 'UTF8'::name)));


CREATE FUNCTION motet.foresight(is_offered boolean) RETURNS integer
    LANGUAGE sql IMMUTABLE
    RETURN CASE WHEN is_offered THEN 1000 ELSE 60000 END;


CREATE FUNCTION motet.forget_canceled(nodes text[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
DECLARE
    its_node text;
    serials bigint[] := '{}';
BEGIN
    FOREACH its_node IN ARRAY nodes LOOP
        serials := serials || ARRAY(SELECT serial FROM motet.tasks WHERE node = its_node AND state = 'canceled'
            FOR UPDATE SKIP LOCKED);
    END LOOP;
    IF cardinality(serials) > 0 THEN
        DELETE FROM motet.tasks WHERE serial = ANY (serials);
    END IF;
    RETURN serials;
END $$;


CREATE FUNCTION motet.forget_receipts(freed motet.receipt[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    r motet.receipt;
BEGIN
    FOREACH r IN ARRAY freed LOOP
        DELETE FROM motet.receipts WHERE (path, key, once) = (r.path, motet.short(r.key), r.once) AND is_awaited AND type IS NULL;
    END LOOP;
END $$;


CREATE FUNCTION motet.forget_table(its_name text) RETURNS void
    LANGUAGE sql
    AS $$
    DELETE FROM motet.row_tables WHERE name = its_name;
    DELETE FROM motet.row_counters WHERE name = its_name;
    DELETE FROM motet.row_clears WHERE name = its_name $$;


CREATE FUNCTION motet.forget_uploads() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM motet.states WHERE ctid = ANY (ARRAY(SELECT ctid FROM motet.states
        WHERE path = '' AND upload_expires < now() FOR UPDATE SKIP LOCKED));
END $$;


CREATE PROCEDURE motet.fork(IN new_id text, IN reason bytea, IN by_whom text, IN command text, OUT host text, OUT paused bigint, OUT deleted bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.gather(g motet.gathering, last_due bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.guards_deletions(name text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    tree oid[] := motet.with_partitions(name);
BEGIN
    RETURN EXISTS (SELECT FROM pg_trigger WHERE tgrelid = ANY (tree) AND tgtype & 8 <> 0)
        OR EXISTS (SELECT FROM pg_rewrite WHERE ev_class = tree[1]);
END $$;


CREATE FUNCTION motet.has_index(its_table oid, tag text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT EXISTS (SELECT FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE indrelid = its_table AND indisvalid AND right(relname, length(tag)) = tag) $$;


CREATE FUNCTION motet.has_moved() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    RETURN NOT (SELECT is_called FROM motet.messages_id_seq)
        OR (SELECT sequence FROM motet.store) <> 'motet.messages_id_seq'::regclass;
END $$;


CREATE FUNCTION motet.has_table(name text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$SELECT to_regclass('motet.' || quote_ident(name)) IS NOT NULL$$;


CREATE PROCEDURE motet.heartbeat(IN its_node text, IN lasts bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.heed(IN its_path text, IN its_name text)
    LANGUAGE plpgsql
    AS $$
BEGIN
    CALL motet.enter();
    DELETE FROM motet.ignored_fields WHERE (path, name) = (its_path, its_name);
    COMMIT;
END $$;


CREATE FUNCTION motet.hold_commits() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    SET LOCAL lock_timeout = '1s';
    LOCK motet_private.write_lock IN EXCLUSIVE MODE;
EXCEPTION WHEN lock_not_available THEN
    RAISE 'motet_private.write_lock: another session holds a lock' USING ERRCODE = 'MT004';
END $$;


CREATE FUNCTION motet.hold_fence(its_node text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM motet.fences WHERE node = its_node FOR SHARE;
END $$;


CREATE FUNCTION motet.horizon(OUT era text, OUT last_id bigint, OUT xid xid8) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    SELECT motet.era(), last_value INTO era, last_id FROM motet.messages_id_seq WHERE is_called;
    xid := pg_current_xact_id();
END $$;


CREATE FUNCTION motet.host_of(wanted text) RETURNS text
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    RETURN (SELECT c.node FROM motet.claims c WHERE c.path = wanted
        AND (SELECT true FROM motet.nodes WHERE node = c.node AND expires > now() ORDER BY expires DESC LIMIT 1)
        AND motet.check_snapshot('{motet.claims, motet.nodes}') LIMIT 1);
END $$;


CREATE PROCEDURE motet.ignore(IN its_path text, IN names text[], IN by_whom text, IN command text, OUT is_known boolean)
    LANGUAGE plpgsql
    AS $$
BEGIN
    CALL motet.enter();
    PERFORM motet.hold_commits();
    UPDATE motet.claims SET owner = 0 WHERE path = its_path;
    is_known := FOUND;
    INSERT INTO motet.ignored_fields (path, name) SELECT its_path, unnest(names) WHERE is_known ON CONFLICT DO NOTHING;
    PERFORM motet.record(by_whom, command, its_path) WHERE is_known;
    COMMIT;
END $$;


CREATE FUNCTION motet.index_new_table(i motet.row_index) RETURNS void
    LANGUAGE plpgsql
    SET lock_timeout TO '50ms'
    AS $$
DECLARE
    tree oid[] := motet.with_partitions(i.table_name);
    published text := (SELECT path FROM motet.row_tables WHERE name = i.table_name AND kind = 'state');
BEGIN
    FOR attempt IN 1..2 LOOP  -- a commit or another node can have been faster than the lock
        IF motet.has_index(tree[1], i.tag) OR EXISTS (SELECT FROM unnest(tree) part WHERE pg_relation_size(part) > 0)
                OR i.is_unique AND (EXISTS (SELECT FROM motet.states WHERE path = published)
                    OR EXISTS (SELECT FROM motet.claims WHERE path = published AND owner <> 0)) THEN
            RETURN;
        END IF;
        EXECUTE format('LOCK motet.%I IN SHARE ROW EXCLUSIVE MODE NOWAIT', i.table_name);
    END LOOP;
    EXECUTE motet.index_statement(i, tree[1], false);
EXCEPTION WHEN OTHERS THEN
END $$;


CREATE FUNCTION motet.index_statement(i motet.row_index, target regclass, is_concurrent boolean) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
DECLARE
    its_name name := i.stem || i.tag;
    number int := 1;
BEGIN
    WHILE EXISTS (SELECT FROM pg_class WHERE relname = its_name) LOOP
        number := number + 1;
        its_name := i.stem || number || i.tag;
    END LOOP;
    RETURN concat_ws(' ', 'CREATE', CASE WHEN i.is_unique THEN 'UNIQUE' END, 'INDEX', CASE WHEN is_concurrent THEN 'CONCURRENTLY' END,
        its_name, 'ON', (pg_identify_object('pg_class'::regclass, target, 0)).identity, '(' || i.columns || ')');
END $$;


CREATE PROCEDURE motet.initialize(IN its_id text, IN its_system text)
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM nextval('motet.messages_id_seq');
    INSERT INTO motet.store (id, system, revision, sequence)
        VALUES (its_id, its_system, 0, 'motet.messages_id_seq'::regclass);
END $$;


CREATE FUNCTION motet.inspect_inbox(most_classes bigint, most bigint) RETURNS TABLE(entity text, background boolean, first_id bigint, count bigint)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '50ms'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.invalid_indexes() RETURNS TABLE(table_name text, index_name text)
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
BEGIN
    FOR table_name, index_name IN SELECT name, (pg_identify_object('pg_class'::regclass, indexrelid, 0)).identity
            FROM motet.row_tables, unnest(motet.with_partitions(name)) part JOIN pg_index ON indrelid = part
            WHERE NOT indisvalid ORDER BY 1, 2 LOOP
        IF motet.builders_of(motet.with_partitions(table_name)) = '{}' THEN
            RETURN NEXT;
        END IF;
    END LOOP;
END $$;


CREATE FUNCTION motet.is_current(held motet.held[], its_writer bigint, its_number bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    IF (its_writer = 0 OR EXISTS (SELECT FROM motet.commits WHERE writer = its_writer AND number >= its_number))
        AND NOT EXISTS (SELECT FROM unnest(held) h WHERE (SELECT owner = h.owner AND NOT is_suspended
            FROM motet.claims WHERE (path, part) = (h.path, h.part)) IS NOT TRUE) THEN
        RETURN true;
    END IF;
    RETURN NOT motet.check_snapshot('{motet.commits, motet.claims}');
END $$;


CREATE FUNCTION motet.label_of(path text, key bytea, name bytea, is_of_task boolean) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN (motet.first_label(path, key) || sha256((boolsend(is_of_task) || name)));


CREATE FUNCTION motet.last_label(path text, key bytea) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN (motet.first_label(path, key) || decode(repeat('ff'::text, 32), 'hex'::text));


CREATE FUNCTION motet.list_inbox(queues motet.inbox_queue[], most bigint) RETURNS TABLE(queue integer, id bigint, key bytea, traceparent text)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '50ms'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.list_indexes(its_name text, OUT valid text[], OUT unique_one text, OUT is_busy boolean, OUT blocker text, OUT enforced text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
    tree oid[] := motet.with_partitions(its_name);
    builders int[];
BEGIN
    valid := ARRAY(SELECT relname FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE indrelid = tree[1] AND indisvalid ORDER BY relname);
    unique_one := (SELECT min(relname) FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE indrelid = tree[1] AND (indisunique OR indisexclusion) AND NOT indisprimary);
    builders := motet.builders_of(tree);
    is_busy := builders <> '{}';
    enforced := ARRAY(SELECT relname FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = tree[1]
        AND (relname ~ '^complete_' OR indexrelid IN (SELECT motet.waiting_builds(tree[1], false))));
    blocker := (SELECT CASE other WHEN 0 THEN 'a prepared transaction'
            ELSE format('session %s (user %s, application %s)', other, usename, application_name) END
        FROM unnest(builders) builder, unnest(pg_blocking_pids(builder)) other LEFT JOIN pg_stat_activity ON pid = other
        ORDER BY other LIMIT 1);
EXCEPTION WHEN insufficient_privilege THEN  -- the variables keep what is known so far
END $$;


CREATE FUNCTION motet.load(held motet.held[], its_writer bigint, its_number bigint, actors motet.loaded_actor[], bytes bigint, most_listed bigint) RETURNS TABLE(type bytea, version integer, data bytea, counters bigint[], listed bytea[], has_once boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.lock_and_select(only_parked boolean, its_id bigint, its_nonce bigint, its_path text, its_key bytea) RETURNS tid[]
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_custom_plan'
    SET enable_seqscan TO 'on'
    AS $$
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


CREATE FUNCTION motet.lock_tasks(serials bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM motet.tasks WHERE serial = ANY (serials) ORDER BY serial FOR UPDATE;
END $$;


CREATE FUNCTION motet.lowest() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN ('-9223372036854775807'::bigint - 1);


CREATE TABLE motet.task_queues (
    kind text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    waiting bigint NOT NULL,
    delayed bigint NOT NULL,
    running bigint NOT NULL,
    failing bigint NOT NULL,
    parked bigint NOT NULL,
    turn bigint NOT NULL,
    last_start bigint NOT NULL,
    alarm bigint NOT NULL,
    alarm_serial bigint NOT NULL,
    next_xid xid8 NOT NULL,
    open_xids xid8[] NOT NULL,
    era text NOT NULL,
    rings motet.task_ring[] NOT NULL,
    hosts motet.task_lease[] NOT NULL
)
WITH (toast_tuple_target='8160', vacuum_truncate=off);
ALTER TABLE ONLY motet.task_queues ALTER COLUMN hosts SET STORAGE EXTERNAL;


CREATE FUNCTION motet.make_ready(INOUT q motet.task_queues, places tid[]) RETURNS motet.task_queues
    LANGUAGE plpgsql
    AS $$
DECLARE
    g record;
    its_front bigint;
BEGIN
    FOR g IN WITH ready AS (UPDATE motet.tasks SET state = 'ready', turn = q.turn + array_position(places, ctid)
                WHERE ctid = ANY (places) RETURNING group_id, barred, turn)
            SELECT barred, min(first) AS front, array_agg(group_id) AS ids, array_agg(first) AS firsts
            FROM (SELECT group_id, barred, min(turn) AS first FROM ready GROUP BY 1, 2) groups GROUP BY 1 ORDER BY 2 LOOP
        its_front := (SELECT front FROM unnest(q.rings) WHERE barred = g.barred);
        IF its_front IS NULL THEN
            its_front := g.front;
            q.rings := q.rings || (g.barred, g.front)::motet.task_ring;
        END IF;
        INSERT INTO motet.task_groups (kind, barred, turn, id, first)
            SELECT q.kind, g.barred, n.first, n.id, n.first FROM unnest(g.ids, g.firsts) n(id, first)
            WHERE (SELECT true FROM motet.task_groups WHERE (id, barred) = (n.id, g.barred) AND -turn <= -its_front
                ORDER BY -turn LIMIT 1) IS NULL;
    END LOOP;
    q.turn := q.turn + cardinality(places);
END $$;


CREATE PROCEDURE motet.make_way(IN its_name text)
    LANGUAGE plpgsql
    AS $_$
DECLARE
    target regclass;
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    PERFORM FROM motet.row_tables WHERE name = its_name FOR UPDATE;
    BEGIN
        FOR target IN SELECT motet.waiting_builds((motet.with_partitions(its_name))[1], true) LOOP
            EXECUTE format('ALTER INDEX %s RENAME TO %I', target, 'complete_' || target::oid
                || (SELECT substring(relname, '_motet_[0-9a-f]+$') FROM pg_class WHERE oid = target));
            UPDATE motet.row_tables SET builder_expires = NULL WHERE name = its_name;
        END LOOP;
    EXCEPTION WHEN insufficient_privilege THEN  -- the build is that of another login
    END;
    COMMIT;
END $_$;


CREATE FUNCTION motet.mark(marks motet.row_mark[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.member_round(IN own_cluster text, IN timeout_ms text, IN kind text, IN own_uid bigint, IN own_address text, IN own_wait bigint, IN own_unreachable bytea, IN known_era text, IN settles boolean, IN removals motet.removal[], IN evictions bigint[], IN min_version bigint, IN own_key text, OUT c_era text, OUT c_settled boolean, OUT c_founded bigint, OUT c_version bigint, OUT c_rows motet.member_row[])
    LANGUAGE plpgsql
    AS $$
DECLARE
    server_era text := concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(),
        'motet.clusters'::regclass::oid);
    now_ms bigint := extract(epoch FROM clock_timestamp()) * 1000;
    c motet.clusters;
    changes bool;
    own motet.members;
    gone motet.removal;
    has_removed bool := false;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        COMMIT;
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    END IF;
    PERFORM set_config('lock_timeout', timeout_ms, true), set_config('jit', 'off', true),
        set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
        CASE WHEN current_setting('synchronous_commit') IN ('off', 'local')
            THEN set_config('synchronous_commit', 'on', true) END;
    SELECT * INTO c FROM motet.clusters WHERE name = own_cluster;
    changes := NOT FOUND OR c.era <> server_era OR kind = 'join' OR settles OR min_version > c.version
        OR cardinality(removals) + cardinality(evictions) > 0;
    IF changes THEN
        INSERT INTO motet.clusters (name, era, settled, founded, version)
            VALUES (own_cluster, server_era, false, now_ms, now_ms) ON CONFLICT DO NOTHING;
        SELECT * INTO c FROM motet.clusters WHERE name = own_cluster FOR UPDATE;
        IF c.era <> server_era THEN
            c.era := server_era;
            c.settled := false;
            c.version := greatest(c.version + 1, now_ms);
        END IF;
    END IF;
    IF kind = 'join' THEN
        INSERT INTO motet.members (cluster, uid, address, since, wait_ns, evicted, unreachable, key)
            VALUES (own_cluster, own_uid, own_address, greatest(c.version + 1, now_ms), own_wait, false, '', own_key)
            ON CONFLICT DO NOTHING;
        IF FOUND THEN
            INSERT INTO motet.beats VALUES (own_cluster, own_uid, 0);
            c.version := greatest(c.version + 1, now_ms);
        END IF;
    ELSE
        SELECT * INTO own FROM motet.members WHERE (cluster, uid) = (own_cluster, own_uid) FOR NO KEY UPDATE;
    END IF;
    IF own.uid IS NOT NULL AND (kind = 'leave' OR NOT own.evicted) THEN
        UPDATE motet.beats SET beat = beat + 1
            WHERE (cluster, uid, beat) = (own_cluster, own_uid, (SELECT * FROM motet.beat_of(own_cluster, own_uid)));
        IF kind = 'leave' THEN
            UPDATE motet.members SET wait_ns = own_wait, evicted = true WHERE (cluster, uid) = (own_cluster, own_uid);
        ELSIF own.unreachable <> own_unreachable THEN
            UPDATE motet.members SET unreachable = own_unreachable WHERE (cluster, uid) = (own_cluster, own_uid);
        END IF;
        IF kind = 'renew' AND changes AND known_era = server_era THEN
            IF settles AND NOT c.settled THEN
                c.settled := true;
                c.version := greatest(c.version + 1, now_ms);
            END IF;
            c.version := greatest(c.version, min_version);
            UPDATE motet.members SET evicted = true WHERE cluster = own_cluster AND uid = ANY (evictions);
            FOREACH gone IN ARRAY removals LOOP  -- the lock comes first, so that it sees a renewal that was under way
                PERFORM FROM motet.members WHERE (cluster, uid) = (own_cluster, gone.uid) FOR UPDATE;
                DELETE FROM motet.beats WHERE (cluster, uid, beat) = (own_cluster, gone.uid, gone.beat);
                IF FOUND THEN
                    DELETE FROM motet.members WHERE (cluster, uid) = (own_cluster, gone.uid);
                    has_removed := true;
                END IF;
            END LOOP;
            IF has_removed THEN
                c.version := greatest(c.version + 1, now_ms);
            END IF;
        END IF;
    END IF;
    IF changes THEN
        UPDATE motet.clusters SET era = c.era, settled = c.settled, version = c.version WHERE name = own_cluster;
    END IF;
    SELECT era, settled, founded, version, ARRAY(
            SELECT (uid, address, since, beat, wait_ns, evicted, unreachable)::motet.member_row
            FROM motet.members, motet.beat_of(cluster, uid) beat WHERE cluster = own_cluster ORDER BY since)
        INTO c_era, c_settled, c_founded, c_version, c_rows FROM motet.clusters WHERE name = own_cluster;
    COMMIT;
END $$;


CREATE TABLE motet.messages (
    path text NOT NULL COLLATE pg_catalog."C",
    part integer NOT NULL,
    backlog bigint DEFAULT 0 NOT NULL,
    due bigint NOT NULL,
    id bigint NOT NULL,
    hash bigint NOT NULL,
    line bigint,
    nonce bigint,
    stored bigint,
    count integer NOT NULL,
    size integer NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    starts integer DEFAULT 0 NOT NULL,
    is_alone boolean DEFAULT false NOT NULL,
    is_of_task boolean DEFAULT false NOT NULL,
    is_discarded boolean DEFAULT false NOT NULL,
    key bytea NOT NULL,
    type bytea,
    data bytea,
    trace bytea,
    origin bytea,
    sender_path text COLLATE pg_catalog."C",
    sender_key bytea,
    name bytea,
    label bytea,
    schedule bytea,
    error bytea,
    resumes bigint
)
WITH (toast_tuple_target='8160', vacuum_truncate=off);


CREATE FUNCTION motet.messages_of_key(its_path text, its_key bytea, its_hash bigint, most bigint, most_bytes bigint, most_read bigint) RETURNS TABLE(list text, data_size integer, message motet.messages)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.most_cleared() RETURNS integer
    LANGUAGE sql IMMUTABLE
    RETURN 2000;


CREATE FUNCTION motet.most_sorted() RETURNS integer
    LANGUAGE sql IMMUTABLE
    RETURN 256;


CREATE FUNCTION motet.move_back(INOUT q motet.task_queues, served motet.met_group[]) RETURNS motet.task_queues
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM motet.task_groups WHERE ctid = ANY (ARRAY(SELECT place FROM unnest(served)));
    INSERT INTO motet.task_groups (kind, barred, turn, id, first)
        SELECT q.kind, g.barred, q.turn + g.number, g.id, t.turn FROM (SELECT DISTINCT id, barred, first, number FROM unnest(served)) g,
            LATERAL (SELECT turn FROM motet.tasks WHERE state = 'ready' AND (group_id, barred) = (g.id, g.barred)
                AND turn >= g.first ORDER BY turn LIMIT 1) t;
    q.turn := q.turn + (SELECT max(number) FROM unnest(served));
    q.rings := ARRAY(SELECT (r.barred, g.turn)::motet.task_ring FROM unnest(q.rings) r, LATERAL (SELECT turn FROM motet.task_groups
        WHERE (kind, barred) = (q.kind, r.barred) AND turn >= r.front ORDER BY turn LIMIT 1) g ORDER BY g.turn);
END $$;


CREATE PROCEDURE motet.move_inbox(IN its_entity text, IN is_background boolean, IN its_path text, IN its_count bigint, IN listed motet.inbox_row[], IN suffix text, IN its_origin bytea, IN now bigint, IN its_nonce bigint, OUT first_id bigint, OUT last_id bigint, OUT is_locked boolean)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.never() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN '9223372036854775807'::bigint;


CREATE FUNCTION motet.news(its_writer bigint, its_number bigint, seen_mark bigint, seen_id bigint, OUT era text, OUT mark bigint, OUT last_id bigint, OUT parts motet.part_name[], OUT oldest_xid bigint, OUT xid bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.next_hosts(x motet.exchange, o motet.task_offer, hosts motet.task_lease[], taken bigint[]) RETURNS motet.task_lease[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
DECLARE
    h motet.task_lease;
    kept motet.task_lease[] := '{}';
    expires bigint := x.now + x.lead + x.lasts;
BEGIN
    FOREACH h IN ARRAY hosts LOOP
        IF h.node = x.node AND (x.renews OR o.room IS NOT NULL) THEN
            expires := CASE WHEN x.renews OR cardinality(taken) > 0 THEN expires ELSE h.expires END;
        ELSIF h.node <> ALL (x.forgotten) OR h.expires > x.now + x.lead THEN
            kept := kept || h;
        END IF;
    END LOOP;
    RETURN CASE WHEN o.room IS NULL THEN kept ELSE kept || (x.node, expires, o.places + cardinality(taken), o.cluster_limit,
        o.spacing, o.is_failing, o.group_limit, o.groups || taken)::motet.task_lease END;
END $$;


CREATE FUNCTION motet.next_of_build(i motet.row_index, only_cleans boolean, has_duplicates boolean) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '50ms'
    AS $$
DECLARE
    tree oid[] := motet.with_partitions(i.table_name);
    target regclass;
BEGIN
    IF NOT pg_has_role((SELECT relowner FROM pg_class WHERE oid = tree[1]), 'USAGE') THEN
        RAISE 'the login % does not own the table; run `motet migrate FILE` with the schemas of this release and the login '
            'that does', current_user;
    END IF;
    SELECT indexrelid INTO target FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE indrelid = ANY (tree) AND NOT indisvalid AND right(relname, length(i.tag)) = i.tag
            AND (NOT (indisunique AND indisready OR relname ~ '^complete_') OR has_duplicates OR motet.has_index(tree[1], i.tag));
    IF FOUND THEN  -- under a name of their own, so that a DROP that arrives late cannot hit the next build
        IF target::text !~ '(^|\.)remains_' THEN
            EXECUTE format('ALTER INDEX %s RENAME TO %I', target, 'remains_' || target::oid || i.tag);
        END IF;
        RETURN 'DROP INDEX CONCURRENTLY IF EXISTS ' || (pg_identify_object('pg_class'::regclass, target, 0)).identity;
    ELSIF only_cleans OR motet.has_index(tree[1], i.tag) THEN
        RETURN NULL;
    ELSIF (SELECT relkind FROM pg_class WHERE oid = tree[1]) = 'r' THEN
        RETURN motet.index_statement(i, tree[1], true);
    END IF;
    -- Only the partitions of a table can be indexed concurrently. Its own index then adopts theirs, which takes a moment.
    -- PostgreSQL refuses that for a unique one, so this goes straight to its error.
    FOR attempt IN 1..2 LOOP
        SELECT oid INTO target FROM pg_class WHERE oid = ANY (motet.with_partitions(i.table_name)) AND relkind = 'r'
            AND NOT i.is_unique AND NOT motet.has_index(oid, i.tag);
        IF FOUND THEN
            RETURN motet.index_statement(i, target, true);
        END IF;
        EXECUTE format('LOCK motet.%I IN SHARE MODE NOWAIT', i.table_name);
    END LOOP;
    EXECUTE motet.index_statement(i, tree[1], false);
    RETURN NULL;
EXCEPTION WHEN lock_not_available THEN
    RETURN NULL;
WHEN OTHERS THEN
    RAISE '%', SQLERRM USING ERRCODE = 'MT006';
END $$;


CREATE FUNCTION motet.next_task(g motet.met_group, OUT place tid, OUT its_turn bigint, OUT size integer) RETURNS record
    LANGUAGE plpgsql
    AS $$
BEGIN
    SELECT ctid, turn, length(data) INTO place, its_turn, size FROM motet.tasks
        WHERE state = 'ready' AND (group_id, barred) = (g.id, g.barred) AND turn >= g.next
        ORDER BY turn LIMIT 1 FOR UPDATE SKIP LOCKED;
END $$;


CREATE FUNCTION motet.note_claim_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM nextval('motet.claim_changes');
    RETURN NULL;
END $$;


CREATE FUNCTION motet.note_tasks() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.number_release(IN its_path text, IN its_names bigint, IN known bigint, OUT its_number integer)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.overdue() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN (1)::bigint;


CREATE FUNCTION motet.parked() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN '9223372036854775807'::bigint;


CREATE FUNCTION motet.part_of(hash bigint, count integer) RETURNS integer
    LANGUAGE sql IMMUTABLE
    RETURN (((((((hash >> 32) & '4294967295'::bigint) % (count)::bigint) * '4294967296'::bigint) + (hash & '4294967295'::bigint)) % (count)::bigint))::integer;


CREATE FUNCTION motet.paths(after text, only_unhosted boolean, most bigint) RETURNS TABLE(its_path text, its_host text)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE PROCEDURE motet.pause_kind(IN its_kind text, IN pauses boolean, IN by_whom text, IN command text, OUT is_known boolean)
    LANGUAGE plpgsql
    AS $$
BEGIN
    CALL motet.enter();
    UPDATE motet.task_kinds SET is_paused = pauses WHERE kind = its_kind;
    is_known := FOUND;
    PERFORM motet.record(by_whom, command) WHERE is_known;
    COMMIT;
END $$;


CREATE PROCEDURE motet.peer_keys(IN own_cluster text, IN timeout_ms text, OUT c_rows motet.key_row[])
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM set_config('lock_timeout', timeout_ms, true);
    c_rows := ARRAY(SELECT ('member', key, address, NULL)::motet.key_row FROM motet.members
            WHERE cluster = own_cluster ORDER BY since)
        || ARRAY(SELECT (CASE WHEN rolcanlogin THEN 'client' ELSE 'locked out' END, key, address, login)
            ::motet.key_row FROM motet.clients LEFT JOIN pg_catalog.pg_roles ON rolname = login
            WHERE cluster = own_cluster AND expires > now() ORDER BY since)
        || ARRAY(SELECT (CASE WHEN may_change THEN 'operator' ELSE 'reader' END, key, member, 'login ' || login)
            ::motet.key_row FROM motet.operators WHERE expires > now());
END $$;


CREATE FUNCTION motet.places_of_posts(its_path text, its_hash bigint, most_lines bigint) RETURNS TABLE(its_part integer, its_backlog bigint, its_due bigint)
    LANGUAGE plpgsql STABLE
    AS $$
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


CREATE FUNCTION motet.poll(wanted motet.polled[], last_due bigint, OUT times bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.post_outcomes(ended motet.ended_task[], now bigint, its_nonce bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    WITH paths AS MATERIALIZED (SELECT path, motet.count_of(path) AS parts FROM unnest(ended) GROUP BY path)
    INSERT INTO motet.messages (path, part, due, key, hash, count, name, is_of_task, label, type, data, trace, origin,
            nonce, stored, size)
        SELECT path, motet.part_of(hash, coalesce(parts, count)), motet.due_of_post(), key, hash, coalesce(parts, count),
            name, true, label, type, data, trace, origin, its_nonce, now, motet.row_size() + length(data)
        FROM (SELECT DISTINCT ON (place) * FROM unnest(ended) WITH ORDINALITY ORDER BY place, ordinality) first_ends
            JOIN paths USING (path) WHERE type IS NOT NULL ORDER BY ordinality
        ON CONFLICT (label) WHERE label IS NOT NULL DO NOTHING;
END $$;


CREATE FUNCTION motet.purge(first bigint, now bigint, most bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
BEGIN
    WITH gone AS (DELETE FROM motet.receipts WHERE ctid = ANY (ARRAY(SELECT ctid FROM motet.receipts
            WHERE expires >= first AND expires < now ORDER BY expires LIMIT most FOR UPDATE SKIP LOCKED))
        RETURNING expires)
    SELECT CASE WHEN count(*) < most THEN now ELSE max(expires) END INTO first FROM gone;
    RETURN first;
END $$;


CREATE PROCEDURE motet.put(IN its_path text, IN its_key bytea, IN its_hash bigint, IN row_key bytea, IN new_type bytea, IN new_version bigint, IN new_data bytea, IN new_json bytea, IN republishes boolean, IN by_whom text, IN command text, OUT type bytea, OUT version integer, OUT data bytea)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.raise_alarm_floor(INOUT q motet.task_queues, horizon bigint) RETURNS motet.task_queues
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    SELECT alarm, serial INTO q.alarm, q.alarm_serial FROM motet.tasks
        WHERE kind = q.kind AND (alarm, serial) >= (q.alarm, q.alarm_serial) AND alarm < horizon
        ORDER BY alarm, serial LIMIT 1;
    IF NOT FOUND THEN
        q.alarm := horizon;
        q.alarm_serial := motet.lowest();
    END IF;
END $$;


CREATE FUNCTION motet.rate_slack() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN (50000)::bigint;


CREATE FUNCTION motet.read(readers motet.reader[], its_writer bigint, its_number bigint, last_due bigint, most_bytes bigint, most_of_backlog bigint) RETURNS SETOF motet.finding
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.read_backlogs(readers motet.reader[], with_backlogs boolean[], last_due bigint, bytes bigint, most_of_backlog bigint) RETURNS SETOF motet.finding
    LANGUAGE plpgsql STABLE
    AS $$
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


CREATE FUNCTION motet.read_queue(its_kind text, its_era text, OUT q motet.task_queues, OUT notes tid[]) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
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


CREATE FUNCTION motet.recall(held motet.held[], its_writer bigint, its_number bigint, ids motet.recalled_id[], now bigint, bytes bigint) RETURNS TABLE(expires bigint, digest bigint, client bigint, is_awaited boolean, type bytea, data bytea, listed bytea[])
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.record(all_attempts motet.attempt[], now bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.record(by_whom text, command text, its_path text DEFAULT ''::text, its_key bytea DEFAULT '\x'::bytea) RETURNS void
    LANGUAGE sql
    AS $$
    INSERT INTO motet.changes (author, what, path, key) VALUES (motet.author(by_whom), command, its_path, its_key) $$;


CREATE PROCEDURE motet.record_schemas(IN added motet.recorded_schema[])
    LANGUAGE plpgsql
    AS $$
BEGIN
    CALL motet.enter();
    LOCK motet_private.write_lock IN ROW SHARE MODE;
    INSERT INTO motet.schemas (class, fingerprint, is_hosted, json) SELECT * FROM unnest(added) ON CONFLICT DO NOTHING;
    COMMIT;
END $$;


CREATE FUNCTION motet.record_work(by_whom text, command text, places tid[], serials bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO motet.changes (author, what, path, key)
    SELECT motet.author(by_whom), command || ' ' || encode(coalesce(type, ''), 'escape')
        || CASE WHEN count(*) > 1 THEN ' (' || count(*) || ' times)' ELSE '' END, path, key
    FROM (SELECT false AS is_task, path, key, type FROM motet.messages WHERE ctid = ANY (places) AND NOT is_discarded
        UNION ALL SELECT true, path, key, type FROM motet.tasks WHERE serial = ANY (serials) AND state <> 'canceled') work
    GROUP BY is_task, path, key, type ORDER BY is_task, path, key, type;
END $$;


CREATE PROCEDURE motet.rehearse(IN mark bigint, IN lock_wait bigint, IN writes motet.row_write[], IN counters motet.row_counter[])
    LANGUAGE plpgsql
    AS $$
BEGIN
    CALL motet.enter();
    PERFORM motet.try_rows(mark, lock_wait, writes, counters);
    ROLLBACK;
END $$;


CREATE FUNCTION motet.remember(receipts motet.receipt[], are_new boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.remind(reminders motet.reminder[], now bigint, its_nonce bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.remove(handled motet.handled[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.resize(its_path text, its_id bigint, more bigint, larger bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_over bool;
BEGIN
    UPDATE motet.backlogs SET count = count + more, size = size + larger WHERE (id, path) = (its_id, its_path)
        RETURNING count = 0 AND (due <> motet.at_claim() OR id <> key_backlog) INTO is_over;
    IF is_over THEN
        DELETE FROM motet.backlogs WHERE (id, path) = (its_id, its_path);
    END IF;
END $$;


CREATE PROCEDURE motet.resume(IN its_path text, IN its_part bigint, IN its_owner bigint, IN known bigint, IN its_writer bigint, IN its_number bigint, OUT is_lost boolean, OUT edited motet.edited_key[])
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.retry(IN its_id bigint, IN its_nonce bigint, IN its_path text, IN its_key bytea, IN by_whom text, IN command text, OUT changed bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE PROCEDURE motet.retry_tasks(IN serials bigint[], IN now bigint, IN by_whom text, IN command text, OUT changed bigint)
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.rings_for(rings motet.task_ring[], release text, only_returned boolean) RETURNS motet.task_ring[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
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


CREATE FUNCTION motet.rivals(wanted text, own_cluster bigint) RETURNS TABLE(node text, time_left bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    RETURN QUERY SELECT n.node, (extract(epoch FROM n.expires - now()) * 1000)::bigint FROM motet.nodes n
        WHERE n.expires > now() AND n.node = ANY (ARRAY(SELECT DISTINCT c.node FROM motet.claims c
            WHERE c.path = wanted AND c.owner <> 0 AND c.cluster NOT IN (0, own_cluster)))
        ORDER BY n.expires DESC;
    PERFORM motet.check_snapshot('{motet.claims, motet.nodes}');
END $$;


CREATE FUNCTION motet.row_keys(its_name text, after bytea, most bigint) RETURNS SETOF text
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_sort TO 'off'
    SET lock_timeout TO '50ms'
    AS $_$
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
END $_$;


CREATE FUNCTION motet.row_size() RETURNS integer
    LANGUAGE sql IMMUTABLE
    RETURN 256;


CREATE FUNCTION motet.rows_of_key(its_path text, its_key bytea, most bigint, most_bytes bigint) RETURNS TABLE(collection text, kind text, saved bigint, id text, value text, is_locked boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_sort TO 'off'
    SET lock_timeout TO '50ms'
    AS $_$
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
END $_$;


CREATE FUNCTION motet.scan(held motet.held[], its_writer bigint, its_number bigint, ranges motet.row_range[], bytes bigint) RETURNS TABLE(what text, last bigint, trimmed bigint, incarnation bigint, writer bigint, number bigint, reached bigint, id text, data bytea, error text)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_sort TO 'off'
    SET lock_timeout TO '50ms'
    AS $_$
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
END $_$;


CREATE FUNCTION motet.select_parked_tasks(its_path text, its_key bytea) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'on'
    AS $$
BEGIN
    RETURN ARRAY(SELECT serial FROM motet.tasks
        WHERE state = 'parked' AND (its_path IS NULL OR path = its_path) AND (its_key IS NULL OR key = its_key)
            AND motet.check_snapshot('{motet.tasks}'));
END $$;


CREATE FUNCTION motet.send(posts motet.post[], paths text[], now bigint, its_nonce bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.set_backlogs(backlogs motet.backlog[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.short(key bytea) RETURNS bytea
    LANGUAGE sql IMMUTABLE
    RETURN CASE WHEN (length(key) <= 512) THEN key ELSE (substr(key, 1, 512) || sha256(key)) END;


CREATE FUNCTION motet.survey(wanted motet.part[], last_due bigint, most_counted bigint, most_searched bigint, most_parked bigint) RETURNS TABLE(outside_backlogs bigint, in_backlogs bigint, backlogs bigint, bytes bigint, since bigint, oldest_key bytea, oldest_error bytea, parked bigint)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.survey_tasks(now bigint) RETURNS TABLE(kind text, waiting bigint, delayed bigint, running bigint, failing bigint, parked bigint, is_paused boolean, has_host boolean, since bigint, oldest_path text, oldest_key bytea, return_reason bytea, failing_since bigint, failed_path text, failed_key bytea, failed_name bytea, failures integer, error bytea)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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


CREATE FUNCTION motet.suspend(its_path text, its_key bytea, its_hash bigint, erases boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.take_uploads(uploads motet.upload[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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


CREATE FUNCTION motet.task_hosts() RETURNS TABLE(kind text, node text, expires bigint, is_failing boolean)
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN QUERY SELECT k.kind::text COLLATE "default", h.node, h.expires, h.is_failing FROM motet.task_kinds k,
        unnest((SELECT hosts FROM motet.task_queues q WHERE q.kind = k.kind ORDER BY version DESC LIMIT 1)) h;
END $$;


CREATE FUNCTION motet.tasks_of(its_path text, its_key bytea) RETURNS SETOF bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    lowest bytea := motet.first_label(its_path, its_key);
    highest bytea := motet.last_label(its_path, its_key);
BEGIN
    RETURN QUERY SELECT serial FROM motet.tasks WHERE label BETWEEN lowest AND highest;
END $$;


CREATE FUNCTION motet.text_of(bytes bytea) RETURNS text
    LANGUAGE sql STABLE
    AS $$SELECT convert_from(bytes, 'UTF8')$$;


CREATE FUNCTION motet.try_rows(mark bigint, lock_wait bigint, writes motet.row_write[], counters motet.row_counter[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    usual text := current_setting('lock_timeout');
    ignored text;
BEGIN
    ignored := pg_try_advisory_xact_lock_shared(mark) || set_config('lock_timeout', lock_wait::text, true);
    PERFORM motet.write_rows(coalesce(writes, '{}'), coalesce(counters, '{}'));
    ignored := set_config('lock_timeout', usual, true);
END $$;


CREATE FUNCTION motet.type_of_id(kind text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$SELECT CASE kind WHEN 'list' THEN 'bigint' ELSE 'text' END$$;


CREATE PROCEDURE motet.upload(IN numbers bigint[], IN all_data bytea[], IN lasts bigint)
    LANGUAGE plpgsql
    AS $$
BEGIN
    CALL motet.enter();
    SET LOCAL synchronous_commit = local;
    PERFORM motet.forget_uploads();
    INSERT INTO motet.states (path, key, data, upload_expires)
        SELECT '', int8send(number), data, now() + lasts * interval '1 ms' FROM unnest(numbers, all_data) u(number, data);
    COMMIT;
END $$;


CREATE FUNCTION motet.waiting_builds(its_table oid, cancels boolean) RETURNS SETOF oid
    LANGUAGE sql
    SET role TO 'none'
    AS $$
    SELECT index_relid FROM pg_stat_progress_create_index JOIN pg_class c ON c.oid = index_relid
    WHERE CASE WHEN datname = current_database() AND relid = its_table AND phase = 'waiting for old snapshots'
        AND relname ~ '_motet_' THEN CASE WHEN cancels THEN pg_cancel_backend(pid) ELSE true END END $$;


CREATE FUNCTION motet.with_partitions(name text) RETURNS oid[]
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
    RETURN ARRAY(WITH RECURSIVE tree(id) AS (SELECT to_regclass('motet.' || quote_ident(name))::oid
        UNION ALL SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id) SELECT id FROM tree);
END $$;


CREATE FUNCTION motet.write_rows(writes motet.row_write[], counters motet.row_counter[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
        nullif(detail, '')) USING ERRCODE = motet.blame(SQLSTATE);
END $$;


CREATE TABLE motet.backlogs (
    id bigint NOT NULL,
    key_backlog bigint NOT NULL,
    path text NOT NULL COLLATE pg_catalog."C",
    part integer NOT NULL,
    due bigint NOT NULL,
    count bigint NOT NULL,
    size bigint NOT NULL,
    key bytea NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.beats (
    cluster text NOT NULL,
    uid bigint NOT NULL,
    beat bigint NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.changes (
    made bigint DEFAULT (EXTRACT(epoch FROM clock_timestamp()) * (1000)::numeric) NOT NULL,
    number bigint NOT NULL,
    author text NOT NULL,
    what text NOT NULL,
    path text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    key bytea DEFAULT '\x'::bytea NOT NULL
);


ALTER TABLE motet.changes ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME motet.changes_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


CREATE SEQUENCE motet.claim_changes
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


CREATE TABLE motet.claims (
    path text NOT NULL COLLATE pg_catalog."C",
    part integer NOT NULL,
    count integer NOT NULL,
    owner bigint DEFAULT 0 NOT NULL,
    is_suspended boolean DEFAULT false NOT NULL,
    cluster integer DEFAULT 0 NOT NULL,
    node text
)
WITH (fillfactor='50');


CREATE TABLE motet.clients (
    cluster text NOT NULL,
    login name NOT NULL,
    key text NOT NULL,
    address text NOT NULL,
    since timestamp with time zone NOT NULL,
    expires timestamp with time zone NOT NULL,
    CONSTRAINT clients_address_check CHECK ((length(address) < 512)),
    CONSTRAINT clients_key_check CHECK ((length(key) = 64))
)
WITH (fillfactor='50', vacuum_truncate=off);


CREATE TABLE motet.clusters (
    name text NOT NULL,
    era text NOT NULL,
    settled boolean NOT NULL,
    founded bigint NOT NULL,
    version bigint NOT NULL
);


CREATE TABLE motet.commits (
    writer bigint NOT NULL,
    number bigint NOT NULL,
    node text,
    made timestamp with time zone NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.edits (
    path text NOT NULL COLLATE pg_catalog."C",
    part integer NOT NULL,
    owner bigint NOT NULL,
    number integer NOT NULL,
    key bytea NOT NULL,
    is_erased boolean NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.fences (
    node text NOT NULL COLLATE pg_catalog."C"
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.ignored_fields (
    path text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C"
);


CREATE TABLE motet.inbox (
    id bigint NOT NULL,
    background boolean DEFAULT false NOT NULL,
    entity text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    method text NOT NULL,
    arguments jsonb DEFAULT '{}'::jsonb NOT NULL,
    traceparent text,
    CONSTRAINT arguments_are_an_object_of_at_most_256_kib CHECK (((jsonb_typeof(arguments) = 'object'::text) AND (octet_length((arguments)::text) <= 262144))),
    CONSTRAINT entity_has_1_to_255_bytes CHECK (((octet_length(entity) >= 1) AND (octet_length(entity) <= 255))),
    CONSTRAINT key_has_1_to_512_bytes CHECK (((octet_length(key) >= 1) AND (octet_length(key) <= 512))),
    CONSTRAINT method_has_1_to_255_bytes CHECK (((octet_length(method) >= 1) AND (octet_length(method) <= 255)))
)
WITH (vacuum_truncate=off, autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');


ALTER TABLE motet.inbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME motet.inbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


CREATE TABLE motet.member_formats (
    format integer NOT NULL,
    needs integer NOT NULL,
    motet_version text NOT NULL
);


COMMENT ON TABLE motet.member_formats IS 'routines 2';


CREATE TABLE motet.members (
    cluster text NOT NULL,
    uid bigint NOT NULL,
    address text NOT NULL,
    since bigint NOT NULL,
    wait_ns bigint NOT NULL,
    evicted boolean NOT NULL,
    unreachable bytea NOT NULL,
    key text NOT NULL
)
WITH (fillfactor='20', vacuum_truncate=off);


ALTER TABLE motet.messages ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME motet.messages_id_seq
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1
);


CREATE TABLE motet.nodes (
    node text NOT NULL,
    expires timestamp with time zone NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.operators (
    login name NOT NULL,
    key text NOT NULL,
    member text NOT NULL,
    may_change boolean NOT NULL,
    expires timestamp with time zone NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.past_writers (
    writer bigint NOT NULL,
    number bigint NOT NULL
);


CREATE TABLE motet.receipts (
    path text NOT NULL COLLATE pg_catalog."C",
    key bytea NOT NULL,
    once bytea NOT NULL,
    expires bigint NOT NULL,
    digest bigint,
    client bigint,
    is_awaited boolean DEFAULT false NOT NULL,
    type bytea,
    data bytea
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.02');


CREATE TABLE motet.releases (
    path text NOT NULL COLLATE pg_catalog."C",
    names bigint NOT NULL,
    number integer NOT NULL
);


CREATE TABLE motet.row_clears (
    name text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    through bigint NOT NULL,
    spared text[] NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.row_counters (
    name text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    last bigint NOT NULL,
    trimmed bigint NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    writer bigint DEFAULT 0 NOT NULL,
    number bigint DEFAULT 0 NOT NULL,
    saved timestamp with time zone DEFAULT now()
)
WITH (fillfactor='50');


CREATE TABLE motet.row_marks (
    path text NOT NULL COLLATE pg_catalog."C",
    part integer NOT NULL,
    form bytea NOT NULL
);


CREATE TABLE motet.rows_archives_index (
    key text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    value jsonb,
    data bytea
)
WITH (toast_tuple_target='8160', vacuum_truncate=off, fillfactor='70');


CREATE TABLE motet.rows_archives_log (
    key text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    value jsonb,
    data bytea
)
WITH (toast_tuple_target='8160', vacuum_truncate=off, fillfactor='100');


CREATE TABLE motet.rows_users (
    key text NOT NULL COLLATE pg_catalog."C",
    value jsonb
)
WITH (toast_tuple_target='8160', vacuum_truncate=off, fillfactor='70');


CREATE TABLE motet.rows_users_cart (
    key text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    value jsonb,
    data bytea
)
WITH (toast_tuple_target='8160', vacuum_truncate=off, fillfactor='70');


CREATE TABLE motet.rows_users_lines (
    key text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    value jsonb,
    data bytea
)
WITH (toast_tuple_target='8160', vacuum_truncate=off, fillfactor='100');


CREATE TABLE motet.schemas (
    class text NOT NULL COLLATE pg_catalog."C",
    fingerprint text NOT NULL COLLATE pg_catalog."C",
    is_hosted boolean NOT NULL,
    json bytea NOT NULL,
    recorded timestamp with time zone DEFAULT now() NOT NULL
);


CREATE TABLE motet.states (
    path text NOT NULL COLLATE pg_catalog."C",
    key bytea NOT NULL,
    type bytea,
    version integer,
    data bytea,
    long_key bytea,
    saved timestamp with time zone DEFAULT now(),
    upload_expires timestamp with time zone
)
WITH (fillfactor='50', toast_tuple_target='8160');


CREATE TABLE motet.store (
    id text NOT NULL,
    system text NOT NULL,
    revision bigint NOT NULL,
    sequence oid NOT NULL
);


CREATE TABLE motet.store_formats (
    format integer NOT NULL,
    needs integer NOT NULL,
    motet_version text NOT NULL
);


COMMENT ON TABLE motet.store_formats IS 'routines 2';


CREATE TABLE motet.task_groups (
    kind text NOT NULL COLLATE pg_catalog."C",
    barred text NOT NULL COLLATE pg_catalog."C",
    turn bigint NOT NULL,
    id bigint NOT NULL,
    first bigint NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet.task_kinds (
    kind text NOT NULL COLLATE pg_catalog."C",
    is_paused boolean DEFAULT false NOT NULL
);


CREATE TABLE motet.task_notes (
    kind text NOT NULL COLLATE pg_catalog."C",
    xid xid8 NOT NULL,
    alarm bigint,
    waiting bigint NOT NULL,
    delayed bigint NOT NULL,
    running bigint NOT NULL,
    failing bigint NOT NULL,
    parked bigint NOT NULL
)
WITH (vacuum_truncate=off);


CREATE TABLE motet_private.write_lock (
);


INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (6555173022222806026, 5407435551016427587, '/user/orders', 0, 9223372036854775806, 1, 272, '\x726f6c6c6261636b');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (8173088749317232657, 8173088749317232657, '/user/couriers', 0, 9223372036854775806, 2, 544, '\x62757379');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (6744606452030236258, 8446875546383027719, '/user/orders', 2, 1799513968126, 1, 268, '\x6f7574636f6d6573');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (3590352858767150514, 2777002950160278281, '/user/orders', 1, 1799513968149, 2, 537, '\x6f757473696465');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (4911612450810850714, 8446875546383027719, '/user/orders', 2, 1799513968152, 1, 283, '\x6f7574636f6d6573');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (6266778239411139322, 8446875546383027719, '/user/orders', 2, 1799513968157, 1, 271, '\x6f7574636f6d6573');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (241662267954141974, 8446875546383027719, '/user/orders', 2, 1799513968159, 1, 288, '\x6f7574636f6d6573');
INSERT INTO motet.backlogs (id, key_backlog, path, part, due, count, size, key) VALUES (7687701774867010046, 5866537217360434771, '/user/orders', 0, 1799513967955, 1, 273, '\x696e626f78');


INSERT INTO motet.beats (cluster, uid, beat) VALUES ('shop', 252366286796364, 3);


INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513955973, 1, 'login motet', 'state ignore frozen', '/user/orders', '\x');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513965600, 2, 'login motet', 'state fork', '', '\x');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513965745, 3, 'login motet', 'tasks retry engravers.engrave', '/user/orders', '\x666f726b6564');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513967079, 4, 'login motet', 'ask orders.note', '/user/orders', '\x7265706169726564');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513967734, 5, 'login motet', 'tasks pause engravers', '', '\x');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513967853, 6, 'login motet', 'tasks cancel printers.print', '/user/orders', '\x7461736b73');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513968008, 7, 'login motet', 'state retry orders.refuse', '/user/orders', '\x7061726b6564');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513968113, 8, 'login motet', 'put', '/user/orders', '\x7265706169726564');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513968450, 9, 'login motet', 'erase', '/user/orders', '\x657261736564');
INSERT INTO motet.changes (made, number, author, what, path, key) OVERRIDING SYSTEM VALUE VALUES (1799513968919, 10, 'login motet', 'state discard wallets.withdraw', '/user/wallets', '\x626f62');


INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/till', 0, 1, 173977967790310149, false, 0, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/archives', 0, 1, 1951944017395517059, false, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/orders', 2, 3, 8203004173811585033, false, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/users', 0, 2, -1306195102289527551, false, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/users', 1, 2, 2334307299279194971, false, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/orders', 0, 3, -2878930825955256641, false, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/couriers', 0, 1, -2785826212803804969, false, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');
INSERT INTO motet.claims (path, part, count, owner, is_suspended, cluster, node) VALUES ('/user/orders', 1, 3, -2132630061575917581, true, 1541232547, 'motet.ipc://shop@node-252366286796364#252366286796364');


INSERT INTO motet.clients (cluster, login, key, address, since, expires) VALUES ('shop', 'motet', '3fffb8f9b19c530079bd2a121d21054c5a7db0f346547b1f4592c2f4b18f7827', 'motet.ipc://shop@node-162752017412463', '2027-01-09 16:59:26.737399+00', '2027-01-09 16:59:56.743958+00');


INSERT INTO motet.clusters (name, era, settled, founded, version) VALUES ('shop', '1799513936.442587 tmp5g8xjrra 16386', true, 1799513951701, 1799513966289);


INSERT INTO motet.commits (writer, number, node, made) VALUES (-6050623820496285061, 52, 'motet.ipc://shop@node-252366286796364#252366286796364', '2027-01-09 16:59:27.565028+00');


INSERT INTO motet.edits (path, part, owner, number, key, is_erased) VALUES ('/user/orders', 1, -2132630061575917581, 0, '\x7265706169726564', false);
INSERT INTO motet.edits (path, part, owner, number, key, is_erased) VALUES ('/user/orders', 1, -2132630061575917581, 1, '\x657261736564', true);


INSERT INTO motet.fences (node) VALUES ('motet.ipc://shop@node-252366286796364#252366286796364');


INSERT INTO motet.ignored_fields (path, name) VALUES ('/user/orders', 'frozen');


INSERT INTO motet.inbox (id, background, entity, key, method, arguments, traceparent) OVERRIDING SYSTEM VALUE VALUES (3, false, 'orders', 'inbox', 'note_later', '{"what": "inserted"}', '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01');
INSERT INTO motet.inbox (id, background, entity, key, method, arguments, traceparent) OVERRIDING SYSTEM VALUE VALUES (4, true, 'orders', 'inbox', 'note_later', '{"what": "background"}', '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01');


INSERT INTO motet.member_formats (format, needs, motet_version) VALUES (22, 22, '0.2.0');


INSERT INTO motet.members (cluster, uid, address, since, wait_ns, evicted, unreachable, key) VALUES ('shop', 252366286796364, 'motet.ipc://shop@node-252366286796364', 1799513966289, 3650000000, false, '\x', 'bc6271b76546d223927790b2d4aa724a6af959d8883f5ee9a652a2db1d7d9052');


INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775807, 17, 2570956759856507451, NULL, 5092468713565346396, 1799513966536, 3, 278, 1, 0, false, false, false, '\x7061726b6564', '\x6f72646572732e726566757365', '\x81a477686174af7061726b65642072656d696e646572', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', NULL, NULL, NULL, '\x7061726b65642072656d696e646572', '\xe5c560d9028942cfe66f79a1f01e6f8fde417d4d25d9b374defada83b53e8b24a56435d93333fc46dffaffd00efb9ee433ee870061c7aaee23c6fd7e892833fb', NULL, '\x4465636c696e65643a207061726b65642072656d696e646572', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775807, 1, 1769378199343972005, NULL, 1733659504622940393, 1799513955480, 3, 278, 0, 0, false, false, false, '\x666f726b6564', '\x6f72646572732e6e6f7465', '\x81a477686174af666f726b65642072656d696e646572', '\x004bf92f3577b34da6a3ce929d0e0e47362ac356d7bcdd390101', NULL, NULL, NULL, '\x666f726b6564', '\xb9fd3ec2eb30dab467f39020f4ead9507015071d84f9592fc450d4f9b1fca13f59d6cbd2bbfc1f13dc7d88aed5b80c5d1d374a985d68e944953b38977dc870ff', NULL, '\x6974207761732070617573656420627920606d6f74657420737461746520666f726b60', 1799514075471);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775807, 2, 1769378199343972005, 5689504712453287950, 3266894211569061657, 1799513955549, 3, 270, 2, 0, false, true, false, '\x666f726b6564', '\x7072696e746572732e7072696e742e7265706c79', '\x81a576616c7565a6747261636564', '\x004bf92f3577b34da6a3ce929d0e0e473676852415550d390101', '\x9b05d920666536376162333239373431383233323534326462313732323234393330363800000000000092ab6f72646572732e646f6e65ab81a477686174a47461736b92a0a0ba004bf92f3577b34da6a3ce929d0e0e473648ca3275d15d390201', NULL, NULL, '\x747261636564', '\xb9fd3ec2eb30dab467f39020f4ead9507015071d84f9592fc450d4f9b1fca13fcd958e89e710a827049fd705e0ad5ac8d2b03945e306d3b16e9fdf814a653a22', NULL, '\x6974207761732070617573656420627920606d6f74657420737461746520666f726b60', 0);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/wallets', 0, 0, 0, 3, 9024170025371316765, 1584490268162621134, 892144113340525364, 1799513966481, 1, 265, 0, 0, false, false, false, '\x616461', '\x77616c6c6574732e7769746864726177', '\x81a6616d6f756e7446', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a04a003000000000092ab6f72646572732e646f6e65ac81a477686174a5666972737492ad6f72646572732e6661696c6564ac81a477686174a56669727374', '/user/orders', '\x706f737473', NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/wallets', 0, 0, 0, 4, 9024170025371316765, 1584490268162621134, 892144113340525364, 1799513966481, 1, 265, 0, 0, false, false, false, '\x616461', '\x77616c6c6574732e7769746864726177', '\x81a6616d6f756e7446', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a04a003000000000092ab6f72646572732e646f6e65ad81a477686174a67365636f6e6492ad6f72646572732e6661696c6564ad81a477686174a67365636f6e64', '/user/orders', '\x706f737473', NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/wallets', 0, 0, 0, 5, 9024170025371316765, 1584490268162621134, 892144113340525364, 1799513966481, 1, 265, 0, 0, false, false, false, '\x616461', '\x77616c6c6574732e7769746864726177', '\x81a6616d6f756e7405', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a04a003000000000092a0a092a0a0', '/user/orders', '\x706f737473', NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 1799514086502, 10, 6573415781682782631, NULL, 8743514517172789011, 1799513966503, 3, 268, 0, 0, false, false, false, '\x72656d696e64657273', '\x6f72646572732e6e6f7465', '\x81a477686174a56166746572', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', NULL, NULL, NULL, '\x6166746572', '\xb69f09f5e0f9c2fb1d8ec86b5e42e65921f66505f65f31cd238f85392c6ab20c288d5fe50b01d49b25c1610e3979545e7795403e825a0e7031aafbd811b7cf4b', NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 1799514086502, 11, 6573415781682782631, NULL, 8743514517172789011, 1799513966503, 3, 268, 0, 0, false, false, false, '\x72656d696e64657273', '\x6f72646572732e72696e67', '\x81a46e616d65a56576657279', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9800a000cf000001a2fb65dc6600000000', NULL, NULL, '\x6576657279', '\xb69f09f5e0f9c2fb1d8ec86b5e42e65921f66505f65f31cd238f85392c6ab20c0a278b5e5a16d8ee6de1fd89862a691bfcf69615919d312a1167ae75aa3a91e6', '\x6576657279203132303030306d73', NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 1799514000000, 12, 6573415781682782631, NULL, 8743514517172789011, 1799513966503, 3, 267, 0, 0, false, false, false, '\x72656d696e64657273', '\x6f72646572732e72696e67', '\x81a46e616d65a463726f6e', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', NULL, NULL, NULL, '\x63726f6e', '\xb69f09f5e0f9c2fb1d8ec86b5e42e65921f66505f65f31cd238f85392c6ab20c66163152b9261318847fc619b9bd69707902179f6f3c30c4fa61b1bc9a4ec3ab', '\x63726f6e202a202a202a202a202a204575726f70652f4265726c696e', NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775806, 13, 6573415781682782631, NULL, 8743514517172789011, 1799513966503, 3, 271, 0, 0, false, false, false, '\x72656d696e64657273', '\x6f72646572732e72696e67', '\x81a46e616d65a86f6e207374617274', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', NULL, NULL, NULL, '\x6f6e207374617274', '\xb69f09f5e0f9c2fb1d8ec86b5e42e65921f66505f65f31cd238f85392c6ab20c7685e0eb41b8c1780f7d78b7326935940d5dc348d6e1a6ab91b86255721303e7', '\x7374617274', NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 7258118400000, 14, 6573415781682782631, NULL, 8743514517172789011, 1799513966503, 3, 266, 0, 0, false, false, false, '\x72656d696e64657273', '\x6f72646572732e6e6f7465', '\x81a477686174a3666172', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', NULL, NULL, NULL, '\x666172', '\xb69f09f5e0f9c2fb1d8ec86b5e42e65921f66505f65f31cd238f85392c6ab20c01a5c7e7b5e7cc9cb38c10d4edf4a5dff844eb5036c0174dbcadb05e976fd769', NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775807, 19, 2570956759856507451, 2691316990100843298, 5092468713565346396, 1799513966536, 3, 274, 1, 0, false, false, false, '\x7061726b6564', '\x6f72646572732e726566757365', '\x81a477686174ab7061726b656420706f7374', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a04a003000000000092a0a092a0a0', '/user/orders', '\x7061726b6564', NULL, NULL, NULL, '\x4465636c696e65643a207061726b656420706f7374', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775807, 21, 2570956759856507451, NULL, -5647669761992712293, 1799513966545, 3, 268, 1, 0, false, false, false, '\x7061726b6564', '\x6f72646572732e6563686f2e7265706c79', '\x81a576616c7565a46563686f', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a05a000000000000092ad6f72646572732e726566757365b581a477686174ae7061726b6564206f7574636f6d6592a0a0', NULL, NULL, NULL, NULL, NULL, '\x4465636c696e65643a207061726b6564206f7574636f6d65', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 1, 3590352858767150514, 0, 23, 2777002950160278280, 3590352858767150514, 8732916679262730779, 1799513966559, 3, 269, 0, 0, false, false, false, '\x6f757473696465', '\x6f72646572732e6e6f7465', '\x81a477686174a67365636f6e64', '\x', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 9223372036854775807, 24, 2570956759856507451, 740105664347406198, -1664009584309636083, 1799513966563, 3, 274, 1, 0, false, false, false, '\x7061726b6564', '\x6f72646572732e726566757365', '\x81a477686174ab7061726b65642063616c6c', '\x', '\x9802a67061726b65640000cf000002de41353000cf7d749c83c4f794580000', NULL, NULL, NULL, NULL, NULL, '\x4465636c696e65643a207061726b65642063616c6c', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 2, 6266778239411139322, 0, 25, -776496490471748090, 6266778239411139322, 584024632800555849, 1799513966566, 3, 271, 4, 0, false, true, false, '\x6f7574636f6d6573', '\x7072696e746572732e7072696e742e7265706c79', '\x81a576616c7565a77072696e746564', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a05d920313662323066373439346564366632663338626233323864393266376638656400000000000092ab6f72646572732e646f6e65ab81a477686174a47461736b92a0a0', NULL, NULL, '\x7072696e746564', '\x50310a1eeb1369bf6a402370b2ae5bb8a6fed2ebd5387fcf1cdec7b6920f7016c692a709755aa9e683cd0f2c2b5f8f4fab392ce7c37a78bf5ab3e7c83fb2c3fa', NULL, '\x52756e74696d654572726f723a206e6f7420796574', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 2, 241662267954141974, 0, 27, -776496490471748090, 241662267954141974, -2188669613057801819, 1799513966593, 3, 288, 4, 0, false, true, false, '\x6f7574636f6d6573', '\x6d6f7465742e4661696c757265', '\x82a4636f6465d0d8a56572726f72b14465636c696e65643a2072656675736564', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a05d920356335343932666335666435333835646666356333363333353334646234383800000000000092ad6f72646572732e6661696c6564ae81a477686174a77265667573656492a0a0', NULL, NULL, '\x72656675736564', '\x50310a1eeb1369bf6a402370b2ae5bb8a6fed2ebd5387fcf1cdec7b6920f7016d5d4e2e86fae79378bcf471232d4d0db62177df24037f0c9253e53214d1037aa', NULL, '\x52756e74696d654572726f723a206e6f7420796574', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 2, 6744606452030236258, 0, 15, -776496490471748090, 6744606452030236258, 3929670196203502161, 1799513966509, 3, 268, 4, 0, false, false, false, '\x6f7574636f6d6573', '\x6f72646572732e6563686f2e7265706c79', '\x81a576616c7565a46563686f', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a05a000000000000092ab6f72646572732e646f6e65ab81a477686174a4706f737492a0a0', NULL, NULL, NULL, NULL, NULL, '\x52756e74696d654572726f723a206e6f7420796574', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 7687701774867010046, 0, 29, 5866537217360434770, 7687701774867010046, -2759235482585702736, 1799513967223, 3, 273, 3, 0, false, false, false, '\x696e626f78', '\x6f72646572732e6e6f74655f6c617465722b6a736f6e', '\x7b2277686174223a20226d6f766564227d', '\x000af7651916cd43dd8448eb211c80319cb7ad6b716920333101', '\x9803a0000000000000', NULL, NULL, NULL, NULL, NULL, '\x52756e74696d654572726f723a206e6f7420796574', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 1, 3590352858767150514, 0, 22, 2777002950160278280, 3590352858767150514, -8344429872127895070, 1799513966555, 3, 268, 4, 0, false, false, false, '\x6f757473696465', '\x6f72646572732e6e6f74656c61746572', '\x81a477686174a56669727374', '\x', '\x9802a4706f73740000cf000002de41353000cf26ec8d2dce260d2b0000', NULL, NULL, NULL, NULL, NULL, '\x52756e74696d654572726f723a206e6f7420796574', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 0, 1, 18, 2570956759856507451, NULL, 5092468713565346396, 1799513966536, 3, 279, 0, 0, false, false, false, '\x7061726b6564', '\x6f72646572732e726566757365', '\x81a477686174b0726574726965642072656d696e646572', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', NULL, NULL, NULL, '\x726574726965642072656d696e646572', '\xe5c560d9028942cfe66f79a1f01e6f8fde417d4d25d9b374defada83b53e8b24eaf0a67f39631e5edc99abb1952167f414e5f0c1776863a77ef3c607e7e509c1', NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 0, 6555173022222806026, 0, 30, 5407435551016427586, 6555173022222806026, -2759235482585702736, 1799513967223, 3, 272, 0, 0, false, false, false, '\x726f6c6c6261636b', '\x6f72646572732e6e6f74655f616e65772b6a736f6e', '\x7b2277686174223a2022616e6577227d', '\x000af7651916cd43dd8448eb211c80319cb7ad6b716920333101', '\x9803a0000000000000', NULL, NULL, NULL, NULL, NULL, '\x6974206e65656473206120686f7374206f6620616e6f746865722072656c656173653a206f726465727320686173206e6f206d6574686f6420226e6f74655f616e6577222074686174206973206f70656e20746f2053514c3b20697473206f7074696f6e206f70656e5f746f5f73716c20686173206e6f74655f6c61746572', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/couriers', 0, 8173088749317232657, 0, 7, -1050283287537543151, 8580806313307227626, 892144113340525364, 1799513966481, 1, 274, 0, 1, false, false, false, '\x62757379', '\x636f7572696572732e64656c69766572', '\x81a477686174ab696e746572727570746564', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a04a003000000000092a0a092a0a0', '/user/orders', '\x706f737473', NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 2, 4911612450810850714, 0, 16, -776496490471748090, 4911612450810850714, -7007345967298409129, 1799513966515, 3, 283, 4, 0, false, false, false, '\x6f7574636f6d6573', '\x6d6f7465742e4661696c757265', '\x82a4636f6465d0d8a56572726f72ac4465636c696e65643a206e6f', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a05a000000000000092ad6f72646572732e6661696c6564ab81a477686174a4706f737492a0a0', NULL, NULL, NULL, NULL, NULL, '\x52756e74696d654572726f723a206e6f7420796574', NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/wallets', 0, 0, 0, 26, -579612875368245621, 2189413410842508770, 584996237878773131, 1799513966593, 1, 265, 0, 0, false, false, false, '\x657665', '\x77616c6c6574732e7769746864726177', '\x81a6616d6f756e7401', '\x', '\x9a04a000000000000092a0a092a0a0', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/wallets', 0, 0, 9223372036854775807, 6, 7963897756087913964, 8385208016563568362, 892144113340525364, 1799513966481, 1, 265, 0, 0, false, false, true, '\x626f62', '\x77616c6c6574732e7769746864726177', '\x81a6616d6f756e7401', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a04a003000000000092ab6f72646572732e646f6e65b081a477686174a964697363617264656492ad6f72646572732e6661696c6564b081a477686174a9646973636172646564', '/user/orders', '\x706f737473', NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/couriers', 0, 8173088749317232657, 0, 28, -1050283287537543151, NULL, 386455345591211458, 1799513966989, 1, 270, 0, 0, false, false, false, '\x62757379', '\x636f7572696572732e64656c69766572', '\x81a477686174a761776169746564', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331650a74656e616e743d61636d65', '\x9802a7617761697465640000cf000002de41353000cf0e84a1b2c275b56700cf16ed8c651c27ca0f', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.messages (path, part, backlog, due, id, hash, line, nonce, stored, count, size, attempts, starts, is_alone, is_of_task, is_discarded, key, type, data, trace, origin, sender_path, sender_key, name, label, schedule, error, resumes) VALUES ('/user/orders', 1, 0, 0, 31, -3667602748602946365, NULL, 5282118600253156047, 1799513967846, 3, 305, 0, 0, false, true, false, '\x7461736b73', '\x6d6f7465742e4661696c757265', '\x82a4636f6465d0dca56572726f72d921616e206f70657261746f72206861732063616e63656c656420746865207461736b', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x9a05d920353266643061323239643064626136656533396233646638376664376439636200000000000092ad6f72646572732e6661696c6564af81a477686174a863616e63656c656492a0a0', NULL, NULL, '\x63616e63656c6564', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84ed807089d9eda3d1611ad3a65350ea131d694b95b1f5650e39b3c892ff31b8bc', NULL, NULL, NULL);


INSERT INTO motet.nodes (node, expires) VALUES ('motet.ipc://shop@node-252366286796364#252366286796364', '2027-01-09 16:59:39.534349+00');


INSERT INTO motet.operators (login, key, member, may_change, expires) VALUES ('motet', '44ae593da0e4fbfd983101ca759705e5a518f1bf50fde53767b69d5755dc4a3c', 'motet.ipc://shop@node-252366286796364', true, '2027-01-09 16:59:57.051264+00');


INSERT INTO motet.past_writers (writer, number) VALUES (1325747343555581865, 6);


INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/orders', '\x616e737765726564', '\x7265706c79', 4953113966550, -3841488635631108228, 0, true, '\x6f72646572732e6e6f74652e7265706c79', '\x81a576616c756501');
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/orders', '\x616e737765726564', '\x7265667573616c', 4953113966554, 1315415009170789464, 0, true, '\x6d6f7465742e4661696c757265', '\x83a4636f6465d0d8a56572726f72af4465636c696e65643a206e65766572a673746f726564c3');
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/orders', '\x6f757473696465', '\x706f7374', 9223372036854775807, 2804771895816621355, 0, false, NULL, NULL);
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/orders', '\x7061726b6564', '\x7061726b6564', 9223372036854775807, 9040022441798636632, 0, false, '\x6d6f7465742e4661696c757265', '\x83a4636f6465e8a56572726f72d94374686520706f7374206973207061726b656420756e74696c20606d6f746574207374617465207265747279603a204465636c696e65643a207061726b65642063616c6ca673746f726564c3');
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/orders', '\x636c69656e74', '\x636c69656e74', 4953113966923, 1365690126397734780, -780787492076525413, true, '\x6f72646572732e6e6f74652e7265706c79', '\x81a576616c756501');
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/couriers', '\x62757379', '\x61776169746564', 9223372036854775807, 1046138802595542375, 0, true, NULL, NULL);
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/archives', '\x6f6c64', '\x74696479', 4953113967564, 499841, 0, true, '\x61726368697665732e746964792e7265706c79', '\x81a576616c7565cd07d4');
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data) VALUES ('/user/orders', '\x657261736564', '\x657261736564', 4953113966593, 732816, 0, true, '\x6d6f7465742e4661696c757265', '\x83a4636f6465e8a56572726f72d983616e206f70657261746f722068617320657261736564207468652064617461206f6620746865206b65792c207769746820746869732063616c6c20616e6420616e7920726573756c74206f662069743b20612063616c6c2077697468207468652073616d65206964656d706f74656e6379206b657920686173206e6f20656666656374a673746f726564c3');


INSERT INTO motet.releases (path, names, number) VALUES ('/user/orders', 9120061145935915139, 1);
INSERT INTO motet.releases (path, names, number) VALUES ('/user/users', 8752942726882660395, 1);
INSERT INTO motet.releases (path, names, number) VALUES ('/user/archives', 88593088347063449, 1);
INSERT INTO motet.releases (path, names, number) VALUES ('/user/orders', 7601185265386534429, 2);
INSERT INTO motet.releases (path, names, number) VALUES ('/user/couriers', 4079250292335116689, 1);


INSERT INTO motet.row_clears (name, key, through, spared) VALUES ('rows_archives_log', 'old', 2002, '{}');
INSERT INTO motet.row_clears (name, key, through, spared) VALUES ('rows_archives_index', 'old', 9223372036854775807, '{2003}');


INSERT INTO motet.row_counters (name, key, last, trimmed, incarnation, writer, number, saved) VALUES ('rows_users_lines', '�626f6200', 3, 1, 7297412718779646509, 1325747343555581865, 3, '2027-01-09 16:59:15.522284+00');
INSERT INTO motet.row_counters (name, key, last, trimmed, incarnation, writer, number, saved) VALUES ('rows_users_lines', 'ada', 3, 1, 2094898054143875441, -6050623820496285061, 27, '2027-01-09 16:59:26.613237+00');
INSERT INTO motet.row_counters (name, key, last, trimmed, incarnation, writer, number, saved) VALUES ('rows_archives_log', 'old', 2004, 2002, 5679322340345972042, -6050623820496285061, 52, '2027-01-09 16:59:27.565028+00');


INSERT INTO motet.row_marks (path, part, form) VALUES ('/user/users', 0, '\x322038303563316530626639393262626363');
INSERT INTO motet.row_marks (path, part, form) VALUES ('/user/users', 1, '\x322038303563316530626639393262626363');


INSERT INTO motet.row_tables (name, path, collection, kind, builder, builder_expires) VALUES ('rows_users_lines', '/user/users', 'lines', 'list', NULL, NULL);
INSERT INTO motet.row_tables (name, path, collection, kind, builder, builder_expires) VALUES ('rows_users_cart', '/user/users', 'cart', 'map', NULL, NULL);
INSERT INTO motet.row_tables (name, path, collection, kind, builder, builder_expires) VALUES ('rows_users', '/user/users', '', 'state', NULL, NULL);
INSERT INTO motet.row_tables (name, path, collection, kind, builder, builder_expires) VALUES ('rows_archives_log', '/user/archives', 'log', 'list', NULL, NULL);
INSERT INTO motet.row_tables (name, path, collection, kind, builder, builder_expires) VALUES ('rows_archives_index', '/user/archives', 'index', 'map', NULL, NULL);


INSERT INTO motet.rows_archives_index (key, id, value, data) VALUES ('old', '2001', '2001', '\x81a576616c7565cd07d1');
INSERT INTO motet.rows_archives_index (key, id, value, data) VALUES ('old', '2002', '2002', '\x81a576616c7565cd07d2');
INSERT INTO motet.rows_archives_index (key, id, value, data) VALUES ('old', '2003', '0', '\x81a576616c756500');


INSERT INTO motet.rows_archives_log (key, id, value, data) VALUES ('old', 2001, '2001', '\x81a576616c7565cd07d1');
INSERT INTO motet.rows_archives_log (key, id, value, data) VALUES ('old', 2002, '2002', '\x81a576616c7565cd07d2');
INSERT INTO motet.rows_archives_log (key, id, value, data) VALUES ('old', 2003, '2003', '\x81a576616c7565cd07d3');
INSERT INTO motet.rows_archives_log (key, id, value, data) VALUES ('old', 2004, '0', '\x81a576616c756500');


INSERT INTO motet.rows_users (key, value) VALUES ('�626f6200', '{"email": "bob@example.com", "wallet": "wallets/ada", "profile": {"id": "00000000-0000-0000-0000-000000000007", "age": -36, "fax": null, "born": "1815-12-10", "plan": "paid", "seen": "2020-01-02T03:04:05.006000Z", "tags": {"größe": [1, 2]}, "pause": 90000000000, "photo": "AP8=", "score": 0.5, "credit": "1.10"}}');
INSERT INTO motet.rows_users (key, value) VALUES ('ada', '{"email": "ada@example.com", "wallet": "wallets/ada", "profile": {"id": "00000000-0000-0000-0000-000000000007", "age": -36, "fax": null, "born": "1815-12-10", "plan": "paid", "seen": "2020-01-02T03:04:05.006000Z", "tags": {"größe": [1, 2]}, "pause": 90000000000, "photo": "AP8=", "score": 0.5, "credit": "1.10"}}');


INSERT INTO motet.rows_users_cart (key, id, value, data) VALUES ('�626f6200', 'tea', '2', '\x81a576616c756502');
INSERT INTO motet.rows_users_cart (key, id, value, data) VALUES ('ada', 'tea', '2', '\x81a576616c756502');


INSERT INTO motet.rows_users_lines (key, id, value, data) VALUES ('�626f6200', 2, '"two"', '\x81a576616c7565a374776f');
INSERT INTO motet.rows_users_lines (key, id, value, data) VALUES ('�626f6200', 3, '"three"', '\x81a576616c7565a57468726565');
INSERT INTO motet.rows_users_lines (key, id, value, data) VALUES ('ada', 2, '"two"', '\x81a576616c7565a374776f');
INSERT INTO motet.rows_users_lines (key, id, value, data) VALUES ('ada', 3, '"three"', '\x81a576616c7565a57468726565');


INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', '0e2b996342ca92e9', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2261726368697665732e696e6465782e726f77222c227265636f726473223a7b22417263686976652e696e646578223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a22417263686976652e696e646578227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', '19b9f526b655b95c', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b226c6f67225d2c226d617073223a5b22696e646578225d2c226f70656e223a5b5d2c2272657469726564223a5b5d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a2261726368697665732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', '2313233de92c825f', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2261726368697665732e66696c6c2e7265706c79222c227265636f726473223a7b22417263686976652e66696c6c2e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a22417263686976652e66696c6c2e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', '72a2333bd7e243ae', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2261726368697665732e636865636b2e7265706c79222c227265636f726473223a7b22417263686976652e636865636b2e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a22417263686976652e636865636b2e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', 'c531b9d9df9bb589', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2261726368697665732e6c6f672e726f77222c227265636f726473223a7b22417263686976652e6c6f67223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a22417263686976652e6c6f67227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', 'c597a7f5c34abedf', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22417263686976652e66696c6c222c226e616d65223a2261726368697665732e66696c6c222c227265636f726473223a7b22417263686976652e66696c6c223a5b5d7d2c227265706c79223a2261726368697665732e66696c6c2e7265706c79222c2274797065223a7b227265636f7264223a22417263686976652e66696c6c227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', 'e1b6e2d70a64f2ff', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2261726368697665732e746964792e7265706c79222c227265636f726473223a7b22417263686976652e746964792e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a22417263686976652e746964792e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', 'e816f9d68e882695', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22417263686976652e636865636b222c226e616d65223a2261726368697665732e636865636b222c227265636f726473223a7b22417263686976652e636865636b223a5b5d7d2c227265706c79223a2261726368697665732e636865636b2e7265706c79222c2274797065223a7b227265636f7264223a22417263686976652e636865636b227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', 'ee68bf4377c20758', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226172636869766573222c227265636f726473223a7b2241726368697665223a5b5d7d2c2274797065223a7b227265636f7264223a2241726368697665227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('archives', 'fa4fc3c4a9d735eb', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22417263686976652e74696479222c226e616d65223a2261726368697665732e74696479222c227265636f726473223a7b22417263686976652e74696479223a5b5d7d2c227265706c79223a2261726368697665732e746964792e7265706c79222c2274797065223a7b227265636f7264223a22417263686976652e74696479227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('couriers', '615f921a55cc7255', false, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22436f75726965722e64656c69766572222c226e616d65223a22636f7572696572732e64656c69766572222c227265636f726473223a7b22436f75726965722e64656c69766572223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a22636f7572696572732e64656c697665722e7265706c79222c2274797065223a7b227265636f7264223a22436f75726965722e64656c69766572227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('engravers', '15d0b319b1104c22', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a22656e677261766572732e706f6c6973682e7265706c79222c227265636f726473223a7b22456e6772617665722e706f6c6973682e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a22456e6772617665722e706f6c6973682e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('engravers', '18fc1f61a46869ff', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22456e6772617665722e656e6772617665222c226e616d65223a22656e677261766572732e656e6772617665222c227265636f726473223a7b22456e6772617665722e656e6772617665223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a22656e677261766572732e656e67726176652e7265706c79222c2274797065223a7b227265636f7264223a22456e6772617665722e656e6772617665227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('engravers', '707dc469770eff4d', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b5d2c226d617073223a5b5d2c226f70656e223a5b5d2c2272657469726564223a5b5d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a22656e677261766572732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('engravers', '890dd3ff16ebdf4a', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22456e6772617665722e706f6c697368222c226e616d65223a22656e677261766572732e706f6c697368222c227265636f726473223a7b22456e6772617665722e706f6c697368223a5b5d7d2c227265706c79223a22656e677261766572732e706f6c6973682e7265706c79222c2274797065223a7b227265636f7264223a22456e6772617665722e706f6c697368227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('engravers', '951249184af0b833', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a22656e677261766572732e656e67726176652e7265706c79222c227265636f726473223a7b22456e6772617665722e656e67726176652e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a2274657874227d5d7d2c2274797065223a7b227265636f7264223a22456e6772617665722e656e67726176652e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('mailers', '04446fba08e146ae', false, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224d61696c65722e73656e64222c226e616d65223a226d61696c6572732e73656e64222c227265636f726473223a7b224d61696c65722e73656e64223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226d61696c6572732e73656e642e7265706c79222c2274797065223a7b227265636f7264223a224d61696c65722e73656e64227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('mailers', 'd670bcb535cccf2b', false, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224d61696c65722e7370656c6c222c226e616d65223a226d61696c6572732e7370656c6c222c227265636f726473223a7b224d61696c65722e7370656c6c223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226d61696c6572732e7370656c6c2e7265706c79222c2273747265616d223a747275652c2274797065223a7b227265636f7264223a224d61696c65722e7370656c6c227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '05f78df507ae7e53', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e72696e672e7265706c79222c227265636f726473223a7b224f726465722e72696e672e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e72696e672e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '062f341f8cec2179', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6e6f7465616e65772e7265706c79222c227265636f726473223a7b224f726465722e6e6f74655f616e65772e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6e6f74655f616e65772e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '08a5079e3b02b891', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f72656d696e64657273222c226e616d65223a226f72646572732e6c6561766572656d696e64657273222c227265636f726473223a7b224f726465722e6c656176655f72656d696e64657273223a5b5d7d2c227265706c79223a226f72646572732e6c6561766572656d696e646572732e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f72656d696e64657273227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '10a8c54d2cb0a560', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b5d2c226d617073223a5b5d2c226f70656e223a5b226e6f7465225d2c2272657469726564223a5b5d2c2273716c223a5b226e6f74655f616e6577222c226e6f74655f6c61746572225d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a226f72646572732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '1314f10eefd07327', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c656176657461736b732e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f7461736b732e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f7461736b732e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '248ee4ccad536fa1', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e646f6e652e7265706c79222c227265636f726473223a7b224f726465722e646f6e652e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e646f6e652e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '2c2a5ff75893cac8', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f6f7574636f6d6573222c226e616d65223a226f72646572732e6c656176656f7574636f6d6573222c227265636f726473223a7b224f726465722e6c656176655f6f7574636f6d6573223a5b5d7d2c227265706c79223a226f72646572732e6c656176656f7574636f6d65732e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f6f7574636f6d6573227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '2e5615689b60fc09', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6e6f74655f616e6577222c226e616d65223a226f72646572732e6e6f7465616e6577222c227265636f726473223a7b224f726465722e6e6f74655f616e6577223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e6e6f7465616e65772e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6e6f74655f616e6577227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '31b0de60c9e94db7', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c656176656572617365642e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f6572617365642e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f6572617365642e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '3e36653787b4ccc0', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c656176657061726b65642e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f7061726b65642e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f7061726b65642e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '46caeec819dd64c4', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e646f6e65222c226e616d65223a226f72646572732e646f6e65222c227265636f726473223a7b224f726465722e646f6e65223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d2c7b226e616d65223a226f7574636f6d65222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e646f6e652e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e646f6e65227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '4760f13ee0d9402c', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6563686f222c226e616d65223a226f72646572732e6563686f222c227265636f726473223a7b224f726465722e6563686f223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e6563686f2e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6563686f227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '4cd3bb9f9f7e0d92', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6661696c6564222c226e616d65223a226f72646572732e6661696c6564222c227265636f726473223a7b224661696c757265223a5b7b226e616d65223a22636f6465222c2274797065223a22693332227d2c7b2264656661756c74223a22222c226e616d65223a226572726f72222c2274797065223a2274657874227d5d2c224f726465722e6661696c6564223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d2c7b226e616d65223a226f7574636f6d65222c2274797065223a7b227265636f7264223a224661696c757265227d7d5d7d2c227265706c79223a226f72646572732e6661696c65642e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6661696c6564227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '551100a7103f7ee2', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6765745f6576656e7473222c226e616d65223a226f72646572732e6765746576656e7473222c227265636f726473223a7b224f726465722e6765745f6576656e7473223a5b5d7d2c227265706c79223a226f72646572732e6765746576656e74732e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6765745f6576656e7473227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '5ecd64b6610491f3', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6964656e74696679222c226e616d65223a226f72646572732e6964656e74696679222c227265636f726473223a7b224f726465722e6964656e74696679223a5b5d7d2c227265706c79223a226f72646572732e6964656e746966792e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6964656e74696679227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '617dad139700bdfe', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6e6f74652e7265706c79222c227265636f726473223a7b224f726465722e6e6f74652e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a224f726465722e6e6f74652e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '679cdd45ab7c1f20', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6e6f74656c617465722e7265706c79222c227265636f726473223a7b224f726465722e6e6f74655f6c617465722e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a224f726465722e6e6f74655f6c617465722e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '6ba4f41a0ca48e04', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f7461736b73222c226e616d65223a226f72646572732e6c656176657461736b73222c227265636f726473223a7b224f726465722e6c656176655f7461736b73223a5b5d7d2c227265706c79223a226f72646572732e6c656176657461736b732e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f7461736b73227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '7793d6864d0751ba', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6661696c65642e7265706c79222c227265636f726473223a7b224f726465722e6661696c65642e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6661696c65642e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '794a4295c7242022', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e7370656c6c65642e7265706c79222c227265636f726473223a7b224f726465722e7370656c6c65642e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e7370656c6c65642e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '7aa47374f456300c', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e7265667573652e7265706c79222c227265636f726473223a7b224f726465722e7265667573652e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e7265667573652e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '80b4ca4cf752ee4c', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c65617665706f7374732e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f706f7374732e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f706f7374732e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '8e0d44e1ba5a8f22', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c656176656f7574636f6d65732e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f6f7574636f6d65732e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f6f7574636f6d65732e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '928dc93a6fd8d5ce', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f7061726b6564222c226e616d65223a226f72646572732e6c656176657061726b6564222c227265636f726473223a7b224f726465722e6c656176655f7061726b6564223a5b5d7d2c227265706c79223a226f72646572732e6c656176657061726b65642e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f7061726b6564227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '96df17ac729de938', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e7370656c6c6564222c226e616d65223a226f72646572732e7370656c6c6564222c227265636f726473223a7b224f726465722e7370656c6c6564223a5b7b226e616d65223a226f7574636f6d65222c2274797065223a7b226c697374223a2274657874227d7d5d7d2c227265706c79223a226f72646572732e7370656c6c65642e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e7370656c6c6564227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '9f2e3ec0bc0df286', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f706f737473222c226e616d65223a226f72646572732e6c65617665706f737473222c227265636f726473223a7b224f726465722e6c656176655f706f737473223a5b5d7d2c227265706c79223a226f72646572732e6c65617665706f7374732e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f706f737473227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'a4a0318361b42c3a', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e72696e67222c226e616d65223a226f72646572732e72696e67222c227265636f726473223a7b224f726465722e72696e67223a5b7b226e616d65223a226e616d65222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e72696e672e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e72696e67227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'ab7e60b80d27d665', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f7264657273222c227265636f726473223a7b224f72646572223a5b7b2264656661756c74223a5b5d2c226e616d65223a226576656e7473222c2274797065223a7b226c697374223a2274657874227d7d5d7d2c2274797065223a7b227265636f7264223a224f72646572227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'af0f08a15561d913', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6e6f7465222c226e616d65223a226f72646572732e6e6f7465222c227265636f726473223a7b224f726465722e6e6f7465223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e6e6f74652e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6e6f7465227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'b467948c82e8b3c2', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6e6f74655f6c61746572222c226e616d65223a226f72646572732e6e6f74656c61746572222c227265636f726473223a7b224f726465722e6e6f74655f6c61746572223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e6e6f74656c617465722e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6e6f74655f6c61746572227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'b60d44fb983da7f1', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e726566757365222c226e616d65223a226f72646572732e726566757365222c227265636f726473223a7b224f726465722e726566757365223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a226f72646572732e7265667573652e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e726566757365227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'c44660545c4a2f40', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c6561766572656d696e646572732e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f72656d696e646572732e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f72656d696e646572732e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'c648b06e211faa81', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6c656176656265666f7265666f726b2e7265706c79222c227265636f726473223a7b224f726465722e6c656176655f6265666f72655f666f726b2e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6c656176655f6265666f72655f666f726b2e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'c8852fc1edbec637', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6964656e746966792e7265706c79222c227265636f726473223a7b224f726465722e6964656e746966792e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a224f726465722e6964656e746966792e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'cfe5cb7017fcc617', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f6265666f72655f666f726b222c226e616d65223a226f72646572732e6c656176656265666f7265666f726b222c227265636f726473223a7b224f726465722e6c656176655f6265666f72655f666f726b223a5b5d7d2c227265706c79223a226f72646572732e6c656176656265666f7265666f726b2e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f6265666f72655f666f726b227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'db9ed9dd7187bd9d', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a224f726465722e6c656176655f657261736564222c226e616d65223a226f72646572732e6c65617665657261736564222c227265636f726473223a7b224f726465722e6c656176655f657261736564223a5b5d7d2c227265706c79223a226f72646572732e6c656176656572617365642e7265706c79222c2274797065223a7b227265636f7264223a224f726465722e6c656176655f657261736564227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'e78486c9392eafa9', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6563686f2e7265706c79222c227265636f726473223a7b224f726465722e6563686f2e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a2274657874227d5d7d2c2274797065223a7b227265636f7264223a224f726465722e6563686f2e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', 'e981ed5e2478393d', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a226f72646572732e6765746576656e74732e7265706c79222c227265636f726473223a7b224f726465722e6765745f6576656e74732e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a7b226c697374223a2274657874227d7d5d7d2c2274797065223a7b227265636f7264223a224f726465722e6765745f6576656e74732e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('printers', '2a1aed85aeaad25c', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a225072696e7465722e7072696e74222c226e616d65223a227072696e746572732e7072696e74222c227265636f726473223a7b225072696e7465722e7072696e74223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a227072696e746572732e7072696e742e7265706c79222c2274797065223a7b227265636f7264223a225072696e7465722e7072696e74227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('printers', '9a6afd20afe45a00', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b5d2c226d617073223a5b5d2c226f70656e223a5b5d2c2272657469726564223a5b5d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a227072696e746572732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('printers', 'c2985309de58a117', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a227072696e746572732e7072696e742e7265706c79222c227265636f726473223a7b225072696e7465722e7072696e742e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a2274657874227d5d7d2c2274797065223a7b227265636f7264223a225072696e7465722e7072696e742e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('till', '11785c486d8c5b56', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b5d2c226d617073223a5b5d2c226f70656e223a5b5d2c2272657469726564223a5b5d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a2274696c6c2e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('till', '3862faabf5282547', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a2254696c6c2e6c656176655f7461736b222c226e616d65223a2274696c6c2e6c656176657461736b222c227265636f726473223a7b2254696c6c2e6c656176655f7461736b223a5b5d7d2c227265706c79223a2274696c6c2e6c656176657461736b2e7265706c79222c2274797065223a7b227265636f7264223a2254696c6c2e6c656176655f7461736b227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('till', '3c1c9738ac0eaf9d', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a2254696c6c2e616464222c226e616d65223a2274696c6c2e616464222c227265636f726473223a7b2254696c6c2e616464223a5b7b226e616d65223a22616d6f756e74222c2274797065223a22696e74227d5d7d2c227265706c79223a2274696c6c2e6164642e7265706c79222c2274797065223a7b227265636f7264223a2254696c6c2e616464227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('till', '8bde365f1afbc654', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2274696c6c2e6c656176657461736b2e7265706c79222c227265636f726473223a7b2254696c6c2e6c656176655f7461736b2e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a2254696c6c2e6c656176655f7461736b2e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('till', 'd60c87a1e90a1032', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2274696c6c2e6164642e7265706c79222c227265636f726473223a7b2254696c6c2e6164642e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a2254696c6c2e6164642e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('till', 'f1be7133f946c3b6', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2274696c6c222c227265636f726473223a7b2254696c6c223a5b7b2264656661756c74223a302c226e616d65223a22746f74616c222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a2254696c6c227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '0d70c2a0113d9ca2', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2275736572732e636172742e726f77222c227265636f726473223a7b22557365722e63617274223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a22557365722e63617274227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '122765be0da8266d', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2275736572732e7361792e7265706c79222c227265636f726473223a7b22557365722e7361792e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a22696e74227d5d7d2c2274797065223a7b227265636f7264223a22557365722e7361792e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '243a1530dad3b4b0', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b226c696e6573225d2c22696e6465786573223a22756e69717565206c6f77657228656d61696c293b70726f66696c652e706c616e2c2070726f66696c652e616765222c226c69737473223a5b226c696e6573225d2c226d617073223a5b2263617274225d2c226f70656e223a5b5d2c2272657469726564223a5b5d2c2273746f726564223a747275652c2276657273696f6e223a327d2c226e616d65223a2275736572732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '4cfdb942c8a3034c', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22557365722e636865636b222c226e616d65223a2275736572732e636865636b222c227265636f726473223a7b22557365722e636865636b223a5b5d7d2c227265706c79223a2275736572732e636865636b2e7265706c79222c2274797065223a7b227265636f7264223a22557365722e636865636b227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '7c28f6b76e130da6', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a227573657273222c227265636f726473223a7b2250726f66696c65223a5b7b226e616d65223a22706c616e222c2274797065223a7b22656e756d223a5b2266726565222c2270616964225d7d7d2c7b226e616d65223a22616765222c2274797065223a22696e74227d2c7b226e616d65223a2273636f7265222c2274797065223a22663634227d2c7b226e616d65223a2270686f746f222c2274797065223a226279746573227d2c7b226e616d65223a226964222c2274797065223a2275756964227d2c7b226e616d65223a22637265646974222c2274797065223a22646563696d616c227d2c7b226e616d65223a22626f726e222c2274797065223a2264617465227d2c7b226e616d65223a227365656e222c2274797065223a2274696d65227d2c7b226e616d65223a227061757365222c2274797065223a226475726174696f6e227d2c7b226e616d65223a2274616773222c2274797065223a7b226d6170223a5b2274657874222c7b226c697374223a22696e74227d5d7d7d2c7b226e616d65223a22666178222c2274797065223a7b226f7074696f6e616c223a2274657874227d7d5d2c2255736572223a5b7b2264656661756c74223a22222c226e616d65223a22656d61696c222c2274797065223a2274657874227d2c7b226e616d65223a2270726f66696c65222c2274797065223a7b226f7074696f6e616c223a7b227265636f7264223a2250726f66696c65227d7d7d2c7b226e616d65223a2277616c6c6574222c2274797065223a7b226f7074696f6e616c223a22726566227d7d5d7d2c2274797065223a7b227265636f7264223a2255736572227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '94a99fa3a31c9af0', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2275736572732e72656769737465722e7265706c79222c227265636f726473223a7b22557365722e72656769737465722e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a22557365722e72656769737465722e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', '9ccb56f2dcb9fd4f', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22557365722e736179222c226e616d65223a2275736572732e736179222c227265636f726473223a7b22557365722e736179223a5b7b226e616d65223a226c696e65222c2274797065223a2274657874227d5d7d2c227265706c79223a2275736572732e7361792e7265706c79222c2274797065223a7b227265636f7264223a22557365722e736179227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', 'a97e5aa7452031c6', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2275736572732e6c696e65732e726f77222c227265636f726473223a7b22557365722e6c696e6573223a5b7b226e616d65223a2276616c7565222c2274797065223a2274657874227d5d7d2c2274797065223a7b227265636f7264223a22557365722e6c696e6573227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', 'b152c6bfee87f01b', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a2275736572732e636865636b2e7265706c79222c227265636f726473223a7b22557365722e636865636b2e7265706c79223a5b5d7d2c2274797065223a7b227265636f7264223a22557365722e636865636b2e7265706c79227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('users', 'ce385302a0a12c38', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22557365722e7265676973746572222c226e616d65223a2275736572732e7265676973746572222c227265636f726473223a7b22557365722e7265676973746572223a5b7b226e616d65223a22656d61696c222c2274797065223a2274657874227d5d7d2c227265706c79223a2275736572732e72656769737465722e7265706c79222c2274797065223a7b227265636f7264223a22557365722e7265676973746572227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('wallets', '5c47e287299b00bb', false, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a2257616c6c65742e7769746864726177222c226e616d65223a2277616c6c6574732e7769746864726177222c227265636f726473223a7b2257616c6c65742e7769746864726177223a5b7b226e616d65223a22616d6f756e74222c2274797065223a22696e74227d5d7d2c227265706c79223a2277616c6c6574732e77697468647261772e7265706c79222c2274797065223a7b227265636f7264223a2257616c6c65742e7769746864726177227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('wallets', 'b047d6bfc322c9b3', false, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a2257616c6c65742e6765745f62616c616e6365222c226e616d65223a2277616c6c6574732e67657462616c616e6365222c227265636f726473223a7b2257616c6c65742e6765745f62616c616e6365223a5b5d7d2c227265706c79223a2277616c6c6574732e67657462616c616e63652e7265706c79222c2274797065223a7b227265636f7264223a2257616c6c65742e6765745f62616c616e6365227d7d', '2027-01-09 16:59:11.891716+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('orders', '1397e714b6714d1e', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b5d2c226d617073223a5b5d2c226f70656e223a5b226e6f7465225d2c2272657469726564223a5b5d2c2273716c223a5b226e6f74655f6c61746572225d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a226f72646572732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:26.290828+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('couriers', '615f921a55cc7255', true, '\x7b226c616e6775616765223a22707974686f6e222c226d6574686f64223a22436f75726965722e64656c69766572222c226e616d65223a22636f7572696572732e64656c69766572222c227265636f726473223a7b22436f75726965722e64656c69766572223a5b7b226e616d65223a2277686174222c2274797065223a2274657874227d5d7d2c227265706c79223a22636f7572696572732e64656c697665722e7265706c79222c2274797065223a7b227265636f7264223a22436f75726965722e64656c69766572227d7d', '2027-01-09 16:59:26.933938+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('couriers', 'bbc69ba9fc215278', true, '\x7b22686f7374223a7b22666f6c6c6f776564223a5b5d2c226c69737473223a5b5d2c226d617073223a5b5d2c226f70656e223a5b5d2c2272657469726564223a5b5d2c2273746f726564223a747275652c2276657273696f6e223a307d2c226e616d65223a22636f7572696572732e686f73742e6f7074696f6e73222c22726563656976652d6f6e6c79223a747275652c227265706c61636573223a747275652c2274797065223a226f7061717565227d', '2027-01-09 16:59:26.933938+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('couriers', 'e8a3dfc6ac26e7b9', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a22636f7572696572732e64656c697665722e7265706c79222c227265636f726473223a7b22436f75726965722e64656c697665722e7265706c79223a5b7b226e616d65223a2276616c7565222c2274797065223a7b226c697374223a2274657874227d7d5d7d2c2274797065223a7b227265636f7264223a22436f75726965722e64656c697665722e7265706c79227d7d', '2027-01-09 16:59:26.933938+00');
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json, recorded) VALUES ('couriers', 'f0298545a6f79855', true, '\x7b226c616e6775616765223a22707974686f6e222c226e616d65223a22636f757269657273222c227265636f726473223a7b22436f7572696572223a5b7b2264656661756c74223a5b5d2c226e616d65223a2264656c697665726564222c2274797065223a7b226c697374223a2274657874227d7d5d7d2c2274797065223a7b227265636f7264223a22436f7572696572227d7d', '2027-01-09 16:59:26.933938+00');


INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/users', '\x626f6200', '\x7573657273', 2, '\x83a5656d61696caf626f62406578616d706c652e636f6da770726f66696c658ba4706c616ea470616964a3616765d0dca573636f7265cb3fe0000000000000a570686f746fc40200ffa26964d92430303030303030302d303030302d303030302d303030302d303030303030303030303037a6637265646974a4312e3130a4626f726eaa313831352d31322d3130a47365656ed7ff016e36005e0d5da5a57061757365cf00000014f46b0400a47461677381a76772c3b6c39f65920102a3666178c0a677616c6c6574c70b0177616c6c6574732f616461', NULL, '2027-01-09 16:59:15.522284+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/orders', '\x616e737765726564', '\x6f7264657273', 0, '\x81a66576656e747391a46f6e6365', NULL, '2027-01-09 16:59:26.550492+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/orders', '\xd0bad0bbd18ed1872f6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b', '\x6f7264657273', 0, '\x81a66576656e747391a86c6f6e67206b6579', NULL, '2027-01-09 16:59:26.602324+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/till', '\x', '\x74696c6c', 0, '\x81a5746f74616c03', NULL, '2027-01-09 16:59:26.607834+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/users', '\x616461', '\x7573657273', 2, '\x83a5656d61696caf616461406578616d706c652e636f6da770726f66696c658ba4706c616ea470616964a3616765d0dca573636f7265cb3fe0000000000000a570686f746fc40200ffa26964d92430303030303030302d303030302d303030302d303030302d303030303030303030303037a6637265646974a4312e3130a4626f726eaa313831352d31322d3130a47365656ed7ff016e36005e0d5da5a57061757365cf00000014f46b0400a47461677381a76772c3b6c39f65920102a3666178c0a677616c6c6574c70b0177616c6c6574732f616461', NULL, '2027-01-09 16:59:26.613237+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/archives', '\x6f6c64', '\x6172636869766573', 0, '\x80', NULL, '2027-01-09 16:59:26.670155+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/orders', '\x636c69656e74', '\x6f7264657273', 0, '\x81a66576656e747391ad66726f6d206120636c69656e74', NULL, '2027-01-09 16:59:26.923672+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/orders', '\x7365656e', '\x6f7264657273', 0, '\x81a66576656e747393d92c7b22626f625c7530303030223a2022332e35323437343232643132363630303266353238633537613933227dd9277b22616461223a2022332e3535653731393731616330376464623135646364353237623162227dd9ac7b227461736b223a20223939646161643535393666316632613239356239623934353136386238323838222c202263616c6c223a20223365353033313462326438306436636132363039636133636136393565633839222c20227461736b206f6620612063616c6c223a20223436653665656266356234663662383832383837643663626664356436333666222c2022706f7374223a2022372d30633631383835383234316532623334227d', NULL, '2027-01-09 16:59:26.985811+00', NULL);
INSERT INTO motet.states (path, key, type, version, data, long_key, saved, upload_expires) VALUES ('/user/orders', '\x7265706169726564', '\x6f7264657273', 0, '\x81a66576656e747391a57269676874', NULL, '2027-01-09 16:59:28.107245+00', NULL);


INSERT INTO motet.store (id, system, revision, sequence) VALUES ('4d48f5e79b2f88ff', 'shop', 2, 16533);


INSERT INTO motet.store_formats (format, needs, motet_version) VALUES (22, 22, '0.2.0');
INSERT INTO motet.store_formats (format, needs, motet_version) VALUES (23, 0, '0.2.0');


INSERT INTO motet.task_groups (kind, barred, turn, id, first) VALUES ('mailers', '', 1, 3979058407849868526, 1);
INSERT INTO motet.task_groups (kind, barred, turn, id, first) VALUES ('engravers', '#1106842631201827513 ', 1, 1182833328466832483, 1);
INSERT INTO motet.task_groups (kind, barred, turn, id, first) VALUES ('printers', '', 27, 793261527934805916, 10);
INSERT INTO motet.task_groups (kind, barred, turn, id, first) VALUES ('mailers', '', 6, 3860191928254992568, 6);
INSERT INTO motet.task_groups (kind, barred, turn, id, first) VALUES ('mailers', '', 2, 1982674093152980978, 2);
INSERT INTO motet.task_groups (kind, barred, turn, id, first) VALUES ('mailers', '', 3, 1757163530461834448, 3);


INSERT INTO motet.task_kinds (kind, is_paused) VALUES ('printers', false);
INSERT INTO motet.task_kinds (kind, is_paused) VALUES ('mailers', false);
INSERT INTO motet.task_kinds (kind, is_paused) VALUES ('engravers', true);


INSERT INTO motet.task_notes (kind, xid, alarm, waiting, delayed, running, failing, parked) VALUES ('mailers', '881', 4953113966517, 0, 0, 0, 0, 0);
INSERT INTO motet.task_notes (kind, xid, alarm, waiting, delayed, running, failing, parked) VALUES ('printers', '892', NULL, 0, 0, -1, 0, 0);


INSERT INTO motet.task_queues (kind, version, waiting, delayed, running, failing, parked, turn, last_start, alarm, alarm_serial, next_xid, open_xids, era, rings, hosts) VALUES ('engravers', 9, 1, 0, 0, 0, 0, 1, 1799513966322000, 1799513967510, -9223372036854775808, '801', '{NULL}', '1799513936.442587 16453 1', '{"(\"#1106842631201827513 \",1)"}', '{"(motet.ipc://shop@node-252366286796364#252366286796364,1799513978365,0,0,0,f,0,{})"}');
INSERT INTO motet.task_queues (kind, version, waiting, delayed, running, failing, parked, turn, last_start, alarm, alarm_serial, next_xid, open_xids, era, rings, hosts) VALUES ('mailers', 3, 5, 2, 0, 0, 1, 6, 0, 1799514027385, -9223372036854775808, '881', '{NULL}', '1799513936.442587 16453 1', '{"(\"\",1)"}', '{}');
INSERT INTO motet.task_queues (kind, version, waiting, delayed, running, failing, parked, turn, last_start, alarm, alarm_serial, next_xid, open_xids, era, rings, hosts) VALUES ('printers', 20, 1, 2, 2, 1, 1, 28, 1799513967278000, 1799513968230, 605737315138401456, '881', '{881}', '1799513936.442587 16453 1', '{"(\"\",27)"}', '{"(motet.ipc://shop@node-252366286796364#252366286796364,1799513979326,2,10,1000,f,1,\"{793261527934805916,3740482370790920774}\")"}');


INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (1025873774052899927, 1799513955471, 1799513955483, NULL, 3979058407849868526, NULL, NULL, 1769378199343972005, 3, 0, 0, 0, 0, 'parked', NULL, 'mailers', '', '/user/orders', '\x666f726b6564', '\x666f726b6564', '\xb9fd3ec2eb30dab467f39020f4ead9507015071d84f9592fc450d4f9b1fca13f1a5f5bfa839b87f8d5a833138c5cc6b6af1db52d2540ee495de3d4291837ea99', NULL, '\x6d61696c6572732e73656e64', '\x81a477686174a6666f726b6564', '\x004bf92f3577b34da6a3ce929d0e0e4736d0cde2b0bf9d390101', '\x96d9206334643436383865616662656535643164363732646365376464616535343332c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920633464343638386561666265653564316436373264636537646461653534333200000000000092ad6f72646572732e6661696c6564ad81a477686174a6666f726b656492a0a0', '\x', '\x6974207761732070617573656420627920606d6f74657420737461746520666f726b60');
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (1025873774052899929, 1799513955471, 1799513966386, NULL, 1182833328466832483, 1, NULL, 1769378199343972005, 3, 2, 0, 0, 0, 'ready', NULL, 'engravers', '#1106842631201827513 ', '/user/orders', '\x666f726b6564', '\x656e677261766564', '\xb9fd3ec2eb30dab467f39020f4ead9507015071d84f9592fc450d4f9b1fca13f65a556ff9dc82a1d6458c4e3d7434369ff1e47f65ba04d7c380aee26e3f921b3', NULL, '\x656e677261766572732e656e6772617665', '\x81a477686174a8656e677261766564', '\x004bf92f3577b34da6a3ce929d0e0e47360de4c652a8ed390101', '\x96d9203339303935343966306263616231653564336533306439636562656139653630c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920333930393534396630626361623165356433653330643963656265613965363000000000000092ad6f72646572732e6661696c6564af81a477686174a8656e67726176656492a0a0', '\x', '\x6974206e65656473206120686f7374206f6620616e6f746865722072656c656173653a20656e6772617665727320686173206e6f206d6574686f6420656e677261766572732e656e67726176653b20697473206d6574686f64732061726520706f6c697368');
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401452, 1799513966516, 1799514206517, 1799514086517, 1757163530461834448, NULL, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'delayed', NULL, 'mailers', '', '/user/orders', '\x7461736b73', '\x6c617465', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f846a98ad1b8ee7784e8fa431f7d76155118ef9d9cc6eec1b786ed18ae910edf1f2', NULL, '\x6d61696c6572732e73656e64', '\x81a477686174a46c617465', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9206537333439383937386432333435623831663038363736333063313330313963c2c332ce0001d4c092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920653733343938393738643233343562383166303836373633306331333031396300000000000092ad6f72646572732e6661696c6564ab81a477686174a46c61746592a0a0', '\x82a4636f6465f8a56572726f72d942746865207461736b20226c61746522206f6620746865206b696e64206d61696c65727320686173206e6f7420656e6465642077697468696e20313230303030206d73', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401451, 1799513966516, 1799514086517, NULL, 1757163530461834448, NULL, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'delayed', NULL, 'mailers', '', '/user/orders', '\x7461736b73', '\x64656c61796564', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84305764da9f184a65307f9c80b9c92ee15f5b94416386225f0f038ad8acac2c62', NULL, '\x6d61696c6572732e73656e64', '\x81a477686174a764656c61796564', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203563306362363035636338616164356331623938643761663230303436386132c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920356330636236303563633861616435633162393864376166323030343638613200000000000092ad6f72646572732e6661696c6564ae81a477686174a764656c6179656492a0a0', '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401459, 1799513966516, 1799513966520, NULL, 793261527934805916, 10, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'ready', NULL, 'printers', '', '/user/orders', '\x7461736b73', '\x7265616479', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84479e757db7b659984c367c3bfc97135d0eb04f0a2f7f14045f4ad20511112249', '\x72756e6e696e67', '\x7072696e746572732e7072696e74', '\x81a477686174a57265616479', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9206166306130656533323835346264376237396632303035613035343237383636c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920616630613065653332383534626437623739663230303561303534323738363600000000000092ad6f72646572732e6661696c6564ac81a477686174a5726561647992a0a0', '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401457, 1799513966516, 1799514086568, NULL, 1924563425022609569, NULL, NULL, -3667602748602946365, 3, 1, 0, 0, 0, 'delayed', NULL, 'printers', '', '/user/orders', '\x7461736b73', '\x707574206f6666', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84347480d60c466fada143e073d9d12796e34058c7077fda9b1d28aca8ff55ab7b', '\x707574206f6666', '\x7072696e746572732e7072696e74', '\x81a477686174a7707574206f6666', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203639386635633364346235636239616133613030303432613535353965646137c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920363938663563336434623563623961613361303030343261353535396564613700000000000092ad6f72646572732e6661696c6564ae81a477686174a7707574206f666692a0a0', '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401460, 1799513966535, 1799513966593, NULL, 7468339066131489470, NULL, NULL, 2570956759856507451, 3, 1, 1, 0, 1, 'parked', NULL, 'printers', '', '/user/orders', '\x7061726b6564', '\x7061726b6564', '\xe5c560d9028942cfe66f79a1f01e6f8fde417d4d25d9b374defada83b53e8b246fce7f349521a12736bae57e0972c4284277f7c757346afe7bfc07ad7e8716e4', NULL, '\x7072696e746572732e7072696e74', '\x81a477686174ab7061726b6564207461736b', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203137363262396431356630643065306162373133653435616137333163633162c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', NULL, '\x', '\x4465636c696e65643a207061726b6564207461736b');
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401454, 1799513966516, 1799513966520, NULL, 1757163530461834448, 5, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'ready', NULL, 'mailers', '', '/user/orders', '\x7461736b73', '\x73747265616d', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84a394235658645fe3d104d0dde0ff4fa26cd5452c89721bb6024ca2792b8a0a2b', NULL, '\x6d61696c6572732e7370656c6c', '\x81a477686174a3616263', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9206630346333353334666464626263666635663361383939363363666339343164c3c3320092ae6f72646572732e7370656c6c6564a180', NULL, '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401453, 1799513966516, 1799513966520, NULL, 1757163530461834448, 4, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'ready', NULL, 'mailers', '', '/user/orders', '\x7461736b73', '\x73696c656e74', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84344fd6a56b007c536e1af4b1cb320f89f3d4bb869bf9464228b55751a6eddcb6', NULL, '\x6d61696c6572732e73656e64', '\x81a477686174a673696c656e74', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203837643465346330313663666466316538663261343764613165363762663731c2c3320092a0a0', NULL, '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401450, 1799513966516, 1799513966520, NULL, 1757163530461834448, 3, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'ready', NULL, 'mailers', '', '/user/orders', '\x7461736b73', '\x6465636c696e6564', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84c889a4fbba18ee444cbfa16a66a6e150a99d6a7cd5c1aeeb36ca697921a861c0', NULL, '\x6d61696c6572732e73656e64', '\x81a477686174a86465636c696e6564', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203538376236376330353136666333346663663934613130333763613861633765c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920353837623637633035313666633334666366393461313033376361386163376500000000000092ad6f72646572732e6661696c6564af81a477686174a86465636c696e656492a0a0', '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401449, 1799513966516, 1799513966520, 4953113966517, 1982674093152980978, 2, NULL, -3667602748602946365, 3, 0, 0, 0, 0, 'ready', NULL, 'mailers', '', '/user/orders', '\x7461736b73', '\x77616974696e67', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84811e52cb83ca5699b6998af7761656898ff675b4642f72b12cb6318abb4671b5', '\x74656e616e74', '\x6d61696c6572732e73656e64', '\x81a477686174a777616974696e67', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203761366130323734346332653930663061333762396532323362336563636163c2c303cf000002de4135300092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920376136613032373434633265393066306133376239653232336233656363616300000000000092ad6f72646572732e6661696c6564ae81a477686174a777616974696e6792a0a0', '\x82a4636f6465f8a56572726f72d94c746865207461736b202277616974696e6722206f6620746865206b696e64206d61696c65727320686173206e6f7420656e6465642077697468696e2033313533363030303030303030206d73', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401462, 1799513966609, 1799513966609, NULL, 3860191928254992568, 6, NULL, -780787492076525413, 1, 0, 0, 0, 0, 'ready', NULL, 'mailers', '', '/user/till', '\x', '\x7265706f7274', '\x52591a7a4b80cf0ff52bd6db2ef95dbd5f5ff042acaab6155fc236e575853530bac024100c2672e059ce844ba2a7768a5997b06910296aadc1db84c0fb679dca', NULL, '\x6d61696c6572732e73656e64', '\x81a477686174a67265706f7274', '\x', '\x96d9206337323464643237333534393137386566336638613633306262363738323333c2c2320092a874696c6c2e616464a981a6616d6f756e740a', NULL, '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401458, 1799513966516, 1799513966520, NULL, 3740482370790920774, NULL, -2779190162652141669, NULL, 3, 1, 0, 0, 0, 'canceled', 'motet.ipc://shop@node-252366286796364#252366286796364', 'printers', '', NULL, NULL, NULL, NULL, NULL, '\x7072696e746572732e7072696e74', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401455, 1799513966516, 1799513966520, NULL, 793261527934805916, NULL, -2779190162652141669, -3667602748602946365, 3, 1, 0, 0, 0, 'running', 'motet.ipc://shop@node-252366286796364#252366286796364', 'printers', '', '/user/orders', '\x7461736b73', '\x72756e6e696e67', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f84ae3b3dd321d471486dc330da20c7704a508bbc619228e2e01211578da1700279', '\x72756e6e696e67', '\x7072696e746572732e7072696e74', '\x81a477686174a772756e6e696e67', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203939646161643535393666316632613239356239623934353136386238323838c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920393964616164353539366631663261323935623962393435313638623832383800000000000092ad6f72646572732e6661696c6564ae81a477686174a772756e6e696e6792a0a0', '\x', NULL);
INSERT INTO motet.tasks (serial, started, due, deadline, group_id, turn, run, hash, count, runs, attempts, crashes, failures, state, node, kind, barred, path, key, name, label, group_name, type, data, trace, terms, on_failure, late, error) VALUES (605737315138401456, 1799513966516, 1799513968230, NULL, 4803424236319857366, NULL, NULL, -3667602748602946365, 3, 4, 4, 0, 4, 'delayed', NULL, 'printers', '', '/user/orders', '\x7461736b73', '\x6661696c696e67', '\x4296db23062b960a5067c08cc06cd9edbac48bac310aeba93780ee4cb3b04f849616b438fbfe4e26714d532a5c84c31d3a05e8dec0b964a1e603af36e92e715b', '\x6661696c696e67', '\x7072696e746572732e7072696e74', '\x81a477686174a76661696c696e67', '\x000af7651916cd43dd8448eb211c80319cb7ad6b7169203331a573686f703d31', '\x96d9203062343239356639333337323563326634633161653463626263373031396430c2c3320092ab6f72646572732e646f6e65ab81a477686174a47461736b', '\x9a05d920306234323935663933333732356332663463316165346362626337303139643000000000000092ad6f72646572732e6661696c6564ae81a477686174a76661696c696e6792a0a0', '\x', '\x52756e74696d654572726f723a206e6f7420796574');


SELECT pg_catalog.setval('motet.changes_number_seq', 10, true);


SELECT pg_catalog.setval('motet.claim_changes', 33, true);


SELECT pg_catalog.setval('motet.inbox_id_seq', 4, true);


SELECT pg_catalog.setval('motet.messages_id_seq', 31, true);


ALTER TABLE ONLY motet.backlogs
    ADD CONSTRAINT backlogs_pkey PRIMARY KEY (id, path);


ALTER TABLE ONLY motet.beats
    ADD CONSTRAINT beats_pkey PRIMARY KEY (cluster, uid, beat);


ALTER TABLE ONLY motet.changes
    ADD CONSTRAINT changes_pkey PRIMARY KEY (made, number);


ALTER TABLE ONLY motet.claims
    ADD CONSTRAINT claims_pkey PRIMARY KEY (path, part);


ALTER TABLE ONLY motet.clients
    ADD CONSTRAINT clients_pkey PRIMARY KEY (cluster, login, key);


ALTER TABLE ONLY motet.clusters
    ADD CONSTRAINT clusters_pkey PRIMARY KEY (name);


ALTER TABLE ONLY motet.commits
    ADD CONSTRAINT commits_pkey PRIMARY KEY (writer, number);


ALTER TABLE ONLY motet.edits
    ADD CONSTRAINT edits_pkey PRIMARY KEY (path, part, owner, number);


ALTER TABLE ONLY motet.fences
    ADD CONSTRAINT fences_pkey PRIMARY KEY (node);


ALTER TABLE ONLY motet.ignored_fields
    ADD CONSTRAINT ignored_fields_pkey PRIMARY KEY (path, name);


ALTER TABLE ONLY motet.inbox
    ADD CONSTRAINT inbox_pkey PRIMARY KEY (entity, background, id);


ALTER TABLE ONLY motet.member_formats
    ADD CONSTRAINT member_formats_pkey PRIMARY KEY (format);


ALTER TABLE ONLY motet.members
    ADD CONSTRAINT members_pkey PRIMARY KEY (cluster, uid);


ALTER TABLE ONLY motet.messages
    ADD CONSTRAINT messages_pkey PRIMARY KEY (path, part, backlog, due, id);


ALTER TABLE ONLY motet.nodes
    ADD CONSTRAINT nodes_pkey PRIMARY KEY (node, expires);


ALTER TABLE ONLY motet.operators
    ADD CONSTRAINT operators_pkey PRIMARY KEY (login, key);


ALTER TABLE ONLY motet.past_writers
    ADD CONSTRAINT past_writers_pkey PRIMARY KEY (writer);


ALTER TABLE ONLY motet.receipts
    ADD CONSTRAINT receipts_pkey PRIMARY KEY (path, key, once);


ALTER TABLE ONLY motet.releases
    ADD CONSTRAINT releases_pkey PRIMARY KEY (path, names);


ALTER TABLE ONLY motet.row_clears
    ADD CONSTRAINT row_clears_pkey PRIMARY KEY (name, key);


ALTER TABLE ONLY motet.row_counters
    ADD CONSTRAINT row_counters_pkey PRIMARY KEY (name, key);


ALTER TABLE ONLY motet.row_marks
    ADD CONSTRAINT row_marks_pkey PRIMARY KEY (path, part);


ALTER TABLE ONLY motet.row_tables
    ADD CONSTRAINT row_tables_path_collection_key UNIQUE (path, collection);


ALTER TABLE ONLY motet.row_tables
    ADD CONSTRAINT row_tables_pkey PRIMARY KEY (name);


ALTER TABLE ONLY motet.rows_archives_index
    ADD CONSTRAINT rows_archives_index_pkey PRIMARY KEY (key, id);


ALTER TABLE ONLY motet.rows_archives_log
    ADD CONSTRAINT rows_archives_log_pkey PRIMARY KEY (key, id);


ALTER TABLE ONLY motet.rows_users_cart
    ADD CONSTRAINT rows_users_cart_pkey PRIMARY KEY (key, id);


ALTER TABLE ONLY motet.rows_users_lines
    ADD CONSTRAINT rows_users_lines_pkey PRIMARY KEY (key, id);


ALTER TABLE ONLY motet.rows_users
    ADD CONSTRAINT rows_users_pkey PRIMARY KEY (key);


ALTER TABLE ONLY motet.schemas
    ADD CONSTRAINT schemas_pkey PRIMARY KEY (class, fingerprint, is_hosted);


ALTER TABLE ONLY motet.states
    ADD CONSTRAINT states_pkey PRIMARY KEY (path, key);


ALTER TABLE ONLY motet.store_formats
    ADD CONSTRAINT store_formats_pkey PRIMARY KEY (format);


ALTER TABLE ONLY motet.store
    ADD CONSTRAINT store_pkey PRIMARY KEY (id);


ALTER TABLE ONLY motet.task_groups
    ADD CONSTRAINT task_groups_pkey PRIMARY KEY (kind, barred, turn);


ALTER TABLE ONLY motet.task_kinds
    ADD CONSTRAINT task_kinds_pkey PRIMARY KEY (kind);


ALTER TABLE ONLY motet.task_notes
    ADD CONSTRAINT task_notes_pkey PRIMARY KEY (kind, xid);


ALTER TABLE ONLY motet.task_queues
    ADD CONSTRAINT task_queues_pkey PRIMARY KEY (kind, version);


ALTER TABLE ONLY motet.tasks
    ADD CONSTRAINT tasks_pkey PRIMARY KEY (serial);


CREATE INDEX changes_of_keys ON motet.changes USING btree (path, motet.short(key), made, number);


CREATE INDEX due_backlogs ON motet.backlogs USING btree (path, part, due) WHERE (due > 0);


CREATE INDEX expiring ON motet.receipts USING btree (expires);


CREATE INDEX failing ON motet.messages USING btree (path, part, backlog, due, id) WHERE ((error IS NOT NULL) AND (due <> motet.parked()));


CREATE INDEX failing_tasks ON motet.tasks USING btree (kind, started, serial) WHERE ((failures > 0) AND (state <> 'parked'::text));


CREATE INDEX key_backlogs ON motet.backlogs USING btree (path, part) WHERE (id = key_backlog);


CREATE INDEX large_backlogs ON motet.backlogs USING btree (path, part, size) WHERE (size > 0);


CREATE INDEX lines ON motet.backlogs USING btree (key_backlog, ((id + 0))) WHERE (id <> key_backlog);


CREATE UNIQUE INDEX named ON motet.messages USING btree (label) WHERE (label IS NOT NULL);


CREATE UNIQUE INDEX named_tasks ON motet.tasks USING btree (label) WHERE (label IS NOT NULL);


CREATE INDEX newest ON motet.messages USING btree (((id + 0)));


CREATE INDEX newest_groups ON motet.task_groups USING btree (id, barred, ((- turn)));


CREATE INDEX parked ON motet.messages USING btree (path, part, backlog, due, id) WHERE (due = motet.parked());


CREATE INDEX parked_tasks ON motet.tasks USING btree (kind, serial) WHERE (state = 'parked'::text);


CREATE INDEX ready_tasks ON motet.tasks USING btree (group_id, barred, turn) WHERE (state = 'ready'::text);


CREATE UNIQUE INDEX rows_users_email_motet_997109cb ON motet.rows_users USING btree (lower((value ->> 'email'::text)));


CREATE INDEX rows_users_profile_plan_profile_age_motet_348db226 ON motet.rows_users USING btree ((((value -> 'profile'::text) ->> 'plan'::text)), ((((value -> 'profile'::text) ->> 'age'::text))::bigint));


CREATE INDEX taken_tasks ON motet.tasks USING btree (node, state) WHERE (node IS NOT NULL);


CREATE INDEX task_alarms ON motet.tasks USING btree (kind, alarm, serial) WHERE (alarm IS NOT NULL);


CREATE TRIGGER changes AFTER DELETE OR UPDATE ON motet.claims FOR EACH STATEMENT EXECUTE FUNCTION motet.note_claim_change();


CREATE TRIGGER deletes AFTER DELETE ON motet.tasks REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION motet.note_tasks('-1');


CREATE TRIGGER ends AFTER UPDATE ON motet.claims FOR EACH ROW WHEN (((old.owner <> 0) AND (NOT old.is_suspended) AND ((new.owner <> old.owner) OR new.is_suspended))) EXECUTE FUNCTION motet.end_claim();


CREATE TRIGGER inserts AFTER INSERT ON motet.tasks REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION motet.note_tasks('1');


CREATE TRIGGER updates_from AFTER UPDATE ON motet.tasks REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION motet.note_tasks('-1');


CREATE TRIGGER updates_to AFTER UPDATE ON motet.tasks REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION motet.note_tasks('1');


REVOKE ALL ON PROCEDURE motet.client_keys(IN own_cluster text, IN timeout_ms text, IN own_key text, IN own_address text, IN life_ms bigint, OUT c_rows motet.key_row[]) FROM PUBLIC;


GRANT SELECT ON TABLE motet.member_formats TO PUBLIC;


GRANT SELECT ON TABLE motet.store_formats TO PUBLIC;
