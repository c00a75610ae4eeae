#include "core/entity/task/task_runner.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/entity/step/stored_message.h"

namespace motet::durable {

constexpr int32_t kMaxTaken = 4096;  // of one kind, in one exchange

TaskRunner::TaskRunner(System &system, std::shared_ptr<TaskInbox> inbox, std::string node)
    : system_(system), inbox_(std::move(inbox)), node_(std::move(node)), hosts_(system, node_),
      attempts_(system, inbox_, [this] { wake(); }) {}

void TaskRunner::serve(std::shared_ptr<TaskServer> server) {
    if (!leave_.is_wanted) {
        servers_.push_back(std::move(server));
        poll_at_ = renew_at_ = 0;
    }
}

// An actor stops only when its handler has returned, so the cancel cannot wait for leave().
void TaskRunner::drain() {
    if (std::exchange(attempts_.is_closing, true)) {
        for (const std::shared_ptr<TaskServer> &server : servers_) {
            attempts_.release(server.get());
        }
    }
}

void TaskRunner::leave(std::shared_ptr<void> hold) {
    attempts_.is_closing = true;
    leave_ = {true, poll_at_ == INT64_MAX ? nullptr : std::move(hold)};
    attempts_.release(nullptr);
    servers_.clear();
    link_.retry_at = 0;
    wake();
}

void TaskRunner::advance(uint64_t changes) {
    if (exchanges_.any()) {
        return;
    }
    for (const TaskInbox::Work &work : inbox_->take()) {
        work();
    }
    std::erase_if(servers_, [this](const std::shared_ptr<TaskServer> &server) {
        if (!server->is_stopped()) {
            return false;
        }
        attempts_.release(server.get());
        renew_at_ = 0;
        wake();
        return true;
    });
    if (std::exchange(wakes_.changes, changes) != changes) {
        has_news_ = wakes_.is_wanted = true;
    }
}

// A node that only starts tasks asks the store for nothing but the nodes that it must wake.
Nanos TaskRunner::exchange_time() const {
    if (exchanges_.any()) {
        return INT64_MAX;
    }
    const bool lacks_hosts = wakes_.is_wanted && hosts_.is_older(kSecond, system_.clock().mono());
    const bool has_work = poll_at_ != INT64_MAX && (has_news_ || attempts_.has_ends());
    return std::max(lacks_hosts || has_work ? 0 : poll_at_, link_.retry_at);
}

// An exchange can be about to bring the nodes that must be woken.
bool TaskRunner::may_wake() const {
    return wakes_.is_wanted && !(exchanges_.any() && hosts_.is_older(kSecond, system_.clock().mono()));
}

Nanos TaskRunner::next_time() {
    const Nanos of_wakes = may_wake() ? std::max(wakes_.not_before, link_.retry_at) : INT64_MAX;
    return std::min({attempts_.feeds().advance(system_.clock().mono()), exchange_time(), of_wakes});
}

std::vector<std::string> TaskRunner::take_wakes() {
    const Nanos now = wakes_.is_wanted ? system_.clock().mono() : 0;
    if (!may_wake() || now < wakes_.not_before) {
        return {};
    }
    wakes_.is_wanted = false;
    wakes_.not_before = hosts_.addresses().empty() ? 0 : now + 20 * kMillisecond;
    return hosts_.addresses();
}

store::TaskExchange TaskRunner::make_request(Nanos now) {
    store::TaskExchange request{node_, wall_time(system_), static_cast<int64_t>(system_.secret_number() | 1),
                                TaskHosts::kLease / kMillisecond};
    request.lists_hosts = hosts_.is_older(kSecond / 2, now);
    if (poll_at_ == INT64_MAX) {
        return request;
    }
    const bool has_all_ends = attempts_.add_ends(request);
    const bool may_take = has_all_ends && !attempts_.is_closing && !system_.guardians().closing() &&
                          system_.extensions().hindrance().empty();
    std::vector<std::string> failing;
    for (const std::shared_ptr<TaskServer> &server : servers_) {
        const bool is_failing = server->is_failing(now);
        request.offers.push_back({server->kind, may_take ? std::min(server->room(now), kMaxTaken) : 0,
                                  !is_failing || !hosts_.has_sound(server->kind), server->looks_failing(now)});
        request.lists_hosts = request.lists_hosts || is_failing;
        if (request.offers.back().is_failing) {
            failing.push_back(server->kind);
        }
    }
    request.leaves = leave_.is_wanted && has_all_ends;
    // Without its lease, no other node would find the tasks that this one still has.
    request.renews = request.leaves || (!servers_.empty() && (now >= renew_at_ || failing != failing_));
    failing_ = std::move(failing);
    request.lost = may_take ? hosts_.take_lost(now) : std::vector<std::string>();
    request.suspects = attempts_.wanted_suspects(now);
    request.lists_own = has_all_ends && now >= list_at_;
    return request;
}

Job TaskRunner::exchange() {
    const Nanos now = system_.clock().mono();
    const auto take_answer = [this, now](const store::TaskExchange &request, Result<store::ExchangedTasks> result) {
        if (!result.ok()) {
            has_news_ = true;
            note_error(result.status());
            return std::move(result.status());
        }
        link_ = {};
        take(request, std::move(result.value()), now);
        if (request.leaves) {
            poll_at_ = INT64_MAX;
            leave_.hold = nullptr;
        }
        return Status();
    };
    has_news_ = false;
    Job job = make_job(Lane::routine, make_request(now), &store::StoreQueries::exchange_tasks, take_answer);
    job.token = exchanges_.token();
    return job;
}

// The request may have taken tasks, or deleted canceled ones, of which only a listing can tell now.
void TaskRunner::note_error(const Status &error) {
    const Nanos now = system_.clock().mono();
    link_ = {std::min(link_.failures + 1, 7), now + (10 * kMillisecond << link_.failures)};
    renew_at_ = list_at_ = 0;
    wakes_.is_wanted = wakes_.is_wanted && link_.failures < 3;
    leave_.hold = link_.failures < 3 ? leave_.hold : nullptr;
    if (const auto more =
            error.ok() || link_.failures < 3 ? std::nullopt : system_.log().admit("store of tasks", now)) {
        system_.log().error("tasks wait for the store: " + error.message() + *more);
    }
}

void TaskRunner::take(const store::TaskExchange &request, store::ExchangedTasks result, Nanos now) {
    constexpr Nanos kWithoutRoom = 100 * kMillisecond;
    hosts_.note_exchange(system_.clock().mono());
    if (request.lists_hosts) {
        hosts_.note_listing(std::move(result.hosts), now);
    }
    if (poll_at_ == INT64_MAX) {
        return;
    }
    MOTET_ASSERT(request.offers.size() == servers_.size());
    attempts_.confirm_ends(request.ends.size(), posted_);
    for (const int64_t serial : result.canceled) {
        attempts_.cancel(serial);
    }
    if (request.lists_own) {  // it has the new tasks too, which can end as soon as they begin
        std::erase_if(result.own,
                      [&](const auto &own) { return own.run == request.nonce && !attempts_.has(own.serial); });
        attempts_.reconcile(result.own);
        list_at_ = now + 10 * kSecond;
    }
    int64_t bytes = 0;
    for (store::Task &task : result.taken) {
        bytes += std::ssize(task.data);
        const auto server = std::ranges::max_element(servers_, {}, [&](const std::shared_ptr<TaskServer> &each) {
            return each->kind == task.kind ? each->room(now) : INT32_MIN;
        });
        const bool is_alone = task.is_suspect() && request.suspects == store::TaskExchange::Suspects::one;
        attempts_.begin(std::move(task), request.nonce, *server, is_alone);
        has_news_ = has_news_ || is_alone;  // further suspects can have hidden other tasks
    }
    renew_at_ = request.renews ? now + TaskHosts::kLease / 4 : renew_at_;
    // Others may be free for a task that has failed here, or that a lost or closing node has had.
    wakes_.is_wanted =
        wakes_.is_wanted || request.leaves || !request.lost.empty() ||
        std::ranges::any_of(request.ends, [](auto &end) { return end.then == store::TaskEnd::Then::waits; });
    const bool is_cut_short = bytes >= request.most_bytes || std::ssize(result.taken) >= kMaxTaken;
    poll_at_ = now + kSecond;
    if (result.next_due != 0) {
        poll_at_ = now + std::min<store::Millis>(result.next_due - request.now, 1000) * kMillisecond;
    }
    for (size_t i = 0; i < servers_.size() && !attempts_.is_closing; ++i) {
        if (const TaskServer &server = *servers_[i]; server.has_free_place() && request.offers[i].room == 0) {
            poll_at_ = std::min(poll_at_, now + kWithoutRoom);
        } else if (request.offers[i].is_failing && !server.looks_failing(now)) {
            poll_at_ = std::min(poll_at_, now + kWithoutRoom / 2);
        } else if (server.room(now) > 0 && is_cut_short) {
            wake();
        }
    }
}

}  // namespace motet::durable
