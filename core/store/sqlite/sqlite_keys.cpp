#include "core/store/sqlite/sqlite_keys.h"

#include <algorithm>

#include "core/store/rules.h"

namespace motet::store {

// The owner of an edit is that of the suspended claim.
const char *const SqliteKeys::kMigration = R"(
    ALTER TABLE states ADD COLUMN saved INTEGER;
    ALTER TABLE row_counters ADD COLUMN saved INTEGER;
    CREATE TABLE edits (number INTEGER PRIMARY KEY, path TEXT, part INTEGER, owner INTEGER, key BLOB, is_erased INTEGER)
)";

void SqliteKeys::check_format() {
    if (file_.number("SELECT 1 FROM sqlite_master WHERE name = 'edits'") == 0) {
        file_.fail(store_lacks_keys());
    }
}

// The newest posts come first. Without claims, each sender has guessed the number of partitions.
std::vector<SqliteKeys::Place> SqliteKeys::places_of_posts(const ActorId &actor) {
    std::vector<int32_t> partitions;
    if (const int32_t count = messages_.count_of(actor.path); count > 0) {
        partitions = {partition_of_key(actor.key, count)};
    } else {
        for (int64_t next = 0;
             (next = file_.number("SELECT part + 1 FROM messages INDEXED BY due WHERE path = ? AND part >= ? "
                                  "ORDER BY part LIMIT 1",
                                  actor.path, next)) > 0;) {
            partitions.push_back(static_cast<int32_t>(next - 1));
        }
    }
    std::vector<Place> places;
    for (const int32_t partition : partitions) {
        places.insert(places.end(),
                      {{partition, 0, kPost}, {partition, backlog_of(actor.key), kPost}, {partition, 0, kParked}});
    }
    return places;
}

KeyView::Messages SqliteKeys::describe(std::vector<int64_t> ids, bool is_partial, const KeyQuery &query) {
    KeyView::Messages messages{{}, is_partial};
    ids.resize(std::min(ids.size(), static_cast<size_t>(query.most) + 1));
    for (const int64_t id : ids) {
        auto &[message, size] = messages.found.emplace_back(KeyView::Message{messages_.find(id)});
        if (size = std::ssize(message.data); size > query.most_bytes) {
            std::string().swap(message.data);
        }
    }
    return messages;
}

KeyView::Messages SqliteKeys::list_waiting(const KeyQuery &query) {
    std::vector<int64_t> ids;
    bool is_partial = false;
    for (const auto &[partition, backlog, due] : places_of_posts(query.actor)) {
        int32_t left = query.most_read;
        for (auto rows = file_.query("SELECT id, key = ? AND name = '' FROM messages INDEXED BY due "
                                     "WHERE path = ? AND part = ? AND backlog = ? AND due = ? ORDER BY id",
                                     SqliteFile::Blob{query.actor.key}, query.actor.path, partition, backlog, due);
             left > 0 && rows.next(); --left) {
            if (rows.number(1) != 0) {
                ids.push_back(rows.number(0));
            }
        }
        is_partial = is_partial || left == 0;
    }
    std::ranges::sort(ids);
    return describe(std::move(ids), is_partial, query);
}

// It steps from backlog to backlog in the index, so that reminders cost nothing. Those of one partition have the
// backlog 0.
KeyView::Messages SqliteKeys::list_sent(const KeyQuery &query) {
    std::vector<int64_t> ids;
    int32_t left = query.most_read;
    for (MessageId at{"", -1}; left > 0; --left) {
        const MessageId after = at;
        // Each of the three finds its row at once. A comparison of all columns together would pass over equal ones.
        const auto take = [&at](SqliteFile::Rows &&row) {
            return row.next() && (at = {row.bytes(0), row.small(1), row.number(2)}, true);
        };
        if (!take(file_.query("SELECT path, part, backlog FROM messages INDEXED BY due "
                              "WHERE path = ? AND part = ? AND backlog > ? ORDER BY backlog LIMIT 1",
                              after.path, after.partition, after.backlog)) &&
            !take(file_.query("SELECT path, part, backlog FROM messages INDEXED BY due "
                              "WHERE path = ? AND part > ? ORDER BY part, backlog LIMIT 1",
                              after.path, after.partition)) &&
            !take(file_.query("SELECT path, part, backlog FROM messages INDEXED BY due "
                              "WHERE path > ? ORDER BY path, part, backlog LIMIT 1",
                              after.path))) {
            break;
        }
        for (const Millis due : {kPost, kParked}) {
            for (auto rows = file_.query("SELECT id, substr(origin, ?1, length(?2)) = ?2 FROM messages INDEXED BY due "
                                         "WHERE path = ?3 AND part = ?4 AND backlog = ?5 AND due = ?6 ORDER BY id",
                                         kBytesBeforeMark + 1, SqliteFile::Blob{query.mark}, at.path, at.partition,
                                         at.backlog, due);
                 left > 0 && rows.next(); --left) {
                if (rows.number(1) != 0) {
                    ids.push_back(rows.number(0));
                }
            }
        }
    }
    std::ranges::sort(ids);
    return describe(std::move(ids), left <= 0, query);
}

std::shared_ptr<const State> SqliteKeys::find_state(const ActorId &actor) {
    auto row = file_.query("SELECT type, version, data FROM states WHERE path = ? AND key = ?", actor.path,
                           SqliteFile::Blob{actor.key});
    return row.next() ? std::make_shared<const State>(State{row.bytes(0), row.small(1), row.bytes(2)}) : nullptr;
}

KeyView SqliteKeys::view_key(const KeyQuery &query) {
    const std::string &path = query.actor.path;
    const SqliteFile::Blob key{query.actor.key};
    KeyView view;
    view.state = find_state(query.actor);
    view.saved = file_.number("SELECT saved FROM states WHERE path = ? AND key = ?", path, key);
    rows_.view_key(query, view);
    for (auto rows = file_.query("SELECT name, kind, started, due, type, terms, attempts, error, node FROM "
                                 "(SELECT * FROM tasks WHERE path = ? AND key = ? AND name IS NOT NULL LIMIT ?) "
                                 "ORDER BY started, serial LIMIT ?",
                                 path, key, query.most_read, query.most + 1);
         rows.next();) {
        Task task{path, query.actor.key, 1, rows.bytes(0), rows.bytes(1), 0, rows.number(2), rows.number(3)};
        task.type = rows.bytes(4);
        task.terms = rows.bytes(5);
        task.attempts = rows.small(6);
        task.error = rows.bytes(7);
        view.tasks.push_back({std::move(task), rows.bytes(8)});
    }
    std::vector<int64_t> named;
    for (auto rows = file_.query("SELECT id FROM (SELECT id, due FROM messages INDEXED BY named "
                                 "WHERE path = ? AND key = ? AND name <> '' LIMIT ?) ORDER BY due, id",
                                 path, key, query.most_read);
         rows.next();) {
        named.push_back(rows.number(0));
    }
    view.named = describe(std::move(named), false, query);
    view.waiting = list_waiting(query);
    view.sent = list_sent(query);
    return view;
}

void SqliteKeys::suspend(const ActorId &actor, bool is_erased) {
    const SqliteFile::Blob key{actor.key};
    const int32_t partition = partition_of_key(actor.key, messages_.count_of(actor.path));
    file_.run("UPDATE claims SET owner = owner & ~1 WHERE path = ? AND part = ?", actor.path, partition);
    file_.run("INSERT INTO edits (path, part, owner, key, is_erased) "
              "SELECT path, part, owner, ?, ? FROM claims WHERE path = ? AND part = ? AND owner <> 0",
              key, is_erased, actor.path, partition);
}

Status SqliteKeys::put(const Put &put, std::shared_ptr<const State> &former) {
    const ActorId &actor = put.actor;
    former = find_state(actor);
    if (!former) {
        return {};
    }
    file_.run("UPDATE states SET type = ?, version = ?, data = ?, saved = ? WHERE path = ? AND key = ?", put.type,
              put.version.value_or(former->version), SqliteFile::Blob{put.data}, put.now, actor.path,
              SqliteFile::Blob{actor.key});
    suspend(actor, false);
    RowChanges changes;
    if (TableRef table = rows_.table_of_state(actor.path)) {
        changes.rows = {{std::move(table), actor.key, 0, std::make_shared<const Row>(Row{"", put.json})}};
    }
    if (put.republishes) {
        changes.published = {{actor.path, partition_of_key(actor.key, messages_.count_of(actor.path)), ""}};
    }
    return rows_.write(changes, put.now);
}

std::vector<int64_t> SqliteKeys::find_sent(const std::string &mark) {
    std::vector<int64_t> ids;
    for (auto rows = file_.query("SELECT id FROM messages WHERE substr(origin, ?1, length(?2)) = ?2",
                                 kBytesBeforeMark + 1, SqliteFile::Blob{mark});
         !mark.empty() && rows.next();) {
        ids.push_back(rows.number(0));
    }
    return ids;
}

// The actor can go on between two rounds. It must not get a post without the earlier ones, so the newest go first.
int64_t SqliteKeys::erase_posts(const ActorId &actor, int32_t most) {
    std::vector<int64_t> ids;
    for (const auto &[partition, backlog, due] : places_of_posts(actor)) {
        for (auto rows =
                 file_.query("SELECT id FROM messages INDEXED BY due WHERE path = ? AND part = ? AND backlog = ? "
                             "AND due = ? AND key = ? AND name = '' AND starts <> ? ORDER BY id DESC",
                             actor.path, partition, backlog, due, SqliteFile::Blob{actor.key}, kDiscarded);
             std::ssize(ids) < most && rows.next();) {
            ids.push_back(rows.number(0));
        }
    }
    std::ranges::for_each(ids, [this](int64_t id) { messages_.discard_row(id); });
    return std::ssize(ids);
}

// A receipt without a type belongs to a post that can still be handled, until the last round.
int64_t SqliteKeys::erase_replies(const Erasure &erasure, bool is_last, std::string &after) {
    using Blob = SqliteFile::Blob;
    const std::string first = is_last ? erasure.ids : std::max(erasure.ids, after), end = end_of_prefix(erasure.ids);
    std::vector<int64_t> found;
    for (auto rows = file_.query("SELECT rowid, value FROM once WHERE path = ? AND value >= ? AND value < ? "
                                 "AND (? OR type <> '') AND data <> ? ORDER BY value",
                                 erasure.actor.path, Blob{first}, Blob{end}, is_last, Blob{erasure.reply.data});
         (is_last || std::ssize(found) < erasure.most) && rows.next();) {
        found.push_back(rows.number(0));
        after = rows.bytes(1);
    }
    for (const int64_t row : found) {
        file_.run("UPDATE once SET type = ?, data = ? WHERE rowid = ?", erasure.reply.type, Blob{erasure.reply.data},
                  row);
    }
    return std::ssize(found);
}

Status SqliteKeys::erase(const Erasure &erasure, std::span<const int64_t> sent, Erased &erased) {
    const ActorId &actor = erasure.actor;
    for (const int64_t id : sent) {
        file_.run("UPDATE messages SET origin = ? WHERE id = ?", SqliteFile::Blob{erasure.anonymous}, id);
    }
    const int64_t posts = erase_posts(actor, erasure.most);
    erased.after = erasure.after;
    const int64_t replies = posts < erasure.most ? erase_replies(erasure, false, erased.after) : 0;
    erased.count = posts + replies;
    erased.has_more = std::max(posts, replies) >= erasure.most;
    if (posts > 0 || !erased.has_more) {
        suspend(actor, true);
    }
    if (erased.has_more) {
        return {};
    }
    erased.count += erase_replies(erasure, true, erased.after);
    file_.run("DELETE FROM states WHERE path = ? AND key = ?", actor.path, SqliteFile::Blob{actor.key});
    messages_.erase_reminders(actor);
    tasks_.erase(actor);
    return rows_.write({.clears = {{actor.path, actor.key, ""}}}, erasure.now);
}

Status SqliteKeys::finish_edit(const ActorId &actor, Millis now, Unfinished &unfinished) {
    const auto own_clears = [&] {
        std::vector<Clear> clears = rows_.list_clears();
        std::erase_if(clears, [&](const Clear &each) { return each.path != actor.path || each.key != actor.key; });
        return clears;
    };
    if (Status rejection = rows_.write({.clears = own_clears()}, now); !rejection.ok()) {
        return rejection;
    }
    const int32_t partition = partition_of_key(actor.key, messages_.count_of(actor.path));
    file_.run("UPDATE claims SET owner = 0 WHERE path = ? AND part = ? AND owner & 1 = 0 "
              "AND node NOT IN (SELECT node FROM nodes WHERE expires > ?)",
              actor.path, partition, now);
    file_.run("DELETE FROM edits WHERE NOT EXISTS "
              "(SELECT 1 FROM claims WHERE path = edits.path AND part = edits.part AND owner = edits.owner)");
    const bool is_awaited = file_.number("SELECT 1 FROM edits WHERE path = ? AND part = ?", actor.path, partition) != 0;
    unfinished = !own_clears().empty() ? Unfinished::rows : is_awaited ? Unfinished::owner : Unfinished::nothing;
    return {};
}

Resumed SqliteKeys::resume(const Resume &resume) {
    const Claim &claim = resume.claim;
    const int64_t owner = suspended(claim.owner);
    Resumed resumed;
    for (auto rows = file_.query("SELECT key, is_erased FROM edits CROSS JOIN claims USING (path, part, owner) "
                                 "WHERE path = ? AND part = ? AND owner = ? ORDER BY number",
                                 claim.path, claim.partition, owner);
         rows.next();) {
        resumed.edits.push_back({rows.bytes(0), rows.number(1) != 0});
    }
    if (resumed.edits.empty() || std::ssize(resumed.edits) < resume.known) {
        return {.is_lost = true};
    }
    if (std::ssize(resumed.edits) > resume.known) {
        return resumed;
    }
    file_.run("DELETE FROM edits WHERE path = ? AND part = ?", claim.path, claim.partition);
    file_.run("UPDATE claims SET owner = ? WHERE path = ? AND part = ?", claim.owner, claim.path, claim.partition);
    return {};
}

}  // namespace motet::store
