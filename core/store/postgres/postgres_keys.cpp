#include "core/store/postgres/postgres_keys.h"

#include "core/store/postgres/postgres_schema.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

// The defaults come later than the columns, or all existing rows would get the time of the migration. The owner of an
// edit is that of the suspended claim.
constexpr const char *kPgKeyTables = R"(
ALTER TABLE motet.states ADD saved timestamptz, ALTER saved SET DEFAULT now();
ALTER TABLE motet.row_counters ADD saved timestamptz, ALTER saved SET DEFAULT now();
CREATE TABLE motet.edits (path text COLLATE "C", part int, owner bigint, number int, key bytea, is_erased bool,
    PRIMARY KEY (path, part, owner, number)) WITH (vacuum_truncate = off);

CREATE TYPE motet.edited_key AS (key bytea, is_erased bool);
CREATE TYPE motet.found_message AS (place tid, id bigint);

-- The newest posts come first. Without claims, each sender has guessed the number of partitions.
CREATE FUNCTION motet.places_of_posts(its_path text, its_hash bigint)
RETURNS TABLE (its_part int, its_backlog bigint, its_due bigint) {read settings} AS $$
DECLARE
    own int := motet.part_of(its_hash, motet.count_of(its_path));
BEGIN
    its_part := -1;
    LOOP
        its_part := CASE WHEN own IS NULL THEN (SELECT min(part) FROM motet.messages WHERE path = its_path
            AND part > its_part) WHEN its_part < 0 THEN own END;
        EXIT WHEN its_part IS NULL;
        FOR its_backlog, its_due IN VALUES (0, {post}), (motet.backlog_of(its_hash), {post}), (0, {parked}) LOOP
            RETURN NEXT;
        END LOOP;
    END LOOP;
END $$;
)";

// A search returns the messages that it has found, and a row without an id if it has reached its limit.
constexpr const char *kPgKeyViews = R"(
CREATE FUNCTION motet.find_waiting(its_path text, its_key bytea, its_hash bigint, most_read bigint)
RETURNS SETOF motet.found_message {read settings} AS $$
BEGIN
    RETURN QUERY SELECT m.place, CASE WHEN m.number < most_read THEN m.id END
        FROM motet.places_of_posts(its_path, its_hash) p, LATERAL (
            SELECT ctid AS place, id, key = its_key AND label IS NULL AS is_own, row_number() OVER (ORDER BY id) AS number
            FROM motet.messages WHERE (path, part, backlog, due) = (its_path, p.its_part, p.its_backlog, p.its_due)
            ORDER BY id LIMIT most_read) m
        WHERE m.is_own OR m.number = most_read;
END $$;

-- It steps from backlog to backlog in the index, so that reminders cost nothing. Those of one partition have the
-- backlog 0.
CREATE FUNCTION motet.find_sent(mark bytea, most_read bigint) RETURNS SETOF motet.found_message {read settings} AS $$
DECLARE
    at_path text := '';
    at_part int := 0;
    at_backlog bigint := 0;
    m record;
BEGIN
    WHILE most_read > 0 LOOP
        SELECT path, part, backlog INTO at_path, at_part, at_backlog FROM motet.messages
            WHERE (path, part, backlog) > (at_path, at_part, at_backlog) ORDER BY path, part, backlog LIMIT 1;
        IF NOT FOUND THEN
            RETURN;
        END IF;
        FOR m IN SELECT d.* FROM unnest(ARRAY[{post}, {parked}]) wanted, LATERAL (
                SELECT ctid AS place, id, substr(origin, {before mark} + 1, length(mark)) = mark AS is_own
                FROM motet.messages WHERE (path, part, backlog, due) = (at_path, at_part, at_backlog, wanted)
                ORDER BY id LIMIT most_read) d LIMIT most_read LOOP
            most_read := most_read - 1;
            IF m.is_own THEN
                RETURN NEXT (m.place, m.id)::motet.found_message;
            END IF;
        END LOOP;
        most_read := most_read - 1;
    END LOOP;
    RETURN NEXT (NULL, NULL)::motet.found_message;
END $$;

-- Each row has the number of its list as `part`, and the size of its data as `size`.
CREATE FUNCTION motet.messages_of_key(its_path text, its_key bytea, its_hash bigint, mark bytea, most bigint,
    most_bytes bigint, most_read bigint) RETURNS SETOF motet.messages {read settings} AS $$
DECLARE
    lowest bytea := substr(motet.label_of(its_path, its_key, ''), 1, 32);
    f record;
    m motet.messages;
