-- The statements that nodes and commands send to a store, in the order of store.h. cmake/sql.cmake explains the lines
-- with a name. Each NULL in a CALL stands for a result. A number is always sent as a bigint.

-- name: identify()
SELECT id, system, EXISTS (SELECT FROM pg_tables WHERE (schemaname, tablename) = ('motet_private', 'write_lock')) AS has_lock
FROM motet.store;

-- name: adopt_store(any, system)
UPDATE motet.store SET system = CASE system WHEN :any THEN :system ELSE system END RETURNING system;

-- StoreCommits

-- name: claim(claims, new_writer)
CALL motet.claim(:claims, :new_writer, NULL, NULL, NULL);

-- name: check(claims, writer, number, new_writer)
CALL motet.check(:claims, :writer, :number, :new_writer, NULL, NULL, NULL);

-- name: commit(held, writer, number, now, nonce, saves, deletions, uploads, row_writes, counters, marks, task_changes, handled, attempts, backlogs, reminders, freed, receipts, posts, paths, gathers, purge_limit, purged)
CALL motet.commit(:held, :writer, :number, :now, :nonce, :saves, :deletions, :uploads, :row_writes, :counters, :marks,
    :task_changes, :handled, :attempts, :backlogs, :reminders, :freed, :receipts, :posts, :paths, :gathers, :purge_limit,
    :purged, NULL, NULL, NULL, NULL);

-- name: resume(path, part, owner, known, writer, number)
CALL motet.resume(:path, :part, :owner, :known, :writer, :number, NULL, NULL);

-- name: read(readers, writer, number, last_due, most_bytes, most_of_backlog)
SELECT * FROM motet.read(:readers, :writer, :number, :last_due, :most_bytes, :most_of_backlog);

-- name: find_rivals(path, cluster)
SELECT * FROM motet.rivals(:path, :cluster);

-- name: change_cluster(held, cluster)
CALL motet.change_cluster(:held, :cluster);

-- name: list_ignored()
SELECT path, name FROM motet.ignored_fields WHERE motet.check_snapshot('{motet.ignored_fields}') ORDER BY path, name;

-- name: count_lines(claims, most)
SELECT * FROM motet.count_lines(:claims, :most);

-- name: heed(path, name)
CALL motet.heed(:path, :name);

-- name: list_clears()
SELECT path, key, name, kind, through, spared FROM motet.row_clears JOIN motet.row_tables USING (name)
WHERE motet.check_snapshot('{motet.row_clears, motet.row_tables}') ORDER BY name, key;

-- StoreQueries

-- name: load(held, writer, number, actors, most_bytes, most_listed)
SELECT * FROM motet.load(:held, :writer, :number, :actors, :most_bytes, :most_listed);

-- name: recall(held, writer, number, ids, now, most_bytes)
SELECT * FROM motet.recall(:held, :writer, :number, :ids, :now, :most_bytes);

-- name: scan(held, writer, number, ranges, most_bytes)
SELECT * FROM motet.scan(:held, :writer, :number, :ranges, :most_bytes);

-- name: news(writer, number, seen_mark, seen_id)
SELECT * FROM motet.news(:writer, :number, :seen_mark, :seen_id);

-- name: poll(partitions, last_due)
SELECT * FROM motet.poll(:partitions, :last_due);

-- name: rehearse(mark, lock_wait, row_writes, counters)
CALL motet.rehearse(:mark, :lock_wait, :row_writes, :counters);

-- name: abandon(mark)
SELECT motet.abandon_rehearsal(:mark) AS has_run;

-- name: upload(numbers, data, lasts)
CALL motet.upload(:numbers, :data, :lasts);

