#include "core/base/trace/baggage_table.h"

#include "core/base/assertion.h"
#include "core/base/hash.h"
#include "core/base/trace/baggage.h"

namespace motet {

BaggageTable::Entry *BaggageTable::use(const TraceContext &context) {
    const auto found = by_id_.find({context.trace_high, context.trace_low});
    if (found == by_id_.end()) {
        return nullptr;
    }
    entries_.splice(entries_.begin(), entries_, found->second);
    return &entries_.front();
}

std::string BaggageTable::get(const TraceContext &context) {
    if (context.baggage() == 0) {
        return {};
    }
    const std::lock_guard lock(mutex_);
    if (const Entry *entry = use(context); entry && entry->by_number.contains(context.baggage())) {
        return entry->by_number.at(context.baggage());
    }
    lost_.fetch_add(1, std::memory_order_relaxed);
    return {};
}

// Returns the number of the baggage; 0 if none is free. The search begins at its hash. So a trace that was forgotten
// and comes back mostly gets the same numbers again.
uint8_t BaggageTable::store(const TraceContext &context, std::string baggage) {
    constexpr size_t kOverhead = 240;  // of the containers
    constexpr size_t kNumbers = TraceContext::kMaxBaggageNumber;
    const size_t first = stable_hash(baggage) % kNumbers;
    const std::lock_guard lock(mutex_);
    if (!use(context)) {
        std::list<Entry> added{{.id = {context.trace_high, context.trace_low}}};
        by_id_.emplace(added.front().id, added.begin());
        entries_.splice(entries_.begin(), added);
    }
    Entry &entry = entries_.front();
    for (size_t step = 0; step < kNumbers; ++step) {
        const auto number = static_cast<uint8_t>(1 + (first + step) % kNumbers);
        if (const auto taken = entry.by_number.find(number); taken == entry.by_number.end()) {
            const size_t size = kOverhead + baggage.capacity();
            entry.by_number.emplace(number, std::move(baggage));
            entry.bytes += size;
            for (bytes_ += size; bytes_ > max_bytes_ && entries_.size() > 1; entries_.pop_back()) {
                bytes_ -= entries_.back().bytes;
                by_id_.erase(entries_.back().id);
            }
            return number;
        } else if (taken->second == baggage) {
            return number;
        }
    }
    return 0;
}

Result<TraceContext> BaggageTable::add(TraceContext context, std::string_view header) {
    MOTET_ASSERT(!context.none());
    Result<std::string> merged = merge_baggage(get(context), header);
    if (!merged.ok()) {
        return std::move(merged.status());
    }
    if (merged.value().empty()) {
        return context;
    }
    context.set_baggage(store(context, std::move(merged.value())));
    if (context.baggage() == 0) {
        return Status(Code::QUEUE_FULL, "baggage: this trace has " + std::to_string(TraceContext::kMaxBaggageNumber) +
                                            " different ones on this node, the limit; add several members at once");
    }
    return context;
}

TraceContext BaggageTable::receive(const TraceContext &context, std::string_view header) {
    if (header.empty() || context.none()) {
        return context;
    }
    const Result<TraceContext> added = add(context, header);
    lost_.fetch_add(added.ok() ? 0 : 1, std::memory_order_relaxed);
    return added.ok() ? added.value() : context;
}

}  // namespace motet
