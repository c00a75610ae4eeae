-- The tables of a store in SQLite. The headers in core/store say what the values mean, and docs/internals/store.md
-- explains the protocol. Users have these tables, so only a migration can change them; see "Changing the format" there.
--
-- A time has the milliseconds since 1970. Some values of `due` are no times: 0 is kPost, 1 is kOverdue,
-- 9223372036854775806 is kAtClaim, and 9223372036854775807 is kParked. A statement uses a partial index only if it
-- repeats its condition, so such statements have these numbers too.

PRAGMA application_id = 0x4d6f7465;

-- It has one row. `revision` rises with each claim, and with each change by an operator.
CREATE TABLE store (id TEXT NOT NULL, system TEXT NOT NULL, last_message INTEGER NOT NULL, revision INTEGER NOT NULL);
CREATE TABLE formats (format INTEGER PRIMARY KEY, needs INTEGER NOT NULL, motet_version TEXT NOT NULL);

CREATE TABLE claims (
    path TEXT,
    part INTEGER,
    count INTEGER NOT NULL,
    owner INTEGER NOT NULL DEFAULT 0,  -- 0: revoked, or never claimed
    is_suspended INTEGER NOT NULL DEFAULT 0,
    cluster INTEGER NOT NULL DEFAULT 0,
    node TEXT,
    PRIMARY KEY (path, part)
) WITHOUT ROWID;

-- The keys that an operator has changed while this owner's claim is suspended.
CREATE TABLE edits (number INTEGER PRIMARY KEY, path TEXT, part INTEGER, owner INTEGER, key BLOB, is_erased INTEGER);

-- The record of what operators have changed. The path and the key are empty if a change concerns no actor.
CREATE TABLE changes (number INTEGER PRIMARY KEY, made INTEGER NOT NULL, author TEXT NOT NULL, what TEXT NOT NULL,
    path TEXT NOT NULL, key BLOB NOT NULL);
CREATE INDEX latest_changes ON changes (made);
CREATE INDEX changes_of_keys ON changes (path, key, made);

-- The last commit of each writer. `made` is in seconds.
CREATE TABLE commits (writer INTEGER PRIMARY KEY, number INTEGER NOT NULL, node TEXT, made INTEGER NOT NULL);

-- The last commit under each name that a seal has replaced, or that was forgotten. The cursors of followers name these.
CREATE TABLE past_writers (writer INTEGER PRIMARY KEY, number INTEGER NOT NULL);
CREATE TRIGGER seals AFTER UPDATE OF writer ON commits BEGIN REPLACE INTO past_writers VALUES (old.writer, old.number); END;
CREATE TRIGGER forgets AFTER DELETE ON commits BEGIN REPLACE INTO past_writers VALUES (old.writer, old.number); END;

CREATE TABLE nodes (node TEXT PRIMARY KEY, expires INTEGER NOT NULL) WITHOUT ROWID;

CREATE TABLE states (path TEXT, key BLOB, type TEXT, version INTEGER, saved INTEGER, data BLOB, PRIMARY KEY (path, key));

-- The schemas of all releases. `number` rises with each new one.
CREATE TABLE schemas (number INTEGER PRIMARY KEY, class TEXT NOT NULL, fingerprint TEXT NOT NULL, is_hosted INTEGER NOT NULL,
    json TEXT NOT NULL, UNIQUE (class, fingerprint, is_hosted));

-- The releases of each class, in the order of their first hosts. `names` is a hash.
CREATE TABLE releases (path TEXT, names INTEGER, number INTEGER NOT NULL, PRIMARY KEY (path, names)) WITHOUT ROWID;

