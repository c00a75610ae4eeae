// BaggageTable holds the baggage of the traces on one node. A context has only the number of its baggage within its
// trace. So baggage makes no envelope larger, and every language passes it on with the bytes of the context.
//
// Contexts are copied freely, so the table cannot know when the last one is gone. If it is full, it forgets the trace
// that was not used for the longest time.
#pragma once

#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/base/status.h"
#include "core/base/trace/context.h"

namespace motet {

// All methods can be called from any thread.
class BaggageTable {
  public:
    static constexpr size_t kDefaultSize = size_t{64} << 20;

    explicit BaggageTable(size_t max_bytes) : max_bytes_(max_bytes) {}

    // Returns the baggage of a context; empty if it has none, or if it was forgotten.
    std::string get(const TraceContext &context);

    // Returns a context that also has the members of a header. REQUIRES: it has a trace. Errors: those of
    // merge_baggage(), and QUEUE_FULL if its trace has no free number.
    Result<TraceContext> add(TraceContext context, std::string_view header);

    // Does the same for baggage that comes with a message. If that fails, the baggage is counted as lost.
    TraceContext receive(const TraceContext &context, std::string_view header);

    // Returns how often baggage was needed but forgotten, or could not be kept.
    uint64_t lost() const { return lost_.load(std::memory_order_relaxed); }

  private:
    using TraceId = std::pair<uint64_t, uint64_t>;
    struct Entry {
        TraceId id;
        std::map<uint8_t, std::string> by_number = {};
        size_t bytes = 0;
    };

    Entry *use(const TraceContext &context) MOTET_REQUIRES(mutex_);
    uint8_t store(const TraceContext &context, std::string baggage);

    const size_t max_bytes_;
    std::atomic<uint64_t> lost_{0};
    std::mutex mutex_;
    std::list<Entry> entries_ MOTET_GUARDED_BY(mutex_);  // the last used one first
    std::map<TraceId, std::list<Entry>::iterator> by_id_ MOTET_GUARDED_BY(mutex_);
    size_t bytes_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet
