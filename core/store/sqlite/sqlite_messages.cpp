#include "core/store/sqlite/sqlite_messages.h"

#include <array>
#include <map>
#include <string_view>
#include <unordered_set>

#include "core/store/keys.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

// The largest integer is kParked, and the one before it kAtClaim. A statement uses a partial index only if it repeats
// its condition. The triggers keep the number and size of each backlog right, and end one that is empty and not held.
// A trigger would slow each deletion, so erase() takes a message out of its backlog first.
// This is the first format; changes belong in sqlite_store_formats().
constexpr const char *kSqliteMessageTables = R"(
    CREATE TABLE messages (path TEXT, key BLOB, count INTEGER, id INTEGER PRIMARY KEY, due INTEGER, part INTEGER,
        backlog INTEGER, size INTEGER, nonce INTEGER, stored INTEGER, starts INTEGER, is_alone INTEGER,
        name TEXT, schedule TEXT, attempts INTEGER, error TEXT, type TEXT, trace BLOB, origin BLOB, data BLOB,
        resumes INTEGER);
    CREATE INDEX due ON messages (path, part, backlog, due);
    CREATE INDEX parked ON messages (path, part, backlog, due) WHERE due = 9223372036854775807;
    CREATE UNIQUE INDEX named ON messages (path, key, name) WHERE name <> '';
    CREATE TABLE once (path TEXT, value BLOB, expires INTEGER, digest INTEGER, client INTEGER, type TEXT, data BLOB,
        PRIMARY KEY (path, value));
    CREATE INDEX expiring ON once (expires);

    CREATE TABLE backlogs (path TEXT, id INTEGER, part INTEGER, due INTEGER, count INTEGER, size INTEGER, key BLOB,
        PRIMARY KEY (path, id)) WITHOUT ROWID;
    CREATE INDEX due_backlogs ON backlogs (path, part, due);
    CREATE INDEX large_backlogs ON backlogs (path, part, size);
    CREATE TRIGGER taken_out AFTER UPDATE OF backlog ON messages WHEN old.backlog <> 0 AND new.backlog = 0 BEGIN
        UPDATE backlogs SET count = count - 1, size = size - old.size WHERE path = old.path AND id = old.backlog;
    END;
    CREATE TRIGGER put_in AFTER UPDATE OF backlog ON messages WHEN old.backlog = 0 AND new.backlog <> 0 BEGIN
        INSERT INTO backlogs (path, id, part, due, count, size, key)
            VALUES (new.path, new.backlog, new.part, 1, 1, new.size, new.key)
            ON CONFLICT DO UPDATE SET count = count + 1, size = size + new.size;
    END;
    CREATE TRIGGER emptied AFTER UPDATE ON backlogs WHEN new.count = 0 AND new.due <> 9223372036854775806 BEGIN
        DELETE FROM backlogs WHERE path = new.path AND id = new.id;
    END;
)";
static_assert(kOverdue == 1 && kAtClaim == 9223372036854775806 && kParked == 9223372036854775807);

enum SqliteColumn { kKeyColumn = 1, kIdColumn = 3, kPartColumn = 5, kBacklogColumn = 6, kSizeColumn = 7 };

// Each column costs two calls, so it leaves out one that must be empty.
Message sqlite_message(const SqliteFile::Rows &row, ActorId actor) {
    const Millis due = row.number(4);
    return {.actor = std::move(actor),
            .count = row.small(2),
            .id = row.number(kIdColumn),
            .due = due,
            .name = row.bytes(12),
            .schedule = due == kPost ? "" : row.bytes(13),
            .attempts = row.small(14),
            .error = row.bytes(15),
            .type = row.bytes(16),
            .data = row.bytes(19),
            .trace = row.bytes(17),
            .origin = row.bytes(18),
            .nonce = row.number(8),
            .stored = row.number(9),
            .starts = row.small(10),
            .is_alone = row.number(11) != 0};
}

Message sqlite_message(const SqliteFile::Rows &row) {
    return sqlite_message(row, {row.bytes(0), row.bytes(kKeyColumn)});
}

// The ranges of Message::due that are due, in the order in which they are handled.
std::array<std::pair<Millis, Millis>, 2> due_ranges(Millis now) {
    return {{{kOverdue, last_due(now)}, {kPost, kPost}}};
}

}  // namespace

void SqliteMessages::create_tables() { file_.run_script(kSqliteMessageTables); }

