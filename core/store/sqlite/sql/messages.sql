-- Posts, reminders, backlogs and receipts. schema.sql explains the values of `due`.

-- Claims

-- name: delete_backlogs(path)
DELETE FROM backlogs WHERE path = :path;

-- name: leave_backlogs(path)
UPDATE messages SET backlog = 0 WHERE path = :path AND backlog <> 0;

-- name: repartition(path, count)
UPDATE messages SET count = :count, part = partition_of(key, :count) WHERE path = :path AND count <> :count;

-- name: wake_messages(path, part)
UPDATE messages SET due = 1 WHERE path = :path AND part = :part AND backlog = 0 AND due = 9223372036854775806;

-- name: wake_backlogs(path, part)
UPDATE backlogs INDEXED BY due_backlogs SET due = 1 WHERE path = :path AND part = :part AND due = 9223372036854775806;

-- name: count_lines(path, part, most)
-- It steps from backlog to backlog, so that reminders cost nothing.
SELECT key, line, count(*) AS count, max(error IS NOT NULL) AS is_failing FROM (
    SELECT m.key, line, sender_path, error
    FROM (SELECT 0 AS id UNION ALL SELECT id FROM backlogs INDEXED BY due_backlogs WHERE path = :path AND part = :part) b
    CROSS JOIN messages m INDEXED BY due ON m.path = :path AND m.part = :part AND backlog = b.id AND m.due = 0 LIMIT :most)
WHERE sender_path IS NULL AND line IS NOT NULL GROUP BY key, line ORDER BY key, line;

-- Reads

-- name: messages_between(path, part, backlog, first, last)
SELECT * FROM messages INDEXED BY due
WHERE path = :path AND part = :part AND backlog = :backlog AND due BETWEEN :first AND :last ORDER BY due, id;

-- name: find_message(id)
SELECT * FROM messages WHERE id = :id;

-- name: first_message_from(path, part)
SELECT path, part, due FROM messages INDEXED BY due WHERE (path, part) >= (:path, :part)
ORDER BY path, part, backlog, due LIMIT 1;

-- name: has_any_backlog()
SELECT 1 FROM backlogs LIMIT 1;

-- name: has_key_backlogs(path, part)
SELECT 1 FROM backlogs INDEXED BY key_backlogs WHERE path = :path AND part = :part AND id = key_backlog LIMIT 1;

-- name: is_not_due(path, id, last_due)
SELECT due > :last_due FROM backlogs WHERE path = :path AND id = :id;

-- name: has_backlog(path, id)
SELECT 1 FROM backlogs WHERE path = :path AND id = :id;

-- name: backlogs_due(path, part, last_due)
SELECT id, key_backlog, due, key, count, size FROM backlogs INDEXED BY due_backlogs
WHERE path = :path AND part = :part AND due <= :last_due ORDER BY due;

-- name: full_backlogs(path, part, full_at)
SELECT id FROM backlogs INDEXED BY large_backlogs WHERE path = :path AND part = :part AND size >= :full_at;

-- Commits

-- name: last_message()
SELECT last_message FROM store;

-- name: set_last_message(id)
UPDATE store SET last_message = :id;

-- name: insert_message(id, path, key, count, part, due, size, nonce, now, name, is_of_task, schedule, attempts, error, type, data, trace, origin, sender_path, sender_key, line)
INSERT INTO messages (id, path, key, count, part, due, size, nonce, stored, name, is_of_task, schedule, attempts, error,
    type, data, trace, origin, sender_path, sender_key, line)
VALUES (:id, :path, :key, :count, :part, :due, :size, :nonce, :now, nullif(:name, ''), :is_of_task, nullif(:schedule, ''),
    :attempts, nullif(:error, ''), :type, :data, :trace, nullif(:origin, x''), nullif(:sender_path, ''),
    iif(:sender_path = '', NULL, :sender_key), nullif(:line, 0));

-- name: has_message(id, nonce, due)
SELECT 1 FROM messages WHERE id = :id AND nonce = :nonce AND due = :due;

-- name: delete_message(id, due)
DELETE FROM messages WHERE id = :id AND due = :due AND backlog = 0;

-- name: leave_backlog(id, due)
UPDATE messages SET backlog = 0 WHERE id = :id AND due = :due;

-- name: enter_backlog(id, backlog)
UPDATE messages SET backlog = :backlog WHERE id = :id;

-- name: open_line(id, due, line, key_backlog, line_due)
INSERT INTO backlogs (path, id, key_backlog, part, due, count, size, key)
SELECT path, :line, :key_backlog, part, :line_due, 0, 0, key FROM messages WHERE id = :id AND due = :due
ON CONFLICT DO UPDATE SET due = :line_due;

