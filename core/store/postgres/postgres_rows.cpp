#include "core/store/postgres/postgres_rows.h"

#include <utility>

#include "core/base/text.h"
#include "core/store/postgres/postgres_schema.h"
#include "core/store/row_rules.h"

namespace motet::store {

namespace {

// Keys, ids and JSON arrive as bytea in UTF-8. So one that the encoding of the database lacks fails only where it is
// written. A list has the digits of its numbers as ids.
constexpr const char *kPgRowTables = R"(
CREATE TABLE motet.row_tables (name text COLLATE "C" PRIMARY KEY, path text COLLATE "C", collection text, kind text,
    UNIQUE (path, collection));
CREATE TABLE motet.row_counters (name text COLLATE "C", key text COLLATE "C", last bigint, trimmed bigint,
    PRIMARY KEY (name, key)) WITH (fillfactor = 50);
CREATE TABLE motet.row_clears (name text COLLATE "C", key text COLLATE "C", through bigint, spared text[],
    PRIMARY KEY (name, key)) WITH (vacuum_truncate = off);
CREATE TABLE motet.row_marks (path text COLLATE "C", part int, form bytea, PRIMARY KEY (path, part));

CREATE TYPE motet.row_table AS (name text, path text, collection text, kind text);
CREATE TYPE motet.row_write AS (action text, name text, kind text, path text, key bytea, through bigint, spared bytea,
    keys bytea[], ids bytea[], jsons bytea[], all_data bytea[]);
CREATE TYPE motet.row_counter AS (name text, key bytea, last bigint, trimmed bigint);
CREATE TYPE motet.row_mark AS (path text, part int, form bytea);
CREATE TYPE motet.row_range AS (name text, kind text, key bytea, bounds int, first bytea, last bytea, is_reversed int,
    most int, most_bytes bigint);

CREATE FUNCTION motet.text_of(bytes bytea) RETURNS text LANGUAGE sql STABLE AS $$SELECT convert_from(bytes, 'UTF8')$$;

CREATE FUNCTION motet.type_of_id(kind text) RETURNS text LANGUAGE sql IMMUTABLE AS
    $$SELECT CASE kind WHEN 'list' THEN 'bigint' ELSE 'text' END$$;

-- It takes no lock.
CREATE FUNCTION motet.has_table(name text) RETURNS bool LANGUAGE sql STABLE AS
    $$SELECT to_regclass('motet.' || quote_ident(name)) IS NOT NULL$$;

-- These three do the same as their namesakes in row_rules.h.
CREATE FUNCTION motet.sql_key(raw bytea) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    BEGIN
        IF substr(raw, 1, 3) <> decode('efbfbd', 'hex') THEN
            RETURN motet.text_of(raw);
        END IF;
    EXCEPTION WHEN character_not_in_repertoire THEN
    END;
    RETURN motet.text_of(decode('efbfbd', 'hex')) || encode(raw, 'hex');
END $$;

CREATE FUNCTION motet.raw_key(key text) RETURNS bytea LANGUAGE sql STABLE AS $$
    SELECT CASE substr(convert_to(key, 'UTF8'), 1, 3) WHEN decode('efbfbd', 'hex')
        THEN decode(encode(substr(convert_to(key, 'UTF8'), 4), 'escape'), 'hex') ELSE convert_to(key, 'UTF8') END $$;

CREATE FUNCTION motet.table_name(path text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT 'rows_' || lower(regexp_replace(regexp_replace(path COLLATE "C", '^/(user/)?', ''),
        '[^A-Za-z0-9]|(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z](?:[a-rt-z]|s[a-z]))', '_', 'g')) $$;

-- Returns the SQLSTATE for an error of a public table. It is MT004 for a lock, NULL if trying again can help,
-- MT003 if the table is to blame, and otherwise MT002, since a trigger can raise any code.
CREATE FUNCTION motet.blame(code text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN code = '55P03' THEN 'MT004' WHEN code ~ '^(08|25|40|53|57|58|72|XX)' THEN NULL
        WHEN code ~ '^(0A|3F|42|55)' THEN 'MT003' ELSE 'MT002' END $$;

CREATE FUNCTION motet.forget_table(its_name text) RETURNS void LANGUAGE sql AS $$
    DELETE FROM motet.row_tables WHERE name = its_name;
    DELETE FROM motet.row_counters WHERE name = its_name;
    DELETE FROM motet.row_clears WHERE name = its_name $$;

CREATE FUNCTION motet.create_table(t motet.row_table) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    other motet.row_tables;
BEGIN
    IF length(t.name) > 63 THEN
        RAISE '%: the name of a table has at most 63 characters', t.name USING ERRCODE = 'MT003';
    END IF;
    FOR attempt IN 1..2 LOOP
        IF EXISTS (SELECT FROM motet.row_tables WHERE (name, path, collection, kind) = (t.name, t.path, t.collection, t.kind))
            AND motet.has_table(t.name) THEN
            RETURN;
        END IF;
        LOCK motet.row_tables IN EXCLUSIVE MODE;  -- another node can have been faster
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
        EXECUTE format('INSERT INTO motet.row_counters SELECT $1, key, max(id), 0 FROM motet.%I GROUP BY key', t.name)
            USING t.name;
    END IF;
    INSERT INTO motet.row_tables VALUES (t.name, t.path, t.collection, t.kind) ON CONFLICT (name) DO NOTHING;
    DELETE FROM motet.row_marks WHERE t.kind = 'state' AND path = t.path;
    EXECUTE format('CREATE TABLE IF NOT EXISTS motet.%I (key text COLLATE "C", %s) '
        'WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = %s)', t.name, CASE t.kind
            WHEN 'state' THEN 'value jsonb, PRIMARY KEY (key)'
            WHEN 'list' THEN 'id bigint, value jsonb, data bytea, PRIMARY KEY (key, id)'
            ELSE 'id text COLLATE "C", value jsonb, data bytea, PRIMARY KEY (key, id)' END,
        CASE t.kind WHEN 'list' THEN 100 ELSE 70 END);
END $$;

CREATE PROCEDURE motet.create_tables(wanted motet.row_table[]) LANGUAGE plpgsql AS $$
DECLARE
    t motet.row_table;
{begin}
    {lock shared}
    FOREACH t IN ARRAY wanted LOOP
        PERFORM motet.create_table(t);
    END LOOP;
    COMMIT;
END $$;
)";

// EXECUTE plans a statement each time. But the statistics can still be those of an empty table, and users add indexes.
// So no statement joins a public table, and one that needs an order may not sort, which leaves only the primary key.
// None has id = ANY (...), for which the planner can read all rows of the key.
constexpr const char *kPgRowWrites = R"(
-- Returns how many rows it has deleted. most: NULL for all. The deleted rows stay in the index until a vacuum, so a
-- list that is trimmed again and again begins where it has ended the last time.
CREATE FUNCTION motet.clear_table(t motet.row_tables, its_key text, its_through bigint, its_spared text[], most bigint)
RETURNS bigint LANGUAGE plpgsql SET enable_sort = off AS $$
DECLARE
    gone bigint := 0;
    lowest bigint := 0;
BEGIN
    DELETE FROM motet.row_clears WHERE (name, key) = (t.name, its_key);
    IF NOT FOUND AND t.kind = 'list' THEN
        lowest := coalesce((SELECT trimmed FROM motet.row_counters WHERE (name, key) = (t.name, its_key)), 0);
    END IF;
    IF motet.has_table(t.name) THEN
        EXECUTE format('DELETE FROM motet.%1$I WHERE key = $1' || CASE t.kind WHEN 'state' THEN '' ELSE
                ' AND %2$s AND id <= (SELECT max(id) FROM '
                '(SELECT id FROM motet.%1$I WHERE key = $1 AND %2$s %3$s ORDER BY id LIMIT $5) chunk)' END,
                t.name, CASE t.kind WHEN 'list' THEN 'id > $2 AND ' ELSE '' END || 'id::text <> ALL ($4)',
                CASE t.kind WHEN 'list' THEN 'AND id <= $3' END)
            USING its_key, lowest, its_through, its_spared, most;
        GET DIAGNOSTICS gone = ROW_COUNT;
    END IF;
    IF gone = most THEN
        INSERT INTO motet.row_clears VALUES (t.name, its_key, its_through, its_spared);
    END IF;
    RETURN gone;
END $$;

CREATE FUNCTION motet.change_rows(w motet.row_write) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    keys bytea[] := w.keys;  -- a field finds an element only by passing over those before it
    ids bytea[] := w.ids;
BEGIN
    IF w.action <> 'put' THEN
        FOR place IN 1..cardinality(w.keys) LOOP
            EXECUTE format(CASE w.action WHEN 'erase' THEN 'DELETE FROM motet.%I' ELSE 'UPDATE motet.%I SET value = NULL' END
                    || ' WHERE key = $1' || CASE w.kind WHEN 'state' THEN '' ELSE ' AND id = $2::%s' END,
                    w.name, motet.type_of_id(w.kind))
                USING motet.text_of(keys[place]), motet.text_of(ids[place]);
        END LOOP;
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
END $$;

-- A deferred constraint would fail in COMMIT, where its error cannot be told from others.
CREATE FUNCTION motet.write_rows(writes motet.row_write[], counters motet.row_counter[]) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    w motet.row_write;
    c motet.row_counter;
    t motet.row_tables;
    its_name text;
BEGIN
    FOREACH w IN ARRAY writes LOOP
        IF w.action <> 'clear' THEN
            its_name := w.name;
            PERFORM motet.change_rows(w);
            CONTINUE;
        END IF;
        FOR t IN SELECT * FROM motet.row_tables WHERE path = w.path AND w.name IN ('', name) LOOP
            its_name := t.name;
            IF w.name = '' THEN
                DELETE FROM motet.row_counters WHERE (name, key) = (t.name, motet.text_of(w.key));
            END IF;
            PERFORM motet.clear_table(t, motet.text_of(w.key), w.through,
                ARRAY(SELECT jsonb_array_elements_text(motet.text_of(w.spared)::jsonb -> t.name)), {most cleared});
        END LOOP;
    END LOOP;
    FOREACH c IN ARRAY counters LOOP
        its_name := c.name;
        IF c.last = 0 THEN
            DELETE FROM motet.row_counters WHERE (name, key) = (c.name, motet.text_of(c.key));
        ELSE
            INSERT INTO motet.row_counters VALUES (c.name, motet.text_of(c.key), c.last, c.trimmed)
                ON CONFLICT (name, key) DO UPDATE SET last = excluded.last, trimmed = excluded.trimmed;
        END IF;
    END LOOP;
    its_name := NULL;
    SET CONSTRAINTS ALL IMMEDIATE;
EXCEPTION WHEN OTHERS OR assert_failure THEN
    IF motet.blame(SQLSTATE) IS NULL THEN
        RAISE;
    ELSIF its_name IS NULL THEN
        GET STACKED DIAGNOSTICS its_name = TABLE_NAME;
    END IF;
    RAISE '%', concat_ws(': ', nullif(its_name, ''), SQLERRM) USING ERRCODE = motet.blame(SQLSTATE);
END $$;

CREATE FUNCTION motet.mark(marks motet.row_mark[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    m motet.row_mark;
BEGIN
    FOREACH m IN ARRAY marks LOOP
        IF m.form = '' THEN
            DELETE FROM motet.row_marks WHERE (path, part) = (m.path, m.part);
        ELSE
            INSERT INTO motet.row_marks VALUES (m.path, m.part, m.form)
                ON CONFLICT (path, part) DO UPDATE SET form = excluded.form;
        END IF;
    END LOOP;
END $$;
)";

// Users can lock a public table for hours, and all other commits of the node wait behind this one. So it gives up soon.
constexpr const char *kPgRowsInCommit = R"(IF cardinality(writes) + cardinality(counters) > 0 THEN
        SET LOCAL lock_timeout = '50ms';
        PERFORM motet.write_rows(writes, counters);
        SET LOCAL lock_timeout = '10s';
    END IF;
    IF cardinality(marks) > 0 THEN
        PERFORM motet.mark(marks);
    END IF;
    )";

constexpr const char *kPgRowReads = R"(
-- For each of the first ranges, it returns its counter, then its rows, and perhaps an error. Only a row has an id.
-- bounds: 1 for a first id, plus 2 for a last one.
CREATE FUNCTION motet.scan(held motet.claims[], its_writer bigint, its_number bigint, ranges motet.row_range[],
    bytes bigint) RETURNS TABLE (what text, its_last bigint, its_trimmed bigint, its_id text, its_data bytea)
{read settings} SET enable_sort = off SET lock_timeout = '50ms' AS $$
DECLARE
    r motet.row_range;
BEGIN
    IF {is outdated} THEN
        RETURN;
    END IF;
    FOREACH r IN ARRAY ranges LOOP
        what := 'counter';
        its_data := NULL;
        SELECT last, trimmed INTO its_last, its_trimmed FROM motet.row_counters
            WHERE r.kind = 'list' AND (name, key) = (r.name, motet.text_of(r.key));
        RETURN NEXT;
        CONTINUE WHEN r.most <= 0;
        what := 'row';
        BEGIN
            FOR its_id, its_data IN EXECUTE format('SELECT t.id::text, data FROM motet.%1$I t WHERE key = $1'
                    || CASE WHEN r.bounds & 1 <> 0 THEN ' AND id >= $2::%2$s' ELSE '' END
                    || CASE WHEN r.bounds & 2 <> 0 THEN ' AND id <= $3::%2$s' ELSE '' END
                    || ' ORDER BY t.id %3$s LIMIT $4',
                    r.name, motet.type_of_id(r.kind), CASE WHEN r.is_reversed <> 0 THEN 'DESC' END)
                USING motet.text_of(r.key), motet.text_of(r.first), motet.text_of(r.last), r.most LOOP
                RETURN NEXT;
                bytes := bytes - coalesce(length(its_data), 0);
                r.most_bytes := r.most_bytes - coalesce(length(its_data), 0);
                EXIT WHEN r.most_bytes <= 0;
            END LOOP;
        EXCEPTION WHEN OTHERS THEN
            IF motet.blame(SQLSTATE) IS NULL THEN
                RAISE;
            ELSIF motet.blame(SQLSTATE) = 'MT004' THEN
                what := 'locked';
                RETURN NEXT;
                RETURN;
            END IF;
            what := 'error';
            its_data := convert_to(r.name || ': ' || SQLERRM, 'UTF8');
            RETURN NEXT;
        END;
        EXIT WHEN bytes <= 0;
    END LOOP;
END $$;

CREATE FUNCTION motet.row_keys(its_name text, after bytea, most bigint) RETURNS SETOF text
{read settings} SET enable_sort = off SET lock_timeout = '50ms' AS $$
BEGIN
    RETURN QUERY EXECUTE format('SELECT key FROM motet.%I %s ORDER BY key LIMIT $2', its_name,
        CASE WHEN after IS NOT NULL THEN 'WHERE key > $1' END) USING motet.text_of(after), most;
EXCEPTION WHEN OTHERS THEN
    IF motet.blame(SQLSTATE) IS NULL THEN
        RAISE;
    END IF;
    RAISE '%: %', its_name, SQLERRM USING ERRCODE = 'MT003';
END $$;
)";

constexpr const char *kPgRowOperators = R"(
CREATE FUNCTION motet.erase_rows(its_path text, raw bytea) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    t motet.row_tables;
    changed bigint := 0;
BEGIN
    FOR t IN SELECT * FROM motet.row_tables WHERE path = its_path LOOP
        DELETE FROM motet.row_counters WHERE (name, key) = (t.name, motet.sql_key(raw));
        changed := changed + FOUND::int;
        changed := changed + motet.clear_table(t, motet.sql_key(raw), 9223372036854775807, '{}', NULL);
    END LOOP;
    RETURN changed;
END $$;

-- Moves the keys that have no state under the new path, so it must come before the move of the states. An unfinished
-- clear of either path must not meet the rows of the other one.
CREATE FUNCTION motet.move_rows(source text, target text, leaves_keys bool) RETURNS bool LANGUAGE plpgsql AS $$
DECLARE
    t motet.row_tables;
    c motet.row_clears;
    moves text := '(SELECT true FROM motet.states s '
        'WHERE (s.path, s.key) = ($1, motet.short(motet.raw_key(own.key)))) IS NULL';
    new_name text;
    moved bigint;
    has_moved bool := false;
BEGIN
    FOR t IN SELECT * FROM motet.row_tables WHERE path IN (source, target) LOOP
        FOR c IN SELECT * FROM motet.row_clears WHERE name = t.name LOOP
            PERFORM motet.clear_table(t, c.key, c.through, c.spared, NULL);
        END LOOP;
    END LOOP;
    DELETE FROM motet.row_marks WHERE path IN (source, target);
    FOR t IN SELECT * FROM motet.row_tables WHERE path = source LOOP
        new_name := coalesce((SELECT name FROM motet.row_tables WHERE (path, collection) = (target, t.collection)),
            motet.table_name(target) || substr(t.name, length(motet.table_name(source)) + 1));
        IF new_name = t.name AND NOT leaves_keys THEN  -- the paths differ only in their spelling
            UPDATE motet.row_tables SET path = target WHERE name = t.name;
            has_moved := true;
        ELSIF NOT leaves_keys AND motet.has_table(t.name) AND NOT motet.has_table(new_name) AND length(new_name) <= 63 THEN
            PERFORM motet.forget_table(new_name);
            EXECUTE format('ALTER TABLE motet.%I RENAME TO %I', t.name, new_name);
            UPDATE motet.row_counters SET name = new_name WHERE name = t.name;
            UPDATE motet.row_tables SET name = new_name, path = target WHERE name = t.name;
            has_moved := true;
        ELSIF motet.has_table(t.name) THEN
            PERFORM motet.create_table(ROW(new_name, target, t.collection, t.kind));
            EXECUTE format('WITH gone AS (DELETE FROM motet.%1$I own WHERE %2$s RETURNING %3$s) '
                'INSERT INTO motet.%4$I (%3$s) SELECT * FROM gone %5$s', t.name, moves,
                CASE t.kind WHEN 'state' THEN 'key, value' ELSE 'key, id, value, data' END, new_name,
                CASE t.kind WHEN 'state' THEN 'ON CONFLICT (key) DO UPDATE SET value = excluded.value' END) USING target;
            GET DIAGNOSTICS moved = ROW_COUNT;
            has_moved := has_moved OR moved > 0;
            EXECUTE 'UPDATE motet.row_counters own SET name = $2 WHERE name = $3 AND ' || moves
                USING target, new_name, t.name;
            GET DIAGNOSTICS moved = ROW_COUNT;
            has_moved := has_moved OR moved > 0;
        END IF;
    END LOOP;
    RETURN has_moved;
END $$;
)";

PgText pg_kind(const Table &table) {
    constexpr std::string_view kKinds[] = {"state", "list", "map"};
    return {kKinds[static_cast<size_t>(table.kind)]};
}

}  // namespace

