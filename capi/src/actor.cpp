#include <motet/actor.h>

#include <atomic>
#include <exception>
#include <new>

#include "capi/src/behavior.h"
#include "capi/src/gate.h"
#include "capi/src/objects.h"
#include "capi/src/send.h"
#include "core/classes/method_run.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/remote_family.h"
#include "core/node/modules.h"

using motet::ActorRef;
using motet::Cell;
using namespace motet::capi;

namespace {

Result<std::unique_ptr<motet::Behavior>> make_behavior(const Ptr<Handler> &handler, motet::Context &context) {
    void *state = handler->state;
    if (handler->create != nullptr) {
        motet_context c_context(context, nullptr, nullptr);
        const std::string key = handler->of_class ? motet::classes::key_of(context.self()) : "";
        c_context.key = key.c_str();
        state = nullptr;
        Code code = contained(c_context, [&] { return handler->create(&c_context, handler->argument, &state); });
        if (code != Code::OK) {
            std::string failure = context.self().state().take_explanation();
            return Status(code, failure.empty() ? "the state of the actor could not be made" : std::move(failure));
        }
    }
    if (handler->of_class) {
        const auto destroy = [handler](void *own) { handler->destroy != nullptr ? handler->destroy(own) : void(); };
        return motet::classes::make_behavior({handler->of_class, std::shared_ptr<void>(state, destroy)});
    }
    return std::unique_ptr<motet::Behavior>(new CBehavior(*handler, state));
}

// Returns the props of a description for a change.
motet::Props &change(motet_props_t &description) {
    if (std::exchange(description.used, false)) {
        description.props = description.props->copy();
    }
    return *description.props;
}

Status spawn_below(Cell &parent, const motet_props_t *props, const char *name, const uint8_t *trace, size_t trace_size,
                   motet_ref_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    if (!is_trace(trace, trace_size)) {
        return bad_trace(trace_size);
    }
    const motet::TraceContext context = to_trace_or_current(trace, trace_size);
    const motet::CurrentTrace current(context);
    std::atomic_ref(props->used).store(true, std::memory_order_relaxed);  // several threads can spawn with them
    return give(parent.system().spawn(parent, props->props, name == nullptr ? std::string() : name, name != nullptr),
                out);
}

Status not_of_this_node(const motet_ref_t *parent) {
    return {Code::INVALID, "parent " + to_ref(parent)->public_full_path() + " is not an actor of this node"};
}

// Returns a status as a number. Keeps its message for the failure that the handler may return.
int32_t keep(motet::Context &context, const Status &status) {
    return to_number(status.ok() ? Code::OK : context.fail(status.code(), status.message()));
}

// Runs a function that only a handler can call. A state that is destroyed after the end of its actor has no context.
template <typename Call> auto in_handler(const motet_context_t *context, Call &&call) -> decltype(call()) {
    return guard_number([&]() -> decltype(call()) { return is_in_turn(context) ? call() : MOTET_E_INVALID_STATE; });
}

// Does the same for a function that answers or diverts the message, which a method must not do.
template <typename Call> int32_t answering(const motet_context_t *context, const char *act, Call &&call) {
    return in_handler(context, [&]() -> int32_t {
        const Code allowed = context->run != nullptr ? context->run->check_may_answer(act) : Code::OK;
        return allowed == Code::OK ? call() : to_number(allowed);
    });
}

int32_t start_timer(motet_context_t *of, int64_t key, const motet::TimerPlan &plan, motet_type_t type,
                    const uint8_t *data, size_t size) {
    return in_handler(of, [&]() -> int32_t {
        if (!motet::is_sendable(type) || (data == nullptr && size > 0)) {
            return MOTET_E_INVALID;
        }
        if (size > motet::kMaxPayloadSize) {
            return MOTET_E_TOO_LARGE;
        }
        motet::Context &context = of->context;
        return keep(context, context.self().timers().start(key, plan, type, to_bytes(data, size), context.trace()));
    });
}

}  // namespace

void motet::capi::handle_with(motet_props_t &description, Ptr<Handler> handler) {
    motet::Props &props = change(description);
    description.handler = handler;
    props.is_from_program = true;
    props.make_behavior = nullptr;
    if (handler->receive != nullptr || handler->of_class) {
        props.make_behavior = [handler](motet::Context &context) { return make_behavior(handler, context); };
    }
}

