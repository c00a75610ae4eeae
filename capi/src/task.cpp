#include <motet/task.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"
motet_error_t *motet_step_start_task(const motet_ref_t *actor, int64_t step, const char *name, const char *kind,
                                     const char *retry_of, int32_t is_stream, int32_t attempts, int64_t delay_ms,
                                     int64_t timeout_ms, motet_type_t type, const uint8_t *data, size_t size,
                                     motet_type_t done_type, const uint8_t *done, size_t done_size,
                                     motet_type_t failed_type, const uint8_t *failed, size_t failed_size,
                                     const uint8_t *trace, size_t trace_size) {
    return {};
}
motet_error_t *motet_step_cancel_task(const motet_ref_t *actor, int64_t step, const char *name) { return {}; }
const char *motet_step_task_id(const motet_ref_t *actor, int64_t step, const char *name) { return {}; }
