/* Ask: sends a message and returns a future of the reply.
 *
 *     motet_future_t *future = NULL;
 *     motet_error_t *error = motet_ref_ask(target, type, data, size, 30 * MOTET_SECOND, &future);
 *     if (error == NULL) {
 *         error = motet_future_wait(future);
 *     }
 *     if (error == NULL) {
 *         const motet_message_t *reply = motet_future_reply(future); // valid until the future is freed
 *     }
 *     motet_future_free(future);
 *     motet_error_free(error);
 *
 * There are several ways to use a future:
 *
 *   motet_future_poll()                           checks whether it is complete
 *   motet_future_wait(), motet_future_wait_for()  wait for it
 *   motet_future_then()                           calls a function on the thread that receives the reply
 *   motet_future_pipe()                           sends the result to an actor
 *   motet_context_await(), motet_context_then()   continue the current handler of an actor with a function
 *
 * The last four take the future and free it.
 *
 * In a handler, do not wait on the dispatcher "default": the reply may need the same thread. The functions that wait
 * return INVALID_STATE there. Use motet_context_await(), or motet_future_pipe() to the actor itself. On other
 * dispatchers, such as "blocking" and "pinned", handlers can wait.
 *
 * Threads: every function that takes no context may be called from any thread. Only one thread may free a future or
 * pass it to a function that takes it. A thread that waits for the reply of another node receives the messages of all
 * nodes meanwhile, in place of the engine's thread, and so does one that polls for a binding. It may then call the
 * motet_reply_fn of other futures. So do not wait while you hold a lock that such a function needs.
 */
#ifndef MOTET_ASK_H
#define MOTET_ASK_H

#include <motet/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_future motet_future_t;

/* Receives the result of a future. Called once, on any thread that works for the engine, so it must not block.
 *
 *   code     MOTET_OK, or why there is no reply
 *   message  describes the failure; NULL for MOTET_OK
 *   reply    valid during the call; NULL unless code is MOTET_OK, and for the end of a stream or of a wait
 */
typedef void (*motet_reply_fn)(int32_t code, MOTET_NULLABLE const char *message,
                               MOTET_NULLABLE const motet_message_t *reply, void *argument);

/* Receives the result of a future as part of a handler of an actor. code, message and reply are as for motet_reply_fn.
 * Called at most once, and never at the same time as another function of the actor. It returns a code as the handler of
 * an actor does. */
typedef int32_t (*motet_continue_fn)(motet_context_t *context, int32_t code, MOTET_NULLABLE const char *message,
                                     MOTET_NULLABLE const motet_message_t *reply, void *state);

/* Sends a message and returns a future of the reply. The sender of the message is a temporary reference. The first
 * message to it completes the future.
 *
 * timeout_ns: above 0. The other languages use 30 s by default, which outlasts a join and the takeover after a crash.
 * Free the future with motet_future_free(). The future fails
 *
 *   with TIMEOUT       if there is no reply in this time. The message names the target and the type. A later reply is a
 *                      dead letter
 *   with another code  if the reply is a MOTET_TYPE_FAILURE. It has the code and the message of that reply
 *   with the cause     if the message becomes a dead letter, on any node
 *
 * In a handler, it inherits the deadline and the cancellation of the ask that is handled: see motet_call_enter().
 * The message belongs to the trace of this thread: see motet_trace_enter().
 *
 * Errors of the call: INVALID, CLOSED, and those of motet_ref_tell(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_ref_ask(const motet_ref_t *target, motet_type_t type,
                                                                  MOTET_NULLABLE const uint8_t *data, size_t size,
                                                                  int64_t timeout_ns, MOTET_GIVES motet_future_t **out);

/* Stops an actor on any node, and returns a future that completes when the actor has stopped.
 *
 * type, data, size: a message that makes the actor stop. MOTET_TYPE_POISON_PILL stops every actor after the messages
 * that it already has. You can also use a message of your own whose handler stops the actor. The message has no sender.
 *
 * timeout_ns: above 0. The reply of the future is a MOTET_TYPE_STOPPED. If the actor does not exist, the future
 * completes at once, and nothing is sent. If the actor has not stopped in time, the future fails with TIMEOUT. The
 * actor may still stop later.
 *
 * Errors: INVALID (also for a path that can match several actors), CLOSED, and those of motet_ref_tell(). Free the
 * future with motet_future_free(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_ref_graceful_stop(const motet_ref_t *target, motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size,
                        int64_t timeout_ns, MOTET_GIVES motet_future_t **out);

/* Returns a future that completes, without a reply, when the target can accept this message. It does not send it. Use
 * it after motet_ref_tell() has returned MAILBOX_FULL or QUEUE_FULL. A handler can wait for it as for an ask.
 *
 * timeout_ns: above 0. The future fails with the errors of motet_ref_wait_writable().
 *
 * Errors: INVALID, CLOSED. Free the future with motet_future_free(). Since 0.2.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_ref_writable(const motet_ref_t *target, motet_type_t type,
                                                                       MOTET_NULLABLE const uint8_t *data, size_t size,
                                                                       int64_t timeout_ns,
                                                                       MOTET_GIVES motet_future_t **out);

/* Returns 1 if a future is complete, 0 if it is not, or INVALID. Does not block. If it is complete, *code becomes
 * MOTET_OK or the code of the failure; code may be NULL. Since 0.1. */
