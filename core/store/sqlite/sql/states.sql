-- The states of actors.

-- name: find_state(path, key)
SELECT type, version, saved, data FROM states WHERE path = :path AND key = :key;

-- name: save_state(path, key, type, version, data, now)
INSERT INTO states (path, key, type, version, data, saved) VALUES (:path, :key, :type, :version, :data, :now)
ON CONFLICT DO UPDATE SET type = :type, version = :version, data = :data, saved = :now;

-- name: delete_state(path, key)
DELETE FROM states WHERE path = :path AND key = :key;

-- name: states_from(path, key)
SELECT path, key, type, version, data FROM states WHERE (path, key) >= (:path, :key) ORDER BY path, key;

-- name: keys_from(path, key, most)
SELECT key FROM states WHERE path = :path AND key >= :key ORDER BY key LIMIT :most;

-- name: record_schema(class, fingerprint, is_hosted, json)
INSERT OR IGNORE INTO schemas (class, fingerprint, is_hosted, json) VALUES (:class, :fingerprint, :is_hosted, :json);

-- name: schemas_of_class(class, most)
SELECT class, fingerprint, is_hosted, json FROM schemas WHERE class = :class ORDER BY number DESC LIMIT :most;

-- name: number_of_release(path, names)
SELECT coalesce(max(number), 0) FROM releases WHERE path = :path AND names = :names;

-- name: record_release(path, names, known)
INSERT OR IGNORE INTO releases (path, names, number)
SELECT :path, :names, coalesce(nullif(:known, 0), max(number) + 1, 1) FROM releases WHERE path = :path;
