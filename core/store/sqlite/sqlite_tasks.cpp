#include "core/store/sqlite/sqlite_tasks.h"

#include <algorithm>

namespace motet::store {

// A task that waits has an empty node. One that is canceled while it runs has no name and an empty kind.
const char *const kSqliteTaskTables = R"(
    CREATE TABLE tasks (serial INTEGER PRIMARY KEY, node TEXT, kind TEXT, due INTEGER, run INTEGER, runs INTEGER,
        attempts INTEGER, crashes INTEGER, is_alone INTEGER, started INTEGER, resumes INTEGER, error TEXT,
        path TEXT, key BLOB, count INTEGER, name TEXT, type TEXT, trace BLOB, terms BLOB, data BLOB);
    CREATE INDEX due_tasks ON tasks (node, kind, due);
    CREATE UNIQUE INDEX named_tasks ON tasks (path, key, name);
    CREATE TABLE task_hosts (node TEXT, kind TEXT, expires INTEGER, is_failing INTEGER, PRIMARY KEY (node, kind))
        WITHOUT ROWID;
)";

static Task sqlite_task(const SqliteFile::Rows &row) {
    return {.path = row.bytes(12),
            .key = row.bytes(13),
            .count = row.small(14),
            .name = row.bytes(15),
            .kind = row.bytes(2),
            .serial = row.number(0),
            .started = row.number(9),
            .due = row.number(3),
            .type = row.bytes(16),
            .data = row.bytes(19),
            .trace = row.bytes(17),
            .terms = row.bytes(18),
            .runs = row.small(5) + 1,
            .attempts = row.small(6),
            .crashes = row.small(7),
            .error = row.bytes(11)};
}

void SqliteTasks::cancel(const std::string &path, const std::string &key, const std::string &name) {
    const std::string last = name.empty() ? "\xff" : name;
    std::vector<int64_t> serials;
    for (auto rows = file_.query("SELECT serial FROM tasks WHERE path = ? AND key = ? AND name BETWEEN ? AND ?", path,
                                 SqliteFile::Blob{key}, name, last);
         rows.next();) {
        serials.push_back(rows.number(0));
    }
    for (const int64_t serial : serials) {
        if (file_.run("DELETE FROM tasks WHERE serial = ? AND node = ''", serial) == 0) {
            file_.run("UPDATE tasks SET name = NULL, kind = '', data = '' WHERE serial = ?", serial);
        }
    }
}

// A canceled task keeps its row until its node has learned of that, which a lost node never does.
void SqliteTasks::erase(const ActorId &actor) {
    cancel(actor.path, actor.key, "");
    file_.run("UPDATE tasks SET key = x'', terms = x'', error = '' WHERE path = ? AND key = ?", actor.path,
              SqliteFile::Blob{actor.key});
}

void SqliteTasks::write(std::span<const TaskChange> changes) {
    using Blob = SqliteFile::Blob;
    for (const TaskChange &task : changes) {
        cancel(task->path, task->key, task->name);
        if (!task->kind.empty()) {
            file_.run("INSERT INTO tasks (serial, node, kind, due, run, runs, attempts, crashes, is_alone, started, "
                      "error, path, key, count, name, type, trace, terms, data) "
                      "VALUES (?, '', ?, ?, 0, 0, 0, 0, 0, ?, '', ?, ?, ?, ?, ?, ?, ?, ?)",
                      task->serial, task->kind, task->due, task->started, task->path, Blob{task->key}, task->count,
                      task->name, task->type, Blob{task->trace}, Blob{task->terms}, Blob{task->data});
        }
    }
}

SqliteFile::Rows SqliteTasks::due_tasks(const TaskExchange::Offer &offer, Millis now) {
    return file_.query("SELECT * FROM tasks INDEXED BY due_tasks "
                       "WHERE node = '' AND kind = ? AND due <= ? AND (? OR length(error) = 0) "
                       "ORDER BY due, serial",
                       offer.kind, now, offer.takes_failed);
}

bool SqliteTasks::has_work(const TaskExchange &request) {
    const auto finds_task = [&](const auto &offer) { return offer.room > 0 && due_tasks(offer, request.now).next(); };
    return !request.ends.empty() || request.leaves || request.renews || !request.lost.empty() ||
           request.suspects == TaskExchange::Suspects::all || std::ranges::any_of(request.offers, finds_task) ||
           file_.number("SELECT 1 FROM tasks WHERE node = ? AND kind = '' LIMIT 1", request.node) != 0;
}

