-- The rows that applications have inserted; see core/store/inbox.h.

-- name: inbox_rows(entity, background, most)
SELECT * FROM inbox INDEXED BY inbox_queues WHERE entity = :entity AND background = :background ORDER BY id LIMIT :most;

-- name: delete_inbox_row(id)
DELETE FROM inbox WHERE id = :id;

-- name: erase_inbox_rows(entity, key)
DELETE FROM inbox WHERE entity = :entity AND key = :key;

-- name: count_new_posts(first_id, last_id, nonce)
SELECT count(*) - count(DISTINCT nullif(backlog, 0)) FROM messages NOT INDEXED
WHERE id BETWEEN :first_id AND :last_id AND nonce = :nonce AND backlog IS NOT line AND due = 0;

-- name: inspect_inbox(most_classes, most)
-- It jumps from one class to the next.
WITH RECURSIVE classes(name) AS (SELECT min(entity) FROM inbox
    UNION ALL SELECT (SELECT min(entity) FROM inbox WHERE entity > name) FROM classes WHERE name IS NOT NULL LIMIT :most_classes)
SELECT name AS entity, kind AS background, (SELECT min(id) FROM inbox WHERE entity = name AND background = kind) AS first_id,
    (SELECT count(*) FROM (SELECT 1 FROM inbox WHERE entity = name AND background = kind LIMIT :most)) AS count
FROM classes, (SELECT 0 AS kind UNION ALL SELECT 1) WHERE first_id IS NOT NULL ORDER BY 1, 2;

-- name: empty_inbox()
DELETE FROM inbox;
