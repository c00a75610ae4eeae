#include "core/store/sqlite/sqlite_tasks.h"

#include <algorithm>
#include <cstring>
#include <unordered_map>

#include "core/store/columns.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sql.h"

namespace motet::store {

// One kind, as an offer finds it.
struct SqliteTasks::Queue {
    std::string kind;
    const TaskExchange::Offer *offer = nullptr;
    std::optional<Millis> alarm = {};
    bool has_more = false;  // it is not paused, and has groups for this offer
    int64_t turn = 0;
    int64_t group_limit = INT64_MAX;
    int64_t room = 0;     // within the limit of the cluster
    int64_t allowed = 0;  // and also within the rate
    int64_t spacing = 0;  // this and the rest are microseconds
    int64_t last_start = 0;
    int64_t next_start = 0;
};

static std::string bytes_of_groups(std::span<const int64_t> groups) {
    return groups.empty() ? "" : std::string(reinterpret_cast<const char *>(groups.data()), groups.size_bytes());
}

// Gives the places of one offer to groups. motet.choose_tasks() of PostgreSQL does the same, in the same order.
class SqliteTasks::Allotment {
  public:
    struct Taken {
        Millis due = 0;
        int64_t serial = 0;
        int64_t group = 0;
        auto operator<=>(const Taken &) const = default;
    };

    Allotment(SqliteFile &file, const TaskExchange &request, Queue &queue, int64_t &bytes)
        : file_(file), request_(request), queue_(queue), bytes_(bytes) {
        for (auto rows = file_.query(sqlite_sql::running_groups, queue.kind); rows.next();) {
            const std::string groups = rows.bytes("groups");
            for (size_t at = 0; at + sizeof(int64_t) <= groups.size(); at += sizeof(int64_t)) {
                int64_t id = 0;
                std::memcpy(&id, groups.data() + at, sizeof id);
                ++running_[id];
            }
        }
        // While the rate leaves places free, the groups share starts instead. What they run counts only near their
        // limit.
        if (queue.allowed < queue.room) {
            std::erase_if(running_, [&](const auto &each) { return each.second + queue.allowed <= queue.group_limit; });
        }
    }

    // The groups that run nothing come first, and the search stops when they have filled the places. If it gets to the
    // end instead, the rings have no more groups than tasks run. Each further round then serves those with the fewest.
    std::vector<Taken> run(std::span<const std::string> rings) {
        for (const std::string &barred : rings) {
            auto rows = file_.query(sqlite_sql::groups_of_ring, queue_.kind, barred);
            for (bool is_first = true; has_room() && rows.next(); is_first = false) {
                Group &group = groups_.emplace_back(Group{rows.number("id"), barred, is_first});
                running_[group.id] == 0 ? serve(group) : void();
            }
        }
        std::vector<Group *> left;
        std::ranges::transform(groups_, std::back_inserter(left), [](Group &each) { return &each; });
        for (int64_t level = 1; has_room() && level < queue_.group_limit && !left.empty(); ++level) {
            for (Group *group : left) {
                has_room() && !group->is_empty && running_[group->id] == level ? serve(*group) : void();
            }
            std::erase_if(left, [](const Group *group) { return group->is_empty; });
        }
        std::ranges::for_each(groups_, [this](const Group &group) { move_back(group); });
        return std::move(taken_);
    }

    bool is_cut_short() const { return empty_groups_ >= kMostSorted; }

  private:
    struct Group {
        int64_t id = 0;
        std::string barred;
        bool is_first = false;  // of its ring
        bool was_asked = false;
        bool is_empty = false;
    };

    bool has_room() const { return std::ssize(taken_) < queue_.allowed && bytes_ > 0 && !is_cut_short(); }

    void serve(Group &group) {
        if (auto row = file_.query(sqlite_sql::first_ready_task, group.id, group.barred); row.next()) {
            taken_.push_back({row.number("due"), row.number("serial"), group.id});
            bytes_ -= row.number("size");
        } else {
            group.is_empty = true;
            empty_groups_ += group.was_asked ? 0 : 1;
        }
        group.was_asked = true;
        if (!group.is_empty) {
            file_.run(sqlite_sql::take_task, taken_.back().serial, request_.node, request_.nonce);
            ++running_[group.id];
        }
    }

