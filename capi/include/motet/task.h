/* Tasks: slow work that a durable actor starts, and that runs outside of its steps. docs/tasks.md describes them.
 *
 * motet_context_start() starts one (motet/method.h).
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
