#include <motet/binding/step.h>
#include <motet/task.h>

#include "capi/src/send.h"
#include "capi/src/step.h"
#include "core/classes/task_options.h"

using namespace motet::capi;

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
