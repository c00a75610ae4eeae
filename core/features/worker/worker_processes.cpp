#include "core/features/worker/worker_processes.h"

#include <algorithm>
#include <map>
#include <optional>

#include "core/features/worker/worker_problems.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/system.h"

namespace motet {

Result<Ptr<Extension>> WorkerProcesses::extend(Config &config) {
    Result<Ptr<ParentLink>> parent = ParentLink::acquire(config);
    if (!parent.ok()) {
        return std::move(parent.status());
    }
    auto processes = make_counted<WorkerProcesses>();
    processes->parent_ = std::move(parent.value());
    processes->key_board = processes->parent_ ? processes->parent_->key_board() : nullptr;
    return Ptr<Extension>(processes);
}

Status WorkerProcesses::start(System &system) {
    system_ = &system;
    system.monitor().add_source(
        [all = Ptr<WorkerProcesses>(this)](std::vector<Problem> &problems) { all->add_problems(problems); });
    return parent_ ? parent_->start(system) : Status();
}

void WorkerProcesses::add_problems(std::vector<Problem> &problems) const {
    std::vector<Problem> all;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[process, hold] : running_) {
            const std::vector<Problem> its = process->problems();
            all.insert(all.end(), its.begin(), its.end());
        }
    }
    std::ranges::sort(all, std::greater(), &Problem::age);
    std::map<std::pair<ProblemKind, std::string>, size_t> named;
    for (Problem &problem : all) {
        if (++named[{problem.kind, problem.actor.group}] <= kMaxProblemsOfGroup) {
            problems.push_back(std::move(problem));
        }
    }
}

// For its table, a call has left this node when it is passed to a process. But the process ends with its proxy, which
// is still the place of the call, so the call counts as one that the proxy has begun.
void WorkerProcesses::list_calls(std::vector<OpenCall> &calls) {
    std::vector<Ref> asks;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[process, hold] : running_) {
            process->jobs().list_asks(asks);
        }
    }
    for (const Ref &sender : asks) {
        Ask *const own = Ask::from(sender.get());
        Call *const call = Call::of(sender.get());
        std::optional<OpenCall> open = own ? own->as_open_call() : std::nullopt;
        if (!own && call) {
            open.emplace(*call);
        }
        if (open) {
            open->place.stage = CallPlace::Stage::unanswered;
            calls.push_back(std::move(*open));
        }
    }
}

void WorkerProcesses::report_health(const std::string &problem) const {
    if (parent_) {
        parent_->report_health(problem);
    }
}

// The asks of a node fail soon after its actors have stopped. A process has sent all its replies when it has exited.
void WorkerProcesses::drain(std::shared_ptr<void> hold) {
    if (parent_) {
        parent_->report_close();
    }
    const bool have_stopped = system_ && system_->guardians().closing();
    const std::lock_guard lock(mutex_);
    for (auto &[process, its_hold] : running_) {
        if (have_stopped && !its_hold && process->jobs().is_awaited()) {
            its_hold = hold;
        }
    }
}

void WorkerProcesses::add_proxy(Cell &proxy, std::function<std::string()> problem) {
    const Cell &named = proxy.parent()->routing() ? *proxy.parent() : proxy;
    Needed needed{Ptr<Cell>(&proxy), named.tree().local_path(), std::move(problem)};
    const std::lock_guard lock(mutex_);
    std::erase_if(needed_, [](const Needed &each) { return each.proxy->stopped(); });
    if (!closed_) {
        needed_.push_back(std::move(needed));
    }
}

std::string WorkerProcesses::hindrance() const {
    std::unique_lock lock(mutex_);
    std::vector<Needed> all = needed_;
    lock.unlock();
    std::erase_if(all, [](const Needed &each) { return each.proxy->stopped(); });
    std::map<std::string, std::string> problems;  // by path; empty: a worker runs
    for (const Needed &needed : all) {
        const std::string problem = needed.problem();
        const auto [known, is_new] = problems.try_emplace(needed.path, problem);
        // The longer text has the reason of a failure.
        if (problem.empty() || (!known->second.empty() && problem.size() > known->second.size())) {
            known->second = problem;
        }
    }
    for (const auto &[path, problem] : problems) {
        if (!problem.empty()) {
            std::string line = path + " has no worker process that runs: " + problem;
            std::ranges::replace(line, '\n', ' ');
            return line;
        }
    }
    return {};
}

Status WorkerProcesses::run(const Ptr<WorkerProcess> &process, Cell &proxy, const std::function<void()> &changed) {
    {
        const std::lock_guard lock(mutex_);
        if (closed_) {
            return Status(Code::CLOSED, "no worker process was started: the system is closing");
        }
        running_.try_emplace(process.get());
    }
    Status started = proxy.system().run_elsewhere("motet-process", [all = Ptr<WorkerProcesses>(this), process,
                                                                    notify = changed, cell = Ptr<Cell>(&proxy),
                                                                    system = Ptr<System>(&proxy.system())]() mutable {
        process->run(*cell, all->key_board, notify);
        notify = nullptr;
        cell = nullptr;  // before close() returns, so that the system is not destroyed on this thread
        system = nullptr;
        all->remove(*process);
    });
    if (!started.ok()) {
        remove(*process);
    }
    return started;
}

void WorkerProcesses::remove(WorkerProcess &process) {
    std::shared_ptr<void> hold;
    {
        const std::lock_guard lock(mutex_);
        hold = std::move(running_[&process]);
    }
    hold = nullptr;  // continues the shutdown, which the system must outlast
    const std::lock_guard lock(mutex_);
    running_.erase(&process);
    ended_.notify_all();
}

void WorkerProcesses::close(Nanos most) {
    constexpr Nanos kForKilling = 250 * kMillisecond;  // also if no time is left
    const Nanos for_exiting = std::max<Nanos>(most - kForKilling, 0);
    std::unique_lock lock(mutex_);
    closed_ = true;
    needed_.clear();  // a cell keeps its system in memory
    for (const auto &[process, hold] : running_) {
        process->stop(for_exiting);
    }
    ended_.wait_for(lock, std::chrono::nanoseconds(for_exiting + kForKilling),
                    [this]() MOTET_UNANALYZED { return running_.empty(); });
}

}  // namespace motet