BEGIN
    FOR f IN (SELECT 0 AS list, place FROM (SELECT ctid AS place, due, id FROM motet.messages
                WHERE label BETWEEN lowest AND lowest || decode(repeat('ff', 32), 'hex') LIMIT most_read) named
                ORDER BY due, id LIMIT most)
            UNION ALL (SELECT 1, CASE WHEN id IS NOT NULL THEN place END
                FROM motet.find_waiting(its_path, its_key, its_hash, most_read) ORDER BY id LIMIT most)
            UNION ALL (SELECT 2, place FROM motet.find_sent(mark, most_read) ORDER BY id LIMIT most) LOOP
        SELECT * INTO m FROM motet.messages WHERE ctid = f.place;
        m.part := f.list;
        m.size := length(m.data);
        m.data := CASE WHEN m.size <= most_bytes THEN m.data END;
        RETURN NEXT m;
    END LOOP;
END $$;

-- For each collection it returns a row without an id, and then its rows.
CREATE FUNCTION motet.rows_of_key(its_path text, its_key bytea, most bigint, most_bytes bigint)
RETURNS TABLE (what text, its_collection text, its_saved bigint, its_id text, its_value text)
{read settings} SET enable_sort = off SET lock_timeout = '10s' AS $$
DECLARE
    t motet.row_tables;
BEGIN
    FOR t IN SELECT * FROM motet.row_tables WHERE path = its_path AND kind <> 'state' AND motet.has_table(name)
            ORDER BY collection LOOP
        what := '';
        its_collection := t.collection;
        its_saved := (SELECT extract(epoch FROM saved) * 1000 FROM motet.row_counters
            WHERE (name, key) = (t.name, motet.text_of(its_key)));
        RETURN NEXT;
        what := t.kind;
        FOR its_id, its_value IN EXECUTE format('SELECT t.id::text, CASE WHEN octet_length(value::text) <= $2 '
                'THEN value::text END FROM motet.%I t WHERE key = $1 ORDER BY t.id DESC LIMIT $3', t.name)
                USING motet.text_of(its_key), most_bytes, most LOOP
            RETURN NEXT;
        END LOOP;
    END LOOP;
END $$;
)";

constexpr const char *kPgKeyEdits = R"(
CREATE FUNCTION motet.suspend(its_path text, its_key bytea, its_hash bigint, erases bool) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    c motet.claims;
BEGIN
    UPDATE motet.claims SET owner = owner & ~1::bigint
        WHERE (path, part) = (its_path, motet.part_of(its_hash, motet.count_of(its_path))) RETURNING * INTO c;
    INSERT INTO motet.edits SELECT c.path, c.part, c.owner, count(*), its_key, erases FROM motet.edits
        WHERE (path, part, owner) = (c.path, c.part, c.owner) HAVING c.owner <> 0;
END $$;

CREATE PROCEDURE motet.resume(its_path text, its_part bigint, its_owner bigint, known bigint, its_writer bigint,
    its_number bigint, OUT is_lost bool, OUT edited motet.edited_key[]) LANGUAGE plpgsql AS $$
DECLARE
    paused bigint := its_owner & ~1::bigint;
{begin}
    {lock shared}
    PERFORM FROM motet.claims WHERE (path, part, owner) = (its_path, its_part, paused) FOR NO KEY UPDATE;
    is_lost := NOT FOUND;
    edited := ARRAY(SELECT (key, is_erased)::motet.edited_key FROM motet.edits
        WHERE (path, part, owner) = (its_path, its_part, paused) ORDER BY number);
    is_lost := is_lost OR cardinality(edited) < greatest(known, 1) OR {lacks commit};
    IF NOT is_lost AND cardinality(edited) = known THEN
        UPDATE motet.commits SET number = its_number + 1, made = now() WHERE (writer, number) = (its_writer, its_number);
        IF NOT FOUND AND its_writer <> 0 THEN
            RAISE 'the last commit of this writer has another number';
        END IF;
        DELETE FROM motet.edits WHERE (path, part) = (its_path, its_part);
        UPDATE motet.claims SET owner = its_owner WHERE (path, part) = (its_path, its_part);
        edited := NULL;
    END IF;
    COMMIT;
END $$;

CREATE PROCEDURE motet.put(its_path text, its_key bytea, its_hash bigint, row_key bytea, new_type bytea,
    new_version bigint, new_data bytea, new_json bytea, republishes bigint, OUT had_state bool, OUT old_type bytea,
    OUT old_version int, OUT old_data bytea) LANGUAGE plpgsql AS $$
