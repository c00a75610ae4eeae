/* Dead letters: messages that were not delivered.
 *
 * Each dead letter has a cause, one of the codes below. The engine counts dead letters by cause, and keeps the last
 * ones (dead-letters.history-size). Actors that subscribe to "dead-letters" receive each one as a
 * MOTET_TYPE_DEAD_LETTER.
 *
 * The engine also logs dead letters. After dead-letters.log-count with the same cause, type and target, it logs none of
 * these for dead-letters.log-pause, and then their number.
 *
 * Messages between the engines of two nodes are not dead letters, because their protocols handle losses.
 *
 *     motet_dead_letters_t *letters = NULL;
 *     motet_error_t *error = motet_system_dead_letters(system, &letters);
 *     if (error == NULL) {
 *         uint64_t refused = motet_dead_letters_total(letters, MOTET_E_MAILBOX_FULL);
 *         motet_dead_letters_free(letters);
 *     }
 *     motet_error_free(error);
 *
 * There are no other causes than these:
 *
 *   STOPPED       The target has stopped or never existed, or stopped before it handled the message. The target stopped
 *                 or restarted while it waited for a reply that it needed to handle the message. A reply has no
 *                 receiver. A router has no routees.
 *   UNHANDLED     The target does not handle messages of this type, or has refused one that is not an ask.
 *   TYPE_MISMATCH        The payload does not fit the type that the target has declared. The reason names the field.
 *   TIMEOUT       The message is an ask that was not begun: its deadline had passed, or was too near for an actor that
 *                 is overloaded.
 *   CANCELED      The message is an ask that was not begun: its caller had canceled it, or was lost.
 *   MAILBOX_FULL  The mailbox of the target was full. If the mailbox drops its oldest message instead, that one has
 *                 this cause.
 *   INVALID       The message cannot be sent to this target. It is a signal that only the engine sends. Or its router
 *                 needs a key, which it does not have. Or it went in a circle of routers. Or it is for another node,
 *                 and its type has no name.
 *   MALFORMED     The payload is malformed: a wrapper or request for a router, or a message from another node. Or the
 *                 message is of a type that users may not send.
 *   TOO_LARGE     The message is larger than remote.max-message-size, on this node or the other one.
 *   QUEUE_FULL    Too many bytes wait to be sent to the node of the target, or that node has reported the target as
 *                 full. Or too many large messages are incomplete.
 *   GATED         The node of the target cannot be reached at present. An ask that has certainly not arrived there has
 *                 this cause instead of the next two.
 *   QUARANTINED   The node of the target is quarantined.
 *   UNREACHABLE   The association with the node of the target ended before the message was acknowledged.
 *   TRANSPORT     The message was lost with a broken connection between two nodes. The receiving node counts it. The
 *                 receiving node reports it as a dead letter if a part of it arrived, or if it cannot be read without
 *                 the lost data. The sending node may report it too.
 *   CLOSED        Remoting has ended, because its system closes.
 *   NO_MEMORY     There was no memory for the message. It is only counted.
 *   UNTRUSTED     The sender is a client of this node, and may not send this message (docs/security.md).
 *
 * A dead letter also lists its hops: actors that forwarded the message, routers, selections with patterns or "..", and
 * nodes that it came from. It has the paths of the first 8 hops in order, and the total number. The hops of a
 * message for an entity begin with the entity.
 *
 * Threads: motet_system_dead_letters() may be called from any thread. Its result is a copy; use it in one thread at a
 * time.
 */
#ifndef MOTET_DEAD_LETTERS_H
#define MOTET_DEAD_LETTERS_H

#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_dead_letters motet_dead_letters_t;

/* Returns a copy of the counts and the last dead letters of a system. Free it with motet_dead_letters_free(). Errors:
 * INVALID, CLOSED, FORKED, NO_MEMORY. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_dead_letters(motet_system_t *system,
                                                                              MOTET_GIVES motet_dead_letters_t **out);

/* Returns how many dead letters with this cause there have been since the start. cause: a MOTET_E_* code, or 0 for all.
 * Since 0.1. */
MOTET_API uint64_t motet_dead_letters_total(const motet_dead_letters_t *letters, int32_t cause);

/* Returns how many of the last dead letters were kept. Since 0.1. */
MOTET_API int64_t motet_dead_letters_count(const motet_dead_letters_t *letters);

/* Writes one of the kept dead letters to buffer: the payload of a MOTET_TYPE_DEAD_LETTER (motet/types.h). index: from
 * 0, the oldest first. Truncates it if capacity is too small. Returns the full size, or INVALID if there is no such
 * index. Since 0.1. */
MOTET_API int64_t motet_dead_letters_body(const motet_dead_letters_t *letters, int64_t index, uint8_t *buffer,
                                          size_t capacity);

/* Frees the copy. Since 0.1. */
MOTET_API void motet_dead_letters_free(MOTET_TAKES MOTET_NULLABLE motet_dead_letters_t *letters);

#ifdef __cplusplus
}
#endif
#endif
