#include "capi/src/step.h"

#include "capi/src/send.h"
#include "core/classes/task_options.h"
#include "core/durable/step/rows_ref.h"
#include "core/durable/step/stored_message.h"
#include "core/sharding/instance/kept_fields.h"

using motet::durable::RowsRef;
using namespace motet::capi;

static_assert(MOTET_STEP_CURRENT == motet::durable::kCurrentStep && MOTET_ROWS_MAX_READ == RowsRef::kMaxRead &&
              MOTET_ROWS_ALL == RowsRef::kAll);
static_assert(MOTET_TYPE_POST == motet::types::post && MOTET_TYPE_POSTED == motet::types::posted &&
              MOTET_TYPE_FOLLOW == motet::types::follow);

namespace {

template <typename Body>
motet_error_t *in_collection(const motet_ref_t *actor, int64_t step, const char *collection, const char *missing,
                             const Body &body) {
    return in_step(actor, step, collection == nullptr ? "collection" : missing, [&](const StepRef &own) -> Status {
        motet::Result<RowsRef> rows = RowsRef::of(own, collection);
        return rows.ok() ? body(rows.value()) : std::move(rows.status());
    });
}

// Runs a function that uses the state. In a class that is not durable, in_memory gets the actor instead.
template <typename InMemory, typename Body>
motet_error_t *with_state(const motet_ref_t *actor, int64_t step, const char *missing, const InMemory &in_memory,
                          const Body &body) {
    motet::Cell *cell = to_cell(actor);
    if (!motet::keeps_fields(cell)) {
        return in_step(actor, step, missing, body);
    }
    return guard([&]() -> Status {
        if (missing != nullptr) {
            return null_argument(missing);
        }
        in_memory(*cell);
        return {};
    });
}

// Clears the result, and returns its name if it is NULL.
const char *missing_reader(motet_ref_t **out, const char *other) {
    if (out == nullptr) {
        return "out";
    }
    *out = nullptr;
    return other;
}

Status give_reader(motet::Result<motet::Ref> reader, motet_ref_t **out) {
    if (reader.ok()) {
        *out = to_handle(std::move(reader.value()));
    }
    return std::move(reader.status());
}

}  // namespace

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
        if (const motet::Cell *cell = to_cell(actor); motet::keeps_fields(cell)) {
            return motet::has_left_fields(*cell) ? cell->props().class_type : 0;
        }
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
    const auto take = [&](motet::Cell &cell) {
        *out = motet::has_left_fields(cell) ? new motet_bytes{motet::take_left_fields(cell)} : nullptr;
    };
    motet_error_t *error =
        with_state(actor, step, out == nullptr ? "out" : nullptr, take, [&](const StepRef &own) -> Status {
            auto state = own.state();
            if (state.ok() && state.value()) {
                *out = new motet_bytes{state.value()->data};
            }
            return std::move(state.status());
        });
    return error != nullptr || *out != nullptr ? error : make_error(Code::NOT_FOUND, "the entity has no state");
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
    return with_state(
        actor, step, reason == nullptr ? "reason" : nullptr,
        [&](const motet::Cell &cell) { motet::warn_of_unreadable_fields(cell, reason); },
        [&](const StepRef &own) { return own.reject_state(reason); });
}

motet_error_t *motet_step_save(const motet_ref_t *actor, int64_t step, motet_type_t type, const uint8_t *data,
                               size_t size) {
    return with_state(
        actor, step, missing_data(data, size),
        [&](motet::Cell &cell) { motet::leave_fields(cell, {reinterpret_cast<const char *>(data), size}); },
        [&](const StepRef &own) { return own.save(type, to_bytes(data, size)); });
}

