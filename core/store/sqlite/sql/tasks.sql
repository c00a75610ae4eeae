-- Tasks, and the leases of the nodes that serve them.

-- Commits

-- name: insert_task(serial, kind, started, due, path, key, count, name, type, data, trace, terms)
INSERT INTO tasks (serial, kind, started, due, path, key, count, name, type, data, trace, terms)
VALUES (:serial, :kind, :started, :due, :path, :key, :count, :name, :type, :data, :trace, :terms);

-- name: task_named(path, key, name)
SELECT serial FROM tasks WHERE path = :path AND key = :key AND name = :name;

-- name: tasks_of_key(path, key, most, most_read)
SELECT serial, name, kind, started, due, type, terms, attempts, error, node, state
FROM (SELECT * FROM tasks WHERE path = :path AND key = :key LIMIT :most_read) ORDER BY started, serial LIMIT :most;

-- name: delete_untaken_task(serial)
DELETE FROM tasks WHERE serial = :serial AND node IS NULL;

-- name: cancel_task(serial)
UPDATE tasks SET state = 'canceled', path = NULL, key = NULL, name = NULL, data = NULL, trace = NULL, terms = NULL,
    error = NULL WHERE serial = :serial;

-- Exchanges

-- name: retry_task(serial, run, due, attempts, crashes, error)
UPDATE tasks SET state = 'waiting', node = NULL, run = NULL, is_alone = 0, due = iif(:due, :due, due),
    attempts = attempts + :attempts, crashes = crashes + :crashes, error = iif(:error = '', error, :error)
WHERE serial = :serial AND run = :run AND state = 'running';

-- name: end_task(serial, run, succeeds)
DELETE FROM tasks WHERE serial = :serial AND (:succeeds OR run = :run) AND state <> 'canceled'
RETURNING path, key, count, name, trace;

-- name: has_canceled_tasks(node)
SELECT 1 FROM tasks WHERE node = :node AND state = 'canceled' LIMIT 1;

-- name: delete_canceled_tasks(node)
DELETE FROM tasks WHERE node = :node AND state = 'canceled' RETURNING serial;

-- name: return_tasks(node)
UPDATE tasks SET state = 'waiting', node = NULL, run = NULL, is_alone = 0 WHERE node = :node;

-- name: requeue_tasks(node, reason)
UPDATE tasks SET state = 'waiting', node = NULL, run = NULL, crashes = crashes + 1, attempts = attempts + is_alone,
    is_alone = 0, error = :reason WHERE node = :node;

-- name: end_solitude(node)
UPDATE tasks SET is_alone = 0 WHERE node = :node AND is_alone;

-- name: due_tasks(kind, now, takes_failed)
SELECT * FROM tasks INDEXED BY due_tasks
WHERE state = 'waiting' AND kind = :kind AND due <= :now AND (:takes_failed OR error IS NULL) ORDER BY due, serial;

-- name: take_task(serial, node, run, is_alone)
UPDATE tasks SET state = 'running', node = :node, run = :run, runs = runs + 1, is_alone = :is_alone WHERE serial = :serial;

-- name: next_task_due(kind, now)
SELECT min(due) FROM tasks WHERE state = 'waiting' AND kind = :kind AND due > :now;

-- name: tasks_of_node(node)
SELECT serial, run FROM tasks WHERE node = :node;

-- name: add_task_host(node, kind, expires, is_failing)
INSERT OR IGNORE INTO task_hosts (node, kind, expires, is_failing) VALUES (:node, :kind, :expires, :is_failing);

-- name: has_only_expired_leases(node, now)
SELECT max(expires) <= :now FROM task_hosts WHERE node = :node;

-- name: delete_task_hosts(node)
DELETE FROM task_hosts WHERE node = :node;

-- name: task_hosts(now)
SELECT node, kind, expires > :now AS lasts, is_failing FROM task_hosts ORDER BY node, kind;

-- Counts

-- name: survey_tasks(now)
SELECT kind, count(*) AS total, count(*) FILTER (WHERE state = 'waiting' AND due <= :now) AS waiting,
    count(*) FILTER (WHERE state = 'running') AS running,
    min(due) FILTER (WHERE state = 'waiting' AND due <= :now) AS since,
    count(error) AS failing, min(started) FILTER (WHERE error IS NOT NULL) AS failing_since,
    kind IN (SELECT kind FROM task_hosts WHERE expires > :now) AS has_host
FROM tasks WHERE state <> 'canceled' GROUP BY kind ORDER BY kind;

-- name: failed_task(kind)
SELECT path, key, runs - (state = 'running') AS ended, error FROM tasks WHERE kind = :kind AND error IS NOT NULL
ORDER BY ended < 2, started, serial LIMIT 1;

-- Operators. A move follows that of the states, so the states that are left name the keys which stay.

-- name: move_tasks(source, target, count)
UPDATE OR IGNORE tasks SET path = :target, count = :count
WHERE path = :source AND NOT EXISTS (SELECT 1 FROM states WHERE path = :source AND key = tasks.key);

-- name: delete_unmoved_tasks(source)
DELETE FROM tasks WHERE path = :source AND NOT EXISTS (SELECT 1 FROM states WHERE path = :source AND key = tasks.key);

-- name: delete_all_task_hosts()
DELETE FROM task_hosts;

-- name: delete_all_canceled_tasks()
DELETE FROM tasks WHERE state = 'canceled';

-- name: pause_tasks()
UPDATE tasks SET state = 'paused', node = NULL, run = NULL, is_alone = 0 WHERE state <> 'paused';

-- name: resume_tasks(path, has_key, key)
UPDATE tasks SET state = 'waiting' WHERE state = 'paused' AND :path IN ('', path) AND (NOT :has_key OR key = :key);

-- name: discard_tasks(path, has_key, key)
DELETE FROM tasks WHERE state = 'paused' AND :path IN ('', path) AND (NOT :has_key OR key = :key);
