// Overruns cancels the methods that exceed their time limit, and knows the runs that go on blocking after a cancel. The
// monitor shows it the handlers that run, so no method needs a timer, unless it waits without a thread.
// Knows: how to cancel a handler. Must never know: what becomes of its message.
#pragma once

#include <map>
#include <mutex>
#include <span>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/actor/monitor/meter.h"

namespace motet {

class System;

// Any thread can use it.
class Overruns {
  public:
    explicit Overruns(System &system);

    // For how long a method may neither return nor yield; 0: without a limit.
    const Nanos limit;

    // Takes the methods that have used up half of the limit, at each tick of the monitor. The time of one that waits
    // for the store begins again, so that it is not canceled just when an outage ends.
    void review(std::span<const Meters::Running> slow);

    // The calls of a method leave only when the earlier steps of its key are stored, so an outage is not its fault.
    static bool waits_for_store(const Cell &actor);

    // Cancels the method of an actor. It fails, whatever it returns. is_waiting: for a future, and on no thread.
    void cancel(Cell &actor, TypeId type, bool is_waiting) MOTET_OUTWARD;

    // Note that canceled runs block all that a part of the node can do from a time on, and that this has ended.
    void note_blocked(const void *part, Nanos since, std::string what);
    void note_free(const void *part);

    // Returns a sentence if something has been blocked for the limit again, so that only a restart can help.
    std::string blockage() const;

  private:
    struct Blocked {
        Nanos since = 0;
        std::string what;  // empty for a method that is not canceled
    };
    using Run = std::pair<const void *, uint64_t>;  // an actor with the sequence of its handler, or a part with 0

    System &system_;
    mutable std::mutex mutex_;
    std::map<Run, Blocked> blocked_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
