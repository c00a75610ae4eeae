/* Ref: a reference to an actor on any node.
 *
 * A reference is counted. It is valid until its last holder frees it, even if the actor or the system has ended.
 * Messages to a stopped actor become dead letters. Two references are equal if they name the same incarnation of the
 * same actor, or the same entity (motet/entity.h).
 *
 *     int32_t code = motet_ref_tell(target, NULL, type, data, size);
 *     if (code == MOTET_E_MAILBOX_FULL || code == MOTET_E_QUEUE_FULL) {
 *         code = motet_ref_wait_writable(target, size, 5 * MOTET_SECOND); // then try again; not in a handler
 *     }
 *
 * Threads: every function may be called from any thread.
 */
#ifndef MOTET_REF_H
#define MOTET_REF_H

#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Adds a holder to a reference, and returns the reference. Each holder calls motet_ref_free() once. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_ref_t *motet_ref_retain(MOTET_NULLABLE const motet_ref_t *ref);

/* Ends the use of a reference by one holder. Does not stop the actor. Since 0.1. */
MOTET_API void motet_ref_free(MOTET_TAKES MOTET_NULLABLE motet_ref_t *ref);

/* Returns the system that made a reference; NULL for NULL. Do not free it. Valid as long as the reference, but
 * functions return CLOSED for it after the system has closed. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_system_t *motet_ref_system(MOTET_NULLABLE const motet_ref_t *ref);

/* Writes the full path and a NUL to buffer, such as "motet.tcp://System@host:port/user/a#17", or "rooms/a" for an
 * entity. Truncates it if capacity is too small. On any node, motet_system_ref() returns an equal reference for this
 * text. Returns the full length, or INVALID. Since 0.1. */
MOTET_API int64_t motet_ref_path(const motet_ref_t *ref, char *buffer, size_t capacity);

/* Writes the name of the actor and a NUL to buffer, such as "a". Truncates it if capacity is too small. The name of an
 * entity (motet/entity.h) is its key. In the path, some bytes of the key are written as
 * %XX. If the key is not valid UTF-8, the name is written as in the path. Returns the full length, or INVALID. Since
 * 0.1. */
MOTET_API int64_t motet_ref_name(const motet_ref_t *ref, char *buffer, size_t capacity);

/* Returns 1 if both name the same incarnation, else 0. Since 0.1. */
MOTET_API int32_t motet_ref_equal(MOTET_NULLABLE const motet_ref_t *left, MOTET_NULLABLE const motet_ref_t *right);

/* Returns a number that is the same for equal references. Since 0.1. */
MOTET_API uint64_t motet_ref_hash(MOTET_NULLABLE const motet_ref_t *ref);

/* Sends a message in the trace of this thread (motet_trace_enter()). Copies the payload, and does not block.
 *
 *   sender      the actor that receives replies; NULL: none
 *   data, size  the payload
 *
 * Returns MOTET_OK if the message was accepted. It then arrives once, unless a node or link fails, or its receiver
 * stops. Messages from one sender to one target stay in order.
 *
 * With one of these codes, the message is a dead letter with this cause: STOPPED, MAILBOX_FULL, QUEUE_FULL, TOO_LARGE,
 * GATED, QUARANTINED, NO_MEMORY. After the close of its system the code is CLOSED, as for an ask. After MAILBOX_FULL
 * and QUEUE_FULL you can wait with motet_ref_wait_writable() and send again.
 *
 * Invalid arguments return INVALID, and payloads of 1 GiB and more return TOO_LARGE. Then there is no dead letter.
 * Since 0.1.
 */
MOTET_API int32_t motet_ref_tell(const motet_ref_t *target, MOTET_NULLABLE const motet_ref_t *sender, motet_type_t type,
                                 MOTET_NULLABLE const uint8_t *data, size_t size);

/* Waits until the target would accept a message with a payload of size bytes, wherever its receiver runs. A router that
 * chooses by the key of a message needs room at all its routees, because the key is not known here.
 *
 * timeout_ns: the longest wait; negative: without limit. Do not call it in a handler, because it blocks
 * a thread of the engine. Use motet_ref_writable() or motet_ref_notify_writable() there.
 *
 * MOTET_OK is not a reservation. If another sender uses the space first, wait again. Errors:
 *
 *   TIMEOUT                             there is still not enough space
 *   STOPPED                             the actor has stopped
 *   TOO_LARGE                           a message of this size is never accepted
 *   GATED, QUARANTINED                  the node cannot be reached at present; or its cluster has removed it
 *   CLOSED, INVALID, NO_MEMORY, FORKED  see motet/error.h
 *
 * Since 0.1.
 */
MOTET_API int32_t motet_ref_wait_writable(const motet_ref_t *target, size_t size, int64_t timeout_ns);

/* Sends one MOTET_TYPE_WRITABLE to an actor of this node as soon as motet_ref_wait_writable() would return. The sender
 * of that message is the target. Returns MOTET_OK, INVALID, NO_MEMORY or FORKED. Since 0.1. */
MOTET_API int32_t motet_ref_notify_writable(const motet_ref_t *target, size_t size, const motet_ref_t *actor);

/* Stops an actor of this node after its current message: first its children, then the actor itself. Waiting messages
 * become dead letters. The call does not wait for this; use motet_ref_graceful_stop() to know when the actor has
 * stopped.
 *
 * trace: the trace to which the end of the actor belongs, a context of MOTET_TRACE_SIZE bytes. With size 0, it is the
 * trace of this thread (motet_trace_enter()).
 *
 * Returns MOTET_OK, also if the actor has stopped already; or INVALID for an actor of another node or of the engine,
 * such as "/user". Since 0.1.
 */
MOTET_API int32_t motet_ref_stop(const motet_ref_t *ref, MOTET_NULLABLE const uint8_t *trace, size_t trace_size);

#ifdef __cplusplus
}
#endif
#endif