-- name: exchange_tasks(node, now, nonce, lasts, ends, leaves, renews, lost, offers, tends, failure_type, most_bytes, lists_own, lists_hosts)
CALL motet.exchange_tasks(:node, :now, :nonce, :lasts, :ends, :leaves, :renews, :lost, :offers, :tends, :failure_type,
    :most_bytes, :lists_own, :lists_hosts, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

-- name: count_new_posts(first_id, last_id, nonce)
SELECT motet.count_new_posts(:first_id, :last_id, :nonce) AS count;

-- name: list_inbox(queues, most)
SELECT * FROM motet.list_inbox(:queues, :most);

-- name: move_inbox(entity, background, path, count, listed, suffix, origin, now, nonce)
CALL motet.move_inbox(:entity, :background, :path, :count, :listed, :suffix, :origin, :now, :nonce, NULL, NULL, NULL);

-- name: record_schemas(added)
CALL motet.record_schemas(:added);

-- name: schemas_of_classes(classes, most)
SELECT found.* FROM unnest(:classes::text[]) wanted(name), LATERAL (SELECT class, fingerprint, is_hosted, json
    FROM motet.schemas WHERE class = wanted.name ORDER BY recorded DESC LIMIT :most) found;

-- name: number_release(path, names, known)
CALL motet.number_release(:path, :names, :known, NULL);

-- name: heartbeat(node, lasts)
CALL motet.heartbeat(:node, :lasts);

-- name: has_node(node)
SELECT EXISTS (SELECT FROM motet.nodes WHERE node = :node AND expires > now()) AS lasts;

-- name: has_host(path)
SELECT motet.host_of(:path) IS NOT NULL AS lasts;

-- name: create_tables(tables, indexes)
CALL motet.create_tables(:tables, :indexes);

-- name: list_indexes(table)
SELECT * FROM motet.list_indexes(:table);

-- name: make_way(table)
CALL motet.make_way(:table);

-- name: continue_build(index, builder, only_cleans, has_duplicates)
CALL motet.continue_build(:index, :builder, :only_cleans, :has_duplicates, NULL);

-- name: lift_limits(process)
-- It changes no session of a pooler, whose greeting has another process id.
SELECT set_config(name, '0', false) FROM pg_settings WHERE pg_backend_pid() = :process::bigint
    AND name IN ('statement_timeout', 'lock_timeout', 'transaction_timeout', 'client_connection_check_interval');

-- name: list_tables(path)
SELECT collection, name, kind, motet.has_table(name) AS exists FROM motet.row_tables WHERE path = :path
    AND motet.check_snapshot('{motet.row_tables}') ORDER BY collection COLLATE "C";

-- name: list_published(path)
SELECT part, form FROM motet.row_marks WHERE path = :path ORDER BY part;

-- name: list_row_keys(table, after, most)
SELECT key FROM motet.row_keys(:table, :after, :most) key;

-- name: list_states(path, after_path, after_key, most, most_bytes)
-- The server plans this and list_messages with their parameters, and so drops the conditions that do not apply.
SELECT path, coalesce(long_key, key) AS key, type, version, data FROM (
    SELECT *, sum(length(data)) OVER (ORDER BY path, key ROWS UNBOUNDED PRECEDING) - length(data) AS bytes
    FROM motet.states WHERE path > '' AND (:path::text IS NULL OR path = :path)
        AND (path, key) > (:after_path, motet.short(:after_key)) AND motet.check_snapshot('{motet.states}')
    ORDER BY path, key LIMIT :most) page
WHERE bytes < :most_bytes ORDER BY page.path, page.key;

-- name: list_keys(path, first, most)
SELECT coalesce(long_key, key) AS key FROM motet.states s WHERE path = :path AND key >= motet.short(:first)
    AND motet.check_snapshot('{motet.states}') ORDER BY s.key LIMIT :most;

-- name: survey(parts, last_due, most_counted, most_searched, most_parked)
SELECT * FROM motet.survey(:parts, :last_due, :most_counted, :most_searched, :most_parked);

-- name: survey_tasks(now)
SELECT * FROM motet.survey_tasks(:now);

-- StoreAdmin

-- name: state_of_key(path, key)
SELECT type, version, data, (extract(epoch FROM saved) * 1000)::bigint AS saved FROM motet.states
WHERE path = :path AND key = motet.short(:key);

-- name: rows_of_key(path, row_key, most, most_bytes)
SELECT * FROM motet.rows_of_key(:path, :row_key, :most, :most_bytes);

-- name: tasks_of_key(path, key, most, most_bytes, most_read)
SELECT serial, name, kind, started, due, type, terms, attempts, error, node, state, length(data) AS data_size,
    CASE WHEN length(data) <= :most_bytes::bigint THEN data END AS data FROM motet.tasks
WHERE serial = ANY (ARRAY(SELECT motet.tasks_of(:path, :key) LIMIT :most_read)) ORDER BY started, serial LIMIT :most;

-- name: messages_of_key(path, key, hash, most, most_bytes, most_read)
SELECT list, data_size, (message).* FROM motet.messages_of_key(:path, :key, :hash, :most, :most_bytes, :most_read);

-- name: put(path, key, hash, row_key, type, version, data, json, republishes, who, what)
CALL motet.put(:path, :key, :hash, :row_key, :type, :version, :data, :json, :republishes, :who, :what, NULL, NULL, NULL);

-- name: erase(path, key, hash, row_key, anonymous, type, data, most, after, who, what)
CALL motet.erase(:path, :key, :hash, :row_key, :anonymous, :type, :data, :most, :who, :what, :after, NULL, NULL);

-- name: finish_edit(path, hash, row_key)
CALL motet.finish_edit(:path, :hash, :row_key, NULL, NULL);

-- name: list_messages(path, key, only_parked, only_failing, after_path, after_part, after_backlog, after_due, after_id, most, most_bytes)
SELECT * FROM (
    SELECT *, sum(length(data)) OVER (ORDER BY path, part, backlog, due, id ROWS UNBOUNDED PRECEDING) - length(data)
        AS bytes
    FROM motet.messages WHERE (:path::text IS NULL OR path = :path) AND (:key::bytea IS NULL OR key = :key)
        AND (NOT :only_parked OR due = motet.parked())
        AND (NOT :only_failing OR error IS NOT NULL AND due <> motet.parked())
        AND (path, part, backlog, due, id) > (:after_path, :after_part::bigint, :after_backlog, :after_due, :after_id)
    ORDER BY path, part, backlog, due, id LIMIT :most) page
WHERE bytes < :most_bytes ORDER BY path, part, backlog, due, id;

-- name: retry(id, nonce, path, key, who, what)
CALL motet.retry(:id, :nonce, :path, :key, :who, :what, NULL);

-- name: discard(only_parked, id, nonce, path, key, who, what)
CALL motet.discard(:only_parked, :id, :nonce, :path, :key, :who, :what, NULL);

-- name: list_tasks(kind, status, group_name, path, key, name, type_ending, after, most, most_bytes)
SELECT * FROM (
    SELECT serial, kind, path, key, name, type, group_name, node, started, due, attempts, crashes, error, status,
        CASE WHEN :most_bytes::bigint > 0 THEN data END AS data,
        sum(length(data)) OVER (ORDER BY serial ROWS UNBOUNDED PRECEDING) - length(data) AS bytes
    FROM motet.tasks, LATERAL (SELECT CASE WHEN state IN ('new', 'ready') THEN 'waiting' ELSE state END AS status) shown
    WHERE serial > :after::bigint AND state <> 'canceled' AND :kind::text IN ('', kind)
        AND (:status::text IN ('', status) OR :status = 'failing' AND failures > 0 AND state <> 'parked')
        AND :group_name::bytea IN ('', group_name) AND :path::text IN ('', path) AND :key::bytea IN ('', key)
        AND :name::bytea IN ('', name)
        AND (:type_ending::bytea = '' OR substr(type, length(type) - length(:type_ending) + 1) = :type_ending)
    ORDER BY serial LIMIT :most) page
WHERE :most_bytes = 0 OR bytes < :most_bytes ORDER BY serial;

-- name: retry_tasks(serials, now, who, what)
CALL motet.retry_tasks(:serials::text::bigint[], :now, :who, :what, NULL);

-- name: fail_tasks(serials, type, data, now, nonce, who, what)
CALL motet.abort_tasks(:serials::text::bigint[], :type, :data, :now, :nonce, :who, :what, NULL);

-- name: pause_kind(kind, is_paused, who, what)
CALL motet.pause_kind(:kind, :is_paused, :who, :what, NULL);

-- name: ignore(path, names, who, what)
CALL motet.ignore(:path, :names, :who, :what, NULL);

-- name: list_paths(after, only_unhosted, most)
-- motet.paths() finds the paths that have claims. The search for the others looks only between those, because the index
-- of a path in use begins with many deleted rows. Each path begins with a slash, and so comes before '0'.
SELECT * FROM (WITH RECURSIVE claimed(path) AS (SELECT :after::text COLLATE "C"
        UNION ALL SELECT (SELECT min(path) FROM motet.claims WHERE path > c.path) FROM claimed c WHERE path < '0'),
    unclaimed(path, next, is_found) AS (
        SELECT path, lead(path, 1, '0') OVER (ORDER BY path), false FROM claimed WHERE path < '0'
        UNION ALL SELECT (SELECT min(path) FROM motet.messages WHERE path > u.path AND path < u.next), next, true
            FROM unclaimed u WHERE path IS NOT NULL)
    SELECT path, NULL::text AS host FROM unclaimed WHERE is_found AND path IS NOT NULL
    UNION ALL SELECT * FROM motet.paths(:after, :only_unhosted, :most)) found
ORDER BY path LIMIT :most;

-- name: fork(new_id, reason, who, what)
CALL motet.fork(:new_id, :reason, :who, :what, NULL, NULL, NULL);

-- name: record(made, who, what, path, key)
INSERT INTO motet.changes (made, author, what, path, key) VALUES (:made, motet.author(:who), :what, :path, :key);

-- name: list_changes(path, key, made, number, most)
SELECT * FROM motet.changes WHERE (:path::text IS NULL OR path = :path)
    AND (:key::bytea IS NULL OR motet.short(key) = motet.short(:key)) AND (made, number) < (:made::bigint, :number::bigint)
ORDER BY made DESC, number DESC LIMIT :most;

-- The table of members

-- name: member_round(cluster, timeout, kind, uid, address, wait, unreachable, era, settles, removals, evictions, min_version, key)
CALL motet.member_round(:cluster, :timeout, :kind, :uid, :address, :wait, :unreachable, :era, :settles, :removals,
    :evictions, :min_version, :key, NULL, NULL, NULL, NULL, NULL);

-- name: set_member_key(cluster, uid, key)
UPDATE motet.members SET key = :key WHERE cluster = :cluster AND uid = :uid AND key <> :key;

-- name: peer_keys(cluster, timeout)
CALL motet.peer_keys(:cluster, :timeout, NULL);

-- name: client_keys(cluster, timeout, key, address, lasts)
CALL motet.client_keys(:cluster, :timeout, :key, :address, :lasts, NULL);

-- name: list_members()
SELECT key, address FROM motet.members WHERE NOT evicted ORDER BY since;

-- name: add_operator(key, member, lasts)
CALL motet.add_operator(:key, :member, :lasts);

-- name: may_read_members()
-- It returns no row if there is no such table.
SELECT has_table_privilege(pg_class.oid, 'SELECT') AS may_read
FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE nspname = 'motet' AND relname = 'members';