-- name: record_attempt(id, due, next, backlog, line, attempts, error, starts, is_alone, now)
-- An overdue reminder that yields gets a time, so that a survey can tell how long it has waited.
UPDATE messages SET attempts = :attempts, error = nullif(:error, ''), starts = :starts, is_alone = :is_alone,
    due = CASE WHEN :next = 'parks' THEN 9223372036854775807 WHEN :next = 'yields' AND due = 1 THEN max(:now, 1) ELSE due END,
    backlog = CASE :next WHEN 'stays' THEN backlog WHEN 'waits' THEN iif(backlog = 0, :backlog, backlog)
        WHEN 'yields' THEN :line ELSE 0 END,
    line = iif(:next = 'yields', :line, line)
WHERE id = :id AND due = :due;

-- name: set_backlog_due(path, id, due)
UPDATE backlogs SET due = :due WHERE path = :path AND id = :id;

-- name: insert_backlog(path, id, part, due, key)
INSERT INTO backlogs (path, id, key_backlog, part, due, count, size, key) VALUES (:path, :id, :id, :part, :due, 0, 0, :key);

-- name: find_named(path, key, name, is_of_task)
SELECT id, due, backlog FROM messages WHERE path = :path AND key = :key AND name = :name AND is_of_task = :is_of_task;

-- name: all_named(path, key, most)
SELECT id, due FROM (SELECT id, due FROM messages INDEXED BY named
    WHERE path = :path AND key = :key AND name IS NOT NULL LIMIT :most) ORDER BY due, id;

-- name: renew_reminder(path, key, name, schedule, type, data, trace)
UPDATE messages SET type = :type, data = :data, trace = :trace
WHERE path = :path AND key = :key AND name = :name AND is_of_task = 0 AND schedule = :schedule
    AND due <> 9223372036854775807 AND NOT EXISTS
        (SELECT 1 FROM backlogs WHERE path = :path AND id = messages.line AND due = 9223372036854775806);

-- Receipts

-- name: find_receipt(path, key, once, now)
SELECT expires, digest, client, is_awaited, type, data FROM receipts
WHERE path = :path AND key = :key AND once = :once AND +expires >= :now;

-- name: ids_of_key(path, key, after, most)
SELECT once FROM receipts WHERE path = :path AND key = :key AND once > :after ORDER BY once LIMIT :most;

-- name: add_pending_receipt(path, key, once, expires, digest, client, is_awaited, now)
-- It changes no row if the idempotency key is known.
INSERT INTO receipts (path, key, once, expires, digest, client, is_awaited)
VALUES (:path, :key, :once, :expires, :digest, :client, :is_awaited)
ON CONFLICT DO UPDATE SET expires = :expires, digest = :digest, client = :client, is_awaited = :is_awaited, type = NULL,
    data = NULL WHERE expires < :now;

-- name: save_receipt(path, key, once, expires, digest, client, is_awaited, type, data)
INSERT INTO receipts (path, key, once, expires, digest, client, is_awaited, type, data)
VALUES (:path, :key, :once, :expires, :digest, :client, :is_awaited, :type, :data)
ON CONFLICT DO UPDATE SET expires = :expires, digest = :digest, client = :client, is_awaited = :is_awaited, type = :type,
    data = :data;

-- name: forget_receipt(path, key, once)
DELETE FROM receipts WHERE path = :path AND key = :key AND once = :once AND is_awaited AND type IS NULL;

-- name: purge_receipts(now, most)
DELETE FROM receipts WHERE rowid IN (SELECT rowid FROM receipts WHERE expires < :now ORDER BY expires LIMIT :most);

-- Counts

-- name: count_parked(most)
SELECT count(*) FROM (SELECT 1 FROM messages INDEXED BY parked WHERE due = 9223372036854775807 LIMIT :most);

-- name: count_due(path, part, last_due)
SELECT count(*) AS count, sum(size) AS size FROM messages INDEXED BY due
WHERE path = :path AND part = :part AND backlog = 0 AND due <= :last_due;

-- name: waiting_since(path, part, backlog, first, last, most)
SELECT iif(due > 1, due, stored) AS since, key, error FROM messages INDEXED BY due
WHERE path = :path AND part = :part AND backlog = :backlog AND due BETWEEN :first AND :last ORDER BY due, id LIMIT :most;

-- The next three step from queue to queue, where a queue is a backlog, or the rest of a partition. Each finds its row at
-- once, whereas a comparison of all columns together would pass over the equal ones.

-- name: next_backlog(path, part, backlog)
SELECT path, part, backlog FROM messages INDEXED BY due WHERE path = :path AND part = :part AND backlog > :backlog
ORDER BY backlog LIMIT 1;

-- name: next_partition(path, part)
SELECT path, part, backlog FROM messages INDEXED BY due WHERE path = :path AND part > :part ORDER BY part, backlog LIMIT 1;

-- name: next_path(path)
SELECT path, part, backlog FROM messages INDEXED BY due WHERE path > :path ORDER BY path, part, backlog LIMIT 1;
