// BatchRun follows the jobs of one type that a process has got last, so that more of them can fill up their batch. The
// process has only two batches at a time. In the order of arrival, those would be a mixture of all types.
#pragma once

#include <atomic>
#include <cstdint>

#include "core/local/actor/mailbox/locked_mailbox.h"

namespace motet {

// One thread at a time notes jobs, and any thread can take one.
class BatchRun {
  public:
    void note_given(TypeId type, int64_t batch_size) {
        const bool continues = type_.exchange(type) == type && missing_.load() > 0;
        size_.store(batch_size);
        missing_.store(continues ? missing_.load() - 1 : batch_size - 1);
    }

    // Returns nullptr if the batch is full, so that the other types get their turn.
    Envelope *take_next(LockedMailbox &queue) const {
        return missing_.load() > 0 ? queue.pop_for_batch(type_.load(), size_.load()) : nullptr;
    }

  private:
    std::atomic<TypeId> type_{0};
    std::atomic<int64_t> size_{1};
    std::atomic<int64_t> missing_{0};
};

}  // namespace motet