    // A group that has had its turn goes to the end of its ring, or leaves it. So does a busy one at the front.
    void move_back(const Group &group) {
        if (!group.was_asked && !(group.is_first && !taken_.empty())) {
            return;
        }
        if (file_.query(sqlite_sql::first_ready_task, group.id, group.barred).next()) {
            file_.run(sqlite_sql::move_group, group.id, group.barred, ++queue_.turn);
        } else {
            file_.run(sqlite_sql::leave_ring, group.id, group.barred);
        }
    }

    SqliteFile &file_;
    const TaskExchange &request_;
    Queue &queue_;
    int64_t &bytes_;
    std::unordered_map<int64_t, int64_t> running_;
    std::vector<Group> groups_;
    std::vector<Taken> taken_;
    int32_t empty_groups_ = 0;
};

void SqliteTasks::cancel(int64_t serial) {
    if (file_.run(sqlite_sql::delete_untaken_task, serial) == 0) {
        file_.run(sqlite_sql::cancel_task, serial);
    }
}

void SqliteTasks::cancel(const std::string &path, const std::string &key, const std::string &name) {
    std::vector<int64_t> serials;
    for (auto rows = name.empty()
                         ? file_.query(sqlite_sql::tasks_of_key, path, SqliteFile::Blob{key}, INT64_MAX, 0, INT64_MAX)
                         : file_.query(sqlite_sql::task_named, path, SqliteFile::Blob{key}, name);
         rows.next();) {
        serials.push_back(rows.number("serial"));
    }
    for (const int64_t serial : serials) {
        cancel(serial);
    }
}

Status SqliteTasks::check_names(const Batch &batch) {
    for (const TaskChange &task : batch.new_tasks) {
        if (file_.query(sqlite_sql::task_named, task->path, SqliteFile::Blob{task->key}, task->name).next() ||
            messages_.find_named({.actor = {task->path, task->key}, .name = task->name, .is_of_task = true}).id != 0) {
            return name_is_taken(*task);
        }
    }
    return {};
}

void SqliteTasks::write(std::span<const TaskChange> changes, Millis now) {
    using Blob = SqliteFile::Blob;
    for (const TaskChange &task : changes) {
        cancel(task->path, task->key, task->name);
        if (!task->kind.empty()) {
            file_.run(sqlite_sql::insert_task, task->serial, task->kind, task->started, now, task->due, task->deadline,
                      task->path, Blob{task->key}, task->count, task->name, task->group, group_of(*task), task->type,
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

// The start of a task has deleted the message with its name. Should there be another, it stays, as in PostgreSQL.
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
        return offer.unused_starts == 0 &&
               file_.number(sqlite_sql::has_task_host, offer.kind, request.node, offer.places, offer.cluster_limit,
                            offer.spacing, offer.is_failing, offer.group_limit,
                            SqliteFile::Blob{bytes_of_groups(offer.groups)}) != 0;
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
            Queue queue = read_queue(kind, offer, 0, request.now);
            sort(request, queue, kMostSorted + (offer ? offer->room : 0), result);
            queue.allowed > 0 ? take(request, queue, bytes, result) : void();
            file_.run(sqlite_sql::set_task_queue, kind, queue.turn, queue.last_start);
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

// Returns the rings that an offer may take from, first the one whose front has waited longest. It steps from ring to
// ring in the index.
std::vector<std::string> SqliteTasks::rings_for(const TaskExchange::Offer &offer) {
    std::map<int64_t, std::string> found;
    for (std::string next;;) {
        const std::string first = next;
        auto row = file_.query(sqlite_sql::next_ring, offer.kind, first);
        if (!row.next()) {
            break;
        }
        next = row.bytes("barred");
        if (next.find(offer.release + ' ') == next.npos && !(offer.only_returned && next.empty())) {
            found[row.number("turn")] = next;
        }
        next += '\1';
    }
    std::vector<std::string> rings;
    std::ranges::transform(found, std::back_inserter(rings), [](const auto &each) { return each.second; });
    return rings;
}

// The last start can lie ahead, because this request has waited for a later one. After more than a moment, the clock
// has stepped back instead.
SqliteTasks::Queue SqliteTasks::read_queue(const std::string &kind, const TaskExchange::Offer *offer, int32_t taken,
                                           Millis now) {
    constexpr Millis kMoment = 10'000;
    const int32_t room = offer ? offer->room - taken : 0;
    Queue queue{kind, offer};
    auto row = file_.query(sqlite_sql::task_queue, kind);
    if (!row.next()) {
        return queue;
    }
    queue.alarm = row.is_null("alarm") ? std::nullopt : std::optional(row.number("alarm"));
    queue.has_more = offer && !row.flag("is_paused") && !rings_for(*offer).empty();
    queue.group_limit = row.is_null("group_limit") ? INT64_MAX : row.number("group_limit");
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
        const Queue queue = read_queue(kind, offer, taken, request.now);
        if (queue.alarm && *queue.alarm < request.now + foresight(offer != nullptr)) {
            expect(std::max(*queue.alarm, request.now));
        }
        if (queue.has_more) {
            result.backlogged.push_back(kind);
        }
        if (queue.has_more && queue.allowed == 0 && queue.room > 0) {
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
        if (end.then != Then::succeeds && end.then != Then::fails) {
            file_.run(sqlite_sql::keep_task, end.serial, end.run, end.then == Then::parks, request.now, end.due,
                      end.attempts, end.crashes, end.error, end.then == Then::returns ? end.release : std::string());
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
                  offer.is_failing, offer.group_limit, SqliteFile::Blob{bytes_of_groups(offer.groups)},
                  request.now + request.lasts);
        if (offer.unused_starts > 0) {
            file_.run(sqlite_sql::return_starts, offer.kind, offer.unused_starts);
        }
    }
}

// Ends the late tasks, and makes those that are due ready. A group that is not in its ring joins the end.
void SqliteTasks::sort(const TaskExchange &request, Queue &queue, int32_t most, ExchangedTasks &result) {
    std::vector<int64_t> late, due;
    for (auto rows = file_.query(sqlite_sql::due_tasks, queue.kind, request.now, most); rows.next();) {
        (rows.flag("is_late") ? late : due).push_back(rows.number("serial"));
    }
    if (!late.empty()) {
        std::ranges::sort(late);
        for (const int64_t serial : late) {
            result.late.push_back(find(serial, false));
        }
        std::erase_if(late, [&](int64_t serial) { return file_.run(sqlite_sql::park_late_task, serial) > 0; });
        fail(late, request.failure_type, "", request.now, request.nonce);
    }
    for (const int64_t serial : due) {
        file_.run(sqlite_sql::make_ready, serial, ++queue.turn);
        file_.run(sqlite_sql::join_ring, serial);
    }
}

void SqliteTasks::take(const TaskExchange &request, Queue &queue, int64_t &bytes, ExchangedTasks &result) {
    const std::vector<std::string> rings = rings_for(*queue.offer);
    if (rings.empty()) {
        return;
    }
    Allotment allotment(file_, request, queue, bytes);
    std::vector<Allotment::Taken> chosen = allotment.run(rings);
    result.next_due = allotment.is_cut_short() ? request.now : result.next_due;
    std::ranges::sort(chosen);
    std::vector<int64_t> groups = queue.offer->groups;
    for (const auto &[due, serial, group] : chosen) {
        result.taken.push_back(find(serial, true));
        groups.push_back(group);
    }
    if (!chosen.empty()) {
        queue.last_start = queue.next_start + queue.spacing * (std::ssize(chosen) - 1);
        file_.run(sqlite_sql::fill_places, queue.kind, request.node, std::ssize(chosen),
                  SqliteFile::Blob{bytes_of_groups(groups)}, request.now + request.lasts);
    }
}

void SqliteTasks::add_to(Survey &survey, Millis now) {
    for (auto rows = file_.query(sqlite_sql::survey_tasks, now); rows.next();) {
        survey.tasks.push_back(tasks_of_kind_in(rows));
    }
}

}  // namespace motet::store
