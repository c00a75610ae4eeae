#include "core/remote/lane/inbound_lane.h"

namespace motet {

static bool is_set(const InboundLane::Type &type) { return !type.name.empty(); }
static bool is_set(const InboundLane::Target &target) { return !target.path.empty(); }
static bool is_set(const Ref &sender) { return static_cast<bool>(sender); }

// Numbers are defined in order, unless definitions were lost. So a table has few empty entries.
template <typename T>
InboundLane::Defined InboundLane::define(Table<T> &table, uint32_t number, T meaning, size_t size) {
    constexpr size_t kMaxLost = 256;
    if (number < table.meanings.size() && is_set(table.meanings[number])) {
        return Defined::before;
    }
    const size_t names_size = names_.size() + memory_for(size);
    if (number > table.known + kMaxLost || !names_.admits(names_size)) {
        has_run_short_ = true;
        return Defined::refused;
    }
    names_.resize(names_size);
    table.meanings.resize(std::max<size_t>(table.meanings.size(), number + size_t{1}));
    table.meanings[number] = std::move(meaning);
    ++table.known;
    return Defined::yes;
}

InboundLane::Arrival InboundLane::arrived(const wire::FrameHeader &header) {
    if (header.sequence <= last_sequence_ || header.epoch < epoch_) {
        return Arrival::stale;
    }
    const bool follows = header.sequence == last_sequence_ + 1;
    if (!follows && header.lane != wire::Lane::control && !header.reset) {
        return Arrival::early;
    }
    const bool gap = last_sequence_ != 0 && !follows;
    last_sequence_ = header.sequence;
    trace_.reset();
    envelopes_ = {};
    if (header.epoch != epoch_) {
        forget();
        epoch_ = header.epoch;
    }
    return gap ? Arrival::gap : Arrival::in_order;
}

bool InboundLane::ask_for_tables() { return !std::exchange(asked_, true); }

InboundLane::Defined InboundLane::define_type(uint32_t number, std::string_view name) {
    return define(types_, number, Type{std::string(name)}, name.size());
}

InboundLane::Defined InboundLane::define_target(uint32_t number, std::string_view path) {
    return define(targets_, number, Target{std::string(path), {}}, path.size());
}

InboundLane::Defined InboundLane::define_sender(uint32_t number, Ref sender, size_t size) {
    return define(senders_, number, std::move(sender), size);
}

std::optional<TraceContext> InboundLane::trace(const wire::Envelope &envelope) {
    if (!envelope.trace.empty()) {
        trace_ = TraceContext::from_bytes(envelope.trace.data(), envelope.trace.size());
        baggage_.clear();
        if (!envelope.baggage.empty()) [[unlikely]] {
            baggage_ = envelope.baggage;
        }
    }
    return envelope.trace.empty() && !envelope.same_trace ? TraceContext() : trace_;
}

TraceContext InboundLane::store_baggage(BaggageTable &table) {
    trace_ = table.receive(trace_.value_or(TraceContext()), std::exchange(baggage_, {}));
    return *trace_;
}

void InboundLane::restart() {
    forget();
    SharedBuffer::Part names = std::move(names_);
    *this = InboundLane();
    names_ = std::move(names);
}

void InboundLane::forget() {
    asked_ = false;
    has_run_short_ = false;
    types_ = {};
    targets_ = {};
    senders_ = {};
    names_.resize(0);
}

}  // namespace motet
