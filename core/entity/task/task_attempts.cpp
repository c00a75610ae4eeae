#include "core/entity/task/task_attempts.h"

#include <algorithm>
#include <unordered_set>

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/entity/step/output.h"
#include "core/entity/step/stored_message.h"
#include "core/entity/task/task_payloads.h"
#include "core/store/rules.h"

namespace motet::durable {

namespace {

using TaskThen = store::TaskEnd::Then;

// Returns what the call `done` gets for the reply of a handler.
Result<store::Message> result_of_task(const Envelope *reply) {
    if (reply && reply->type() >= types::first_user) {
        return make_row(reply->type(), reply->payload());
    }
    store::Message nothing;
    nothing.type = TypeTable::of_process().name(types::posted);
    nothing.data = "\x80";
    return nothing;
}

store::TaskEnd end_with(TaskThen then, const TaskTerms &terms, store::Message outcome) {
    const Origin::Callback &call = then == TaskThen::succeeds ? terms.done : terms.failed;
    store::TaskEnd end{then};
    if (!call.type.empty()) {
        end.type = std::move(outcome.type);
        end.data = std::move(outcome.data);
        end.origin = terms.origin_of(call);
    }
    return end;
}

}  // namespace

TaskAttempts::TaskAttempts(System &system, std::shared_ptr<TaskInbox> inbox, std::function<void()> on_news)
    : system_(system), inbox_(std::move(inbox)), on_news_(std::move(on_news)), feeds_(system, inbox_, on_news_) {}

void TaskAttempts::begin(store::Task task, int64_t run, const std::shared_ptr<TaskServer> &server, bool is_alone) {
    constexpr Nanos kFirstPatience = 60 * kSecond;
    const auto [entry, is_new] = all_.try_emplace(task.serial);
    Attempt &attempt = entry->second;
    attempt.run = run;
    if (!is_new) {  // this node was taken for lost, and has got its own task again
        return;
    }
    const Now now = system_.clock().now();
    const std::string call = std::move(task.data);
    TaskTerms terms = TaskTerms::of(task);
    attempt = {++last_number_, std::move(task), std::move(terms), run, server, is_alone};
    if (attempt.task.is_suspect() && suspects_++ == 0) {
        all_suspects_at_ =
            now.mono + (kFirstPatience << 2 * std::min(attempt.task.crashes - store::kCrashesOfSuspect, 4));
    }
    if (attempt.terms.deadline != 0) {
        const store::Millis left = attempt.terms.deadline - now.wall / kMillisecond;
        attempt.deadline = now.mono + std::clamp<store::Millis>(left, 0, kMaxDelay / kMillisecond) * kMillisecond;
    }
    if (attempt.deadline <= now.mono) {
        give_up(attempt, task_timeout(attempt.task, attempt.terms.deadline));
    } else if (attempt.task.attempts >= attempt.terms.attempts) {  // the last one has ended its node
        give_up(attempt, {Code::FAILED, attempt.task.error});
    } else if (const Status asked = ask(attempt, view_of(call), now.mono); !asked.ok()) {
        on_failure(attempt, asked);
    }
}

TaskAttempts::Attempt *TaskAttempts::find_running(int64_t serial, ProgressFeeds::Number number) {
    const auto found = all_.find(serial);
    return found != all_.end() && found->second.number == number && found->second.ask ? &found->second : nullptr;
}

Status TaskAttempts::ask(Attempt &attempt, Bytes call, Nanos now) {
    const store::Task &task = attempt.task;
    Result<Ptr<Cell>> child = attempt.server->take();
    if (!child.ok()) {
        return {Code::NOT_BEGUN, child.status().message()};
    }
    attempt.child = std::move(child.value());
    attempt.mark = attempt.server->mark();
    const auto post = [this, inbox = inbox_, serial = task.serial, number = attempt.number](auto use) {
        inbox->post([this, serial, number, use = std::move(use)]() mutable {
            if (Attempt *running = find_running(serial, number)) {
                use(*running);
            }
        });
    };
    AskOptions options =
        AskOptions(std::min({attempt.server->settings.attempt_timeout, attempt.deadline - now, kMaxDelay}))
            .without_caller();
    if (attempt.terms.is_stream) {
        options.window = 1024;
        options.on_item = [this, post](Envelope *envelope) {
            const OwnedEnvelope own(envelope);
            const char *type = TypeTable::of_process().name(own->type());
            post([this, item = item_of_task(type ? type : "", own->payload())](Attempt &running) mutable {
                on_item(running, std::move(item));
            });
        };
    }
    const auto done = [this, post, is_wanted = !attempt.terms.done.type.empty()](Status status, Envelope *envelope) {
        const OwnedEnvelope own(envelope);
        const auto reply = std::make_shared<Result<store::Message>>(result_of_task(is_wanted ? envelope : nullptr));
        post([this, reply, code = status.code(), text = std::string(status.message())](Attempt &running) {
            code == Code::OK ? on_reply(running, std::move(*reply)) : on_failure(running, {code, text});
        });
    };
    const Bytes trace = view_of(task.trace);
    Result<Ptr<Ask>> sent = Ask::send(system_, *attempt.child, learn_type(task.type),
                                      call_of_attempt(call, attempt.terms.id, task.attempts + 1), options,
                                      TraceContext::from_bytes(trace.data(), trace.size()), done);
    attempt.ask = sent.ok() ? std::move(sent.value()) : nullptr;
    return std::move(sent.status());
}

void TaskAttempts::on_item(Attempt &attempt, std::string item) {
    const Status added = feeds_.add(attempt.number, attempt.task, attempt.terms.is_of_entity, std::move(item));
    if (added.ok()) {
        attempt.ask->read(1);
    } else if (added.code() == Code::TOO_LARGE) {
        give_up(attempt, added);
    } else {
        on_failure(attempt, added);
    }
}

// A result that cannot be stored would be the same the next time, and its work has been done.
void TaskAttempts::on_reply(Attempt &attempt, Result<store::Message> reply) {
    MOTET_ASSERT(attempt.ask && !attempt.held);  // one outcome for each task
    attempt.server->note_outcome(true, system_.clock().mono());
    if (attempt.terms.is_stream && !attempt.terms.done.type.empty()) {
        reply = make_row(learn_type(attempt.task.type + ".page"), page_of_items(feeds_.items(attempt.number)));
    }
    if (!reply.ok()) {
        return give_up(attempt, {reply.status().code(), "its result cannot be stored: " + reply.status().message()});
    }
    feeds_.succeed(attempt.number);
    end(attempt, end_with(TaskThen::succeeds, attempt.terms, std::move(reply.value())));
}

// A child that has stopped is like a process that has ended: another task can be to blame, or none.
void TaskAttempts::on_failure(Attempt &attempt, const Status &failure) {
    constexpr size_t kMaxError = 1000;
    MOTET_ASSERT(!attempt.held);
    const Now now = system_.clock().now();
    const Code code = failure.code();
    TaskServer &server = *attempt.server;
    if (code == Code::REFUSAL) {
        server.note_outcome(true, now.mono);
        return give_up(attempt, failure);
    }
    if (now.mono >= attempt.deadline) {
        return give_up(attempt, task_timeout(attempt.task, attempt.terms.deadline));
    }
    const bool is_cut_off = system_.guardians().closing() || code == Code::CLOSED ||
                            (is_closing && attempt.ask && attempt.ask->status() == Code::CANCELED);
    store::TaskEnd next;
    if (code == Code::NOT_BEGUN || code == Code::MAILBOX_FULL) {
        server.rest(now.mono + pause_after(0));
    } else if (!is_cut_off || !is_closing) {
        const bool is_crash = server.is_crash(failure);
        const bool was_alone =
            (attempt.is_alone && suspects_ == 1) || (is_crash && server.is_alone_since(attempt.mark));
        next.crashes = is_crash || code == Code::STOPPED ? 1 : 0;
        // A node of an older release lacks the method. The task then waits for another, as if none served it.
        const bool lacks_method = code == Code::UNHANDLED;
        next.attempts = !lacks_method && (next.crashes == 0 || was_alone) ? 1 : 0;
        next.error = printable(std::string_view(failure.message()).substr(0, kMaxError));
        next.due =
            (now.wall + pause_after(lacks_method ? attempt.task.runs - 1 : attempt.task.attempts)) / kMillisecond;
        server.note_outcome(false, now.mono);
        if (attempt.task.attempts + next.attempts >= attempt.terms.attempts) {
            return give_up(attempt, {is_declined(code) || code == Code::TIMEOUT ? code : Code::FAILED, next.error});
        }
        log(LogLevel::warning, attempt, "has failed, and will run again: " + next.error);
    }
    feeds_.withdraw(attempt.number);
    end(attempt, std::move(next));
}

// A handler that has not answered can still be running, and its child takes the next message only afterwards.
void TaskAttempts::end_ask(Attempt &attempt) {
    const Ptr<Ask> ask = std::move(attempt.ask);
    const Ptr<Cell> child = std::move(attempt.child);
    if (ask) {
        ask->cancel();
    }
    if (ask && is_given_up(ask->status())) {
        const auto done = [this, inbox = inbox_, server = attempt.server, child](Status, Envelope *envelope) {
            const OwnedEnvelope own(envelope);
            inbox->post([this, server, child] {
                server->give_back(child);
                on_news_();
            });
        };
        if (Ask::send(system_, *child, types::identify, {}, AskOptions(kMaxDelay).without_caller(), {}, done).ok()) {
            return;
        }
    }
    if (child) {
        attempt.server->give_back(child);
    }
}

void TaskAttempts::give_up(Attempt &attempt, const Status &failure) {
    MOTET_ASSERT(!attempt.held);  // one outcome for each task
    if (attempt.terms.failed.type.empty()) {
        log(LogLevel::error, attempt, "has failed, and no method waits for that: " + printable(failure.message()));
    }
    end_ask(attempt);
    attempt.held = end_with(TaskThen::fails, attempt.terms, make_failure(failure.code(), failure.message()));
    feeds_.fail(attempt.number, [this, serial = attempt.task.serial, number = attempt.number] {
        if (const auto found = all_.find(serial); found != all_.end() && found->second.number == number) {
            MOTET_ASSERT(found->second.held.has_value());
            end(found->second, std::move(*found->second.held));
        }
    });
}

void TaskAttempts::end(Attempt &attempt, store::TaskEnd end) {
    const store::Task &task = attempt.task;
    MOTET_ASSERT(!attempt.held || end.then == TaskThen::fails);  // a failure that was decided stays the outcome
    end.serial = task.serial;
    end.run = attempt.run;
    ends_.push_back({std::move(end), {task.path, store::partition_of_key(task.key, task.count)}});
    erase(attempt);
    MOTET_ASSERT(!has(ends_.back().end.serial));  // so it gets no second end
    on_news_();
}

void TaskAttempts::erase(Attempt &attempt) {
    end_ask(attempt);
    suspects_ -= attempt.task.is_suspect() ? 1 : 0;
    all_.erase(int64_t{attempt.task.serial});
    MOTET_ASSERT(suspects_ >= 0 && suspects_ <= std::ssize(all_));
}

void TaskAttempts::cancel(int64_t serial) {
    if (const auto found = all_.find(serial); found != all_.end()) {
        feeds_.withdraw(found->second.number);
        erase(found->second);
    }
}

void TaskAttempts::release(const TaskServer *server) {
    for (auto next = all_.begin(); next != all_.end();) {
        if (Attempt &attempt = next++->second; attempt.held && !server) {
            end(attempt, std::move(*attempt.held));
        } else if (!attempt.held && (!server || attempt.server.get() == server)) {
            feeds_.withdraw(attempt.number);
            end(attempt, {});
        }
    }
}

void TaskAttempts::reconcile(std::span<const store::ExchangedTasks::Own> stored) {
    MOTET_ASSERT(!has_ends());  // or a task that has ended would get a second end here
    std::unordered_set<int64_t> serials;
    for (const auto &[serial, run] : stored) {
        serials.insert(serial);
        if (const auto found = all_.find(serial); found != all_.end()) {
            found->second.run = run;
        } else {
            ends_.push_back({{TaskThen::waits, serial, run}, {}});
        }
    }
    for (auto next = all_.begin(); next != all_.end();) {
        if (const int64_t serial = next++->first; !serials.contains(serial)) {
            cancel(serial);
        }
    }
}

bool TaskAttempts::add_ends(store::TaskExchange &request) const {
    constexpr size_t kMaxEnds = 4096;
    int64_t bytes = 0;
    for (auto each = ends_.begin(); each != ends_.end() && bytes < request.most_bytes && request.ends.size() < kMaxEnds;
         ++each) {
        bytes += std::ssize(request.ends.emplace_back(each->end).data);
    }
    return request.ends.size() == ends_.size();
}

void TaskAttempts::confirm_ends(size_t count, std::set<PartitionId> &posted) {
    MOTET_ASSERT(count <= ends_.size());
    for (; count > 0; --count, ends_.pop_front()) {
        if (!ends_.front().end.type.empty()) {
            posted.insert(std::move(ends_.front().partition));
        }
    }
}

// A suspect that never ends must not keep the others waiting for ever.
store::TaskExchange::Suspects TaskAttempts::wanted_suspects(Nanos now) const {
    using Wanted = store::TaskExchange::Suspects;
    return suspects_ == 0 ? Wanted::one : now < all_suspects_at_ ? Wanted::none : Wanted::all;
}

void TaskAttempts::log(LogLevel level, const Attempt &attempt, const std::string &what) {
    const store::Task &task = attempt.task;
    const char *topic = level == LogLevel::error ? "failed tasks" : "attempts of tasks";
    if (const std::optional<std::string> more = system_.log().admit(topic, system_.clock().mono())) {
        system_.log().write(level, [&] {
            return "the task " + excerpt(task.name) + " of " + name_in_text({task.path, task.key}) + " " + what + *more;
        });
    }
}

}  // namespace motet::durable