std::string pg_rows_migration(std::string_view earlier) {
    return std::string(kPgRowTables) + kPgRowWrites + kPgRowReads + kPgRowOperators +
           pg_amend(
               earlier, "commit",
               {{"(held motet.claims[]", "_rows"},
                {"INOUT purged", "writes motet.row_write[], counters motet.row_counter[], marks motet.row_mark[], "},
                {"IF cardinality(handled) > 0 THEN", kPgRowsInCommit}}) +
           pg_amend(earlier, "delete_state",
                    {{"UPDATE motet.claims", "changed := changed + motet.erase_rows(its_path, its_key);\n    "}}) +
           pg_amend(earlier, "move_path",
                    {{"parts int;", "has_moved_rows bool;\n    "},
                     {"PERFORM motet.end_backlogs",
                      "has_moved_rows := motet.move_rows(source, target, existing IS NOT NULL);\n        "},
                     {"moved_states + moved_messages > 0", "has_moved_rows OR "}});
}

PgRowChanges::PgRowChanges(const RowChanges &changes) {
    for (const auto &[action, clear, rows] : in_order(changes)) {
        PgArray keys(PgType::bytea), ids(PgType::bytea), jsons(PgType::bytea), data(PgType::bytea);
        for (const RowChange *change : rows) {
            keys.add(sql_key(change->key));
            ids.add(sql_id(change->id));
            if (action == RowWrite::Action::put) {
                jsons.add(change->row->json);
                data.add(change->row->data);
            }
        }
        constexpr std::string_view kActions[] = {"clear", "erase", "blank", "put"};
        const PgText verb{kActions[static_cast<size_t>(action)]};
        if (clear) {
            writes.add_row(verb, PgText{clear->table}, PgText{}, PgText{clear->path}, sql_key(clear->key),
                           clear->through, spared_json(*clear), keys, ids, jsons, data);
        } else {
            const Table &table = *rows[0]->table;
            writes.add_row(verb, PgText{table.name}, pg_kind(table), PgText{}, std::string(), int64_t{0}, std::string(),
                           keys, ids, jsons, data);
        }
    }
    for (const auto &[table, key, counter] : changes.counters) {
        counters.add_row(PgText{table->name}, sql_key(key), counter.last, counter.trimmed);
    }
    for (const auto &[path, partition, form] : changes.published) {
        marks.add_row(PgText{path}, partition, form);
    }
}