motet_error_t *motet_step_delete_state(const motet_ref_t *actor, int64_t step) {
    return in_step(actor, step, nullptr, [](const StepRef &own) { return own.save(std::nullopt, {}); });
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

// ---- Rows

motet_error_t *motet_step_append_row(const motet_ref_t *actor, int64_t step, const char *collection, motet_type_t type,
                                     const uint8_t *data, size_t size) {
    return in_collection(actor, step, collection, missing_data(data, size),
                         [&](const RowsRef &rows) { return rows.put(std::nullopt, type, to_bytes(data, size)); });
}

int64_t motet_step_last_row(const motet_ref_t *actor, int64_t step, const char *collection) {
    int64_t number = 0;
    motet_error_t *error = in_collection(actor, step, collection, nullptr, [&](const RowsRef &rows) {
        motet::Result<int64_t> last = rows.last_number();
        number = last.ok() ? last.value() : 0;
        return std::move(last.status());
    });
    number = error != nullptr ? motet_error_code(error) : number;
    motet_error_free(error);
    return number;
}

motet_error_t *motet_step_put_row(const motet_ref_t *actor, int64_t step, const char *collection, const char *id,
                                  motet_type_t type, const uint8_t *data, size_t size) {
    return in_collection(actor, step, collection, id == nullptr ? "id" : missing_data(data, size),
                         [&](const RowsRef &rows) { return rows.put(id, type, to_bytes(data, size)); });
}

motet_error_t *motet_step_delete_row(const motet_ref_t *actor, int64_t step, const char *collection, const char *id) {
    return in_collection(actor, step, collection, id == nullptr ? "id" : nullptr,
                         [&](const RowsRef &rows) { return rows.erase(id); });
}

motet_error_t *motet_step_clear_rows(const motet_ref_t *actor, int64_t step, const char *collection, int64_t through) {
    return in_collection(actor, step, collection, nullptr, [&](const RowsRef &rows) { return rows.clear(through); });
}

motet_error_t *motet_step_get_row(const motet_ref_t *actor, int64_t step, const char *collection, const char *id,
                                  motet_ref_t **out) {
    return in_collection(actor, step, collection, missing_reader(out, id == nullptr ? "id" : nullptr),
                         [&](const RowsRef &rows) { return give_reader(rows.get(id), out); });
}

motet_error_t *motet_step_read_rows(const motet_ref_t *actor, int64_t step, const char *collection, const char *after,
                                    const char *before, int32_t limit, motet_ref_t **out) {
    const char *missing = after == nullptr ? "after" : before == nullptr ? "before" : nullptr;
    return in_collection(actor, step, collection, missing_reader(out, missing),
                         [&](const RowsRef &rows) { return give_reader(rows.read(after, before, limit), out); });
}

// ---- Tasks

motet_error_t *motet_step_start_task(const motet_ref_t *actor, int64_t step, const char *name, const char *kind,
                                     int32_t is_stream, const char *options, motet_type_t type, const uint8_t *data,
                                     size_t size, motet_type_t done_type, const uint8_t *done, size_t done_size,
                                     motet_type_t failed_type, const uint8_t *failed, size_t failed_size,
                                     const uint8_t *trace, size_t trace_size) {
    const char *missing = name == nullptr                     ? "name"
                          : kind == nullptr                   ? "kind"
                          : options == nullptr                ? "options"
                          : missing_data(done, done_size)     ? "done"
                          : missing_data(failed, failed_size) ? "failed"
                                                              : missing_data(data, size);
    return in_step(actor, step, missing, [&](const StepRef &own) {
        StepRef::TaskStart start{name, kind, {}, is_stream != 0};
        if (motet::Status set = motet::classes::set_task_options(start, options); !set.ok()) {
            return set;
        }
        const StepRef::Callbacks callbacks{{done_type, to_bytes(done, done_size)},
                                           {failed_type, to_bytes(failed, failed_size)}};
        return is_trace(trace, trace_size)
                   ? own.start_task(start, type, to_bytes(data, size), callbacks, to_trace(trace, trace_size))
                   : bad_trace(trace_size);
    });
}

motet_error_t *motet_step_cancel_task(const motet_ref_t *actor, int64_t step, const char *name) {
    return in_step(actor, step, name == nullptr ? "name" : nullptr,
                   [&](const StepRef &own) { return own.cancel_task(name); });
}

const char *motet_step_task_id(const motet_ref_t *actor, int64_t step, const char *name) {
    return guard_or("", [&] {
        const std::optional<StepRef> own = to_step(actor, step);
        return own ? own->task_id(name != nullptr ? name : "") : "";  // Go passes an empty name as NULL
    });
}

motet_error_t *motet_step_task_progress(const motet_ref_t *actor, int64_t step, const char *name, motet_ref_t **out) {
    return in_step(actor, step, missing_reader(out, name == nullptr ? "name" : nullptr),
                   [&](const StepRef &own) { return give_reader(RowsRef::read_progress(own, name), out); });
}
