-- The row of the store, claims, writers and heartbeats. cmake/sql.cmake explains the lines with a name.

-- name: application_id()
PRAGMA application_id;

-- name: count_schema()
SELECT count(*) FROM sqlite_master;

-- name: has_only_a_migration()
-- A migration tool can create the public tables, and its own, before the first node creates the store.
SELECT 1 FROM sqlite_master WHERE type = 'table' AND name GLOB 'rows_*'
    AND NOT EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'store');

-- name: insert_store(id, system)
INSERT INTO store (id, system, last_message, revision) VALUES (:id, :system, 0, 1);

-- name: adopt_store(any, system)
UPDATE store SET system = :system WHERE system = :any;

-- name: identify()
SELECT id, system FROM store;

-- name: revision()
SELECT revision FROM store;

-- name: set_store_id(id)
UPDATE store SET id = :id;

-- name: raise_revision()
UPDATE store SET revision = revision + 1;

-- name: touch_store()
-- Only a change syncs the log.
UPDATE store SET last_message = last_message + 1;

-- name: forget_writers()
DELETE FROM commits WHERE made < strftime('%s') - 86400
    AND (node IN (SELECT node FROM claims UNION SELECT node FROM nodes)) IS NOT TRUE;

-- name: insert_writer(writer, node)
INSERT INTO commits (writer, number, node, made) VALUES (:writer, 0, :node, strftime('%s'));

-- name: last_commit(writer)
SELECT number FROM commits WHERE writer = :writer;

-- name: time_of_commit(writer, new_writer)
SELECT made * 1000 FROM commits WHERE writer IN (:writer, :new_writer);

-- name: reached_by(writer)
SELECT coalesce((SELECT number FROM commits WHERE writer = :writer), (SELECT number FROM past_writers WHERE writer = :writer), -1);

-- name: count_commit(writer)
UPDATE commits SET number = number + 1, made = strftime('%s') WHERE writer = :writer;

-- name: rename_writer(writer, number, new_writer)
UPDATE commits SET writer = :new_writer WHERE writer = :writer AND number = :number;

-- name: count_of_path(path)
SELECT count FROM claims WHERE path = :path LIMIT 1;

-- name: change_count(path, count)
UPDATE claims SET owner = 0, count = :count WHERE path = :path;

-- name: claim(path, part, count, owner, cluster, node)
REPLACE INTO claims (path, part, count, owner, cluster, node) VALUES (:path, :part, :count, :owner, :cluster, :node);

-- name: find_claim(path, part)
SELECT count, owner, is_suspended, cluster, node FROM claims WHERE path = :path AND part = :part;

-- name: is_held(path, part, owner)
SELECT owner = :owner AND NOT is_suspended FROM claims WHERE path = :path AND part = :part;

-- name: forget_owners()
UPDATE claims SET owner = 0, node = NULL;

-- name: heartbeat(node, expires)
REPLACE INTO nodes (node, expires) VALUES (:node, :expires);

-- name: forget_nodes(now)
DELETE FROM nodes WHERE expires <= :now;

-- name: has_node(node, now)
SELECT expires > :now FROM nodes WHERE node = :node;

-- name: any_node(now)
SELECT node FROM nodes WHERE expires > :now;

-- name: any_node_or_task_host(now)
SELECT node FROM nodes WHERE expires > :now UNION ALL SELECT node FROM task_hosts WHERE expires > :now;

-- name: host_of(path, now)
SELECT node FROM claims CROSS JOIN nodes USING (node) WHERE path = :path AND expires > :now LIMIT 1;

-- name: find_rivals(path, cluster, now)
SELECT DISTINCT node, expires FROM claims CROSS JOIN nodes USING (node)
WHERE path = :path AND owner <> 0 AND cluster NOT IN (0, :cluster) AND expires > :now ORDER BY expires DESC;

-- name: change_cluster(path, part, owner, cluster)
UPDATE claims SET cluster = :cluster WHERE path = :path AND part = :part AND owner = :owner;

-- name: path_after(path)
SELECT min(path) AS path FROM (SELECT min(path) AS path FROM claims WHERE path > :path
    UNION ALL SELECT min(path) FROM messages WHERE path > :path);

-- name: has_data(path)
SELECT EXISTS (SELECT 1 FROM states WHERE path = :path) OR EXISTS (SELECT 1 FROM messages WHERE path = :path);

-- Fields that old code may ignore

-- name: list_ignored()
SELECT path, name FROM ignored_fields ORDER BY path, name;

-- name: ignore(path, name)
INSERT OR IGNORE INTO ignored_fields (path, name) VALUES (:path, :name);

-- name: heed(path, name)
DELETE FROM ignored_fields WHERE path = :path AND name = :name;

-- name: revoke_claims_of_path(path)
UPDATE claims SET owner = 0 WHERE path = :path;

-- Edits by an operator

-- name: suspend_claim(path, part)
UPDATE claims SET is_suspended = 1 WHERE path = :path AND part = :part AND owner <> 0;

-- name: note_edit(path, part, key, is_erased)
INSERT INTO edits (path, part, owner, key, is_erased)
SELECT path, part, owner, :key, :is_erased FROM claims WHERE path = :path AND part = :part AND owner <> 0;

-- name: edits_of_claim(path, part, owner)
SELECT key, is_erased FROM edits CROSS JOIN claims USING (path, part, owner)
WHERE path = :path AND part = :part AND owner = :owner AND is_suspended ORDER BY number;

-- name: has_edits(path, part)
SELECT 1 FROM edits WHERE path = :path AND part = :part;

-- name: forget_edits(path, part)
DELETE FROM edits WHERE path = :path AND part = :part;

-- name: resume_claim(path, part)
UPDATE claims SET is_suspended = 0 WHERE path = :path AND part = :part;

-- name: revoke_abandoned_claim(path, part, now)
UPDATE claims SET owner = 0 WHERE path = :path AND part = :part AND is_suspended
    AND NOT EXISTS (SELECT 1 FROM nodes WHERE node = claims.node AND expires > :now);

-- name: forget_outdated_edits()
DELETE FROM edits WHERE NOT EXISTS
    (SELECT 1 FROM claims WHERE path = edits.path AND part = edits.part AND owner = edits.owner AND is_suspended);
