// A rollout replaces the worker processes of a pool, or that of a single actor; see ReplaceWorkers. Each Worker
// replaces its own process. An actor below /system decides in which order they do that, and takes the replaced ones
// back to their old settings if a new process cannot start. So a pool never stays with two models.
//
// Rollouts is the extension that starts these actors, and remembers their results.
// Knows: workers, and the actor above them. Must never know: how a pool routes, or where a request comes from.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/features/worker/worker_settings.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/extensions.h"

namespace motet {

struct RolloutRequest {
    WorkerChanges changes;
    bool one_at_a_time = false;
};

struct RolloutProgress {
    bool has_ended = false;
    int64_t replaced = 0;
    int64_t workers = 0;
    std::string failure = {};  // empty: there is none
};

// Any thread can use it.
class Rollouts final : public Extension {
  public:
    // target: a pool or a proxy. asker: gets the result; can be none. Errors: INVALID (it has no worker processes),
    // INVALID_STATE (a rollout is under way), BAD_VALUE, NOT_FOUND (the program), and those of Spawner::spawn().
    Status begin(Cell &target, RolloutRequest request, Ref asker);

    // Returns that of the last rollout. Errors: NOT_FOUND.
    Result<RolloutProgress> progress_of(const Cell &target) const;

    // Returns what rollouts have changed, for the routees that a pool creates later.
    WorkerChanges changes_of(const Cell &pool) const;

    // Extension
    void close(Nanos) override;

  private:
    class Rollout;

    struct Record {
        Ptr<Cell> target;
        WorkerChanges changes;
        RolloutProgress progress;
    };

    void note(const Cell &target, const WorkerChanges &changes, const RolloutProgress &progress);

    mutable std::mutex mutex_;
    std::map<const Cell *, Record> records_ MOTET_GUARDED_BY(mutex_);
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

// Handles a ReplaceWorkers, on any thread.
void replace_workers(Cell &target, const Envelope &request) MOTET_OUTWARD;

}  // namespace motet
