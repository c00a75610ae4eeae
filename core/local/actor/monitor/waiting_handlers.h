// WaitingHandlers has the handlers in C and C++ that hold up their actors while they wait for a future. They have no
// thread then, so no meter shows them. Any thread can use it.
// Knows: which actor waits, and for which ask. Must never know: futures, what is done about a long wait.
#pragma once

#include <mutex>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/extensions.h"
#include "core/local/actor/monitor/meter.h"
#include "core/local/message/message.h"

namespace motet {

class WaitingHandlers final : public Extension {
  public:
    // The handlers of one actor. It stays listed until a sample finds it unused, so most waits take only its own lock.
    class Slot final : public RefCounted {
      public:
        // Shows a handler, or its next wait. ask: the incarnation of the one that it awaits; 0: something else.
        void show(Cell &actor, const Envelope &handled, uint64_t ask);
        void clear();

      private:
        friend class WaitingHandlers;

        // Adds the handler if the last sample has seen it too. Returns whether the slot must stay listed.
        bool sample(Nanos now, std::vector<Meters::Running> &found);

        std::mutex mutex_;
        Ptr<Cell> actor_ MOTET_GUARDED_BY(mutex_);  // nullptr: no handler waits
        TypeId type_ MOTET_GUARDED_BY(mutex_) = 0;
        TraceContext trace_ MOTET_GUARDED_BY(mutex_);
        uint64_t ask_ MOTET_GUARDED_BY(mutex_) = 0;
        Nanos seen_since_ MOTET_GUARDED_BY(mutex_) = -1;  // negative: no sample has seen this handler
        bool is_listed_ MOTET_GUARDED_BY(mutex_) = false;
    };

    // Completes a sample of the meters. REQUIRES: one thread at a time.
    void add_to(Meters::Sample &sample, Nanos now);

  private:
    void list(Slot &slot);

    std::mutex mutex_;
    std::vector<Ptr<Slot>> slots_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
