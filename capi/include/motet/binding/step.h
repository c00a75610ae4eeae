/* Steps: what a binding needs to run the methods of a durable class. docs/internals/method.md describes its duties.
 *
 * An actor with the properties "class" and "durable" runs each handler as a step. The step is stored as a whole after
 * the handler has succeeded, and only then do its reply and other messages leave. Before the spawn, the binding must
 * declare the schema of the state, which has the name of the class, and CLASS.COLLECTION.row for each collection.
 *
 * The creation of an instance is one step with its PreStart or PostRestart. PostStop is the last step, unless it
 * follows a failure or an interrupted handler. Then it can only read, as PreRestart does.
 * A step includes its continuations (motet_context_then()), and the actor handles nothing else meanwhile.
 *
 * The handler of a stream can only read, because its items leave at once. Each change fails with INVALID_STATE.
 *
 * Each function takes the actor and the number of a step. Errors of all that use the store:
 * INVALID, NO_MEMORY, and INVALID_STATE if the actor is not durable or the step has ended. Errors of all that store a
 * payload: INVALID if it has an actor reference or a type of the engine, and TOO_LARGE if the step would store more
 * than 16 MiB. Each of these errors drops the step as motet_step_abort() does, and so does a reply that fails. After
 * TYPE_MISMATCH, the ask of the step fails with that code too.
 *
 * A class that is not durable has no steps. It uses four of these functions to pass its fields on to its next instance,
 * after a restart or a move, and may call them only in its hooks. In PreRestart and PostStop, motet_step_save() leaves
 * the fields of the last method that has succeeded, whatever its type argument is. In PreStart and PostRestart,
 * motet_step_state_type() tells whether there are any, and motet_step_state() returns them, only once. If the instance
 * cannot decode them, motet_step_reject_state() logs that and returns NULL, and it begins with its initial fields.
 *
 * Threads: in a durable class, every function may be called from any thread.
 */
#ifndef MOTET_BINDING_STEP_H
#define MOTET_BINDING_STEP_H

#include <motet/actor.h>
#include <motet/codec.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The messages of callers, whose fields are in core/durable/messages.def. A Post is a call that is stored, with
 * or without an idempotency key. Its reply is a Posted, or the result if it wants that. A Follow opens a stream. */
#define MOTET_TYPE_POST 70
#define MOTET_TYPE_POSTED 71
#define MOTET_TYPE_FOLLOW 87

/* Stands for the step that is open at the time of a call. That suffices inside a handler. */
#define MOTET_STEP_CURRENT 0

/* Returns the number of the step whose handler runs, or has run last; 0 if the actor is not durable. Call it in the
 * handler, and give the number to each thread or task that can outlive it, so that none acts in a later step. Since
 * 0.1. */
MOTET_API int64_t motet_step_number(const motet_ref_t *actor);

/* Returns the type of the state of an actor; 0 if it has none. It is negative if motet_step_state() would fail. Since
 * 0.1. */
MOTET_API motet_type_t motet_step_state_type(const motet_ref_t *actor, int64_t step);

/* Returns the payload of the last save, also of one in this step. Free it with motet_bytes_free().
 *
 * Errors: NOT_FOUND (it has no state, which does not drop the step), TYPE_MISMATCH (the state has a higher
 * durable.version, seems to have a renamed field, or was rejected). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_state(const motet_ref_t *actor, int64_t step,
                                                                     MOTET_GIVES motet_bytes_t **out);

/* Call it once before each method or hook. It
 * returns 1 if the fields must be read from the state: at first, after a deletion, and after a step that has
 * saved them was dropped, which can happen when its handler has long returned. It expects that read to follow, so the
 * object must remember a read that has failed. Since 0.1. */
MOTET_API int32_t motet_step_must_load(const motet_ref_t *actor, int64_t step);

/* Returns 1 if the object must save its fields although they have not changed. That is so if the step has the first
 * rows of an actor without a state, because only a key with a state is listed. Since 0.1. */
MOTET_API int32_t motet_step_must_save(const motet_ref_t *actor, int64_t step);

/* Notes that the program cannot decode the state. The actor then cannot overwrite or delete it, until it has restarted.
 * Returns TYPE_MISMATCH with the actor, the type and the reason, for the failure of the handler. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_reject_state(const motet_ref_t *actor, int64_t step,
                                                                            const char *reason);

/* Replaces the state. type: the name of the class. It copies the payload, and returns at once. Fields at the top of the
 * stored state that the declared schema lacks are kept, unless they are in the property durable.retired.
 *
 * Errors: TYPE_MISMATCH if the stored state cannot be read, is of another class, or has a nested field that the schema
 * lacks and that is not retired. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_save(const motet_ref_t *actor, int64_t step,
                                                                    motet_type_t type,
                                                                    MOTET_NULLABLE const uint8_t *data, size_t size);

/* Deletes the state, the rows, and the reminders and tasks from before. Posts stay. Errors: TYPE_MISMATCH if the stored
 * state cannot be read. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_delete_state(const motet_ref_t *actor, int64_t step);

/* Stores a call for a durable class, where it counts once, in the order of this sender. The actor then gets one of two
 * calls of its own methods as a post: done after a success, and failed if the call was refused, parked or discarded.
 * After failed, the call can never run. The type 0 stands for none; a failure is then logged.
 *
 * target: the actor itself, a durable entity, or a durable class that this node has spawned, also as a singleton.
 * trace: MOTET_TRACE_SIZE bytes, or size 0 for the trace of the handler.
 *
 * The engine adds the entry "outcome" to the map of that call, unless its schema has no such parameter. For done, it is
 * the result. For failed, it is a map with "code" and "error", as in a motet.Failure.
 *
 * Errors: NOT_FOUND (the target is none of these), UNTRUSTED (it is a class of tasks), INCOMPATIBLE (the members that
 * run the target have another store, or none), TOO_LARGE if done or failed has more than 16 KiB, and TYPE_MISMATCH if
 * its outcome is declared with another type. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_step_post_call(const motet_ref_t *actor, int64_t step, const motet_ref_t *target, motet_type_t type,
                     MOTET_NULLABLE const uint8_t *data, size_t size, motet_type_t done_type,
                     MOTET_NULLABLE const uint8_t *done, size_t done_size, motet_type_t failed_type,
                     MOTET_NULLABLE const uint8_t *failed, size_t failed_size, MOTET_NULLABLE const uint8_t *trace,
                     size_t trace_size);

/* Does the same as motet_context_remind(). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_remind(const motet_ref_t *actor, int64_t step,
                                                                      const char *name, const char *schedule,
                                                                      motet_type_t type,
                                                                      MOTET_NULLABLE const uint8_t *data, size_t size);

/* Cancels a reminder, if there is one. The actor does not get it after this step, even if it is due. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_cancel_reminder(const motet_ref_t *actor, int64_t step,
                                                                               const char *name);

/* Returns the time of the step, in nanoseconds since 1970 UTC, rounded down to milliseconds. Its first use reads
 * motet_system_now(), and it then stays the same until the handler ends. Reminders and tasks count their delays from
 * it. In a reminder, it is never before the time that was asked for. Outside a step, as in an actor that is not
 * durable, it keeps moving. Returns INVALID for NULL. Since 0.1. */
MOTET_API int64_t motet_step_now(const motet_ref_t *actor, int64_t step);

/* Returns the id of the post or reminder that the step handles; an empty text for any other message. The id has at most
 * 36 digits, letters and hyphens, and is the same in each attempt. No other message ever has it, not even after a
 * failover or restore, or in another store. So it serves as the idempotency key of a call to another service. Valid
 * until the handler ends. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_step_message_id(const motet_ref_t *actor, int64_t step);

/* Returns 1 plus the number of failures of the post or reminder that the step handles; 0 for any other message. Since
 * 0.1. */
MOTET_API int32_t motet_step_attempt(const motet_ref_t *actor, int64_t step);

/* Drops the step as if its handler had failed, but without a failure of the actor. Its ask fails with FAILED and the
 * reason, and a stored message is repeated. For any other message, the log gets the reason. It has no effect after the
 * end of the step. Since 0.1. */
MOTET_API void motet_step_abort(const motet_ref_t *actor, int64_t step, const char *reason);

/* ---- Rows
 *
 * The properties durable.row-lists and durable.row-maps name the collections. The rows of a list get the numbers 1, 2,
 * 3 and so on, and no number is used twice. Those of a map have an id of 1 to 512 bytes of UTF-8. In these functions an
 * id is always a text, which for a list has the digits of a number.
 *
 * The payload of a row is the MessagePack map {"value": X}. Its table shows X as JSON, with the names of the schema
 * that is declared for its type. A read returns the page {"value": [{"id": ID, "value": X}, ...]}, in the order of the
 * ids. There the id of a list is an integer.
 *
 * These functions also fail with INVALID if the actor has no such collection, or if an id does not fit it.
 */

/* The most rows that one read returns. */
#define MOTET_ROWS_MAX_READ 10000

/* The limit of a read that returns all its rows, or fails with TOO_LARGE if they are more than that. */
#define MOTET_ROWS_ALL 2147483647

/* Appends a row to a list. motet_step_last_row() then returns its number. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_append_row(const motet_ref_t *actor, int64_t step,
                                                                          const char *collection, motet_type_t type,
                                                                          const uint8_t *data, size_t size);

/* Returns the number of the row that was appended last, even if that was deleted; 0 if there was none. It is negative
 * after an error. Since 0.1. */
MOTET_API int64_t motet_step_last_row(const motet_ref_t *actor, int64_t step, const char *collection);