int32_t SqliteMessages::count_of(const std::string &path) {
    return static_cast<int32_t>(file_.number("SELECT count FROM claims WHERE path = ? LIMIT 1", path));
}

void SqliteMessages::end_backlogs(const std::string &path) {
    if (file_.run("DELETE FROM backlogs WHERE path = ?", path) > 0) {
        file_.run("UPDATE messages SET backlog = 0 WHERE path = ? AND backlog <> 0", path);
    }
}

void SqliteMessages::note_claim(const Claim &claim) {
    file_.run("UPDATE messages SET due = ? WHERE path = ? AND part = ? AND backlog = 0 AND due = ?", kOverdue,
              claim.path, claim.partition, kAtClaim);
    file_.run("UPDATE backlogs INDEXED BY due_backlogs SET due = ? WHERE path = ? AND part = ? AND due = ?", kOverdue,
              claim.path, claim.partition, kAtClaim);
}

bool SqliteMessages::has_backlogs(const Claim &claim) {
    return file_.number("SELECT 1 FROM backlogs INDEXED BY due_backlogs WHERE path = ? AND part = ? LIMIT 1",
                        claim.path, claim.partition) != 0;
}

bool SqliteMessages::has_backlog(const std::string &path, int64_t backlog) {
    return file_.number("SELECT 1 FROM backlogs WHERE path = ? AND id = ?", path, backlog) != 0;
}

SqliteFile::Rows SqliteMessages::rows_of(const std::string &path, int32_t partition, int64_t backlog, Millis first,
                                         Millis last) {
    return file_.query("SELECT * FROM messages INDEXED BY due "
                       "WHERE path = ? AND part = ? AND backlog = ? AND due BETWEEN ? AND ? ORDER BY due, id",
                       path, partition, backlog, first, last);
}

Due SqliteMessages::read(const Read::Partition &partition, Millis now, Budget &budget) {
    const Claim &claim = partition.claim;
    const std::unordered_set<std::string_view> busy(partition.busy.begin(), partition.busy.end());
    const bool has_any = has_backlogs(claim);
    Due due{.is_claimed = true, .has_backlogs = has_any};
    for (const auto &[first, last] : due_ranges(now)) {
        int32_t left = partition.most;
        for (auto rows = rows_of(claim.path, claim.partition, 0, first, last);
             left > 0 && budget.outside > 0 && rows.next();) {
            std::string key = rows.bytes(kKeyColumn);
            const bool is_busy = busy.contains(key);
            if (is_busy && (first != kPost || rows.number(kIdColumn) <= partition.seen)) {
                continue;
            }
            --left;
            if (has_any && has_backlog(claim.path, backlog_of(key))) {
                ++due.strays;
            } else if (is_busy) {
                due.skipped.push_back({std::move(key), rows.number(kIdColumn), rows.number(kSizeColumn)});
            } else {
                due.messages.push_back(sqlite_message(rows, {claim.path, std::move(key)}));
                budget.outside -= rows.number(kSizeColumn);
            }
        }
        due.has_more = due.has_more || (left == 0 && partition.most > 0);
    }
    if (has_any) {
        int32_t left = partition.most_backlogs;
        for (auto rows = file_.query("SELECT id, due, key FROM backlogs INDEXED BY due_backlogs "
                                     "WHERE path = ? AND part = ? AND due <= ? ORDER BY due",
                                     claim.path, claim.partition, last_due(now));
             left > 0 && budget.of_backlogs > 0 && rows.next();) {
            if (!busy.contains(rows.bytes(2))) {
                read_backlog(partition, rows.number(0), rows.number(1), due, budget.of_backlogs);
                due.has_more = --left == 0 || due.has_more;
            }
        }
        for (auto rows = file_.query(
                 "SELECT key FROM backlogs INDEXED BY large_backlogs WHERE path = ? AND part = ? AND size >= ?",
                 claim.path, claim.partition, partition.full_at);
             rows.next();) {
            due.full.push_back(rows.bytes(0));
        }
    }
    due.has_more = due.has_more || budget.outside <= 0 || budget.of_backlogs <= 0;
    return due;
}

