#include <motet/durable.h>

#include "capi/src/guard.h"
#include "capi/src/objects.h"
#include "core/features/durable/durable_actor.h"

using motet::Code;
using motet::Status;
using motet::durable::DurableActor;
using namespace motet::capi;

namespace {

DurableActor *to_durable(const motet_ref_t *actor) { return DurableActor::of(to_cell(actor)); }

// missing: the name of an argument that must not be NULL, but is; otherwise nullptr.
template <typename Body> motet_error_t *in_step(const motet_ref_t *actor, const char *missing, const Body &body) {
    return guard([&]() -> Status {
        if (actor == nullptr || missing != nullptr) {
            return null_argument(actor == nullptr ? "actor" : missing);
        }
        DurableActor *durable = to_durable(actor);
        return durable ? body(*durable)
                       : Status(Code::INVALID_STATE, to_ref(actor)->path() + " is not durable; spawn it with durable");
    });
}

const char *missing_data(const uint8_t *data, size_t size) { return data == nullptr && size > 0 ? "data" : nullptr; }

}  // namespace

motet_type_t motet_step_state_type(const motet_ref_t *actor) {
    return guard_number([&]() -> motet_type_t {
        DurableActor *durable = to_durable(actor);
        if (!durable) {
            return actor == nullptr ? MOTET_E_INVALID : MOTET_E_INVALID_STATE;
        }
        const auto state = durable->state();
        if (!state.ok() || !state.value()) {
            return to_number(state.status().code());
        }
        const auto type = motet::TypeTable::of_process().intern(state.value()->type);
        return type.ok() ? type.value() : to_number(durable->reject_state(type.status().message()).code());
    });
}

motet_error_t *motet_step_state(const motet_ref_t *actor, motet_bytes_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    return in_step(actor, out == nullptr ? "out" : nullptr, [&](DurableActor &durable) -> Status {
        auto state = durable.state();
        if (!state.ok() || !state.value()) {
            return state.ok() ? Status(Code::NOT_FOUND, "the actor has no state") : std::move(state.status());
        }
        *out = new motet_bytes{state.value()->data};
        return {};
    });
}

motet_error_t *motet_step_reject_state(const motet_ref_t *actor, const char *reason) {
    return in_step(actor, reason == nullptr ? "reason" : nullptr,
                   [&](DurableActor &durable) { return durable.reject_state(reason); });
}

motet_error_t *motet_step_save(const motet_ref_t *actor, motet_type_t type, const uint8_t *data, size_t size) {
    return in_step(actor, missing_data(data, size),
                   [&](DurableActor &durable) { return durable.save(type, to_bytes(data, size)); });
}

motet_error_t *motet_step_delete_state(const motet_ref_t *actor) {
    return in_step(actor, nullptr, [](DurableActor &durable) { return durable.save(std::nullopt, {}); });
}

motet_error_t *motet_step_post(const motet_ref_t *actor, const motet_ref_t *target, motet_type_t type,
                               const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return in_step(actor, target == nullptr ? "target" : missing_data(data, size), [&](DurableActor &durable) {
        return is_trace(trace, trace_size)
                   ? durable.post(*to_ref(target), type, to_bytes(data, size), to_trace(trace, trace_size))
                   : bad_trace(trace_size);
    });
}

motet_error_t *motet_step_remind(const motet_ref_t *actor, const char *name, const char *schedule, motet_type_t type,
                                 const uint8_t *data, size_t size) {
    const char *missing = name == nullptr ? "name" : schedule == nullptr ? "schedule" : missing_data(data, size);
    return in_step(actor, missing,
                   [&](DurableActor &durable) { return durable.remind(name, schedule, type, to_bytes(data, size)); });
}

motet_error_t *motet_step_cancel_reminder(const motet_ref_t *actor, const char *name) {
    return in_step(actor, name == nullptr ? "name" : nullptr,
                   [&](DurableActor &durable) { return durable.cancel_reminder(name); });
}

int64_t motet_step_message_id(const motet_ref_t *actor) {
    return guard_or(int64_t{0}, [&] { return to_durable(actor) ? to_durable(actor)->stored_message().id : 0; });
}

int32_t motet_step_attempt(const motet_ref_t *actor) {
    return guard_or(0, [&] { return to_durable(actor) ? to_durable(actor)->stored_message().attempt : 0; });
}

void motet_step_abort(const motet_ref_t *actor, const char *reason) {
    motet_error_free(in_step(actor, nullptr, [&](DurableActor &durable) {
        durable.abort(Code::FAILED, reason == nullptr ? "" : reason);
        return Status();
    }));
}

// Calls a function of this interface as if a handler of the actor in C did.
template <typename Send> static int32_t send_in_step(const motet_ref_t *actor, const Send &send) {
    return guard_number([&]() -> int32_t {
        const motet::CurrentGate current(to_durable(actor));
        return motet::CurrentGate::get() ? send() : actor == nullptr ? MOTET_E_INVALID : MOTET_E_INVALID_STATE;
    });
}

int32_t motet_step_tell(const motet_ref_t *actor, const motet_ref_t *target, const motet_ref_t *sender,
                        motet_type_t type, const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return send_in_step(actor, [&] {
        return target == nullptr ? motet_ref_reply(actor, nullptr, type, data, size, trace, trace_size)
                                 : motet_ref_tell(target, sender, type, data, size, trace, trace_size);
    });
}

int32_t motet_step_publish(const motet_ref_t *actor, const motet_ref_t *sender, motet_type_t type, const uint8_t *data,
                           size_t size, const uint8_t *trace, size_t trace_size) {
    return send_in_step(actor, [&] {
        auto *system = static_cast<motet_system_t *>(to_ref(actor)->system().handle());
        return static_cast<int32_t>(motet_system_publish(system, sender, type, data, size, trace, trace_size));
    });
}

motet_error_t *motet_step_ask_target(const motet_ref_t *actor, const motet_ref_t *target, motet_ref_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    const char *missing = target == nullptr ? "target" : out == nullptr ? "out" : nullptr;
    return in_step(actor, missing, [&](DurableActor &durable) {
        *out = to_handle(durable.ask_target(*to_ref(target)));
        return Status();
    });
}
