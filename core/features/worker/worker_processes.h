// WorkerProcesses is the extension of each real node for worker processes. It runs a thread for each worker of this
// node. If this process is itself a worker, it also starts the link to the parent.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/features/worker/parent_link.h"
#include "core/features/worker/worker_process.h"
#include "core/local/actor/extensions.h"

namespace motet {

class WorkerProcesses final : public Extension {
  public:
    // See Module::extend. Errors: those of ParentLink::acquire().
    static Result<Ptr<Extension>> extend(Config &config);

    // The KeyBoard of this node, which its workers share; nullptr: none. That of a worker is its parent's. It is set
    // before the node starts.
    Ptr<KeyBoard> key_board;

    // Returns the way to the parent, if this is a worker process and needs one.
    std::optional<Shortcut> shortcut() const { return parent_ ? parent_->shortcut() : std::nullopt; }

    // Extension
    Status start(System &system) override;
    void list_calls(std::vector<OpenCall> &calls) override;
    void drain(std::shared_ptr<void> hold) override;
    std::string hindrance() const override;
    void close(Nanos most) override;

    // Returns whether this process is itself a worker, and this system is the one that its parent uses.
    bool has_parent() const { return parent_ != nullptr; }

    // Starts a thread for WorkerProcess::run(). Errors: NO_THREAD, NO_MEMORY, CLOSED.
    Status run(const Ptr<WorkerProcess> &process, Cell &proxy, const std::function<void()> &changed);

    // Makes a proxy count for the readiness of the node, until it stops. problem: returns why it has no worker
    // that runs; empty: it has one.
    void add_proxy(Cell &proxy, std::function<std::string()> problem);

    // In a worker, tells the parent why the program cannot work; empty: it can again. Any thread can call it.
    void report_health(const std::string &problem) const;

  private:
    void add_problems(std::vector<Problem> &problems) const;
    void remove(WorkerProcess &process);

    System *system_ = nullptr;
    Ptr<ParentLink> parent_;  // only in a worker

    struct Needed {
        Ptr<Cell> proxy;
        std::string path;  // of its pool, or its own
        std::function<std::string()> problem;
    };

    mutable std::mutex mutex_;
    std::vector<Needed> needed_ MOTET_GUARDED_BY(mutex_);
    std::condition_variable ended_;
    // Their threads own the processes. The values hold back the shutdown.
    std::map<WorkerProcess *, std::shared_ptr<void>> running_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
