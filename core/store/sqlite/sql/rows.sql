-- The public tables, which hold the rows of entities and their published states. The name of a table cannot be a
-- parameter, so SqliteRows puts it in the place of @table.

-- What is noted about them

-- name: table_exists(name)
SELECT 1 FROM sqlite_master WHERE name = :name AND type = 'table';

-- name: fault_of_table(name, kind)
-- It returns no row for a table that has no fault or does not exist. A type only has to give its column the right affinity.
SELECT 'it is a view, in which a write can get lost; use an ordinary table' AS fault, 0 AS needs_definition
FROM sqlite_master WHERE name = :name AND type = 'view'
UNION ALL
SELECT 'its clause ON CONFLICT can replace or skip a write; remove it', 0
FROM sqlite_master WHERE name = :name AND type = 'table' AND (sql LIKE '%conflict replace%' OR sql LIKE '%conflict ignore%')
UNION ALL
SELECT 'its foreign key to ' || "table" || ' would change rows behind their entity; use NO ACTION or RESTRICT', 0
FROM pragma_foreign_key_list(:name) WHERE on_delete NOT IN ('NO ACTION', 'RESTRICT') OR on_update NOT IN ('NO ACTION', 'RESTRICT')
UNION ALL
SELECT 'it needs the columns, collations and primary key of this statement: ', 1
FROM sqlite_master WHERE name = :name AND type = 'table' AND (
    (SELECT count(*) FROM pragma_table_info(:name) WHERE CASE name
        WHEN 'key' THEN pk = 1 AND (type LIKE '%text%' OR type LIKE '%char%')
        WHEN 'id' THEN pk = 2 AND iif(:kind = 'list', type LIKE '%int%', type LIKE '%text%' OR type LIKE '%char%')
        WHEN 'value' THEN type LIKE '%text%'
        WHEN 'data' THEN :kind <> 'state' END) <> iif(:kind = 'state', 2, 4)
    OR (SELECT sum(iif(c.coll LIKE 'binary', 1, 9)) FROM pragma_index_list(:name) i, pragma_index_xinfo(i.name) c
        WHERE i.origin = 'pk' AND c.key) IS NOT iif(:kind = 'state', 1, 2));

-- name: has_delete_trigger(name)
SELECT 1 FROM sqlite_master WHERE type = 'trigger' AND tbl_name = :name COLLATE NOCASE AND sql LIKE '%delete%';

-- name: count_changes()
-- Unlike the count of one statement, this includes the changes of triggers.
SELECT total_changes();

-- name: is_referenced(name)
SELECT 1 FROM sqlite_master other, pragma_foreign_key_list(other.name) reference
WHERE other.type = 'table' AND reference."table" = :name COLLATE NOCASE;

-- name: tables_of_path(path)
SELECT collection, name, kind FROM row_tables WHERE path = :path ORDER BY collection;

-- name: is_table_noted(name, path, collection, kind)
SELECT 1 FROM row_tables WHERE (name, path, collection, kind) = (:name, :path, :collection, :kind);

-- name: clashing_tables(name, path, collection)
SELECT name, path FROM row_tables WHERE name = :name OR (path, collection) = (:path, :collection);

-- name: note_table(name, path, collection, kind)
INSERT INTO row_tables (name, path, collection, kind) VALUES (:name, :path, :collection, :kind);

-- name: forget_table(name)
DELETE FROM row_tables WHERE name = :name;

-- name: find_counter(name, key)
SELECT last, trimmed, incarnation, writer, number, saved FROM row_counters WHERE name = :name AND key = :key;

-- name: save_counter(name, key, last, trimmed, incarnation, writer, number, now)
INSERT INTO row_counters (name, key, last, trimmed, incarnation, writer, number, saved)
VALUES (:name, :key, :last, :trimmed, :incarnation, :writer, :number, :now)
ON CONFLICT DO UPDATE SET last = :last, trimmed = :trimmed, incarnation = :incarnation, writer = :writer, number = :number,
    saved = :now;

-- name: delete_counter(name, key)
DELETE FROM row_counters WHERE name = :name AND key = :key;

-- name: forget_counters(name)
DELETE FROM row_counters WHERE name = :name;

-- name: restore_counters(name)
INSERT INTO row_counters (name, key, last, trimmed) SELECT :name, key, max(id), 0 FROM @table GROUP BY key;

-- name: note_clear(name, key, through, spared)
REPLACE INTO row_clears (name, key, through, spared)
VALUES (:name, :key, :through, json_object(:name, json(coalesce(json_extract(:spared, '$.' || :name), '[]'))));

