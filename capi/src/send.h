// What the functions that send a message have in common with those of a durable step.
#pragma once

#include "capi/src/objects.h"
#include "core/durable/step/step_ref.h"
#include "core/local/message/signals.h"

namespace motet::capi {

// Calls a function motet_*_traced() with these arguments and the trace of this thread.
template <typename Send, typename... Values> auto in_current_trace(Send *send, Values... values) {
    const TraceContext trace = CurrentTrace::get();
    return trace.none() ? send(values..., nullptr, 0) : send(values..., TraceBytes(trace).bytes(), TraceContext::kSize);
}

// Sends a message, unless its parts are invalid.
template <typename Send>
int32_t send_checked(const motet_ref_t *ref, motet_type_t type, const uint8_t *data, size_t size, const uint8_t *trace,
                     size_t trace_size, Send &&send) {
    return guard_number([&]() -> int32_t {
        if (ref == nullptr || !is_sendable(type) || (data == nullptr && size > 0) || !is_trace(trace, trace_size)) {
            return MOTET_E_INVALID;
        }
        if (size > kMaxPayloadSize) {
            return MOTET_E_TOO_LARGE;
        }
        return to_number(send(to_bytes(data, size), to_trace(trace, trace_size)));
    });
}

// Drops a step whose reply has failed with this code, because few handlers look at the result of a reply.
void drop_for_reply(const std::optional<durable::StepRef> &step, int32_t code) noexcept;

// Passes on the result of a reply. If that has failed in a durable step, it drops the step.
inline int32_t replied(int32_t code) {
    if (code != MOTET_OK) [[unlikely]] {
        drop_for_reply(durable::StepRef::of_this_thread(), code);
    }
    return code;
}

// Does the work of motet_system_publish(). With a step, the event waits for it, and the result is 0.
Result<int64_t> publish_event(const motet_system_t *system, const std::optional<durable::StepRef> &step,
                              const motet_ref_t *sender, motet_type_t type, const uint8_t *data, size_t size,
                              const uint8_t *trace, size_t trace_size);

}  // namespace motet::capi
