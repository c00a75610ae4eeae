// The objects behind the opaque types that several source files of the C interface use.
// Knows: the types of the engine. Must never know: policy.
#pragma once

#include <motet/binding/polled.h>
#include <motet/codec.h>

#include <algorithm>
#include <memory>
#include <string>

#include "capi/src/guard.h"
#include "capi/src/handle.h"
#include "capi/src/handler.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/context.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/props.h"
#include "core/local/actor/selection.h"
#include "core/local/message/actor_ref.h"
#include "core/node/node.h"

namespace motet::capi {

// A trace context as bytes. They are created only when a handler reads them, which is rare.
class TraceBytes {
  public:
    explicit TraceBytes(const TraceContext &context) : context_(context) {}

    const uint8_t *bytes() const {
        context_.to_bytes(bytes_);
        return bytes_;
    }

  private:
    const TraceContext &context_;
    mutable uint8_t bytes_[TraceContext::kSize];
};

}  // namespace motet::capi

struct motet_message {
    const motet::Envelope *envelope;
    motet::capi::TraceBytes trace;

    motet_message(const motet::Envelope *of, const motet::TraceContext &context) : envelope(of), trace(context) {}
};

struct motet_bytes {
    std::string bytes;
};

struct motet_props {
    motet::Ptr<motet::Props> props;
    motet::Ptr<motet::capi::Handler> handler = nullptr;  // for an actor in C
    mutable bool used = false;                           // actors keep the props, so the next change is made to a copy
};

namespace motet::capi {

using motet::Node;
using SystemTable = HandleTable<Node, motet_system_t>;
SystemTable &systems();

// Creates the handle of a node.
motet_system_t *publish(Ptr<Node> node);

// Returns the node of a handle. Errors: FORKED, INVALID (NULL), CLOSED.
Result<Ptr<Node>> find_node(const motet_system_t *system);

// Returns the membership of a node. Errors: the same, and INVALID_STATE if it cannot be a member of a cluster.
Result<Ptr<Cluster>> find_cluster(const motet_system_t *system);

using DispatcherTable = HandleTable<PolledDispatcher, motet_dispatcher_t>;
DispatcherTable &dispatchers();

// Returns the dispatcher of a handle. Errors: FORKED, INVALID (NULL), CLOSED.
Result<Ptr<PolledDispatcher>> find_dispatcher(const motet_dispatcher_t *dispatcher);

template <typename Object, typename Use> Status use_found(Result<Ptr<Object>> found, Use &&use) {
    return found.ok() ? use(*found.value()) : std::move(found.status());
}

// Each of these is a guard() whose body gets the object of a handle. It fails if find_node(), find_cluster() or
// find_dispatcher() does.
template <typename Body> motet_error_t *on_node(const motet_system_t *system, Arguments required, Body &&body) {
    return guard(required, [&] { return use_found(find_node(system), body); });
}
template <typename Body> motet_error_t *on_cluster(const motet_system_t *system, Arguments required, Body &&body) {
    return guard(required, [&] { return use_found(find_cluster(system), body); });
}
template <typename Body>
motet_error_t *on_dispatcher(const motet_dispatcher_t *handle, Arguments required, Body &&body) {
    return guard(required, [&] { return use_found(find_dispatcher(handle), body); });
}

// The same for a guard_number().
template <typename Body> int64_t number_on_node(const motet_system_t *system, Body &&body) {
    return guard_number([&]() -> int64_t {
        const Result<Ptr<Node>> node = find_node(system);
        return node.ok() ? body(*node.value()) : static_cast<int64_t>(node.status().code());
    });
}

// A motet_ref_t is an actor ref.
inline ActorRef *as_ref(const motet_ref_t *ref) { return reinterpret_cast<ActorRef *>(const_cast<motet_ref_t *>(ref)); }

// Returns whether a ref belongs to the parent of this forked process. Its path can be read, but it cannot get messages.
inline bool inherited(const motet_ref_t *ref) {
    return fork_depth() != 0 && ref != nullptr &&
           SystemTable::inherited(static_cast<motet_system_t *>(as_ref(ref)->system().handle()));
}

// Does the same as as_ref(), for a ref that will be used. Throws Forked.
inline ActorRef *to_ref(const motet_ref_t *ref) {
    if (inherited(ref)) [[unlikely]] {
        throw Forked();
    }
    return as_ref(ref);
}
inline motet_ref_t *to_handle(Ref ref) { return reinterpret_cast<motet_ref_t *>(ref.detach()); }
inline const motet_ref_t *to_handle(const ActorRef *ref) { return reinterpret_cast<const motet_ref_t *>(ref); }

// Passes a ref to the caller, unless out is NULL.
template <typename Actor> Status give(Result<Ptr<Actor>> ref, motet_ref_t **out) {
    if (ref.ok() && out != nullptr) {
        *out = to_handle(Ref(std::move(ref.value())));
    }
    return std::move(ref.status());
}

// Returns the cell of a ref; nullptr if it is not an actor of this process.
inline Cell *to_cell(const motet_ref_t *ref) { return Cell::from(to_ref(ref)); }

// Does the same for a ref that a program may have made from a path; see Selection::actor_of().
inline Ptr<Cell> to_actor(const motet_ref_t *ref) {
    return ref == nullptr ? Ptr<Cell>() : Selection::actor_of(*to_ref(ref));
}

inline Bytes to_bytes(const uint8_t *data, size_t size) { return {data, data == nullptr ? 0 : size}; }
// Limits a time to wait, so that a deadline does not overflow. A negative one stays negative.
inline Nanos to_timeout(int64_t timeout_ns) { return std::clamp<Nanos>(timeout_ns, -1, kMaxDelay); }
inline Nanos from_milliseconds(int64_t milliseconds) {  // the same for the functions of bindings
    return milliseconds < 0 ? -1 : std::min(milliseconds, INT64_MAX / kMillisecond / 2) * kMillisecond;
}
inline int32_t to_number(Code code) { return static_cast<int32_t>(code); }

// Runs a handler of the program. An exception or an unknown code is a failure.
Code run_handler(motet_receive_fn receive, Context &context, const Envelope &envelope, void *state);

// Returns whether a trace context has MOTET_TRACE_SIZE bytes, or none.
inline bool is_trace(const uint8_t *trace, size_t size) {
    return size == 0 || (trace != nullptr && size == TraceContext::kSize);
}
inline Status bad_trace(size_t size) {
    return {Code::INVALID, "a trace context of " + std::to_string(size) + " bytes; it has " +
                               std::to_string(TraceContext::kSize) + ", or none"};
}
inline TraceContext to_trace(const uint8_t *trace, size_t size) {
    return size == 0 ? TraceContext() : TraceContext::from_local_bytes(trace, size);
}
inline TraceContext to_trace_or_current(const uint8_t *trace, size_t size) {
    return size == 0 ? CurrentTrace::get() : to_trace(trace, size);
}

inline bool is_until(int32_t until) { return until == MOTET_CALL_ENDED || until == MOTET_CALL_WRITABLE; }

// Checks the arguments of an ask. Errors: INVALID, TOO_LARGE.
Status check_question(const motet_ref_t *target, motet_type_t type, const uint8_t *data, size_t size,
                      int64_t timeout_ns);

// Returns INVALID if it is not an actor of this system.
Status check_subscriber(const System &system, const motet_ref_t *subscriber);

// Copies a text and a NUL to a buffer. Truncates it if it does not fit. Returns the full length.
int64_t copy_text(const std::string &text, char *buffer, size_t capacity);

}  // namespace motet::capi