-- Posts, reminders, and the outcomes of tasks. The large columns come last, so that a search skips them.
CREATE TABLE messages (
    id INTEGER PRIMARY KEY,
    path TEXT NOT NULL,
    key BLOB NOT NULL,
    count INTEGER NOT NULL,
    part INTEGER NOT NULL,
    backlog INTEGER NOT NULL DEFAULT 0,  -- 0: it is in none
    line INTEGER,                        -- the backlog in which it waits if it fails, or an earlier post of its sender does
    due INTEGER NOT NULL,
    resumes INTEGER,                     -- its due time before a fork has parked it
    size INTEGER NOT NULL,
    nonce INTEGER,
    stored INTEGER,
    attempts INTEGER NOT NULL DEFAULT 0,
    starts INTEGER NOT NULL DEFAULT 0,
    is_alone INTEGER NOT NULL DEFAULT 0,
    is_of_task INTEGER NOT NULL DEFAULT 0,
    is_discarded INTEGER NOT NULL DEFAULT 0,
    name TEXT,
    schedule TEXT,
    sender_path TEXT,
    sender_key BLOB,
    error TEXT,
    type TEXT,
    trace BLOB,
    origin BLOB,
    data BLOB,
    CHECK (name IS NOT NULL OR NOT is_of_task),
    CHECK (due = 9223372036854775807 OR NOT is_discarded)
);
CREATE INDEX due ON messages (path, part, backlog, due);
CREATE INDEX parked ON messages (path, part, backlog, due) WHERE due = 9223372036854775807;
CREATE INDEX failing ON messages (path, part, backlog, due) WHERE error IS NOT NULL AND due <> 9223372036854775807;
CREATE UNIQUE INDEX named ON messages (path, key, name, is_of_task) WHERE name IS NOT NULL;

-- A row is the backlog of its key if its id is key_backlog, and otherwise a line. The triggers keep the number and size
-- of each right, and end one that is empty and not held. A trigger would slow each deletion, so a message is taken out
-- of its backlog before it is deleted.
CREATE TABLE backlogs (path TEXT, id INTEGER, key_backlog INTEGER, part INTEGER, due INTEGER, count INTEGER, size INTEGER,
    key BLOB, PRIMARY KEY (path, id)) WITHOUT ROWID;
CREATE INDEX due_backlogs ON backlogs (path, part, due);
CREATE INDEX large_backlogs ON backlogs (path, part, size);
CREATE INDEX key_backlogs ON backlogs (path, part) WHERE id = key_backlog;
CREATE INDEX lines ON backlogs (path, key_backlog) WHERE id <> key_backlog;
CREATE TRIGGER taken_out AFTER UPDATE OF backlog ON messages WHEN old.backlog NOT IN (0, new.backlog) BEGIN
    UPDATE backlogs SET count = count - 1, size = size - old.size WHERE path = old.path AND id = old.backlog;
END;
CREATE TRIGGER put_in AFTER UPDATE OF backlog ON messages WHEN new.backlog NOT IN (0, old.backlog) BEGIN
    INSERT INTO backlogs (path, id, key_backlog, part, due, count, size, key)
        VALUES (new.path, new.backlog, new.backlog, new.part, 1, 1, new.size, new.key)
        ON CONFLICT DO UPDATE SET count = count + 1, size = size + new.size;
END;
CREATE TRIGGER emptied AFTER UPDATE ON backlogs
WHEN new.count = 0 AND (new.due <> 9223372036854775806 OR new.id <> new.key_backlog) BEGIN
    DELETE FROM backlogs WHERE path = new.path AND id = new.id;
END;

-- Applications insert here; see docs/inbox.md. A trigger checks the rows, because an application's INSERT OR IGNORE also
-- applies inside its own triggers, where NOT NULL or CHECK would then drop a post in silence.
CREATE TABLE inbox (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    entity TEXT,
    key TEXT,
    method TEXT,
    background INTEGER DEFAULT 0,
    traceparent TEXT,
    arguments TEXT DEFAULT '{}'
);
CREATE INDEX inbox_queues ON inbox (entity, background);
CREATE TRIGGER inbox_inserts AFTER INSERT ON inbox BEGIN
    UPDATE inbox SET method = new.method WHERE id = new.id;  -- which runs the checks