MOTET_API int32_t motet_future_poll(const motet_future_t *future, MOTET_NULLABLE int32_t *code);

/* Waits until a future is complete, at most until the timeout of the ask. After NULL, motet_future_reply() returns the
 * reply. Errors: TIMEOUT, CLOSED, INVALID_STATE (a handler on the dispatcher "default" must not wait), or the failure
 * in the reply. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_future_wait(motet_future_t *future);

/* Does the same, but waits at most timeout_ns (0: does not wait). TIMEOUT can also mean that the future is
 * not complete yet: motet_future_poll() then returns 0, and you can wait again. Other errors: those of
 * motet_future_wait(), and INVALID for a negative time. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_future_wait_for(motet_future_t *future, int64_t timeout_ns);

/* Returns the reply; NULL if there is none, or none yet. Valid until the future is freed. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_message_t *motet_future_reply(const motet_future_t *future);

/* Calls a function when the future is complete; immediately if it is complete already. Takes the future, and frees it
 * afterwards. Since 0.1. */
MOTET_API void motet_future_then(MOTET_TAKES motet_future_t *future, motet_reply_fn reply,
                                 MOTET_NULLABLE void *argument);

/* Sends the result to an actor when the future is complete: the reply itself, or a MOTET_TYPE_FAILURE with the code and
 * the message. sender: the sender of that message; NULL: the actor that replied, or none for a failure. Takes the
 * future, even if the call fails. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_future_pipe(MOTET_TAKES motet_future_t *future, const motet_ref_t *target,
                                    MOTET_NULLABLE const motet_ref_t *sender);

/* Continues the current handler with a function when the future is complete. Meanwhile the actor handles other
 * messages.
 *
 *     static int32_t on_price(motet_context_t *context, int32_t code, const char *error, const motet_message_t *reply,
 *                             void *state) {
 *         if (code != MOTET_OK) {
 *             return motet_context_fail(context, code, error);
 *         }
 *         return motet_context_reply(context, motet_message_type(reply), motet_message_data(reply),
 *                                    motet_message_size(reply)); // replies to the message that began the ask
 *     }
 *
 * In the function, the current message is the one that was handled when motet_context_then() was called. This applies
 * to motet_context_message(), _reply(), _forward(), _stash() and _trace(). A failure of the function counts as a
 * failure to handle that message. The function is never called before motet_context_then() returns.
 *
 * If the actor stops:
 *
 * - MOTET_TYPE_POISON_PILL waits until all functions of the actor have run, or one has failed. Later messages become
 *   dead letters.
 * - Any other stop, and a restart, end the instance at once. Its functions are not called. Their asks are canceled, and
 *   replies to them become dead letters. The messages that the functions would have continued become dead letters too.
 *   If such a message was an ask, it fails with FAILED or STOPPED.
 *
 * destroy is called with state exactly once: after the function has returned, or when the instance ends, before its own
 * state is destroyed. There is no context then.
 *
 * Takes the future, even if the call fails. If the result is not MOTET_OK, destroy is not called, and the caller still
 * owns state. Errors: INVALID, INVALID_STATE (no message is being handled), QUEUE_FULL (100,000 functions of this actor
 * wait), NO_MEMORY. Since 0.1.
 */
MOTET_API int32_t motet_context_then(motet_context_t *context, MOTET_TAKES motet_future_t *future,
                                     motet_continue_fn function, MOTET_NULLABLE void *state,
                                     MOTET_NULLABLE motet_destroy_fn destroy);

/* Does the same as motet_context_then(), but the actor handles no other message until the function has run. So its
 * state cannot change meanwhile, as in a handler of Python, Java or Go that waits for a reply.
 *
 * It also fails with INVALID_STATE if the actor already awaits a future in this way, or if it has asked itself, because
 * it could never reply. Since 0.1.
 */
MOTET_API int32_t motet_context_await(motet_context_t *context, MOTET_TAKES motet_future_t *future,
                                      motet_continue_fn function, MOTET_NULLABLE void *state,
                                      MOTET_NULLABLE motet_destroy_fn destroy);

/* Frees a future. If it is not complete, its ask is canceled (motet/call.h), and a later reply becomes a dead letter.
 * Since 0.1. */
MOTET_API void motet_future_free(MOTET_TAKES MOTET_NULLABLE motet_future_t *future);

#ifdef __cplusplus
}
#endif
#endif
