#include "core/store/sqlite/sqlite_tasks.h"

#include <algorithm>

#include "core/store/columns.h"
#include "core/store/sqlite/sql.h"

namespace motet::store {

void SqliteTasks::cancel(const std::string &path, const std::string &key, const std::string &name) {
    std::vector<int64_t> serials;
    for (auto rows = name.empty()
                         ? file_.query(sqlite_sql::tasks_of_key, path, SqliteFile::Blob{key}, INT64_MAX, INT64_MAX)
                         : file_.query(sqlite_sql::task_named, path, SqliteFile::Blob{key}, name);
         rows.next();) {
        serials.push_back(rows.number("serial"));
    }
    for (const int64_t serial : serials) {
        if (file_.run(sqlite_sql::delete_untaken_task, serial) == 0) {
            file_.run(sqlite_sql::cancel_task, serial);
        }
    }
}

void SqliteTasks::write(std::span<const TaskChange> changes) {
    using Blob = SqliteFile::Blob;
    for (const TaskChange &task : changes) {
        cancel(task->path, task->key, task->name);
        if (!task->kind.empty()) {
            file_.run(sqlite_sql::insert_task, task->serial, task->kind, task->started, task->due, task->path,
                      Blob{task->key}, task->count, task->name, task->type, Blob{task->data}, Blob{task->trace},
                      Blob{task->terms});
        }
    }
}

bool SqliteTasks::has_work(const TaskExchange &request) {
    const auto finds_task = [&](const TaskExchange::Offer &offer) {
        return offer.room > 0 && file_.query(sqlite_sql::due_tasks, offer.kind, request.now, offer.takes_failed).next();
    };
    return !request.ends.empty() || request.leaves || request.renews || !request.lost.empty() ||
           request.suspects == TaskExchange::Suspects::all || std::ranges::any_of(request.offers, finds_task) ||
           file_.number(sqlite_sql::has_canceled_tasks, request.node) != 0;
}

// Only the owner of a partition writes its backlogs. A timeout that is in one has been due, and so stays the outcome.
void SqliteTasks::end(const TaskEnd &end, Batch &outcomes) {
    if (end.then == TaskEnd::Then::waits) {
        file_.run(sqlite_sql::retry_task, end.serial, end.run, end.due, end.attempts, end.crashes, end.error);
        return;
    }
    auto row = file_.query(sqlite_sql::end_task, end.serial, end.run, end.then == TaskEnd::Then::succeeds);
    if (!row.next()) {
        return;
    }
    Message outcome{.actor = {row.bytes("path"), row.bytes("key")},
                    .count = row.small("count"),
                    .name = row.bytes("name"),
                    .is_of_task = true,
                    .type = end.type,
                    .data = end.data,
                    .trace = row.bytes("trace"),
                    .origin = end.origin};
    if (messages_.find_named(outcome).backlog == 0) {
        outcomes.reminders.push_back(
            {end.type.empty() ? Reminder::Change::cancel : Reminder::Change::replace, std::move(outcome)});
    }
}

void SqliteTasks::requeue(const std::string &node, Millis now) {
    if (file_.number(sqlite_sql::has_only_expired_leases, node, now) != 0) {
        file_.run(sqlite_sql::delete_task_hosts, node);
        file_.run(sqlite_sql::delete_canceled_tasks, node);
        file_.run(sqlite_sql::requeue_tasks, node, kTaskLostItsNode);
    }
}

void SqliteTasks::change(const TaskExchange &request, ExchangedTasks &result) {
    Batch outcomes;
    outcomes.now = request.now;
    outcomes.nonce = request.nonce;
    for (const TaskEnd &each : request.ends) {
        end(each, outcomes);
    }
    (void)messages_.write(outcomes);
    for (auto rows = file_.query(sqlite_sql::delete_canceled_tasks, request.node); rows.next();) {
        result.canceled.push_back(rows.number("serial"));
    }
    if (request.leaves) {
        file_.run(sqlite_sql::return_tasks, request.node);
    } else if (request.suspects == TaskExchange::Suspects::all) {
        file_.run(sqlite_sql::end_solitude, request.node);
    }
    if (request.renews) {
        file_.run(sqlite_sql::delete_task_hosts, request.node);
    }
    for (const std::string &node : request.lost) {
        requeue(node, request.now);
    }
    take(request, result);
}

void SqliteTasks::take(const TaskExchange &request, ExchangedTasks &result) {
    using Suspects = TaskExchange::Suspects;
    Suspects suspects = request.suspects;
    int64_t bytes = 0;
    for (const TaskExchange::Offer &offer : request.offers) {
        const size_t first = result.taken.size();
        int32_t room = offer.room;
        for (auto rows = file_.query(sqlite_sql::due_tasks, offer.kind, request.now, offer.takes_failed);
             room > 0 && bytes < request.most_bytes && rows.next();) {
            const bool is_suspect = rows.small("crashes") >= kCrashesOfSuspect;
            if (!is_suspect || suspects != Suspects::none) {
                suspects = is_suspect && suspects == Suspects::one ? Suspects::none : suspects;
                bytes += std::ssize(result.taken.emplace_back(taken_task_in(rows)).data);
                --room;
            }
        }
        for (const Task &task : std::span(result.taken).subspan(first)) {
            file_.run(sqlite_sql::take_task, task.serial, request.node, request.nonce,
                      task.is_suspect() && request.suspects == Suspects::one);
        }
        if (request.renews || room < offer.room) {
            file_.run(sqlite_sql::add_task_host, request.node, offer.kind, request.now + request.lasts,
                      offer.is_failing);
        }
    }
}

void SqliteTasks::list(const TaskExchange &request, ExchangedTasks &result) {
    for (const TaskExchange::Offer &offer : request.offers) {
        const bool is_full = std::ranges::count(result.taken, offer.kind, &Task::kind) >= offer.room;
        const Millis due = is_full ? 0 : file_.number(sqlite_sql::next_task_due, offer.kind, request.now);
        result.next_due = due != 0 && (result.next_due == 0 || due < result.next_due) ? due : result.next_due;
    }
    if (request.lists_own) {
        for (auto rows = file_.query(sqlite_sql::tasks_of_node, request.node); rows.next();) {
            result.own.push_back({rows.number("serial"), rows.number("run")});
        }
    }
    if (request.lists_hosts) {
        for (auto rows = file_.query(sqlite_sql::task_hosts, request.now); rows.next();) {
            result.hosts.push_back(task_host_in(rows));
        }
    }
}

void SqliteTasks::add_to(Survey &survey, Millis now) {
    for (auto rows = file_.query(sqlite_sql::survey_tasks, now); rows.next(); survey.cost += rows.number("total")) {
        survey.tasks.push_back(tasks_of_kind_in(rows));
    }
    for (TasksOfKind &each : survey.tasks) {
        if (auto row = file_.query(sqlite_sql::due_tasks, each.kind, now, true); row.next()) {
            each.oldest = {row.bytes("path"), row.bytes("key")};
        }
        if (auto row = file_.query(sqlite_sql::failed_task, each.kind); each.failing > 0 && row.next()) {
            each.failed = {row.bytes("path"), row.bytes("key"), row.small("ended")};
            each.error = row.bytes("error");
        }
    }
}

}  // namespace motet::store