DECLARE
{begin}
    {lock alone}
    SELECT type, version, data INTO old_type, old_version, old_data FROM motet.states
        WHERE (path, key) = (its_path, motet.short(its_key));
    had_state := FOUND;
    IF had_state THEN
        UPDATE motet.states SET type = new_type, version = coalesce(new_version, version), data = new_data, saved = now()
            WHERE (path, key) = (its_path, motet.short(its_key));
        PERFORM motet.suspend(its_path, its_key, its_hash, false);
        PERFORM motet.write_rows(ARRAY(SELECT ('put', name, kind, '', '', 0, '', ARRAY[row_key], '{}', ARRAY[new_json],
                '{}')::motet.row_write
            FROM motet.row_tables WHERE path = its_path AND kind = 'state' AND motet.has_table(name)), '{}');
        DELETE FROM motet.row_marks WHERE republishes <> 0
            AND (path, part) = (its_path, motet.part_of(its_hash, motet.count_of(its_path)));
    END IF;
    COMMIT;
END $$;

-- The actor can go on between two rounds. It must not get a post without the earlier ones, so the newest go first.
CREATE FUNCTION motet.erase_posts(its_path text, its_key bytea, its_hash bigint, most bigint) RETURNS bigint
LANGUAGE plpgsql AS $$
DECLARE
    p record;
    places tid[];
    bytes bigint;
    gone bigint := 0;
BEGIN
    FOR p IN SELECT * FROM motet.places_of_posts(its_path, its_hash) LOOP
        SELECT array_agg(place), sum(size) INTO places, bytes FROM (SELECT ctid AS place, size FROM motet.messages
            WHERE (path, part, backlog, due) = (its_path, p.its_part, p.its_backlog, p.its_due) AND key = its_key
                AND label IS NULL AND starts IS DISTINCT FROM {discarded} ORDER BY id DESC LIMIT most - gone) newest;
        CONTINUE WHEN places IS NULL;
        gone := gone + cardinality(places);
        PERFORM motet.resize(its_path, p.its_backlog, -cardinality(places), -bytes);
        UPDATE motet.messages SET due = {parked}, backlog = 0, starts = {discarded}, resumes = NULL
            WHERE ctid = ANY (places) AND length(origin) > 0 AND (due <> {parked} OR resumes IS NOT NULL);
        DELETE FROM motet.messages WHERE ctid = ANY (places) AND starts IS DISTINCT FROM {discarded};
    END LOOP;
    RETURN gone;
END $$;

-- A receipt without a type belongs to a post that can still be handled, until the last round. most: NULL for all.
CREATE FUNCTION motet.erase_replies(its_path text, lowest bytea, highest bytea, with_pending bool, most bigint,
    new_type bytea, new_data bytea, OUT changed bigint, OUT reached bytea) LANGUAGE plpgsql AS $$
BEGIN
    WITH own AS (UPDATE motet.once SET type = new_type, data = new_data WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM motet.once WHERE path = its_path AND value >= lowest AND value < highest
                AND (with_pending OR type <> '') AND data IS DISTINCT FROM new_data ORDER BY value LIMIT most))
        RETURNING value)
    SELECT count(*), (SELECT value FROM own ORDER BY value DESC LIMIT 1) INTO changed, reached FROM own;
END $$;

-- It reads all messages to find the sent ones, so it does that before the lock, for which all commits wait.
CREATE FUNCTION motet.all_sent(mark bytea) RETURNS motet.handled[] LANGUAGE plpgsql STABLE SET enable_seqscan = on AS $$
BEGIN
    RETURN ARRAY(SELECT (path, part, motet.backlog_of(hash), due, id)::motet.handled FROM motet.messages
        WHERE mark <> '' AND substr(origin, {before mark} + 1, length(mark)) = mark);
END $$;

CREATE FUNCTION motet.packed(path text) RETURNS bytea LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN size < 32 THEN set_byte('0', 0, 160 + size)
        WHEN size < 256 THEN set_byte(decode('d900', 'hex'), 1, size)
        ELSE decode('da', 'hex') || substr(int4send(size), 3) END || bytes
    FROM convert_to(path, 'UTF8') bytes, length(bytes) size $$;