void SqliteTasks::end(const TaskEnd &end, Batch &outcomes) {
    if (end.then == TaskEnd::Then::waits) {
        file_.run(
            "UPDATE tasks SET node = '', run = 0, is_alone = 0, due = iif(?1, ?1, due), attempts = attempts + ?2, "
            "crashes = crashes + ?3, error = iif(?4 = '', error, ?4) WHERE serial = ?5 AND run = ?6 AND kind <> ''",
            end.due, end.attempts, end.crashes, end.error, end.serial, end.run);
        return;
    }
    Message outcome;
    if (auto row = file_.query("SELECT path, key, count, name, trace FROM tasks "
                               "WHERE serial = ? AND (? OR run = ?) AND kind <> ''",
                               end.serial, end.then == TaskEnd::Then::succeeds, end.run);
        row.next()) {
        outcome.actor = {row.bytes(0), row.bytes(1)};
        outcome.count = row.small(2);
        outcome.name = row.bytes(3);
        outcome.trace = row.bytes(4);
    } else {
        return;
    }
    file_.run("DELETE FROM tasks WHERE serial = ?", end.serial);
    outcome.type = end.type;
    outcome.data = end.data;
    outcome.origin = end.origin;
    outcomes.reminders.push_back(
        {end.type.empty() ? Reminder::Change::cancel : Reminder::Change::replace, std::move(outcome)});
}

void SqliteTasks::requeue(const std::string &node, Millis now) {
    if (file_.number("SELECT 1 FROM task_hosts WHERE node = ? AND expires > ?", node, now) == 0) {
        file_.run("DELETE FROM task_hosts WHERE node = ?", node);
        file_.run("DELETE FROM tasks WHERE node = ? AND kind = ''", node);
        file_.run("UPDATE tasks SET node = '', run = 0, crashes = crashes + 1, attempts = attempts + is_alone, "
                  "is_alone = 0, error = ? WHERE node = ?",
                  std::string(kTaskLostItsNode), node);
    }
}

void SqliteTasks::add_host(const TaskExchange &request, const TaskExchange::Offer &offer) {
    file_.run("INSERT OR IGNORE INTO task_hosts (node, kind, expires, is_failing) VALUES (?, ?, ?, ?)", request.node,
              offer.kind, request.now + request.lasts, offer.is_failing);
}

void SqliteTasks::change(const TaskExchange &request, ExchangedTasks &result) {
    using Suspects = TaskExchange::Suspects;
    Batch outcomes;
    outcomes.now = request.now;
    outcomes.nonce = request.nonce;
    for (const TaskEnd &each : request.ends) {
        end(each, outcomes);
    }
    (void)messages_.write(outcomes);
    for (auto rows = file_.query("DELETE FROM tasks WHERE node = ? AND kind = '' RETURNING serial", request.node);
         rows.next();) {
        result.canceled.push_back(rows.number(0));
    }
    if (request.leaves) {
        file_.run("UPDATE tasks SET node = '', run = 0, is_alone = 0 WHERE node = ?", request.node);
    } else if (request.suspects == Suspects::all) {
        file_.run("UPDATE tasks SET is_alone = 0 WHERE node = ? AND is_alone", request.node);
    }
    if (request.renews) {
        file_.run("DELETE FROM task_hosts WHERE node = ?", request.node);
    }
    for (const std::string &node : request.lost) {
        requeue(node, request.now);
    }
    Suspects suspects = request.suspects;
    int64_t bytes = 0;
    for (const TaskExchange::Offer &offer : request.offers) {
        const size_t first = result.taken.size();
        int32_t room = offer.room;
        for (auto rows = due_tasks(offer, request.now); room > 0 && bytes < request.most_bytes && rows.next();) {
            const bool is_suspect = rows.small(7) >= kCrashesOfSuspect;
            if (!is_suspect || suspects != Suspects::none) {
                suspects = is_suspect && suspects == Suspects::one ? Suspects::none : suspects;
                bytes += std::ssize(result.taken.emplace_back(sqlite_task(rows)).data);
                --room;
            }
        }
        for (const Task &task : std::span(result.taken).subspan(first)) {
            file_.run("UPDATE tasks SET node = ?, run = ?, runs = runs + 1, is_alone = ? WHERE serial = ?",
                      request.node, request.nonce, task.is_suspect() && request.suspects == Suspects::one, task.serial);
        }
        if (request.renews || room < offer.room) {
            add_host(request, offer);
        }
    }
}

