/* Meters: how the engine sees the handlers that another language runs. The bindings for Python, Java and Go are built
 * on this. Programs in C and C++ do not need it: the engine keeps the meters of its own threads.
 *
 * A meter is memory of the engine that one thread of the language writes, with plain aligned stores and without a call.
 * The engine reads it at any time. So it can count messages and name a stuck handler while the language is blocked.
 * For each message of an actor, direct or delivered, the language does this:
 *
 *     row = &meter->rows[group];                    group: motet_meter_group(), once for each actor
 *     row->messages += 1;                           and row->asks += 1, if the message is that of an ask
 *     meter->trace = the id of its trace, or zeros;
 *     meter->sequence = (the last number + 1) << 32 | type;
 *     meter->actor = the number of the actor;
 *     if (row->messages < row->next_timed) { handle it } else { time its handler, then motet_meter_record() }
 *     meter->actor = 0;
 *
 * Lifecycle signals set the last three fields too, but are neither counted nor timed.
 *
 * Threads: all functions may be called from any thread. One thread at a time writes a meter.
 */
#ifndef MOTET_BINDING_METER_H
#define MOTET_BINDING_METER_H

#include <motet/binding/dispatcher.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The words of a meter, each a uint64_t, by their index.
 *
 *   ACTOR        the number of the actor whose handler runs; 0: none
 *   SEQUENCE     a number that differs for each handler in the high half, the type of its message in the low half
 *   TRACE        two words: the 16 bytes of the id of its trace, as they are in a traceparent; zeros: none
 *   WAITS        0 while the handler runs or blocks. While it waits in a call of Motet: the correlation number of the
 *                ask that it awaits, or MOTET_METER_WAITING for all else, such as credit or room in a mailbox
 *   WANTS_STACK  written by the engine: the SEQUENCE of a slow handler that needs motet_meter_describe(); 0: none
 *   ROWS         the first row. A row has MOTET_METER_ROW words: MESSAGES, ASKS and NEXT_TIMED, which the engine writes
 */
#define MOTET_METER_ACTOR 0
#define MOTET_METER_SEQUENCE 1
#define MOTET_METER_TRACE 2
#define MOTET_METER_WAITS 4
#define MOTET_METER_WANTS_STACK 5
#define MOTET_METER_ROWS 8
#define MOTET_METER_ROW 3
#define MOTET_METER_MESSAGES 0
#define MOTET_METER_ASKS 1
#define MOTET_METER_NEXT_TIMED 2
#define MOTET_METER_WORDS 320
#define MOTET_METER_WAITING (-1)

/* A sender reports the length of a direct mailbox once in so many messages; see motet_meter_backlog(). */
#define MOTET_METER_BACKLOG_INTERVAL 64

/* Returns the address of a meter with MOTET_METER_WORDS words, for the actors of a dispatcher; 0 if there is no memory.
 * Its counters need not be 0. The memory is valid until motet_meter_close(), also after the system has closed.
 * Since 0.1. */
MOTET_API uint64_t motet_meter_open(motet_dispatcher_t *dispatcher);

/* Gives a meter back. What it has counted stays counted. Since 0.1. */
MOTET_API void motet_meter_close(uint64_t meter);

/* Returns the index of the row of an actor of this process, which never changes; 0 for any other reference.
 * Since 0.1. */
MOTET_API int32_t motet_meter_group(const motet_ref_t *actor);

/* Records the time of a handler in nanoseconds, and chooses the next message that is timed. SEQUENCE and TRACE must
 * be those of that handler, because the console shows them among the calls of an entity. Since 0.1. */
MOTET_API void motet_meter_record(uint64_t meter, const motet_ref_t *actor, int64_t duration_ns);

/* Gives the stack of a slow handler as text, the innermost call first. Call it within a second after WANTS_STACK was
 * set, with that value as the sequence. It has no effect if the handler has ended. 4 KiB are kept. Since 0.1. */
MOTET_API void motet_meter_describe(uint64_t meter, uint64_t sequence, const char *stack);

/* Reports how many messages wait in the direct mailbox of an actor. While MOTET_METER_BACKLOG_INTERVAL or more wait, a
 * sender calls it once in so many messages, and the actor with each motet_meter_record(). After that, the actor calls
 * it with 0 when it becomes idle. Since 0.1. */
MOTET_API void motet_meter_backlog(const motet_ref_t *actor, int64_t waiting);

/* Reports how many bytes of the language's heap were in use after its last garbage collection, and how many it can
 * have; 0: it has no limit. The console shows a heap that is nearly full, until a later call ends that. Since 0.1. */
MOTET_API void motet_meter_heap(motet_dispatcher_t *dispatcher, int64_t live, int64_t limit);

#ifdef __cplusplus
}
#endif
#endif
