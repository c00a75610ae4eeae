#include "core/store/sqlite/sqlite_tasks.h"

#include <algorithm>

#include "core/store/columns.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sql.h"

namespace motet::store {

// One kind, as an offer finds it.
struct SqliteTasks::Queue {
    std::string kind;
    std::optional<Millis> alarm = {};
    bool has_more = false;  // it is not paused, and has tasks with turns
    int64_t turn = 0;
    int64_t room = 0;     // within the limit of the cluster
    int64_t allowed = 0;  // and also within the rate
    int64_t spacing = 0;  // this and the rest are microseconds
    int64_t last_start = 0;
    int64_t next_start = 0;
};

void SqliteTasks::cancel(int64_t serial) {
    if (file_.run(sqlite_sql::delete_untaken_task, serial) == 0) {
        file_.run(sqlite_sql::cancel_task, serial);
    }
}

void SqliteTasks::cancel(const std::string &path, const std::string &key, const std::string &name) {
    std::vector<int64_t> serials;
    for (auto rows = name.empty()
                         ? file_.query(sqlite_sql::tasks_of_key, path, SqliteFile::Blob{key}, INT64_MAX, INT64_MAX)
                         : file_.query(sqlite_sql::task_named, path, SqliteFile::Blob{key}, name);
         rows.next();) {
        serials.push_back(rows.number("serial"));
    }
    for (const int64_t serial : serials) {
        cancel(serial);
    }
}

void SqliteTasks::write(std::span<const TaskChange> changes, Millis now) {
    using Blob = SqliteFile::Blob;
    for (const TaskChange &task : changes) {
        cancel(task->path, task->key, task->name);
        if (!task->kind.empty()) {
            file_.run(sqlite_sql::insert_task, task->serial, task->kind, task->started, now, task->due, task->deadline,
                      task->path, Blob{task->key}, task->count, task->name, task->group, line_of(*task), task->type,
                      Blob{task->data}, Blob{task->trace}, Blob{task->terms}, Blob{task->on_failure}, Blob{task->late});
        }
    }
}

Task SqliteTasks::find(int64_t serial, bool with_data) {
    auto row = file_.query(sqlite_sql::find_task, serial);
    if (!row.next()) {
        return {};
    }
    Task task = task_in(row);
    task.data = with_data ? row.bytes("data") : "";
    return task;
}

// The start of a task has deleted the message with its name. Only a move of a path can have brought another.
void SqliteTasks::add_outcome(const SqliteFile::Rows &task, Message outcome, Batch &outcomes) {
    outcome.actor = {task.bytes("path"), task.bytes("key")};
    outcome.count = task.small("count");
    outcome.name = task.bytes("name");
    outcome.is_of_task = true;
    outcome.trace = task.bytes("trace");
    if (messages_.find_named(outcome).id == 0) {
        outcomes.reminders.push_back({Reminder::Change::replace, std::move(outcome)});
    }
}

void SqliteTasks::fail(std::span<const int64_t> serials, const std::string &type, const std::string &data, Millis now,
                       int64_t nonce) {
    Batch outcomes;
    outcomes.now = now;
    outcomes.nonce = nonce;
    for (const int64_t serial : serials) {
        if (auto row = file_.query(sqlite_sql::find_task, serial); row.next() && !row.is_null("on_failure")) {
            Message failure;
            failure.type = type;
            failure.data = data.empty() ? row.bytes("late") : data;
            failure.origin = row.bytes("on_failure");
            add_outcome(row, std::move(failure), outcomes);
        }
        cancel(serial);
    }
    (void)messages_.write(outcomes);
}

ExchangedTasks SqliteTasks::exchange(const TaskExchange &request) {
    Kinds kinds;
    for (const TaskExchange::Offer &offer : request.offers) {
        kinds[offer.kind] = &offer;
    }
    if (request.tends) {
        for (auto rows = file_.query(sqlite_sql::unserved_kinds, request.now); rows.next();) {
            kinds.try_emplace(rows.bytes("kind"));
        }
    }
    const auto is_stored = [&](const TaskExchange::Offer &offer) {
        return file_.number(sqlite_sql::has_task_host, offer.kind, request.node, offer.places, offer.cluster_limit,
                            offer.spacing, offer.is_failing) != 0;
    };
    ExchangedTasks result;
    if (!request.ends.empty() || request.leaves || request.renews || !request.lost.empty() ||
        !std::ranges::all_of(request.offers, is_stored) ||
        file_.number(sqlite_sql::has_canceled_tasks, request.node) != 0 || look(request, kinds, result)) {
        result = {};
        file_.begin_write();
        store_ends(request, result);
        change_hosts(request, kinds, result);
        int64_t bytes = request.most_bytes;
        for (const auto &[kind, offer] : kinds) {
            const int32_t room = offer ? offer->room : 0;
            const Queue queue = read_queue(kind, room, request.now);
            sort(request, queue, kMostSorted + room, result);
            take(request, queue, bytes, result);
        }
        (void)look(request, kinds, result);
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
    return result;
}

// The last start can lie ahead, because this request has waited for a later one. After more than a moment, the clock
// has stepped back instead.
SqliteTasks::Queue SqliteTasks::read_queue(const std::string &kind, int32_t room, Millis now) {
    constexpr Millis kMoment = 10'000;
    Queue queue{kind};
    auto row = file_.query(sqlite_sql::task_queue, kind);
    if (!row.next()) {
        return queue;
    }
    queue.alarm = row.is_null("alarm") ? std::nullopt : std::optional(row.number("alarm"));
    queue.has_more = row.flag("has_ready") && !row.flag("is_paused");
    queue.turn = row.number("turn");
    if (!row.flag("is_paused")) {
        queue.room = row.is_null("free_places") ? room : std::clamp<int64_t>(row.number("free_places"), 0, room);
    }
    queue.spacing = row.number("spacing");
    queue.last_start = row.number("last_start") > (now + kMoment) * 1000 ? now * 1000 : row.number("last_start");
    queue.next_start = std::max(queue.last_start + queue.spacing, now * 1000 - kRateSlack);
    queue.allowed =
        queue.spacing == 0
            ? queue.room
            : std::clamp<int64_t>((now * 1000 - queue.next_start + queue.spacing) / queue.spacing, 0, queue.room);
    return queue;
}

// Notes what is left in the queues, and returns whether this exchange could do some of that.
bool SqliteTasks::look(const TaskExchange &request, const Kinds &kinds, ExchangedTasks &result) {
    const auto expect = [&](Millis time) {
        result.next_due = result.next_due == 0 ? time : std::min(result.next_due, time);
    };
    bool has_work = false;
    for (const auto &[kind, offer] : kinds) {
        const auto taken = static_cast<int32_t>(std::ranges::count(result.taken, kind, &Task::kind));
        const Queue queue = read_queue(kind, offer ? offer->room - taken : 0, request.now);
        if (queue.alarm && *queue.alarm < request.now + foresight(offer != nullptr)) {
            expect(std::max(*queue.alarm, request.now));
        }
        if (queue.has_more) {
            result.backlogged.push_back(kind);
        }
        if (queue.has_more && queue.allowed < queue.room) {
            expect((queue.next_start + 999) / 1000);
        }
        has_work = has_work || (queue.alarm && *queue.alarm <= request.now) || (queue.has_more && queue.allowed > 0);
    }
    return has_work;
}

void SqliteTasks::store_ends(const TaskExchange &request, ExchangedTasks &result) {
    using Then = TaskEnd::Then;
    Batch outcomes;
    outcomes.now = request.now;
    outcomes.nonce = request.nonce;
    for (const TaskEnd &end : request.ends) {
        if (end.then == Then::waits || end.then == Then::parks) {
            file_.run(sqlite_sql::keep_task, end.serial, end.run, end.then == Then::parks, request.now, end.due,
                      end.attempts, end.crashes, end.error);
        } else if (auto row = file_.query(sqlite_sql::end_task, end.serial, end.run, end.then == Then::succeeds);
                   row.next() && !end.type.empty()) {
            Message outcome;
            outcome.type = end.type;
            outcome.data = end.data;
            outcome.origin = end.origin;
            add_outcome(row, std::move(outcome), outcomes);
        }
    }
    (void)messages_.write(outcomes);
    for (auto rows = file_.query(sqlite_sql::delete_canceled_tasks, request.node); rows.next();) {
        result.canceled.push_back(rows.number("serial"));
    }
    if (request.leaves) {
        file_.run(sqlite_sql::return_tasks, request.node, request.now);
    }
}

// Adds the kinds that lose a host.
void SqliteTasks::change_hosts(const TaskExchange &request, Kinds &kinds, ExchangedTasks &result) {
    const auto forget = [&](const std::string &node) {
        for (auto rows = file_.query(sqlite_sql::delete_task_hosts, node); rows.next();) {
            kinds.try_emplace(rows.bytes("kind"));
        }
    };
    for (const std::string &node : request.lost) {
        if (file_.number(sqlite_sql::has_only_expired_leases, node, request.now) != 0) {
            file_.run(sqlite_sql::delete_canceled_tasks, node);
            for (auto rows = file_.query(sqlite_sql::tasks_of_node, node); rows.next();) {
                result.orphans.push_back(find(rows.number("serial"), false));
            }
            if (result.orphans.empty() || result.orphans.back().node != node) {
                forget(node);
            }
        }
    }
    if (request.renews) {
        forget(request.node);
    }
    for (const TaskExchange::Offer &offer : request.offers) {
        file_.run(sqlite_sql::add_task_kind, offer.kind);
        file_.run(sqlite_sql::set_task_host, offer.kind, request.node, offer.places, offer.cluster_limit, offer.spacing,
                  offer.is_failing, request.now + request.lasts);
    }
}

// Ends the late tasks, and gives turns to those that are due. The interrupted ones come last, so that they do not move
// the rest of their lines back.
void SqliteTasks::sort(const TaskExchange &request, const Queue &queue, int32_t most, ExchangedTasks &result) {
    std::vector<int64_t> late, due, interrupted;
    for (auto rows = file_.query(sqlite_sql::due_tasks, queue.kind, request.now, most); rows.next();) {
        (rows.flag("is_late") ? late : rows.flag("has_had_turn") ? interrupted : due).push_back(rows.number("serial"));
    }
    if (!late.empty()) {
        std::ranges::sort(late);
        for (const int64_t serial : late) {
            result.late.push_back(find(serial, false));
        }
        std::erase_if(late, [&](int64_t serial) { return file_.run(sqlite_sql::park_late_task, serial) > 0; });
        fail(late, request.failure_type, "", request.now, request.nonce);
    }
    due.insert(due.end(), interrupted.begin(), interrupted.end());
    for (const int64_t serial : due) {
        file_.run(sqlite_sql::give_turn, serial, queue.turn);
    }
}

void SqliteTasks::take(const TaskExchange &request, Queue queue, int64_t &bytes, ExchangedTasks &result) {
    std::vector<std::pair<Millis, int64_t>> chosen;
    for (auto rows = file_.query(sqlite_sql::ready_tasks, queue.kind, queue.allowed); bytes > 0 && rows.next();) {
        chosen.emplace_back(rows.number("due"), rows.number("serial"));
        bytes -= rows.number("size");
        queue.turn = rows.number("turn");
    }
    std::ranges::sort(chosen);
    for (const auto &[due, serial] : chosen) {
        file_.run(sqlite_sql::take_task, serial, request.node, request.nonce);
        result.taken.push_back(find(serial, true));
    }
    if (!chosen.empty()) {
        queue.last_start = queue.next_start + queue.spacing * (std::ssize(chosen) - 1);
        file_.run(sqlite_sql::fill_places, queue.kind, request.node, std::ssize(chosen), request.now + request.lasts);
    }
    file_.run(sqlite_sql::set_task_queue, queue.kind, queue.turn, queue.last_start);
}

void SqliteTasks::add_to(Survey &survey, Millis now) {
    for (auto rows = file_.query(sqlite_sql::survey_tasks, now); rows.next();) {
        survey.tasks.push_back(tasks_of_kind_in(rows));
    }
}

}  // namespace motet::store