-- name: forget_clear(name, key)
DELETE FROM row_clears WHERE name = :name AND key = :key;

-- name: forget_clears(name)
DELETE FROM row_clears WHERE name = :name;

-- name: list_clears()
SELECT path, key, name, through, kind, spared FROM row_clears CROSS JOIN row_tables USING (name) ORDER BY name, key;

-- name: spared_ids(spared, name)
SELECT value FROM json_each(:spared, '$.' || :name);

-- name: list_marks(path)
SELECT part, form FROM row_marks WHERE path = :path ORDER BY part;

-- name: save_mark(path, part, form)
REPLACE INTO row_marks (path, part, form) VALUES (:path, :part, :form);

-- name: delete_mark(path, part)
DELETE FROM row_marks WHERE path = :path AND part = :part;

-- name: delete_marks(path)
DELETE FROM row_marks WHERE path = :path;

-- The indexes that classes declare

-- name: indexes_of_table(name)
SELECT name, "unique" AND origin <> 'pk' AS is_unique FROM pragma_index_list(:name) ORDER BY name;

-- name: is_name_taken(name)
SELECT 1 FROM sqlite_master WHERE name = :name;

-- name: needs_build(path, needs_states)
SELECT EXISTS (SELECT 1 FROM @table) OR :needs_states
    AND (EXISTS (SELECT 1 FROM states WHERE path = :path) OR EXISTS (SELECT 1 FROM claims WHERE path = :path AND owner <> 0));

-- The table of a state

-- name: create_state_table()
CREATE TABLE IF NOT EXISTS @table (key TEXT NOT NULL, value TEXT, PRIMARY KEY (key));

-- name: put_state_row(key, value)
INSERT INTO @table (key, value) VALUES (:key, :value) ON CONFLICT (key) DO UPDATE SET value = :value;

-- name: delete_state_row(key)
DELETE FROM @table WHERE key = :key;

-- name: has_equal_state_row(key, value)
SELECT 1 FROM @table WHERE key = :key AND value = :value;

-- name: has_state_row(key)
SELECT 1 FROM @table WHERE key = :key;

-- name: row_keys_from(key, includes_it)
SELECT key FROM @table WHERE key >= :key AND (:includes_it OR key <> :key) ORDER BY key;

-- The table of a list or a map. Each id is less than a blob, so x'' stands for no upper bound.

-- name: create_list_table()
CREATE TABLE IF NOT EXISTS @table (key TEXT NOT NULL, id INTEGER NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));

-- name: create_map_table()
CREATE TABLE IF NOT EXISTS @table (key TEXT NOT NULL, id TEXT NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));

-- name: put_row(key, id, value, data)
INSERT INTO @table (key, id, value, data) VALUES (:key, :id, :value, :data)
ON CONFLICT (key, id) DO UPDATE SET value = :value, data = :data;

-- name: delete_row(key, id)
DELETE FROM @table WHERE key = :key AND id = :id;

-- name: has_row(key, id)
SELECT 1 FROM @table WHERE key = :key AND id = :id;

-- name: has_row_with_data(key, id, data)
SELECT 1 FROM @table WHERE key = :key AND id = :id AND data IS :data;

-- name: clear_rows(name, key, is_list, through, spared, most)
DELETE FROM @table WHERE key = :key AND id IN (SELECT id FROM @table
    WHERE key = :key AND id <= iif(:is_list, :through, x'') AND id NOT IN (SELECT value FROM json_each(:spared, '$.' || :name))
    ORDER BY id LIMIT :most);

-- name: has_rows_to_clear(name, key, is_list, through, spared)
SELECT 1 FROM @table
WHERE key = :key AND id <= iif(:is_list, :through, x'') AND id NOT IN (SELECT value FROM json_each(:spared, '$.' || :name));

-- name: rows_ascending(key, first, has_last, last)
SELECT id, data FROM @table WHERE key = :key AND id BETWEEN :first AND iif(:has_last, :last, x'') ORDER BY id;

-- name: rows_descending(key, first, has_last, last)
SELECT id, data FROM @table WHERE key = :key AND id BETWEEN :first AND iif(:has_last, :last, x'') ORDER BY id DESC;

-- name: latest_values(key, most, most_bytes)
SELECT id, iif(length(CAST(value AS BLOB)) <= :most_bytes, value, '') AS value FROM @table WHERE key = :key
ORDER BY id DESC LIMIT :most;
