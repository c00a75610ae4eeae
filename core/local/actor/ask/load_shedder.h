// LoadShedder keeps an overloaded actor at the asks that it can still finish. It begins only those that have a margin
// of time left.
//
// Under overload, the oldest ask that waits is always about to time out. An actor that begins it works for a reply that
// comes too late, and so does it for the next one.
//
// The margin grows when an ask that has waited is begun and times out, and then fades. So it is 0 unless the actor has
// lately missed a deadline. It applies to asks that have waited for half of their time. After several misses without a
// quick answer in between, the handler seems to need more than the other half. Then it applies from an eighth on.
//
// Knows: times. Must never know: asks.
#pragma once

#include <atomic>
#include <cstdint>

#include "core/base/clock.h"

namespace motet {

// Any thread. Concurrent changes can be lost, which only delays the adaptation.
class LoadShedder {
  public:
    // An ask at the moment in which an actor can begin it.
    struct Attempt {
        uint64_t what = 0;  // the actor and the type. A miss of another one that shares this object resets it
        Nanos waited = 0;
        Nanos left = 0;

        // Such an ask is always begun, and its outcome says nothing about the queue.
        bool is_fresh() const { return waited < left / 15; }
    };

    bool admits(const Attempt &attempt, Nanos now) const;

    // The outcomes of an ask that was admitted. took: the time since then.
    void missed(const Attempt &attempt, Nanos now);
    void answered(const Attempt &attempt, Nanos took);

  private:
    bool applies_to(const Attempt &attempt) const;
    Nanos value(Nanos now) const;

    std::atomic<uint64_t> what_{0};
    std::atomic<Nanos> margin_{0};  // at the last miss
    std::atomic<Nanos> missed_at_{0};
    std::atomic<int> misses_{0};  // since the last quick answer
};

}  // namespace motet