// A reminder is in a backlog only after it was due. Another clock must not hide it there.
void SqliteMessages::read_backlog(const Read::Partition &partition, int64_t backlog, Millis backlog_due, Due &due,
                                  int64_t &budget) {
    int64_t ahead = partition.most_ahead;
    for (const auto &[first, last] : due_ranges(kParked)) {
        auto rows = rows_of(partition.claim.path, partition.claim.partition, backlog, first, last);
        for (int32_t left = kMaxOfBacklog; left > 0 && rows.next(); --left) {
            Message &message = due.messages.emplace_back(sqlite_message(rows));
            message.backlog_due = backlog_due;
            budget -= rows.number(kSizeColumn);
            ahead -= rows.number(kSizeColumn);
            if (ahead <= 0 || message.attempts > 0 || message.starts > 0) {
                return;
            }
        }
    }
}

void SqliteMessages::erase(int64_t id, Millis due) {
    const auto run = [&](const char *sql) { return file_.run(sql, id, due) > 0; };
    const char *const deletion = "DELETE FROM messages WHERE id = ? AND due = ? AND backlog = 0";
    if (!run(deletion) && run("UPDATE messages SET backlog = 0 WHERE id = ? AND due = ?")) {
        run(deletion);
    }
}

void SqliteMessages::erase_reminders(const ActorId &actor) {
    std::vector<std::pair<int64_t, Millis>> found;
    for (auto rows =
             file_.query("SELECT id, due FROM messages INDEXED BY named WHERE path = ? AND key = ? AND name <> ''",
                         actor.path, SqliteFile::Blob{actor.key});
         rows.next();) {
        found.emplace_back(rows.number(0), rows.number(1));
    }
    for (const auto &[id, due] : found) {
        erase(id, due);
    }
}

bool SqliteMessages::write(const Batch &batch) {
    using Then = Attempt::Then;
    for (const MessageId &row : batch.handled) {
        erase(row.id, row.due);
    }
    for (const auto &[row, then, attempts, error, starts, is_alone] : batch.attempts) {
        file_.run("UPDATE messages SET attempts = ?, error = ?, starts = ?, is_alone = ?, due = ?, "
                  "backlog = iif(?, backlog, ?) WHERE id = ? AND due = ?",
                  attempts, error, starts, is_alone, then == Then::parks ? kParked : row.due, then == Then::stays,
                  then == Then::waits ? row.backlog : 0, row.id, row.due);
    }
    for (const auto &[actor, partition, due] : batch.backlogs) {
        const int64_t id = backlog_of(actor.key);
        if (file_.run("UPDATE backlogs SET due = ? WHERE path = ? AND id = ?", due, actor.path, id) == 0 &&
            due == kAtClaim) {
            file_.run("INSERT INTO backlogs (path, id, part, due, count, size, key) VALUES (?, ?, ?, ?, 0, 0, ?)",
                      actor.path, id, partition, due, SqliteFile::Blob{actor.key});
        }
    }
    for (const auto &[path, once, expires, digest, client, type, data, partition, frees_id] : batch.receipts) {
        if (frees_id) {
            file_.run("DELETE FROM once WHERE path = ? AND value = ? AND expires = ?", path, SqliteFile::Blob{once},
                      expires);
            continue;
        }
        file_.run("INSERT INTO once (path, value, expires, digest, client, type, data) "
                  "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO UPDATE "
                  "SET expires = ?3, digest = ?4, client = ?5, type = ?6, data = ?7 WHERE expires <= ?3",
                  path, SqliteFile::Blob{once}, expires, digest, client, type, SqliteFile::Blob{data});
    }
    const bool has_repeats = (!batch.reminders.empty() || !batch.posts.empty()) && insert(batch);
    if (const int64_t most = purge_limit(batch); most > 0) {
        file_.run("DELETE FROM once WHERE rowid IN (SELECT rowid FROM once WHERE expires < ? ORDER BY expires LIMIT ?)",
                  batch.now, most);
    }
    for (const Gather &each : batch.gathers) {
        gather(each, batch.now);
    }
    return has_repeats;
}

