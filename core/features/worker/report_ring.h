// ReportRing carries the reports about jobs from a worker process to its parent, in memory that both have mapped. A
// report needs no system call, and outlasts a crash of the worker. The parent reads them when it likes, or requests a
// signal, which the worker then sends on the Channel.
//
// One thread at a time writes, and one reads. The parent trusts nothing in this memory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/base/descriptor.h"
#include "core/base/status.h"
#include "core/local/actor/ask/call_outcome.h"

namespace motet {

struct JobReport {
    enum class Kind : uint8_t {
        begun,     // its handler
        ended,     // it was handled or dropped
        kept,      // the same for an ask that has no answer yet
        answered,  // such an ask has ended
        // These are about the actor, and have no number. They are here because they must not overtake the end of a job.
        restarts,
        restarted,
    };
    Kind kind;
    int64_t number;                              // jobs count from 1, in the order of their arrival
    CallOutcome outcome = CallOutcome::neutral;  // for ended and answered

    friend bool operator==(const JobReport &, const JobReport &) = default;
};

class ReportRing {
  public:
    static constexpr uint64_t kCapacity = 4096;  // reports

    // Returns a file for both sides, whose size cannot change. Errors: IO.
    static Result<Descriptor> create_file();

    // Errors: IO.
    Status map(const Descriptor &file);

    // ---- The worker. REQUIRES: map() has succeeded.

    // Returns false if the ring is full.
    bool write(JobReport report);

    // Returns true once for each request of a signal. Call it after write().
    bool take_request();

    // ---- The parent. Before map(), the ring is empty.

    std::optional<JobReport> read();

    // Returns false if reports wait already, for which no signal may come.
    bool request_signal();

  private:
    struct Shared;
    struct Unmap {
        void operator()(Shared *shared) const;
    };

    std::unique_ptr<Shared, Unmap> shared_;
    uint64_t position_ = 0;  // the reports that this side has written or read
};

}  // namespace motet