END;
CREATE TRIGGER inbox_checks AFTER UPDATE ON inbox BEGIN
    SELECT CASE
        WHEN typeof(new.entity) <> 'text' OR length(CAST(new.entity AS BLOB)) NOT BETWEEN 1 AND 255
            THEN RAISE(ABORT, 'inbox: entity is a text of 1 to 255 bytes')
        WHEN typeof(new.key) <> 'text' OR length(CAST(new.key AS BLOB)) NOT BETWEEN 1 AND 512
            THEN RAISE(ABORT, 'inbox: key is a text of 1 to 512 bytes')
        WHEN typeof(new.method) <> 'text' OR length(CAST(new.method AS BLOB)) NOT BETWEEN 1 AND 255
            THEN RAISE(ABORT, 'inbox: method is a text of 1 to 255 bytes')
        WHEN new.background IS NOT 0 AND new.background IS NOT 1
            THEN RAISE(ABORT, 'inbox: background is true or false')
        WHEN iif(json_valid(CAST(new.arguments AS TEXT)), json_type(CAST(new.arguments AS TEXT)), '') <> 'object'
                OR length(CAST(new.arguments AS BLOB)) > 262144
            THEN RAISE(ABORT, 'inbox: arguments is a JSON object of at most 256 KiB')
    END;
END;

-- The idempotency keys of each actor, with the replies to their posts.
CREATE TABLE receipts (
    path TEXT,
    key BLOB,
    once BLOB,
    expires INTEGER NOT NULL,  -- 9223372036854775807 while its post is stored
    digest INTEGER,
    client INTEGER,
    is_awaited INTEGER NOT NULL DEFAULT 0,
    type TEXT,  -- this and the data are NULL until the post has been handled
    data BLOB,
    PRIMARY KEY (path, key, once)
);
CREATE INDEX expiring ON receipts (expires);

-- docs/internals/store.md has a picture of the states. A task that is canceled while it runs keeps its row until its node
-- has learned of that, but loses all that has come from its actor.
CREATE TABLE tasks (
    serial INTEGER PRIMARY KEY,
    state TEXT NOT NULL,
    node TEXT,
    run INTEGER,  -- the nonce of the exchange that has given it to its node
    kind TEXT NOT NULL,
    started INTEGER NOT NULL,
    due INTEGER NOT NULL,
    deadline INTEGER,
    alarm INTEGER AS (  -- when an exchange must make it ready, or end it
        CASE WHEN state IN ('new', 'delayed') THEN min(due, ifnull(deadline, due)) WHEN state = 'ready' THEN deadline END),
    group_id INTEGER NOT NULL,        -- a hash of its kind and its group
    barred TEXT NOT NULL DEFAULT '',  -- the releases that have given it back, each followed by a space
    turn INTEGER,                     -- its place in its group, while it is ready
    runs INTEGER NOT NULL DEFAULT 0,
    attempts INTEGER NOT NULL DEFAULT 0,
    crashes INTEGER NOT NULL DEFAULT 0,
    failures INTEGER NOT NULL DEFAULT 0,
    error TEXT,
    path TEXT,
    key BLOB,
    count INTEGER,
    name TEXT,
    group_name TEXT,
    type TEXT,
    trace BLOB,
    terms BLOB,
    on_failure BLOB,
    late BLOB,
    data BLOB,
    CHECK (iif(node IS NULL, state IN ('new', 'delayed') OR state IN ('ready', 'parked'), state IN ('running', 'canceled')))
);
CREATE INDEX task_alarms ON tasks (kind, alarm) WHERE alarm IS NOT NULL;
CREATE INDEX ready_tasks ON tasks (group_id, barred, turn) WHERE state = 'ready';
CREATE INDEX taken_tasks ON tasks (node, state) WHERE node IS NOT NULL;
CREATE INDEX failing_tasks ON tasks (kind, started) WHERE failures > 0 AND state <> 'parked';
CREATE INDEX parked_tasks ON tasks (kind) WHERE state = 'parked';
CREATE UNIQUE INDEX named_tasks ON tasks (path, key, name);