std::vector<Recalled> SqliteMessages::recall(const Recall &recall) {
    using Blob = SqliteFile::Blob;
    std::vector<Recalled> all;
    int64_t bytes = 0;
    for (auto id = recall.ids.begin(); id != recall.ids.end() && bytes < recall.most_bytes; ++id) {
        auto &[receipt, listed] = all.emplace_back();
        if (auto row = file_.query("SELECT * FROM once WHERE path = ? AND value = ?", id->path, Blob{id->once});
            row.next() && row.number(2) >= recall.now) {
            receipt = {{}, {}, row.number(2), row.number(3), row.number(4), row.bytes(5), row.bytes(6)};
            bytes += std::ssize(receipt->data);
        }
        if (id->prefix > 0) {
            const std::string first = id->once.substr(0, static_cast<size_t>(id->prefix)), end = end_of_prefix(first);
            listed.emplace();
            for (auto rows = file_.query("SELECT value FROM once WHERE path = ? AND value >= ? AND value < ? LIMIT ?",
                                         id->path, Blob{first}, Blob{end}, Recall::kMaxListed + 1);
                 rows.next(); bytes += 16) {
                listed->push_back(hash_of_id(rows.bytes(0)));
            }
            listed = std::ssize(*listed) > Recall::kMaxListed ? std::nullopt : std::move(listed);
        }
    }
    return all;
}

// It steps from partition to partition in the index, so those without messages cost nothing.
bool SqliteMessages::is_idle(Millis now) {
    if (file_.number("SELECT 1 FROM backlogs LIMIT 1") != 0) {
        return false;
    }
    for (std::pair<std::string, int64_t> next;;) {
        const auto [path, partition] = next;
        auto first = file_.query("SELECT path, part, due FROM messages INDEXED BY due WHERE (path, part) >= (?, ?) "
                                 "ORDER BY path, part, backlog, due LIMIT 1",
                                 path, partition);
        if (!first.next()) {
            return true;
        }
        if (first.number(2) <= last_due(now)) {
            return false;
        }
        next = {first.bytes(0), first.number(1) + 1};
    }
}

int64_t SqliteMessages::pause_all() {
    file_.run("DELETE FROM backlogs");
    return file_.run("UPDATE messages SET backlog = 0, resumes = due, due = ?1, error = ?2, starts = 0, is_alone = 0 "
                     "WHERE due <> ?1",
                     kParked, std::string(kPausedByFork));
}

bool SqliteMessages::renew(const Message &message) {
    using Blob = SqliteFile::Blob;
    return file_.run("UPDATE messages SET type = ?, data = ?, trace = ? "
                     "WHERE path = ? AND key = ? AND name = ? AND name <> '' AND schedule = ? AND due <> ?",
                     message.type, Blob{message.data}, Blob{message.trace}, message.actor.path, Blob{message.actor.key},
                     message.name, message.schedule, kParked) > 0;
}

bool SqliteMessages::insert(const Batch &batch) {
    using Blob = SqliteFile::Blob;
    int64_t last_id = file_.number("SELECT last_message FROM store");
    std::map<std::string_view, int32_t> counts;
    const auto add = [&](const Message &message) {
        const ActorId &actor = message.actor;
        const auto [known, is_new] = counts.try_emplace(actor.path);
        if (is_new) {
            known->second = count_of(actor.path);
        }
        const int32_t count = known->second > 0 ? known->second : message.count;
        file_.run("INSERT INTO messages (path, key, count, id, due, part, backlog, size, nonce, stored, starts, "
                  "is_alone, name, schedule, attempts, error, type, trace, origin, data) "
                  "VALUES (?, ?, ?, ?, ?, ?, 0, ?, ?, ?, 0, 0, ?, ?, ?, ?, ?, ?, ?, ?)",
                  actor.path, Blob{actor.key}, count, ++last_id, message.due, partition_of_key(actor.key, count),
                  row_size(message), batch.nonce, batch.now, message.name, message.schedule, message.attempts,
                  message.error, message.type, Blob{message.trace}, Blob{message.origin}, Blob{message.data});
    };
    for (const Reminder &reminder : batch.reminders) {
        const auto &[change, message] = reminder;
        if (reminder.cancels_all()) {
            erase_reminders(message.actor);
            continue;
        }
        if (change == Reminder::Change::renew && renew(message)) {
            continue;
        }
        std::optional<std::pair<int64_t, Millis>> earlier;
        if (auto row =
                file_.query("SELECT id, due FROM messages WHERE path = ? AND key = ? AND name = ? AND name <> ''",
                            message.actor.path, Blob{message.actor.key}, message.name);
            row.next()) {
            earlier = {row.number(0), row.number(1)};
        }
        if (earlier) {
            erase(earlier->first, earlier->second);
        }
        if (change != Reminder::Change::cancel) {
            add(message);
        }
    }
    bool has_repeats = false;
    for (const auto &[message, once, expires, digest, client] : batch.posts) {
        if (once.empty() || file_.run("INSERT INTO once (path, value, expires, digest, client, type, data) "
                                      "VALUES (?1, ?2, ?3, ?4, ?5, '', '') ON CONFLICT DO UPDATE SET "
                                      "expires = ?3, digest = ?4, client = ?5, type = '', data = '' WHERE expires < ?6",
                                      message.actor.path, Blob{once}, expires, digest, client, batch.now) > 0) {
            add(message);
        } else {
            has_repeats = true;
        }
    }
    file_.run("UPDATE store SET last_message = ?", last_id);
    return has_repeats;
}

