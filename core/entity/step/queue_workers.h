// QueueWorkers chooses the worker for each job of a work queue, and tells the writer how many jobs to read.
//
// A broken worker fails at once, so it is always the free one, and would use up the attempts of good jobs. But a worker
// that has failed may just as well have had a bad job. So it is doubted only while another worker does better. Its
// further failures then count against no job, and it gets a job that has failed before only once in a while. It still
// takes new jobs, so that a flood of bad jobs cannot hold up a good one.
//
// Any thread can use it. Knows: workers, and how their jobs have ended. Must never know: the store.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/local/message/actor_ref.h"

namespace motet::durable {

class QueueWorkers {
  public:
    explicit QueueWorkers(int32_t jobs_per_worker) : jobs_per_worker_(jobs_per_worker) {}

    // Replaces the workers by those of a Listing. An empty payload has none.
    void update(System &system, Bytes listing);

    // How many more jobs can begin, and how many of these may have failed before.
    struct Room {
        int64_t jobs = 0;
        int64_t repeats = 0;
    };
    Room room(int64_t running, Nanos now) const;

    struct Worker {
        Ref ref;
        std::atomic<int32_t> jobs{0};

        // The following need the lock. An event is the number of an assignment or of an outcome.
        int32_t failures = 0;  // in a row
        Nanos paused_until = 0;
        uint64_t last_job = 0;
        uint64_t busy_since = 0;  // without an outcome
        uint64_t last_success = 0;
        uint64_t first_failure = 0;
        uint64_t last_failures[2] = {};
    };
    struct Assignment {
        std::shared_ptr<Worker> worker;  // has one more job until this is released; nullptr: there is none
        bool is_doubted = false;
    };
    Assignment assign(bool has_failed_before, Nanos now);
    void note_outcome(Worker &worker, bool has_succeeded, Nanos now);

  private:
    // The best that any worker does.
    struct Best {
        bool has_not_failed = false;
        uint64_t last_success = 0;
        uint64_t busy_since = UINT64_MAX;

        bool casts_doubt_on(const Worker &worker) const;
    };
    Best best() const MOTET_REQUIRES(mutex_);

    const int32_t jobs_per_worker_;
    mutable std::mutex mutex_;
    std::map<std::string, std::shared_ptr<Worker>> all_ MOTET_GUARDED_BY(mutex_);
    uint64_t last_event_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet::durable