-- The groups that have ready tasks. Those with the same kind and `barred` form a ring, in which they take turns. A row
-- stays until an exchange meets it, also if the tasks of its group have been canceled.
CREATE TABLE task_groups (kind TEXT, barred TEXT, turn INTEGER, id INTEGER, PRIMARY KEY (kind, barred, turn),
    UNIQUE (id, barred)) WITHOUT ROWID;

-- `groups` has eight bytes for the group of each running task.
CREATE TABLE task_hosts (kind TEXT, node TEXT, expires INTEGER, places INTEGER, cluster_limit INTEGER, spacing INTEGER,
    is_failing INTEGER, group_limit INTEGER, groups BLOB, PRIMARY KEY (kind, node));

-- The triggers keep the counts right.
CREATE TABLE task_kinds (
    kind TEXT PRIMARY KEY,
    is_paused INTEGER NOT NULL DEFAULT 0,
    turn INTEGER NOT NULL DEFAULT 0,        -- the last one that a task or a group has got
    last_start INTEGER NOT NULL DEFAULT 0,  -- in microseconds, for the rate
    waiting INTEGER NOT NULL DEFAULT 0,
    delayed INTEGER NOT NULL DEFAULT 0,
    running INTEGER NOT NULL DEFAULT 0,
    failing INTEGER NOT NULL DEFAULT 0,
    parked INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;
CREATE TRIGGER task_added AFTER INSERT ON tasks BEGIN
    INSERT OR IGNORE INTO task_kinds (kind) VALUES (new.kind);
    UPDATE task_kinds SET waiting = waiting + (new.state IN ('new', 'ready')),
        delayed = delayed + (new.state = 'delayed'),
        running = running + (new.state = 'running'),
        parked = parked + (new.state = 'parked'),
        failing = failing + (new.failures > 0 AND new.state <> 'parked')
    WHERE kind = new.kind;
END;
CREATE TRIGGER task_changed AFTER UPDATE OF state, failures ON tasks BEGIN
    UPDATE task_kinds SET waiting = waiting + (new.state IN ('new', 'ready')) - (old.state IN ('new', 'ready')),
        delayed = delayed + (new.state = 'delayed') - (old.state = 'delayed'),
        running = running + (new.state = 'running') - (old.state = 'running'),
        parked = parked + (new.state = 'parked') - (old.state = 'parked'),
        failing = failing + (new.failures > 0 AND new.state <> 'parked') - (old.failures > 0 AND old.state <> 'parked')
    WHERE kind = new.kind;
END;
CREATE TRIGGER task_deleted AFTER DELETE ON tasks BEGIN
    UPDATE task_kinds SET waiting = waiting - (old.state IN ('new', 'ready')),
        delayed = delayed - (old.state = 'delayed'),
        running = running - (old.state = 'running'),
        parked = parked - (old.state = 'parked'),
        failing = failing - (old.failures > 0 AND old.state <> 'parked')
    WHERE kind = old.kind;
END;

-- What Motet notes about the public tables, whose names begin with rows_. Their keys are those of sql_key(). The column
-- `spared` has the result of spared_json(), for its table alone.
CREATE TABLE row_tables (
    name TEXT PRIMARY KEY,
    path TEXT NOT NULL,
    collection TEXT NOT NULL,
    kind TEXT NOT NULL CHECK (kind IN ('state', 'list', 'map')),
    UNIQUE (path, collection)
) WITHOUT ROWID;
CREATE TABLE row_counters (name TEXT, key TEXT, last INTEGER, trimmed INTEGER, incarnation INTEGER DEFAULT 0,
    writer INTEGER DEFAULT 0, number INTEGER DEFAULT 0, saved INTEGER, PRIMARY KEY (name, key)) WITHOUT ROWID;
CREATE TABLE row_clears (name TEXT, key TEXT, through INTEGER, spared TEXT, PRIMARY KEY (name, key));
CREATE TABLE row_marks (path TEXT, part INTEGER, form BLOB, PRIMARY KEY (path, part)) WITHOUT ROWID;
