/* Posts and tasks with their callbacks, for a binding. These do the same as motet_context_post() and
 * motet_context_start(), but in one call, because each crossing from another language into C takes time. They have the
 * errors of motet/durable.h.
 *
 * Threads: every function may be called from any thread.
 */
#ifndef MOTET_BINDING_STEP_H
#define MOTET_BINDING_STEP_H

#include <motet/durable.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Posts a call of a method (docs/methods.md), as motet_step_post() does. Instead of the reply, the actor gets one of
 * two calls of its own methods as a post: done after a success, and failed if the call was refused, parked or
 * discarded. After failed, the call can never run. The type 0 stands for none; a failure is then logged.
 *
 * The engine adds the entry "outcome" to the map of that call, unless its schema has no such parameter. For done, it is
 * the result. For failed, it is a map with "code" and "error", as in a motet.Failure.
 *
 * Errors: those of motet_step_post(), TOO_LARGE if done or failed has more than 16 KiB, and TYPE_MISMATCH if its
 * outcome is declared with another type. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_step_post_call(const motet_ref_t *actor, int64_t step, const motet_ref_t *target, motet_type_t type,
                     MOTET_NULLABLE const uint8_t *data, size_t size, motet_type_t done_type,
                     MOTET_NULLABLE const uint8_t *done, size_t done_size, motet_type_t failed_type,
                     MOTET_NULLABLE const uint8_t *failed, size_t failed_size, MOTET_NULLABLE const uint8_t *trace,
                     size_t trace_size);

/* Starts a task when this step is committed, and cancels an earlier one with its name. The task runs at least once.
 * Then the actor gets exactly one of the calls done and failed, as after motet_step_post_call(). The outcome of a
 * stream is the list of its items.
 *
 *   name       1 to 256 bytes
 *   kind       the name of the actors that serve it
 *   is_stream  1 if its handler replies with a stream, and otherwise 0
 *   options    those of motet_request_set() for a task, each on a line of the form OPTION=VALUE; group comes last
 *
 * Further error: BAD_VALUE (an option). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_step_start_task(const motet_ref_t *actor, int64_t step, const char *name, const char *kind, int32_t is_stream,
                      const char *options, motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size,
                      motet_type_t done_type, MOTET_NULLABLE const uint8_t *done, size_t done_size,
                      motet_type_t failed_type, MOTET_NULLABLE const uint8_t *failed, size_t failed_size,
                      MOTET_NULLABLE const uint8_t *trace, size_t trace_size);

#ifdef __cplusplus
}
#endif

#endif
