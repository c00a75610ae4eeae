-- What operators do with messages and receipts.

-- name: messages_after(path, part, backlog, due, id)
SELECT * FROM messages WHERE (path, part, backlog, due, id) > (:path, :part, :backlog, :due, :id)
ORDER BY path, part, backlog, due, id;

-- name: parked_after(path, part, backlog, due, id)
SELECT * FROM messages INDEXED BY parked
WHERE due = 9223372036854775807 AND (path, part, backlog, due, id) > (:path, :part, :backlog, :due, :id)
ORDER BY path, part, backlog, due, id;

-- name: failing_after(path, part, backlog, due, id)
SELECT * FROM messages INDEXED BY failing
WHERE error IS NOT NULL AND due <> 9223372036854775807
    AND (path, part, backlog, due, id) > (:path, :part, :backlog, :due, :id)
ORDER BY path, part, backlog, due, id;

-- name: retry_message(id)
UPDATE messages SET due = coalesce(resumes, iif(name IS NULL, 0, 1)), resumes = NULL, attempts = 0, error = NULL
WHERE id = :id AND NOT is_discarded;

-- name: retry_lines(path, has_key, key)
UPDATE backlogs SET due = 1
WHERE id <> key_backlog AND due = 9223372036854775806 AND :path IN ('', path) AND (NOT :has_key OR key = :key);

-- name: revoke_claim_of_message(id)
-- A message that is not parked can be in the memory of its owner.
UPDATE claims SET owner = 0
WHERE (path, part) = (SELECT path, part FROM messages WHERE id = :id AND due <> 9223372036854775807);

-- name: park_discarded(id)
-- It changes no row if the message has no outcome.
UPDATE messages SET due = 9223372036854775807, backlog = 0, starts = 0, is_discarded = 1, resumes = NULL
WHERE id = :id AND origin IS NOT NULL;

-- name: due_of_message(id)
SELECT due FROM messages WHERE id = :id;

-- One key

-- name: lines_of_key(path, key_backlog, most)
SELECT id FROM backlogs INDEXED BY lines WHERE path = :path AND key_backlog = :key_backlog AND id <> key_backlog
ORDER BY id LIMIT :most;

-- name: wake_line_of_message(id)
UPDATE backlogs SET due = 1 WHERE (path, id) = (SELECT path, backlog FROM messages WHERE id = :id) AND id <> key_backlog;

-- name: wake_lines(path, key_backlog)
UPDATE backlogs INDEXED BY lines SET due = 1 WHERE path = :path AND key_backlog = :key_backlog AND id <> key_backlog;

-- name: queue_of_posts(path, part, backlog, due)
SELECT id, key, name IS NULL AS is_post, sender_path, sender_key FROM messages INDEXED BY due
WHERE path = :path AND part = :part AND backlog = :backlog AND due = :due ORDER BY id;

-- name: newest_posts(path, part, backlog, due, key)
SELECT id FROM messages INDEXED BY due
WHERE path = :path AND part = :part AND backlog = :backlog AND due = :due AND key = :key AND name IS NULL
    AND NOT is_discarded
ORDER BY id DESC;

-- name: all_sent(path, key)
SELECT id FROM messages WHERE sender_path = :path AND sender_key = :key;

-- name: forget_sender(id, origin)
UPDATE messages SET origin = :origin, sender_path = NULL, sender_key = NULL WHERE id = :id;

-- name: begin_trial()
SAVEPOINT trial;

-- name: undo_trial()
ROLLBACK TO trial;

-- name: replies_to_erase(path, key, first, with_pending, data)
SELECT rowid AS place, once FROM receipts
WHERE path = :path AND key = :key AND once >= :first AND (:with_pending OR type IS NOT NULL) AND data IS NOT :data
ORDER BY once;

-- name: replace_reply(place, type, data)
UPDATE receipts SET type = :type, data = :data WHERE rowid = :place;

-- The record

-- name: record(made, who, what, path, key)
INSERT INTO changes (made, author, what, path, key) VALUES (:made, :who, :what, :path, :key);

-- name: record_messages(made, who, what, ids)
INSERT INTO changes (made, author, what, path, key)
SELECT :made, :who, :what || ' ' || type || iif(count(*) > 1, ' (' || count(*) || ' times)', ''), path, key
FROM messages WHERE id IN (SELECT value FROM json_each(:ids)) AND NOT is_discarded GROUP BY path, key, type;

-- name: record_tasks(made, who, what, serials)
INSERT INTO changes (made, author, what, path, key)
SELECT :made, :who, :what || ' ' || type || iif(count(*) > 1, ' (' || count(*) || ' times)', ''), path, key
FROM tasks WHERE serial IN (SELECT value FROM json_each(:serials)) AND state <> 'canceled' GROUP BY path, key, type;

-- name: record_lines(made, who, what, path, has_key, key)
INSERT INTO changes (made, author, what, path, key) SELECT DISTINCT :made, :who, :what, path, key FROM backlogs
WHERE id <> key_backlog AND due = 9223372036854775806 AND :path IN ('', path) AND (NOT :has_key OR key = :key);

-- name: parked_tasks_of(path, has_key, key)
SELECT serial AS id FROM tasks WHERE state = 'parked' AND :path IN ('', path) AND (NOT :has_key OR key = :key);

-- name: changes_of_key(path, key, made, number, most)
-- One command can add very many entries with the same time. A comparison of both columns at once would pass over them.
SELECT * FROM changes INDEXED BY changes_of_keys WHERE path = :path AND key = :key AND made = :made AND number < :number
UNION ALL SELECT * FROM changes INDEXED BY changes_of_keys WHERE path = :path AND key = :key AND made < :made
ORDER BY made DESC, number DESC LIMIT :most;

-- name: changes_of_path(path, made, number, most)
SELECT * FROM changes INDEXED BY latest_changes WHERE :path IN ('', path) AND made = :made AND number < :number
UNION ALL SELECT * FROM changes INDEXED BY latest_changes WHERE :path IN ('', path) AND made < :made
ORDER BY made DESC, number DESC LIMIT :most;

-- Forks and copies

-- name: delete_all_backlogs()
DELETE FROM backlogs;

-- name: pause_messages(reason)
UPDATE messages SET backlog = 0, resumes = due, due = 9223372036854775807, error = :reason, starts = 0, is_alone = 0
WHERE due <> 9223372036854775807;

-- name: last_format()
SELECT max(format) FROM formats;

-- name: schema_objects()
SELECT type, name FROM sqlite_master WHERE substr(name, 1, 7) <> 'sqlite_';

-- name: columns_of_table(table)
SELECT name FROM pragma_table_xinfo(:table);

-- name: public_tables()
SELECT name, kind FROM row_tables JOIN sqlite_master USING (name) ORDER BY name;

-- name: page_size()
PRAGMA page_size;
