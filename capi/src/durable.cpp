#include <motet/binding/step.h>
#include <motet/durable.h>

#include "capi/src/send.h"
#include "capi/src/step.h"
#include "core/entity/step/stored_message.h"

using motet::Code;
using motet::Status;
using motet::durable::DurableActor;
using motet::durable::StepRef;
using namespace motet::capi;

static_assert(MOTET_STEP_CURRENT == motet::durable::kCurrentStep);

void motet::capi::drop_for_reply(const std::optional<StepRef> &step, int32_t code) noexcept {
    if (step) {
        step->drop(std::string("its reply cannot be sent: ") + code_text(static_cast<Code>(code)));
    }
}

int64_t motet_step_number(const motet_ref_t *actor) {
    return guard_or(int64_t{0}, [&] { return to_durable(actor) ? to_durable(actor)->open_step().last_step() : 0; });
}

motet_type_t motet_step_state_type(const motet_ref_t *actor, int64_t step) {
    return guard_number([&]() -> motet_type_t {
        const std::optional<StepRef> own = to_step(actor, step);
        if (!own) {
            return to_number(not_durable(actor).code());
        }
        const auto state = own->state();
        if (!state.ok() || !state.value()) {
            return to_number(state.status().code());
        }
        const auto type = motet::TypeTable::of_process().intern(state.value()->type);
        return type.ok() ? type.value() : to_number(own->reject_state(type.status().message()).code());
    });
}

motet_error_t *motet_step_state(const motet_ref_t *actor, int64_t step, motet_bytes_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    motet_error_t *error = in_step(actor, step, out == nullptr ? "out" : nullptr, [&](const StepRef &own) -> Status {
        auto state = own.state();
        if (state.ok() && state.value()) {
            *out = new motet_bytes{state.value()->data};
        }
        return std::move(state.status());
    });
    return error != nullptr || *out != nullptr ? error : make_error(Code::NOT_FOUND, "the actor has no state");
}

int32_t motet_step_must_load(const motet_ref_t *actor, int64_t step) {
    return guard_or(int32_t{1}, [&]() -> int32_t {
        const std::optional<StepRef> own = to_step(actor, step);
        return own && own->must_load();
    });
}

int32_t motet_step_must_save(const motet_ref_t *actor, int64_t step) {
    return guard_or(int32_t{1}, [&]() -> int32_t {
        const std::optional<StepRef> own = to_step(actor, step);
        return own && own->must_save();
    });
}

motet_error_t *motet_step_reject_state(const motet_ref_t *actor, int64_t step, const char *reason) {
    return in_step(actor, step, reason == nullptr ? "reason" : nullptr,
                   [&](const StepRef &own) { return own.reject_state(reason); });
}

motet_error_t *motet_step_save(const motet_ref_t *actor, int64_t step, motet_type_t type, const uint8_t *data,
                               size_t size) {
    return in_step(actor, step, missing_data(data, size),
                   [&](const StepRef &own) { return own.save(type, to_bytes(data, size)); });
}

motet_error_t *motet_step_delete_state(const motet_ref_t *actor, int64_t step) {
    return in_step(actor, step, nullptr, [](const StepRef &own) { return own.save(std::nullopt, {}); });
}

motet_error_t *motet_step_post(const motet_ref_t *actor, int64_t step, const motet_ref_t *target, motet_type_t type,
                               const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return in_step(actor, step, target == nullptr ? "target" : missing_data(data, size), [&](const StepRef &own) {
        return is_trace(trace, trace_size)
                   ? own.post(*to_ref(target), type, to_bytes(data, size), to_trace(trace, trace_size))
                   : bad_trace(trace_size);
    });
}