bool motet::capi::is_in_turn(const motet_context *context) {
    return context != nullptr &&
           (context->run == nullptr || context->run->is_in_turn() ||
            context->run->note({Code::INVALID_STATE, "only the functions that Motet calls can use the actor beneath; "
                                                     "a deferred call has those of motet/method.h"}) == Code::OK);
}

Code motet::capi::thrown(motet::Context &context) {
    try {
        throw;
    } catch (const std::bad_alloc &) {
        return Code::NO_MEMORY;
    } catch (const std::exception &error) {
        return context.fail(Code::FAILED, error.what());
    } catch (...) {
        return context.fail(Code::FAILED, "an exception that is not a std::exception");
    }
}

Code motet::capi::no_code(motet::Context &context, int32_t returned) {
    return context.fail(Code::FAILED, "the handler returned " + std::to_string(returned) + ", which is not a code");
}

Code motet::capi::run_handler(motet_receive_fn receive, motet::Context &context, const motet::Envelope &envelope,
                              void *state) {
    motet_message message(&envelope, context.trace());
    motet_context c_context(context, nullptr, &message);
    return contained(c_context, [&] { return receive(&c_context, &message, state); });
}

motet_props_t *motet_props_new(motet_receive_fn receive, void *state) {
    return guard_or(static_cast<motet_props_t *>(nullptr), [&] {
        auto handler = motet::make_counted<Handler>();
        handler->receive = receive;
        handler->state = state;
        auto description = std::make_unique<motet_props_t>(motet_props_t{motet::make_counted<motet::Props>()});
        handle_with(*description, std::move(handler));
        return description.release();
    });
}

void motet_props_state(motet_props_t *props, motet_create_fn create, motet_destroy_fn destroy, void *argument,
                       motet_release_fn release) {
    motet_error_free(guard([&]() -> Status {
        if (props == nullptr || !props->handler) {
            if (release != nullptr) {
                release(argument);
            }
            return {};
        }
        auto handler = motet::make_counted<Handler>();
        handler->receive = props->handler->receive;
        handler->of_class = props->handler->of_class;
        handler->state = props->handler->state;
        handler->create = create;
        handler->destroy = destroy;
        handler->argument = argument;
        handler->release_argument = release;
        handle_with(*props, std::move(handler));
        return {};
    }));
}

motet_props_t *motet_props_of_type(const char *type, const uint8_t *data, size_t size) {
    return guard_or(static_cast<motet_props_t *>(nullptr), [&]() -> motet_props_t * {
        if (type == nullptr || (data == nullptr && size > 0)) {
            return nullptr;
        }
        auto props = motet::make_counted<motet::Props>();
        props->type = type;
        const motet::Bytes arguments = to_bytes(data, size);
        props->arguments = std::make_shared<const std::vector<uint8_t>>(arguments.begin(), arguments.end());
        return new motet_props_t{std::move(props)};
    });
}

motet_error_t *motet_system_register_actor(motet_system_t *system, const char *type, const motet_props_t *props) {
    return on_node(system, {{"type", type}, {"props", props}}, [&](motet::Node &node) -> Status {
        std::atomic_ref(props->used).store(true, std::memory_order_relaxed);
        return node.system().spawner().types().add(type, props->props);
    });
}

const uint8_t *motet_context_arguments(const motet_context_t *context, size_t *size) {
    const auto arguments = context == nullptr ? nullptr : context->context.self().props().arguments;
    if (size != nullptr) {
        *size = arguments ? arguments->size() : 0;
    }
    return arguments && !arguments->empty() ? arguments->data() : nullptr;
}

motet_error_t *motet_props_set(motet_props_t *props, const char *key, const char *value) {
    return guard({{"props", props}, {"key", key}, {"value", value}},
                 [&]() -> Status { return motet::set_property(change(*props), key, value); });
}

motet_props_t *motet_props_copy(const motet_props_t *props) {
    return guard_or(static_cast<motet_props_t *>(nullptr), [&]() -> motet_props_t * {
        return props == nullptr ? nullptr : new motet_props_t{props->props->copy(), props->handler};
    });
}

void motet_props_free(motet_props_t *props) { delete props; }

motet_error_t *motet_system_spawn(motet_system_t *system, const motet_props_t *props, const char *name,
                                  const uint8_t *trace, size_t trace_size, motet_ref_t **out) {
    return on_node(system, {{"props", props}}, [&](motet::Node &node) -> Status {
        Ptr<Cell> user = node.system().user_guardian();
        return user ? spawn_below(*user, props, name, trace, trace_size, out)
                    : Status(Code::CLOSED, "the system is closed");
    });
}

