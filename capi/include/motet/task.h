/* Tasks: slow work that a durable actor starts, and that runs outside of its steps. docs/tasks.md describes them.
 *
 * An actor with the property "tasks" serves the tasks whose kind is its name. It gets each attempt as an ask, or as a
 * stream whose items are the progress. The payload is a MessagePack map, and the engine puts two entries before those
 * of the starter: "$task" with the id of the task, and "$attempt" with a number from 1.
 *
 * These functions have the errors of motet/durable.h.
 *
 * Threads: every function may be called from any thread.
 */
#ifndef MOTET_TASK_H
#define MOTET_TASK_H

#include <motet/durable.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Starts a task when this step is committed, and cancels an earlier one with its name. The task runs at least once.
 * Then the actor gets exactly one of the calls done and failed, as after motet_step_post_call(). The outcome of a
 * stream is a page (motet/rows.h) with all its items.
 *
 *   name        1 to 256 bytes
 *   kind        the name of the actors that serve it
 *   retry_of    the id of a task that has failed, which this one keeps; empty: it gets a new id
 *   is_stream   1 if its handler replies with a stream, and otherwise 0
 *   attempts    how often its handler may fail; 0: durable.attempts. A refusal ends the task at once
 *   delay_ms    before its first attempt
 *   timeout_ms  from now until it fails with TIMEOUT, also if it has not begun; 0: no limit
 *
 * Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_start_task(
    const motet_ref_t *actor, int64_t step, const char *name, const char *kind, const char *retry_of, int32_t is_stream,
    int32_t attempts, int64_t delay_ms, int64_t timeout_ms, motet_type_t type, MOTET_NULLABLE const uint8_t *data,
    size_t size, motet_type_t done_type, MOTET_NULLABLE const uint8_t *done, size_t done_size, motet_type_t failed_type,
    MOTET_NULLABLE const uint8_t *failed, size_t failed_size, MOTET_NULLABLE const uint8_t *trace, size_t trace_size);

/* Cancels a task, if there is one. The call of its handler is canceled, and the actor gets no outcome of it after this
 * step. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_cancel_task(const motet_ref_t *actor, int64_t step,
                                                                           const char *name);

/* Returns the id of the task that this step has started with a name. With an empty name, it returns that of the task
 * whose outcome the step handles. The result is empty if there is none, and valid until the handler ends. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_step_task_id(const motet_ref_t *actor, int64_t step, const char *name);

/* Returns a reader, as motet_step_get_row() does. Its page has the progress that a task of an entity has reported so
 * far, also in the step that cancels the task or handles its outcome. Free it with motet_ref_free(). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_step_task_progress(const motet_ref_t *actor, int64_t step, const char *name, MOTET_OWNED motet_ref_t **out);

#ifdef __cplusplus
}
#endif

#endif