motet_error_t *motet_step_post_call(const motet_ref_t *actor, int64_t step, const motet_ref_t *target,
                                    motet_type_t type, const uint8_t *data, size_t size, motet_type_t done_type,
                                    const uint8_t *done, size_t done_size, motet_type_t failed_type,
                                    const uint8_t *failed, size_t failed_size, const uint8_t *trace,
                                    size_t trace_size) {
    const char *missing = target == nullptr                   ? "target"
                          : missing_data(done, done_size)     ? "done"
                          : missing_data(failed, failed_size) ? "failed"
                                                              : missing_data(data, size);
    return in_step(actor, step, missing, [&](const StepRef &own) {
        const StepRef::Callbacks callbacks{{done_type, to_bytes(done, done_size)},
                                           {failed_type, to_bytes(failed, failed_size)}};
        return is_trace(trace, trace_size)
                   ? own.post(*to_ref(target), type, to_bytes(data, size), to_trace(trace, trace_size), callbacks)
                   : bad_trace(trace_size);
    });
}

motet_error_t *motet_step_remind(const motet_ref_t *actor, int64_t step, const char *name, const char *schedule,
                                 motet_type_t type, const uint8_t *data, size_t size) {
    const char *missing = name == nullptr ? "name" : schedule == nullptr ? "schedule" : missing_data(data, size);
    return in_step(actor, step, missing,
                   [&](const StepRef &own) { return own.remind(name, schedule, type, to_bytes(data, size)); });
}

motet_error_t *motet_step_cancel_reminder(const motet_ref_t *actor, int64_t step, const char *name) {
    return in_step(actor, step, name == nullptr ? "name" : nullptr,
                   [&](const StepRef &own) { return own.cancel_reminder(name); });
}

int64_t motet_step_now(const motet_ref_t *actor, int64_t step) {
    return guard_number([&]() -> int64_t {
        if (actor == nullptr) {
            return MOTET_E_INVALID;
        }
        const std::optional<StepRef> own = to_step(actor, step);
        return (own ? own->now() : motet::durable::wall_time(to_ref(actor)->system())) * motet::kMillisecond;
    });
}

const char *motet_step_message_id(const motet_ref_t *actor, int64_t step) {
    return guard_or("", [&] {
        const std::optional<StepRef> own = to_step(actor, step);
        return own ? own->message_id() : "";
    });
}

int32_t motet_step_attempt(const motet_ref_t *actor, int64_t step) {
    return guard_or(0, [&] {
        const std::optional<StepRef> own = to_step(actor, step);
        return own ? own->attempt() : 0;
    });
}

void motet_step_abort(const motet_ref_t *actor, int64_t step, const char *reason) { drop_step(actor, step, reason); }

int32_t motet_step_tell(const motet_ref_t *actor, int64_t step, const motet_ref_t *target, const motet_ref_t *sender,
                        motet_type_t type, const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return send_checked(target, type, data, size, trace, trace_size, [&](motet::Bytes payload, const auto &context) {
        const std::optional<StepRef> own = to_step(actor, step);
        return own ? own->tell(*to_ref(target), motet::Envelope::make(type, payload, to_ref(sender), context))
                   : not_durable(actor).code();
    });
}

int32_t motet_step_reply(const motet_ref_t *actor, int64_t step, const motet_ref_t *asker, motet_type_t type,
                         const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return guard_number([&]() -> int32_t {
        const std::optional<StepRef> own = to_step(actor, step);
        const int32_t code =
            send_checked(actor, type, data, size, trace, trace_size, [&](motet::Bytes payload, const auto &context) {
                return own ? own->reply(to_ref(asker), type, payload, context) : Code::INVALID_STATE;
            });
        if (code != MOTET_OK) {
            drop_for_reply(own, code);
        }
        return code;
    });
}

motet_error_t *motet_step_publish(const motet_ref_t *actor, int64_t step, motet_system_t *system, motet_type_t type,
                                  const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return guard([&]() -> Status {
        const std::optional<StepRef> own = to_step(actor, step);
        if (!own) {
            return not_durable(actor);
        }
        return std::move(publish_event(system, own, actor, type, data, size, trace, trace_size).status());
    });
}

motet_error_t *motet_step_ask_target(const motet_ref_t *actor, const motet_ref_t *target, motet_ref_t **out) {
    return guard({{"target", target}, cleared(out)}, [&]() -> Status {
        DurableActor *durable = to_durable(actor);
        if (!durable) {
            return not_durable(actor);
        }
        *out = to_handle(durable->ask_target(*to_ref(target)));
        return {};
    });
}
