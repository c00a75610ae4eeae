// PolledDispatchers are the dispatchers that other languages have created for a system. They close with the system.
// Knows: which of them exist. Must never know: their actors.
#pragma once

#include <mutex>
#include <optional>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"

namespace motet {

class PolledDispatcher;

class PolledDispatchers {
  public:
    PolledDispatchers();
    ~PolledDispatchers();

    // Errors: CLOSED.
    Status add(PolledDispatcher &dispatcher);
    void remove(const PolledDispatcher &dispatcher);

    // Cancels the running handlers of actors that may no longer act, in languages that can do so.
    // is_first: they could still act at the last call.
    void cancel_disallowed(bool is_first);

    // Returns the longest stall time; nothing if there is no dispatcher.
    std::optional<Nanos> stall_time(Nanos now);

    // Closes and releases all. Idempotent.
    void close();

  private:
    mutable std::mutex mutex_;
    std::vector<Ptr<PolledDispatcher>> all_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
