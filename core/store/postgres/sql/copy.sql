-- How `motet state copy` fills each private table. Each statement reads the table `copied`, whose columns
-- core/store/copy.cpp lists.

-- name: copy_past_writers()
INSERT INTO motet.past_writers (writer, number) SELECT writer, number FROM copied ON CONFLICT DO NOTHING;

-- name: copy_claims()
INSERT INTO motet.claims (path, part, count) SELECT path, part, count FROM copied;

-- name: copy_changes()
INSERT INTO motet.changes (made, author, what, path, key) SELECT made, author, what, path, key FROM copied ORDER BY number;

-- name: copy_states()
INSERT INTO motet.states (path, key, type, version, data, long_key, saved)
SELECT path, motet.short(key), type, version, data, CASE WHEN length(key) > 512 THEN key END, to_timestamp(saved / 1000.0)
FROM copied;

-- name: copy_schemas()
INSERT INTO motet.schemas (class, fingerprint, is_hosted, json) SELECT class, fingerprint, is_hosted <> 0, json FROM copied;

-- name: copy_releases()
INSERT INTO motet.releases (path, names, number) SELECT path, names, number FROM copied;

-- name: copy_ignored_fields()
INSERT INTO motet.ignored_fields (path, name) SELECT path, name FROM copied;

-- name: copy_messages()
INSERT INTO motet.messages (path, key, hash, count, id, due, part, backlog, size, nonce, stored, attempts, starts,
    is_alone, is_of_task, line, is_discarded, name, label, schedule, error, type, data, trace, origin, sender_path,
    sender_key, resumes)
SELECT path, key, hash, count, id, due, part, backlog, size, nonce, stored, attempts, starts, is_alone <> 0,
    is_of_task <> 0, line, is_discarded <> 0, name, motet.label_of(path, key, name, is_of_task <> 0), schedule,
    error, type, data, trace, origin, sender_path, sender_key, resumes
FROM copied;

-- name: copy_backlogs()
INSERT INTO motet.backlogs (path, id, key_backlog, part, due, count, size, key)
SELECT path, id, key_backlog, part, due, count, size, key FROM copied;

-- name: copy_inbox()
INSERT INTO motet.inbox (entity, key, method, background, traceparent, arguments)
SELECT entity, key, method, background <> 0, traceparent, arguments::jsonb FROM copied;

-- name: copy_receipts()
INSERT INTO motet.receipts (path, key, once, expires, digest, client, is_awaited, type, data)
SELECT path, motet.short(key), once, expires, digest, client, is_awaited <> 0, type, data FROM copied;

-- name: copy_task_kinds()
INSERT INTO motet.task_kinds (kind, is_paused) SELECT kind, is_paused <> 0 FROM copied;

-- name: copy_tasks()
INSERT INTO motet.tasks (serial, state, kind, started, due, deadline, group_id, runs, attempts, crashes, failures, error, path,
    key, hash, count, name, label, group_name, type, data, trace, terms, on_failure, late)
SELECT serial, CASE WHEN state IN ('ready', 'running') THEN 'new' ELSE state END, kind, started, due, deadline, group_id, runs,
    attempts, crashes, failures, error, path, key, hash, count, name, motet.label_of(path, key, name, true), group_name,
    type, data, trace, terms, on_failure, late
FROM copied;

-- name: copy_row_tables()
INSERT INTO motet.row_tables (name, path, collection, kind) SELECT name, path, collection, kind FROM copied;

-- name: copy_row_counters()
INSERT INTO motet.row_counters (name, key, last, trimmed, incarnation, writer, number, saved)
SELECT name, key, last, trimmed, incarnation, writer, number, to_timestamp(saved / 1000.0) FROM copied;

-- name: copy_row_clears()
INSERT INTO motet.row_clears (name, key, through, spared)
SELECT name, key, through, ARRAY(SELECT jsonb_array_elements_text(spared::jsonb -> name)) FROM copied;

-- name: copy_row_marks()
INSERT INTO motet.row_marks (path, part, form) SELECT path, part, form FROM copied;

-- The other steps of a copy, which all run in one transaction.

-- name: begin_copy()
SET LOCAL statement_timeout = 0;
SET LOCAL idle_in_transaction_session_timeout = 0;

-- name: adopt_id(id, mark)
UPDATE motet.store SET id = :id WHERE id = :mark RETURNING id;

-- name: create_copied_row()
CREATE TYPE motet.copied_row AS (cells bytea[]);

-- name: create_copied_tables(names)
WITH made AS (SELECT motet.create_table((name, path, collection, kind)) FROM motet.row_tables WHERE name = ANY (:names))
SELECT FROM made;

-- name: set_last_id(id)
WITH done AS (SELECT setval('motet.messages_id_seq', :id)) SELECT FROM done;

-- name: end_copy()
-- Until a vacuum, the planner would take all tables for empty.
DROP TYPE motet.copied_row;
SELECT motet.record('', 'state copy');
DO $$
DECLARE
    t text;
BEGIN
    FOR t IN SELECT tablename FROM pg_tables WHERE schemaname = 'motet' LOOP
        EXECUTE format('ANALYZE motet.%I', t);
    END LOOP;
END $$;
COMMIT;