motet_error_t *motet_ref_spawn(const motet_ref_t *parent, const motet_props_t *props, const char *name,
                               const uint8_t *trace, size_t trace_size, motet_ref_t **out) {
    return guard({{"parent", parent}, {"props", props}}, [&]() -> Status {
        const Ptr<Cell> cell = to_actor(parent);
        if (!cell) {
            return not_of_this_node(parent);
        }
        return spawn_below(*cell, props, name, trace, trace_size, out);
    });
}

motet_error_t *motet_ref_child(const motet_ref_t *parent, const char *name, motet_ref_t **out) {
    return guard({{"parent", parent}, {"name", name}, cleared(out)}, [&]() -> Status {
        const Ptr<Cell> cell = to_actor(parent);
        if (!cell) {
            return not_of_this_node(parent);
        }
        Ptr<Cell> child = cell->children().find(name);
        if (!child) {
            return {Code::NOT_FOUND, cell->public_path() + " has no child \"" + name + "\""};
        }
        *out = to_handle(motet::Ref(std::move(child)));
        return {};
    });
}

motet_error_t *motet_ref_parent(const motet_ref_t *actor, motet_ref_t **out) {
    return guard({{"actor", actor}, cleared(out)}, [&]() -> Status {
        const Ptr<Cell> cell = to_actor(actor);
        if (!cell || cell->parent() == nullptr) {
            return {Code::INVALID, to_ref(actor)->public_full_path() + " has no parent on this node"};
        }
        *out = to_handle(motet::Ref(parent_for_program(*cell)));
        return {};
    });
}

int64_t motet_ref_children(const motet_ref_t *parent, motet_ref_t **out, size_t capacity) {
    return guard_number([&]() -> int64_t {
        const Ptr<Cell> cell = to_actor(parent);
        if (!cell || (out == nullptr && capacity > 0)) {
            return MOTET_E_INVALID;
        }
        std::vector<Ptr<Cell>> children = cell->children().all();
        for (size_t i = 0; i < std::min(capacity, children.size()); ++i) {
            out[i] = to_handle(motet::Ref(children[i]));
        }
        return static_cast<int64_t>(children.size());
    });
}

int32_t motet_ref_watch(const motet_ref_t *watcher, const motet_ref_t *target) {
    return guard_number([&]() -> int32_t {
        const Ptr<Cell> cell = to_actor(watcher);
        if (!cell || target == nullptr || !to_ref(target)->lasting_path().empty()) {
            return MOTET_E_INVALID;
        }
        if (cell->stopped()) {
            return MOTET_E_STOPPED;
        }
        cell->watch(*to_ref(target));
        return MOTET_OK;
    });
}

int32_t motet_ref_unwatch(const motet_ref_t *watcher, const motet_ref_t *target) {
    return guard_number([&]() -> int32_t {
        const Ptr<Cell> cell = to_actor(watcher);
        if (!cell || target == nullptr) {
            return MOTET_E_INVALID;
        }
        cell->unwatch(*to_ref(target));
        return MOTET_OK;
    });
}

const motet_ref_t *motet_context_self(const motet_context_t *context) {
    return context == nullptr ? nullptr : to_handle(static_cast<const ActorRef *>(&context->context.self()));
}

const motet_ref_t *motet_context_parent(const motet_context_t *context) {
    return context == nullptr ? nullptr
                              : to_handle(static_cast<const ActorRef *>(parent_for_program(context->context.self())));
}

motet_system_t *motet_context_system(const motet_context_t *context) {
    return context == nullptr ? nullptr : static_cast<motet_system_t *>(context->context.system().handle());
}

const motet_message_t *motet_context_message(const motet_context_t *context) {
    return context == nullptr ? nullptr : context->message;
}

const uint8_t *motet_context_trace(const motet_context_t *context) {
    return context == nullptr ? nullptr : context->trace.bytes();
}

int32_t motet_context_tell(motet_context_t *context, const motet_ref_t *target, motet_type_t type, const uint8_t *data,
                           size_t size) {
    return in_handler(context, [&]() -> int32_t {
        if (target == nullptr || !motet::is_sendable(type) || (data == nullptr && size > 0)) {
            return MOTET_E_INVALID;
        }
        const motet::Context &own = context->context;
        if (own.envelope() && own.envelope()->sender() == to_ref(target) && motet::Call::of(to_ref(target))) {
            if (const int32_t allowed = answering(context, "send to its caller", [] { return MOTET_OK; })) {
                return allowed;
            }
        }
        return size > motet::kMaxPayloadSize ? MOTET_E_TOO_LARGE
                                             : to_number(tell_through_gate(*to_ref(target), type, to_bytes(data, size),
                                                                           &own.self(), own.trace()));
    });
}