Status PostgresRows::create_tables(std::span<const TableRef> tables) {
    PgArray wanted;
    for (const TableRef &table : tables) {
        wanted.add_row(PgText{table->name}, PgText{table->path}, PgText{table->collection}, pg_kind(*table));
    }
    return connection_.run("CALL motet.create_tables($1)", {wanted});
}

Status PostgresRows::list_tables(const std::string &path, std::vector<FormerTable> &former) {
    const auto on_row = [&](const PgRow &row) {
        former.push_back(
            {{path, row.bytes(0), row.bytes(1), static_cast<Table::Kind>(row.small(2))}, row.small(3) != 0});
    };
    return connection_.run("SELECT collection, name, array_position(ARRAY['state', 'list', 'map'], kind) - 1, "
                           "motet.has_table(name)::int FROM motet.row_tables WHERE path = $1",
                           {path}, on_row);
}

Status PostgresRows::scan(const Scan &scan, const PgArray &claims, std::vector<FoundRows> &all) {
    PgArray ranges;
    for (const auto &[table, key, first, last, is_reversed, most, most_bytes] : scan.ranges) {
        ranges.add_row(PgText{table->name}, pg_kind(*table), sql_key(key), (first ? 1 : 0) + (last ? 2 : 0),
                       first ? sql_id(*first) : "", last ? sql_id(*last) : "", int32_t{is_reversed}, most, most_bytes);
    }
    const auto on_row = [&](const PgRow &row) {
        if (row.view(0) == "counter") {
            all.push_back({.counter = {row.number(1), row.number(2)}});
        } else if (!all.empty() && all.size() <= scan.ranges.size()) {
            if (row.view(0) == "row") {
                all.back().rows.push_back(
                    {raw_id(row.bytes(3), scan.ranges[all.size() - 1].table->kind), row.bytes(4)});
            } else if (row.view(0) == "locked") {
                all.back().is_locked = true;
            } else {
                all.back().error = printable(row.view(4));
            }
        }
    };
    return connection_.run(
        "SELECT * FROM motet.scan($1, $2, $3, $4, $5)",
        {claims, pg_bigint(scan.last.writer), pg_bigint(scan.last.number), ranges, pg_bigint(scan.most_bytes)}, on_row);
}