// An update writes the data of its row again, so the size is limited too.
void SqliteMessages::gather(const Gather &gather, Millis now) {
    int64_t bytes = int64_t{16} << 20;
    std::vector<std::pair<int64_t, int64_t>> strays;  // id and backlog
    for (const auto &[first, last] : due_ranges(now)) {
        auto rows = rows_of(gather.path, gather.partition, 0, first, last);
        for (int32_t left = gather.most; left > 0 && bytes > 0 && rows.next(); --left) {
            if (const int64_t backlog = backlog_of(rows.bytes(kKeyColumn)); has_backlog(gather.path, backlog)) {
                strays.emplace_back(rows.number(kIdColumn), backlog);
                bytes -= rows.number(kSizeColumn);
            }
        }
    }
    for (const auto &[id, backlog] : strays) {
        file_.run("UPDATE messages SET backlog = ? WHERE id = ?", backlog, id);
    }
}

std::vector<StoredMessage> SqliteMessages::list(const MessageQuery &query) {
    std::vector<StoredMessage> page;
    const MessageId after = query.after.path < query.path ? MessageId{query.path} : query.after;
    const char *sql = query.only_parked
                          ? "SELECT * FROM messages INDEXED BY parked WHERE due = 9223372036854775807 "
                            "AND (path, part, backlog, due, id) > (?, ?, ?, ?, ?) "
                            "ORDER BY path, part, backlog, due, id"
                          : "SELECT * FROM messages WHERE (path, part, backlog, due, id) > (?, ?, ?, ?, ?) "
                            "ORDER BY path, part, backlog, due, id";
    int64_t bytes = 0;
    for (auto rows = file_.query(sql, after.path, after.partition, after.backlog, after.due, after.id);
         std::ssize(page) < query.most && bytes < query.most_bytes && rows.next() &&
         (query.path.empty() || rows.bytes(0) == query.path);) {
        if (!query.key || rows.bytes(kKeyColumn) == *query.key) {
            Message message = sqlite_message(rows);
            bytes += std::ssize(message.data);
            MessageId row{message.actor.path, rows.small(kPartColumn), rows.number(kBacklogColumn), message.due,
                          message.id};
            page.push_back({std::move(row), std::move(message)});
        }
    }
    return page;
}

// Returns the ids. Each statement narrows the search by an index, and the loop checks all conditions.
std::vector<int64_t> SqliteMessages::select(const Selection &selection) {
    const auto &[only_parked, id, path, key] = selection;
    std::vector<int64_t> ids;
    auto rows = id ? file_.query("SELECT id, nonce, due, path, key FROM messages WHERE id = ?", id->first)
                : only_parked
                    ? file_.query("SELECT id, nonce, due, path, key FROM messages INDEXED BY parked "
                                  "WHERE due = 9223372036854775807")
                    : file_.query("SELECT id, nonce, due, path, key FROM messages WHERE path >= ? ORDER BY path", path);
    while (rows.next()) {
        const bool is_of_path = path.empty() || rows.bytes(3) == path;
        if (!is_of_path && !only_parked) {
            break;
        }
        if (is_of_path && (!id || rows.number(1) == id->second) && (!only_parked || rows.number(2) == kParked) &&
            (!key || rows.bytes(4) == *key)) {
            ids.push_back(rows.number(0));
        }
    }
    return ids;
}

int64_t SqliteMessages::retry(const Selection &selection) {
    int64_t count = 0;
    for (const int64_t id : select({true, selection.id, selection.path, selection.key})) {
        count += file_.run("UPDATE messages SET due = coalesce(resumes, iif(name = '', ?, ?)), resumes = NULL, "
                           "attempts = 0, error = '' WHERE id = ? AND starts >= 0",
                           kPost, kOverdue, id);
    }
    return count;
}

