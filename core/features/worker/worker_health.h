// WorkerHealth decides when a worker process must be killed, and when it should get a successor. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/features/worker/worker_settings.h"

namespace motet {

// A thread of the worker's engine sends it, also while a handler hangs.
struct WorkerHeartbeat {
    int64_t arrived = 0;      // jobs since the start
    Nanos handler_age = 0;    // of the oldest running handler, or of a standstill of streams; 0: neither
    int64_t memory = 0;       // resident, in bytes
    bool is_awaited = false;  // the caller of a running handler still waits
};

class WorkerHealth {
  public:
    static constexpr Nanos kArrivalTimeout = 60 * kSecond;

    // chance: from 0 to 1, so that the processes of a pool are not recycled together. Keeps a reference to settings.
    WorkerHealth(const WorkerSettings &settings, double chance);

    // Must be called at least once in each interval of heartbeats, from the start of the worker's system.
    void advance(Nanos now);

    // given: the number of jobs that were sent to the process.
    void on_heartbeat(const WorkerHeartbeat &heartbeat, int64_t given);
    void on_jobs_ended(int64_t all) { ended_ = all; }

    // Returns why the process must be killed; empty: it is healthy.
    std::string failure() const;

    // Returns why the process should be recycled; empty: it can stay.
    std::string wear() const;

  private:
    const WorkerSettings &settings_;
    const int64_t max_messages_;
    WorkerHeartbeat last_;
    Nanos now_ = -1;
    Nanos silence_ = 0;
    Nanos missing_ = 0;  // for how long no job has arrived, although one was sent
    int64_t ended_ = 0;
};

}  // namespace motet