// A clear has a row for each spared id.
Status PostgresRows::list_clears(std::vector<Clear> &clears) {
    const auto on_row = [&](const PgRow &row) {
        if (row.number(6) <= 1) {
            clears.push_back({row.bytes(0), raw_key(row.view(1)).value_or(""), row.bytes(2), row.number(3)});
        }
        if (row.number(6) > 0 && !clears.empty()) {
            const Table::Kind kind = row.view(4) == "map" ? Table::Kind::map : Table::Kind::list;
            clears.back().spared.emplace_back(row.bytes(2), raw_id(row.bytes(5), kind));
        }
    };
    return connection_.run("SELECT path, key, name, through, kind, id, place FROM motet.row_clears "
                           "JOIN motet.row_tables USING (name) LEFT JOIN unnest(spared) WITH ORDINALITY s(id, place) "
                           "ON true ORDER BY name, key, place",
                           {}, on_row);
}

Status PostgresRows::list_published(const std::string &path, std::vector<Published> &marks) {
    return connection_.run("SELECT part, form FROM motet.row_marks WHERE path = $1 ORDER BY part", {path},
                           [&](const PgRow &row) {
                               marks.push_back({path, row.small(0), row.bytes(1)});
                           });
}

Status PostgresRows::list_keys(const Table &table, const std::optional<std::string> &after, int32_t most,
                               std::vector<std::string> &keys) {
    const std::string first = after ? sql_key(*after) : "";
    const auto on_row = [&](const PgRow &row) {
        if (std::optional<std::string> key = raw_key(row.view(0))) {
            keys.push_back(std::move(*key));
        }
    };
    return connection_.run("SELECT * FROM motet.row_keys($1, $2, $3)",
                           {table.name, after ? std::string_view(first) : std::string_view(), pg_bigint(most)}, on_row);
}

}  // namespace motet::store