-- It follows the move of the states. A message that is not parked can be in the memory of its owner.
CREATE FUNCTION motet.move_senders(source text, target text) RETURNS void LANGUAGE plpgsql SET enable_seqscan = on AS $$
DECLARE
    mark bytea := motet.packed(source);
    m record;
    head int;  -- the bytes before the key
    bytes int;
BEGIN
    FOR m IN SELECT ctid, path, part, due, origin FROM motet.messages WHERE position(mark IN origin) > {before mark} + 1 LOOP
        bytes := get_byte(m.origin, {before mark});
        head := {before mark} + CASE bytes WHEN 217 THEN 2 WHEN 218 THEN 3 ELSE 1 END;
        bytes := CASE bytes WHEN 217 THEN get_byte(m.origin, head - 1)
            WHEN 218 THEN get_byte(m.origin, head - 2) * 256 + get_byte(m.origin, head - 1) ELSE bytes & 31 END;
        CONTINUE WHEN substr(m.origin, head + bytes + 1, length(mark)) <> mark OR EXISTS (SELECT FROM motet.states
            WHERE (path, key) = (source, motet.short(substr(m.origin, head + 1, bytes))));
        UPDATE motet.messages SET origin = overlay(origin PLACING motet.packed(target) FROM head + bytes + 1 FOR length(mark))
            WHERE ctid = m.ctid;
        UPDATE motet.claims SET owner = 0 WHERE (path, part) = (m.path, m.part) AND m.due <> {parked};
    END LOOP;
END $$;

-- A canceled task keeps its row until its node has learned of that, which a lost node never does.
CREATE PROCEDURE motet.erase(its_path text, its_key bytea, its_hash bigint, row_key bytea, mark bytea, anonymous bytea,
    lowest bytea, highest bytea, is_exact bigint, new_type bytea, new_data bytea, most bigint, INOUT place bytea,
    OUT changed bigint, OUT has_more bool) LANGUAGE plpgsql AS $$
DECLARE
    sent motet.handled[];
    h motet.handled;
    replies record;
    serials bigint[];
{begin}
    sent := motet.all_sent(mark);
    {lock alone}
    FOREACH h IN ARRAY sent LOOP
        UPDATE motet.messages SET origin = anonymous
            WHERE (path, part, due, id) = (h.path, h.part, h.due, h.id) AND backlog IN (0, h.backlog);
    END LOOP;
    changed := motet.erase_posts(its_path, its_key, its_hash, most);
    replies := motet.erase_replies(its_path, greatest(lowest, place), highest, false,
        CASE WHEN changed < most THEN most ELSE 0 END, new_type, new_data);
    place := coalesce(replies.reached, place);
    has_more := greatest(changed, replies.changed) >= most;
    IF changed > 0 OR NOT has_more THEN
        PERFORM motet.suspend(its_path, its_key, its_hash, true);
    END IF;
    changed := changed + replies.changed;
    IF NOT has_more THEN
        replies := motet.erase_replies(its_path, lowest, highest, is_exact <> 0, NULL, new_type, new_data);
        changed := changed + replies.changed;
        DELETE FROM motet.states WHERE (path, key) = (its_path, motet.short(its_key));
        PERFORM motet.cancel_all(its_path, its_key);
        serials := ARRAY(SELECT motet.tasks_named(its_path, its_key, ''));
        PERFORM motet.cancel_tasks(serials);
        UPDATE motet.tasks SET key = '', name = '', terms = '', error = '' WHERE serial = ANY (serials);
        PERFORM motet.write_rows(ARRAY[('clear', '', '', its_path, row_key, 9223372036854775807, '{}', '{}', '{}', '{}',
            '{}')::motet.row_write], '{}');
    END IF;
    COMMIT;
END $$;

CREATE FUNCTION motet.clears_of(its_path text, row_key bytea) RETURNS motet.row_write[] LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN ARRAY(SELECT ('clear', name, '', its_path, row_key, through,
            convert_to(jsonb_build_object(name, spared)::text, 'UTF8'), '{}', '{}', '{}', '{}')::motet.row_write
        FROM motet.row_clears JOIN motet.row_tables USING (name) WHERE path = its_path AND key = motet.text_of(row_key));
END $$;

