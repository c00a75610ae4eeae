// WorkerProcesses is the extension of each real node for worker processes. It runs a thread for each worker of this
// node. If this process is itself a worker, it also starts the link to the parent.
//
// Knows: which processes run. Must never know: their state.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>

#include "core/features/worker/parent_link.h"
#include "core/features/worker/worker_process.h"
#include "core/local/actor/extensions.h"

namespace motet {

class WorkerProcesses final : public Extension {
  public:
    // See Module::extend. Errors: those of ParentLink::claim().
    static Result<Ptr<Extension>> extend(Config &config);

    // Extension
    Status start(System &system) override { return parent_ ? parent_->start(system) : Status(); }
    void close(Nanos most) override;

    // Starts a process for a proxy. Errors: NO_THREAD, CLOSED.
    Result<Ptr<WorkerProcess>> run(std::shared_ptr<const WorkerSettings> settings, Cell &proxy);

  private:
    void remove(WorkerProcess &process);

    Ptr<ParentLink> parent_;  // only in a worker

    std::mutex mutex_;
    std::condition_variable ended_;
    std::set<WorkerProcess *> running_ MOTET_GUARDED_BY(mutex_);  // their threads own them
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