void SqliteMessages::move_senders(const Move &move) {
    const std::string from = part_of_mark(move.from), to = part_of_mark(move.to);
    std::vector<std::pair<int64_t, std::string>> sent;
    for (auto rows = file_.query("SELECT id, origin FROM messages WHERE instr(origin, ?)", SqliteFile::Blob{from});
         rows.next();) {
        sent.emplace_back(rows.number(0), rows.bytes(1));
    }
    for (auto &[id, origin] : sent) {
        const std::string_view key = key_in_mark(origin);
        const size_t end = static_cast<size_t>(key.data() - origin.data()) + key.size();
        if (std::string_view(origin).substr(end).starts_with(from) &&
            !file_.number("SELECT 1 FROM states WHERE path = ? AND key = ?", move.from, SqliteFile::Blob{key})) {
            origin.replace(end, from.size(), to);
            file_.run("UPDATE messages SET origin = ? WHERE id = ?", SqliteFile::Blob{origin}, id);
            revoke_claim_of(id);
        }
    }
}

// A message that is not parked can be in the memory of its owner.
void SqliteMessages::revoke_claim_of(int64_t id) {
    file_.run("UPDATE claims SET owner = 0 WHERE (path, part) = "
              "(SELECT path, part FROM messages WHERE id = ? AND due <> ?)",
              id, kParked);
}

int64_t SqliteMessages::discard(const Selection &selection) {
    const std::vector<int64_t> ids = select(selection);
    for (const int64_t id : ids) {
        revoke_claim_of(id);
        discard_row(id);
    }
    return std::ssize(ids);
}

void SqliteMessages::discard_row(int64_t id) {
    if (file_.run("UPDATE messages SET due = ?2, backlog = 0, starts = ?3, resumes = NULL WHERE id = ?1 "
                  "AND length(origin) > 0 AND (due <> ?2 OR resumes IS NOT NULL OR starts = ?3)",
                  id, kParked, kDiscarded) == 0) {
        erase(id, file_.number("SELECT due FROM messages WHERE id = ?", id));
    }
}

Message SqliteMessages::find(int64_t id) {
    auto row = file_.query("SELECT * FROM messages WHERE id = ?", id);
    return row.next() ? sqlite_message(row) : Message();
}

Survey SqliteMessages::survey(std::span<const Claim> claims, Millis now) {
    Survey survey{file_.number("SELECT count(*) FROM messages INDEXED BY parked WHERE due = 9223372036854775807")};
    survey.cost = survey.parked;
    for (const Claim &claim : claims) {
        Waiting &waiting = survey.partitions.emplace_back();
        if (auto row = file_.query("SELECT count(*), sum(size) FROM messages INDEXED BY due "
                                   "WHERE path = ? AND part = ? AND backlog = 0 AND due <= ?",
                                   claim.path, claim.partition, last_due(now));
            row.next()) {
            waiting = {row.number(0), row.number(1)};
        }
        survey.cost += waiting.count;
        if (waiting.count > 0) {
            note_oldest(claim, 0, now, waiting);
        }
        for (auto rows = file_.query("SELECT id, count, size FROM backlogs INDEXED BY due_backlogs "
                                     "WHERE path = ? AND part = ?",
                                     claim.path, claim.partition);
             rows.next(); survey.cost += kSurveyCostOfBacklog) {
            waiting.count += rows.number(1);
            waiting.size += rows.number(2);
            note_oldest(claim, rows.number(0), now, waiting);
        }
    }
    return survey;
}

void SqliteMessages::note_oldest(const Claim &claim, int64_t backlog, Millis now, Waiting &waiting) {
    for (const auto &[first, last] : {std::pair(kOverdue + 1, last_due(now)), std::pair(kPost, kPost)}) {
        auto row = file_.query("SELECT iif(due = 0, stored, due), key, error FROM messages INDEXED BY due "
                               "WHERE path = ? AND part = ? AND backlog = ? AND due BETWEEN ? AND ? ORDER BY due, id",
                               claim.path, claim.partition, backlog, first, last);
        if (row.next() && (waiting.since == 0 || row.number(0) < waiting.since)) {
            waiting = {waiting.count, waiting.size, row.number(0), row.bytes(1), row.bytes(2)};
        }
    }
}

}  // namespace motet::store