-- Returns the number of an Unfinished.
CREATE PROCEDURE motet.finish_edit(its_path text, its_hash bigint, row_key bytea, OUT unfinished int)
LANGUAGE plpgsql AS $$
DECLARE
    its_part int;
{begin}
    IF cardinality(motet.clears_of(its_path, row_key)) > 0 THEN
        {lock alone}
        PERFORM motet.write_rows(motet.clears_of(its_path, row_key), '{}');
    END IF;
    {lock shared}
    its_part := motet.part_of(its_hash, motet.count_of(its_path));
    UPDATE motet.claims c SET owner = 0 WHERE (path, part) = (its_path, its_part) AND owner <> 0 AND owner & 1 = 0
        AND NOT EXISTS (SELECT FROM motet.nodes WHERE node = c.node AND expires > now());
    DELETE FROM motet.edits e
        WHERE (SELECT owner = e.owner FROM motet.claims WHERE (path, part) = (e.path, e.part)) IS NOT TRUE;
    unfinished := CASE WHEN cardinality(motet.clears_of(its_path, row_key)) > 0 THEN 1
        WHEN EXISTS (SELECT FROM motet.edits WHERE (path, part) = (its_path, its_part)) THEN 2 ELSE 0 END;
    COMMIT;
END $$;
)";

constexpr const char *kPgDiscardTasks = R"(WITH own AS (DELETE FROM motet.tasks
                WHERE resumes IS NOT NULL AND its_id IS NULL AND its_path IN ('', path)
                AND (its_key IS NULL OR key = its_key) RETURNING 1)
            SELECT changed + count(*) INTO changed FROM own;
        )";

constexpr const char *kPgTasksOfKey = R"(
    SELECT name, kind, started, due, type, terms, attempts, error, node FROM motet.tasks
    WHERE serial = ANY (ARRAY(SELECT motet.tasks_named($1, $2, '') LIMIT $3)) ORDER BY started, serial LIMIT $4)";

std::string pg_hash_of_key(const ActorId &actor) { return pg_bigint(static_cast<int64_t>(stable_hash(actor.key))); }

}  // namespace

std::string pg_keys_migration(std::string_view earlier) {
    constexpr std::string_view kSaved = "saved = excluded.saved, ";
    std::string sql =
        std::string(kPgKeyTables) + kPgKeyViews + kPgKeyEdits +
        pg_amend(earlier, "write_rows", {{"last = excluded.last", kSaved}}) +
        pg_amend(earlier, "move_path",
                 {{"DELETE FROM motet.messages m", "PERFORM motet.move_senders(source, target);\n        "}}) +
        pg_amend(earlier, "retry_or_discard", {{"UPDATE motet.messages SET due = {parked}", kPgDiscardTasks}});
    for (const char *name : {"commit", "commit_rows", "commit_tasks_and_rows"}) {
        sql += pg_amend(earlier, name, {{"type = excluded.type", kSaved}});
    }
    return sql;
}

Message pg_message(const PgRow &row, std::string path) {
    return {.actor = {std::move(path), row.bytes(4)},
            .count = row.small(5),
            .id = row.number(3),
            .due = row.number(2),
            .name = row.bytes(6),
            .schedule = row.bytes(7),
            .attempts = row.small(8),
            .error = row.bytes(9),
            .type = row.bytes(10),
            .data = row.bytes(11),
            .trace = row.bytes(12),
            .origin = row.bytes(21),
            .nonce = row.number(14),
            .stored = row.number(15),
            .starts = row.small(18),
            .is_alone = row.number(19) != 0};
}

Status PostgresKeys::run(const char *sql, std::initializer_list<std::string_view> parameters,
                         const PostgresConnection::OnRow &on_row) {
    Status status = has_format_ ? Status()
                                : connection_.run("SELECT to_regclass('motet.edits') IS NOT NULL", {},
                                                  [this](const PgRow &row) { has_format_ = row.number(0) != 0; });
    return !status.ok()  ? std::move(status)
           : has_format_ ? connection_.run(sql, parameters, on_row)
                         : store_lacks_keys();
}