int32_t motet_context_reply(motet_context_t *context, motet_type_t type, const uint8_t *data, size_t size) {
    return replied(answering(context, "reply", [&]() -> int32_t {
        if (!motet::is_sendable(type) || (data == nullptr && size > 0)) {
            return MOTET_E_INVALID;
        }
        const motet::Context &own = context->context;
        const ActorRef *asker = own.envelope() ? own.envelope()->sender() : nullptr;
        return size > motet::kMaxPayloadSize
                   ? MOTET_E_TOO_LARGE
                   : to_number(reply_through_gate(own.self(), asker, type, to_bytes(data, size), own.trace()));
    }));
}

int64_t motet_context_publish(motet_context_t *context, motet_type_t type, const uint8_t *data, size_t size) {
    if (context != nullptr && !is_in_turn(context)) {
        return MOTET_E_INVALID_STATE;
    }
    return motet_system_publish_traced(motet_context_system(context), motet_context_self(context), type, data, size,
                                       motet_context_trace(context), motet::TraceContext::kSize);
}

int32_t motet_context_forward(motet_context_t *context, const motet_ref_t *target) {
    return answering(context, "forward its call", [&]() -> int32_t {
        if (target == nullptr || context->context.envelope() == nullptr ||
            !motet::is_sendable(context->context.envelope()->type())) {
            return MOTET_E_INVALID;
        }
        return to_number(context->context.forward(*to_ref(target)));
    });
}

int32_t motet_context_stash(motet_context_t *context) {
    return answering(context, "stash its call", [&]() -> int32_t { return to_number(context->context.stash()); });
}

int64_t motet_context_unstash_all(motet_context_t *context) {
    return in_handler(context, [&] { return context->context.unstash_all(); });
}

int32_t motet_context_become(motet_context_t *context, motet_receive_fn receive, void *state,
                             motet_destroy_fn destroy) {
    return answering(context, "change the handler", [&]() -> int32_t {
        return receive == nullptr || context->behavior == nullptr
                   ? MOTET_E_INVALID
                   : to_number(context->behavior->become({receive, state, destroy}));
    });
}

int32_t motet_context_unbecome(motet_context_t *context) {
    return answering(context, "change the handler", [&]() -> int32_t {
        return context->behavior == nullptr ? MOTET_E_INVALID : to_number(context->behavior->unbecome());
    });
}

int32_t motet_context_fail(motet_context_t *context, int32_t code, const char *message) {
    const bool declines = code == MOTET_E_UNHANDLED || code == MOTET_E_TYPE_MISMATCH;
    if (context != nullptr && context->run != nullptr && (context->run->is_method() || !declines)) {
        return guard_number(
            [&] { return to_number(context->run->note({static_cast<Code>(code), message ? message : ""})); });
    }
    return in_handler(context, [&] {
        context->context.fail(static_cast<Code>(code), message == nullptr ? "" : message);
        return code;
    });
}

int32_t motet_context_timer(motet_context_t *context, int64_t key, int64_t delay_ns, motet_type_t type,
                            const uint8_t *data, size_t size) {
    return start_timer(context, key, {delay_ns, 0, false}, type, data, size);
}

int32_t motet_context_timer_repeat(motet_context_t *context, int64_t key, int64_t interval_ns) {
    return in_handler(context, [&] {
        return keep(context->context, context->context.self().timers().repeat(key, interval_ns, false));
    });
}

int32_t motet_context_timer_fixed_rate(motet_context_t *context, int64_t key, int64_t interval_ns) {
    return in_handler(context, [&] {
        return keep(context->context, context->context.self().timers().repeat(key, interval_ns, true));
    });
}

int32_t motet_context_timer_cancel(motet_context_t *context, int64_t key) {
    return in_handler(context, [&] {
        context->context.self().timers().cancel(key);
        return MOTET_OK;
    });
}

int32_t motet_context_timer_active(const motet_context_t *context, int64_t key) {
    return in_handler(context, [&] { return context->context.self().timers().active(key) ? 1 : 0; });
}

int32_t motet_context_receive_timeout(motet_context_t *context, int64_t timeout_ns) {
    return in_handler(context, [&] {
        return keep(context->context, context->context.self().timers().set_receive_timeout(timeout_ns));
    });
}