/* Adds or replaces a row. In a list, its number must have been appended, and not been cleared.
 *
 * It fails with TYPE_MISMATCH if this step has read the row, and would now erase a field that the schema of its type
 * lacks. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_put_row(const motet_ref_t *actor, int64_t step,
                                                                       const char *collection, const char *id,
                                                                       motet_type_t type, const uint8_t *data,
                                                                       size_t size);

/* Deletes a row, if there is one. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_delete_row(const motet_ref_t *actor, int64_t step,
                                                                          const char *collection, const char *id);

/* Deletes the rows of a list up to a number, which is included. With INT64_MAX it deletes all rows, also of a map.
 * motet_step_delete_state() does that for each collection. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_clear_rows(const motet_ref_t *actor, int64_t step,
                                                                          const char *collection, int64_t through);

/* Returns a reader for the row with an id. To read, ask the reader once with an empty CLASS.COLLECTION.page. The reply
 * has the type of that message, and is a page with the row, or an empty one. So a read is awaited as any other ask is.
 *
 * A read sees all earlier steps, and the changes that this step had made at this call. Its ask fails with NOT_STORED
 * if the step is lost. Free the reader with motet_ref_free() when the ask is sent. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_get_row(const motet_ref_t *actor, int64_t step,
                                                                       const char *collection, const char *id,
                                                                       MOTET_GIVES motet_ref_t **out);

/* Does the same for the rows between two ids, which are not included. An empty id stands for no bound. It returns the
 * first `limit` rows, or the last ones if the limit is negative. The limit can also be MOTET_ROWS_ALL.
 *
 * The ask also fails with TOO_LARGE if these rows have more than 16 MiB. Free the reader with motet_ref_free(). Since
 * 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_read_rows(const motet_ref_t *actor, int64_t step,
                                                                         const char *collection, const char *after,
                                                                         const char *before, int32_t limit,
                                                                         MOTET_GIVES motet_ref_t **out);

/* ---- Tasks
 *
 * A class with the property "tasks" gets each attempt as an ask, or as a stream whose items are the progress. The
 * engine puts two entries before the arguments: "$task" with the id of the task, and "$attempt" with a number from 1.
 */

/* Starts a task when this step is committed. The task runs at least once. Then the actor gets exactly one of the calls
 * done and failed, as after motet_step_post_call(). The outcome of a stream is the list of its items.
 *
 * If an earlier task has this name and has not ended, the commit refuses the step with a ConstraintViolation. If that
 * task is of the same step, this call fails with INVALID. To replace a task, cancel it first.
 *
 *   name       1 to 256 bytes
 *   kind       the name of its class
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
motet_step_task_progress(const motet_ref_t *actor, int64_t step, const char *name, MOTET_GIVES motet_ref_t **out);

/* ---- For polled dispatchers, and for threads that a handler starts
 *
 * The engine knows the step of a handler in C, and holds back what its thread sends. A delivery with
 * MOTET_DELIVERY_IS_DURABLE is the only one of its turn. Its handler must send with the following functions, and never
 * send direct messages. motet_dispatcher_complete() ends the step.
 */

/* Does the same as motet_ref_tell(), after this step and all earlier ones are stored. If the step has ended, the
 * message waits for all steps that have ended, and joins no later one. If its target refuses it after the wait, it
 * becomes a dead letter.
 *
 * Returns MOTET_OK, INVALID, INVALID_STATE (the actor is not durable), TOO_LARGE, NO_MEMORY, QUEUE_FULL if the actor
 * holds back 64 MiB, or NOT_STORED if the step has ended and was dropped or lost. A message that need not wait has the
 * results of motet_ref_tell(). Since 0.1.
 */
MOTET_API int32_t motet_step_tell(const motet_ref_t *actor, int64_t step, const motet_ref_t *target,
                                  MOTET_NULLABLE const motet_ref_t *sender, motet_type_t type,
                                  MOTET_NULLABLE const uint8_t *data, size_t size, MOTET_NULLABLE const uint8_t *trace,
                                  size_t trace_size);

/* Does the same for a reply to the sender of a message, which is NULL if it had none. Any result but MOTET_OK drops the
 * step. Since 0.1. */
MOTET_API int32_t motet_step_reply(const motet_ref_t *actor, int64_t step, MOTET_NULLABLE const motet_ref_t *asker,
                                   motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size,
                                   MOTET_NULLABLE const uint8_t *trace, size_t trace_size);

/* Does the same for motet_system_publish(), with the actor as the sender. Errors: those of motet_step_tell(), CLOSED,
 * and INVALID_STATE if the actor belongs to another system. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_publish(const motet_ref_t *actor, int64_t step,
                                                                       motet_system_t *system, motet_type_t type,
                                                                       MOTET_NULLABLE const uint8_t *data, size_t size,
                                                                       MOTET_NULLABLE const uint8_t *trace,
                                                                       size_t trace_size);

/* Returns the reference to use in place of target for one ask or stream. Its message waits for the earlier steps of the
 * actor, but not for this one. Free it with motet_ref_free() when the ask is sent. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_step_ask_target(const motet_ref_t *actor, const motet_ref_t *target, MOTET_GIVES motet_ref_t **out);

#ifdef __cplusplus
}
#endif

#endif