void SqliteTasks::list(const TaskExchange &request, ExchangedTasks &result) {
    for (const TaskExchange::Offer &offer : request.offers) {
        const Millis due = std::ranges::count(result.taken, offer.kind, &Task::kind) >= offer.room
                               ? 0
                               : file_.number("SELECT min(due) FROM tasks WHERE node = '' AND kind = ? AND due > ?",
                                              offer.kind, request.now);
        result.next_due = due != 0 && (result.next_due == 0 || due < result.next_due) ? due : result.next_due;
    }
    if (request.lists_own) {
        for (auto rows = file_.query("SELECT serial, run FROM tasks WHERE node = ?", request.node); rows.next();) {
            result.own.push_back({rows.number(0), rows.number(1)});
        }
    }
    if (request.lists_hosts) {
        for (auto rows = file_.query("SELECT node, kind, expires > ?, is_failing FROM task_hosts", request.now);
             rows.next();) {
            result.hosts.push_back({rows.bytes(0), rows.bytes(1), rows.number(2) != 0, rows.number(3) != 0});
        }
    }
}

void SqliteTasks::add_to(Survey &survey, Millis now) {
    for (auto rows = file_.query(
             "SELECT kind, count(*) FILTER (WHERE node = '' AND due <= ?1), count(*) FILTER (WHERE node <> ''), "
             "min(due) FILTER (WHERE node = '' AND due <= ?1), count(*) FILTER (WHERE error <> ''), "
             "min(started) FILTER (WHERE error <> ''), "
             "kind IN (SELECT kind FROM task_hosts WHERE expires > ?1), count(*) "
             "FROM tasks WHERE kind <> '' GROUP BY kind ORDER BY kind",
             now);
         rows.next(); survey.cost += rows.number(7)) {
        survey.tasks.push_back({rows.bytes(0),
                                rows.number(1),
                                rows.number(2),
                                rows.number(3),
                                rows.number(4),
                                rows.number(5),
                                {},
                                rows.number(6) != 0});
    }
    for (TasksOfKind &each : survey.tasks) {
        if (auto row =
                file_.query("SELECT path, key FROM tasks WHERE node = '' AND kind = ? ORDER BY due, serial", each.kind);
            each.waiting > 0 && row.next()) {
            each.oldest = {row.bytes(0), row.bytes(1)};
        }
        if (auto row = file_.query("SELECT path, key, runs - (node <> '') AS ended, error FROM tasks "
                                   "WHERE kind = ? AND error <> '' ORDER BY ended < 2, started, serial LIMIT 1",
                                   each.kind);
            each.failing > 0 && row.next()) {
            each.failed = {row.bytes(0), row.bytes(1), row.small(2)};
            each.error = row.bytes(3);
        }
    }
}

bool SqliteTasks::has_tables() { return file_.number("SELECT 1 FROM sqlite_master WHERE name = 'task_hosts'") != 0; }

void SqliteTasks::move(const Move &move, int32_t count) {
    if (!has_tables()) {
        return;
    }
    file_.run("UPDATE OR IGNORE tasks SET path = ?2, count = ?3 WHERE path = ?1 "
              "AND NOT EXISTS (SELECT 1 FROM states WHERE path = ?1 AND key = tasks.key)",
              move.from, move.to, count);
    file_.run("DELETE FROM tasks WHERE path = ?1 "
              "AND NOT EXISTS (SELECT 1 FROM states WHERE path = ?1 AND key = tasks.key)",
              move.from);
}

int64_t SqliteTasks::pause_all() {
    if (!has_tables()) {
        return 0;
    }
    file_.run("DELETE FROM task_hosts");
    file_.run("DELETE FROM tasks WHERE kind = ''");
    return file_.run("UPDATE tasks SET node = '', run = 0, is_alone = 0, resumes = due, due = ?1 WHERE due <> ?1",
                     kParked);
}

int64_t SqliteTasks::resume(const Selection &selection) {
    return selection.id || !has_tables()
               ? 0
               : file_.run("UPDATE tasks SET due = resumes, resumes = NULL WHERE resumes IS NOT NULL "
                           "AND (?1 = '' OR path = ?1) AND (?2 OR key = ?3)",
                           selection.path, !selection.key, SqliteFile::Blob{selection.key.value_or("")});
}

int64_t SqliteTasks::discard(const Selection &selection) {
    return selection.id || !has_tables()
               ? 0
               : file_.run(
                     "DELETE FROM tasks WHERE resumes IS NOT NULL AND (?1 = '' OR path = ?1) AND (?2 OR key = ?3)",
                     selection.path, !selection.key, SqliteFile::Blob{selection.key.value_or("")});
}

}  // namespace motet::store
