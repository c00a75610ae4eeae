#include "core/features/worker/worker_processes.h"

#include <algorithm>

#include "core/local/actor/system.h"

namespace motet {

Result<Ptr<Extension>> WorkerProcesses::extend(Config &config) {
    Result<Ptr<ParentLink>> parent = ParentLink::claim(config);
    if (!parent.ok()) {
        return std::move(parent.status());
    }
    auto processes = make_counted<WorkerProcesses>();
    processes->parent_ = std::move(parent.value());
    return Ptr<Extension>(processes);
}

Result<Ptr<WorkerProcess>> WorkerProcesses::run(std::shared_ptr<const WorkerSettings> settings, Cell &proxy) {
    auto process = make_counted<WorkerProcess>(std::move(settings));
    {
        const std::lock_guard lock(mutex_);
        if (closed_) {
            return Status(Code::CLOSED, "no worker process was started: the system is closing");
        }
        running_.insert(process.get());
    }
    Status started(Code::NO_MEMORY, "");
    (void)if_memory_allows([&] {
        started = proxy.system().run_elsewhere("motet-process", [all = Ptr<WorkerProcesses>(this), process,
                                                                 cell = Ptr<Cell>(&proxy),
                                                                 system = Ptr<System>(&proxy.system())]() mutable {
            process->run(*cell);
            cell = nullptr;  // before close() returns, so that the system is not destroyed on this thread
            system = nullptr;
            all->remove(*process);
        });
    });
    if (!started.ok()) {
        remove(*process);
        return started;
    }
    return process;
}

void WorkerProcesses::remove(WorkerProcess &process) {
    const std::lock_guard lock(mutex_);
    running_.erase(&process);
    ended_.notify_all();
}

void WorkerProcesses::close(Nanos most) {
    constexpr Nanos kForKilling = 250 * kMillisecond;  // also if no time is left
    const Nanos for_exiting = std::max<Nanos>(most - kForKilling, 0);
    std::unique_lock lock(mutex_);
    closed_ = true;
    for (WorkerProcess *process : running_) {
        process->stop(for_exiting);
    }
    ended_.wait_for(lock, std::chrono::nanoseconds(for_exiting + kForKilling),
                    [this]() MOTET_UNANALYZED { return running_.empty(); });
}

}  // namespace motet