Status PostgresKeys::view_key(const KeyQuery &query, KeyView &view) {
    const auto &[path, key] = query.actor;
    const std::string most = pg_bigint(query.most + 1), bytes = pg_bigint(query.most_bytes);
    const std::string most_read = pg_bigint(query.most_read);
    const auto on_state = [&](const PgRow &row) {
        view.state = std::make_shared<const State>(State{row.bytes(0), row.small(1), row.bytes(2)});
        view.saved = row.number(3);
    };
    const auto on_row = [&](const PgRow &row) {
        if (row.view(0).empty()) {
            view.collections.push_back({row.bytes(1)});
            view.saved = std::max(view.saved, row.number(2));
        } else if (!view.collections.empty()) {
            const Table::Kind kind = row.view(0) == "map" ? Table::Kind::map : Table::Kind::list;
            view.collections.back().rows.push_back({raw_id(row.bytes(3), kind), row.bytes(4)});
        }
    };
    const auto on_task = [&](const PgRow &row) {
        Task task{query.actor.path, query.actor.key, 1, row.bytes(0), row.bytes(1), 0, row.number(2), row.number(3)};
        task.type = row.bytes(4);
        task.terms = row.bytes(5);
        task.attempts = row.small(6);
        task.error = row.bytes(7);
        view.tasks.push_back({std::move(task), row.bytes(8)});
    };
    const auto on_message = [&](const PgRow &row) {
        KeyView::Messages &list = row.number(1) == 0 ? view.named : row.number(1) == 1 ? view.waiting : view.sent;
        if (row.view(0).empty()) {
            list.is_partial = true;
        } else {
            list.found.push_back({pg_message(row, row.bytes(0)), row.number(17)});
        }
    };
    Status status = run("SELECT type, version, data, (extract(epoch FROM saved) * 1000)::bigint FROM motet.states "
                        "WHERE path = $1 AND key = motet.short($2)",
                        {path, key}, on_state);
    if (status.ok()) {
        status = run("SELECT * FROM motet.rows_of_key($1, $2, $3, $4)", {path, sql_key(key), most, bytes}, on_row);
    }
    if (status.ok()) {
        status = run(kPgTasksOfKey, {path, key, most_read, most}, on_task);
    }
    return !status.ok() ? std::move(status)
                        : run("SELECT * FROM motet.messages_of_key($1, $2, $3, $4, $5, $6, $7)",
                              {path, key, pg_hash_of_key(query.actor), query.mark, most, bytes, most_read}, on_message);
}

Status PostgresKeys::put(const Put &put, std::shared_ptr<const State> &former) {
    const std::string version = pg_bigint(put.version.value_or(0));
    const auto on_row = [&](const PgRow &row) {
        if (row.number(0) != 0) {
            former = std::make_shared<const State>(State{row.bytes(1), row.small(2), row.bytes(3)});
        }
    };
    return run("CALL motet.put($1, $2, $3, $4, $5, $6, $7, $8, $9, NULL, NULL, NULL, NULL)",
               {put.actor.path, put.actor.key, pg_hash_of_key(put.actor), sql_key(put.actor.key), put.type,
                put.version ? std::string_view(version) : std::string_view(), put.data, put.json,
                pg_bigint(put.republishes)},
               on_row);
}

// The table keeps only the beginning of a long id. So the longest keys can share a prefix with others, whose replies
// are then erased too. Their posts that are not handled yet must stay as they are.
Status PostgresKeys::erase(const Erasure &erasure, Erased &erased) {
    const ActorId &actor = erasure.actor;
    const std::string first = erasure.ids.substr(0, kPlainKeySize);
    const auto on_row = [&](const PgRow &row) { erased = {row.number(1), row.number(2) != 0, row.bytes(0)}; };
    return run("CALL motet.erase($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, NULL, NULL)",
               {actor.path, actor.key, pg_hash_of_key(actor), sql_key(actor.key), erasure.mark, erasure.anonymous,
                first, end_of_prefix(first), pg_bigint(first == erasure.ids), erasure.reply.type, erasure.reply.data,
                pg_bigint(erasure.most), erasure.after},
               on_row);
}

Status PostgresKeys::finish_edit(const ActorId &actor, Unfinished &unfinished) {
    return run("CALL motet.finish_edit($1, $2, $3, NULL)", {actor.path, pg_hash_of_key(actor), sql_key(actor.key)},
               [&](const PgRow &row) { unfinished = static_cast<Unfinished>(row.number(0)); });
}

Status PostgresKeys::resume(const Resume &resume, Resumed &resumed) {
    const auto on_row = [&](const PgRow &result) {
        resumed.is_lost = result.number(0) != 0;
        for (const PgRow &row : pg_rows_of(resumed.is_lost ? "" : result.view(1))) {
            resumed.edits.push_back({row.bytes(0), row.number(1) != 0});
        }
    };
    return connection_.run("CALL motet.resume($1, $2, $3, $4, $5, $6, NULL, NULL)",
                           {resume.claim.path, pg_bigint(resume.claim.partition), pg_bigint(resume.claim.owner),
                            pg_bigint(resume.known), pg_bigint(resume.last.writer), pg_bigint(resume.last.number)},
                           on_row);
}

}  // namespace motet::store
