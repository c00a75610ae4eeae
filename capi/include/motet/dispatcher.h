/* Polled dispatcher: runs actors on threads of the program. The bindings for Python, Java and Go are built on it.
 * Programs in C and C++ rarely need it.
 *
 * The engine never calls the program here. It queues work for these actors. The program polls a batch of deliveries,
 * handles them, and reports the results:
 *
 *     motet_batch_t *batch = motet_batch_new();
 *     int64_t count;
 *     while ((count = motet_dispatcher_poll(dispatcher, batch, 256, -1)) >= 0) {
 *         const uint8_t *records = motet_batch_records(batch);
 *         for (int64_t i = 0; i < count; ++i) {
 *             const motet_delivery_t *delivery = (const void *)(records + i * motet_batch_stride(batch));
 *             const uint8_t *payload = delivery->data_size < MOTET_LARGE_PAYLOAD
 *                                          ? motet_batch_arena(batch) + delivery->data_offset
 *                                          : (const uint8_t *)(uintptr_t)delivery->data_offset;
 *             // ... handle it ...
 *         }
 *         motet_batch_complete(batch);
 *     }
 *     motet_batch_free(batch);
 *
 * A batch is an array of motet_delivery_t, and a memory area, the arena, with their payloads. All deliveries for one
 * actor in a batch are adjacent. Handle them in order, one at a time. The actor appears in no other batch until it is
 * completed.
 *
 * A large payload (motet/payload.h) is not copied into the arena. Its data_offset is its address, and it is valid as
 * long as the arena.
 *
 * To complete all actors of a batch, call motet_batch_complete(). To complete a single one, call
 * motet_dispatcher_complete(). An asynchronous handler can do this long after the batch was filled again.
 *
 * Threads: a dispatcher may be used from any thread, and several threads may poll it. Use a batch in one thread at a
 * time.
 */
#ifndef MOTET_DISPATCHER_H
#define MOTET_DISPATCHER_H

#include <motet/call.h>
#include <motet/payload.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_dispatcher motet_dispatcher_t;
typedef struct motet_batch motet_batch_t;

/* The kind of a delivery. Ignore all other numbers.
 *
 *   MESSAGE    a message or signal for an actor. type is the type of the message
 *   REPLY      the reply to motet_dispatcher_ask(). correlation is the number of the ask. The end of a stream or of a
 *              wait is a REPLY with the type 0
 *   ITEM       an item of motet_dispatcher_stream(), with its correlation. Ignore one that comes after the end
 *   FAILURE    the ask has failed. type is the code, and the payload is a description in UTF-8
 *   TASK       a task of the shutdown must run: see motet_shutdown_add_polled()
 *   LEASE      a request for a lease: see motet_lease_set_polled()
 *   DISCOVERY  a request for addresses: see motet_discovery_set_polled()
 *   CANCEL     a singleton or partition may not act any longer (motet/quorum_lease.h), but its handler still runs.
 *              Cancel the handler if the language can do this, and complete the actor as usual. correlation is the
 *              number of the actor. It also comes for one with direct messages that is idle
 *   TURN       no message, but handled and completed like one. It is the only delivery for its actor in a batch
 *   RECALL     the state of an actor has changed. The program may have its turn. correlation is its number
 *
 * TURN and RECALL come only for actors with direct messages (motet/direct.h).
 *
 * Only MESSAGE and TURN belong to an actor. Answer each TASK, LEASE and DISCOVERY once, with
 * motet_dispatcher_answer(). correlation is the number of the request.
 */
#define MOTET_DELIVERY_MESSAGE 1
#define MOTET_DELIVERY_REPLY 2
#define MOTET_DELIVERY_FAILURE 3
#define MOTET_DELIVERY_TASK 4
#define MOTET_DELIVERY_LEASE 5
#define MOTET_DELIVERY_DISCOVERY 6
#define MOTET_DELIVERY_CANCEL 7
#define MOTET_DELIVERY_TURN 8
#define MOTET_DELIVERY_RECALL 9
#define MOTET_DELIVERY_ITEM 10

/* The flags of a MESSAGE.
 *
 *   ASK      its sender is a call (motet/call.h). Call motet_call_begin() before you handle it
 *   STREAM   the caller reads a stream
 *   DURABLE  its actor is durable, so its handler sends through motet/durable.h
 */
#define MOTET_DELIVERY_IS_ASK 1
#define MOTET_DELIVERY_IS_STREAM 2
#define MOTET_DELIVERY_IS_DURABLE 4

/* A delivery: 96 bytes, little-endian. The records of a batch are motet_batch_stride() bytes apart. Later versions can
 * add fields at the end, which makes this distance larger. The references belong to the batch; to keep one longer, use
 * motet_ref_retain(). */
typedef struct motet_delivery {
    int32_t kind;         /*  0  MOTET_DELIVERY_* */
    int32_t type;         /*  4  the type of the message */
    uint64_t actor;       /*  8  the number of the actor, see motet_props_new_polled() */
    uint64_t correlation; /* 16  the number of the ask or request */
    uint64_t sender;      /* 24  a motet_ref_t pointer: the sender; 0: none */
    uint64_t self;        /* 32  a motet_ref_t pointer: the actor itself */
    uint64_t data_offset; /* 40  where the payload begins in the arena; the address of a large one */
    uint64_t data_size;   /* 48  the size of the payload in bytes */
    int32_t index;        /* 56  counts the deliveries of the actor since it was last completed, from 0 */
    uint32_t arrival;     /* 60  its place among direct messages, see motet_direct_state(); 0: before all */
    uint8_t trace[26];    /* 64  the trace context of the handler */
    uint8_t flags;        /* 90  MOTET_DELIVERY_IS_* */
    uint8_t padding[5];   /* 91  zero */
} motet_delivery_t;

/* Creates a polled dispatcher for a system. Free it with motet_dispatcher_free(). Errors: CLOSED, IO. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_dispatcher_new(motet_system_t *system,
                                                                         MOTET_OWNED motet_dispatcher_t **out);

/* Closes a dispatcher. Every poll returns CLOSED from now on. Its actors stop, and their handlers do not run again.
 * Requests without an answer fail. Since 0.1. */
MOTET_API void motet_dispatcher_close(motet_dispatcher_t *dispatcher);

/* Frees a dispatcher, and closes it before if necessary. Since 0.1. */
MOTET_API void motet_dispatcher_free(MOTET_TAKES MOTET_NULLABLE motet_dispatcher_t *dispatcher);

/* Returns a file descriptor for an event loop, or a negative code. It is readable from the arrival of work until a poll
 * has returned 0, and when the dispatcher is closed. Do not read from it or close it. Since 0.1. */
MOTET_API int32_t motet_dispatcher_fd(motet_dispatcher_t *dispatcher);

/* Makes one waiting poll return 0. If no thread waits, the next poll that would wait returns 0. Since 0.1. */
MOTET_API void motet_dispatcher_wakeup(motet_dispatcher_t *dispatcher);

/* Fills a batch with deliveries. Releases its previous content first; actors that were not completed stay so.
 *
 *   max         the number of deliveries, above 0. Messages of one actor, replies and cancellations can exceed it
 *   timeout_ms  how long to wait for the first delivery, in milliseconds; 0: does not wait; negative: without limit
 *
 * An actor gets about as many messages at a time as it handles in five milliseconds, measured by its previous ones. One
 * with a "batch-size" above 1 gets the waiting messages that have the type of the first one, up to that number.
 *
 * Returns the number of deliveries; 0 after the timeout or a wakeup; CLOSED if the dispatcher is closed; or INVALID.
 * Since 0.1.
 */
MOTET_API int64_t motet_dispatcher_poll(motet_dispatcher_t *dispatcher, motet_batch_t *batch, int64_t max,
                                        int64_t timeout_ms);

/* Completes an actor: reports how its deliveries ended.
 *
 *   handled  how many of them were handled
 *   code     MOTET_OK; or the code with which the next delivery failed, the one with index `handled`. The deliveries
 *            after it go back to the mailbox, and the supervisor decides what happens
 *   message  a description of the failure, or NULL
 *
 * Returns MOTET_OK, or NOT_FOUND if the actor has nothing to complete. For an actor with direct messages
 * (motet/direct.h), it can also return 1: the program keeps the turn, and completes it again later, with `handled` 0.
 * Since 0.1.
 */
MOTET_API int32_t motet_dispatcher_complete(motet_dispatcher_t *dispatcher, uint64_t actor, int64_t handled,
                                            int32_t code, MOTET_NULLABLE const char *message);

/* Returns 1 if the actor has received a system message, such as a stop, that goes before its next message; else 0.
 * actor: `self` of the delivery.
 *
 * Call it before you handle each delivery. If it returns 1, complete the actor with the deliveries that were handled.
 * The others go back to the mailbox. If the actor stops, they become dead letters. Since 0.1.
 */
MOTET_API int32_t motet_ref_interrupted(MOTET_NULLABLE const motet_ref_t *actor);

/* Decides whether an actor begins to handle an ask of this type. actor, call: `self` and `sender` of the delivery.
 *
 * Returns MOTET_OK; or TIMEOUT or CANCELED, if the caller has given up or the reply would come too late. Then do not
 * handle the message, and call motet_dispatcher_unhandled(). Since 0.1. */
MOTET_API int32_t motet_call_begin(MOTET_NULLABLE const motet_ref_t *actor, MOTET_NULLABLE const motet_ref_t *call,
                                   motet_type_t type);

/* Reports that an actor does not handle a delivery, before the actor is completed. The message becomes a dead letter
 * with the cause UNHANDLED, or with TYPE_MISMATCH if there is a reason. A signal does so only if there is a reason.
 * After motet_call_begin() has refused it, that result is the cause.
 *
 *   index   the index of the delivery
 *   reason  why the payload does not fit its type, for the log and for an ask. NULL or empty: there is no handler
 *
 * For MOTET_TYPE_TERMINATED, complete the actor with the code UNHANDLED instead. Returns MOTET_OK or NOT_FOUND. Since
 * 0.1.
 */
MOTET_API int32_t motet_dispatcher_unhandled(motet_dispatcher_t *dispatcher, uint64_t actor, int32_t index,
                                             MOTET_NULLABLE const char *reason);

/* Makes a reply a dead letter with the cause STOPPED. Call it if the program has given up the ask before the reply was
 * delivered. sender, type, data and size are those of the delivery. Returns MOTET_OK, INVALID or NO_MEMORY. Since 0.1.
 */
MOTET_API int32_t motet_dispatcher_late_reply(motet_dispatcher_t *dispatcher, MOTET_NULLABLE const motet_ref_t *sender,
                                              motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size);

/* The stash of an actor, as motet_context_stash() and motet_context_unstash_all(). Both functions work between the poll
 * that delivered a message for the actor and its completion.
 *
 * motet_dispatcher_stash() keeps a message for later, usually the one that is being handled. Pass its sender, type,
 * payload and trace. Returns MOTET_OK, MAILBOX_FULL (the stash is full), INVALID_STATE (the message is a signal),
 * NO_MEMORY, INVALID, or NOT_FOUND (no delivery of the actor is being handled).
 *
 * motet_dispatcher_unstash_all() puts all stashed messages back behind the present delivery. Complete the actor with
 * that delivery afterwards, so that its later deliveries come after the stashed messages. Returns the number of
 * messages, or NOT_FOUND. Since 0.1.
 */
MOTET_API int32_t motet_dispatcher_stash(motet_dispatcher_t *dispatcher, uint64_t actor,
                                         MOTET_NULLABLE const motet_ref_t *sender, motet_type_t type,
                                         MOTET_NULLABLE const uint8_t *data, size_t size,
                                         MOTET_NULLABLE const uint8_t *trace, size_t trace_size);
MOTET_API int64_t motet_dispatcher_unstash_all(motet_dispatcher_t *dispatcher, uint64_t actor);

/* The timers of an actor, as motet_context_timer(), _timer_fixed_rate(), _timer_cancel() and _receive_timeout(). All of
 * these functions work between the poll that delivered a message for the actor and its completion.
 *
 * A message of a timer is always the only delivery for its actor in a batch, because an earlier delivery could cancel
 * the timer. trace: the trace context for a message that is sent once.
 *
 * Errors: INVALID, TOO_LARGE, NOT_FOUND (no delivery of the actor is being handled), CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_dispatcher_timer(motet_dispatcher_t *dispatcher, uint64_t actor, int64_t key, int64_t delay_ns,
                       int64_t interval_ns, motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size,
                       MOTET_NULLABLE const uint8_t *trace, size_t trace_size);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_dispatcher_timer_fixed_rate(motet_dispatcher_t *dispatcher, uint64_t actor, int64_t key, int64_t delay_ns,
                                  int64_t interval_ns, motet_type_t type, MOTET_NULLABLE const uint8_t *data,
                                  size_t size);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_dispatcher_timer_cancel(motet_dispatcher_t *dispatcher,
                                                                                  uint64_t actor, int64_t key);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_dispatcher_receive_timeout(motet_dispatcher_t *dispatcher, uint64_t actor, int64_t timeout_ns);

/* Answers a request of the engine.
 *
 *   request  the number of the request
 *   code     MOTET_OK, or the code of a failure
 *   text     the result, if the request needs one; or a description of the failure for the log
 *
 * Returns MOTET_OK, NOT_FOUND (there is no such request, or it was answered already), INVALID (code is above 0) or
 * CLOSED. Since 0.1.
 */
MOTET_API int32_t motet_dispatcher_answer(motet_dispatcher_t *dispatcher, uint64_t request, int32_t code,
                                          MOTET_NULLABLE const char *text);

/* Sends a message as motet_ref_ask() does. The reply is a delivery of this dispatcher with this correlation number.
 * within: the call whose deadline and cancellation it inherits, as after motet_call_enter(); NULL: none. Since 0.1. */
MOTET_API int32_t motet_dispatcher_ask(motet_dispatcher_t *dispatcher, const motet_ref_t *target, uint64_t correlation,
                                       motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size,
                                       int64_t timeout_ms, MOTET_NULLABLE const motet_ref_t *within,
                                       MOTET_NULLABLE const uint8_t *trace, size_t trace_size);

/* Does the same for motet_ref_stream(). Each item is a delivery, and so is the end. Since 0.1. */
MOTET_API int32_t motet_dispatcher_stream(motet_dispatcher_t *dispatcher, const motet_ref_t *target,
                                          uint64_t correlation, motet_type_t type, MOTET_NULLABLE const uint8_t *data,
                                          size_t size, int64_t timeout_ms, int64_t window, int64_t silence_ms,
                                          MOTET_NULLABLE const motet_ref_t *within, MOTET_NULLABLE const uint8_t *trace,
                                          size_t trace_size);

/* Reports that the program has read this many further items of a stream, so that the receiver can send more. Call it
 * at the latest when all delivered items were read. Has no effect after the end. Since 0.1. */
MOTET_API void motet_dispatcher_read(motet_dispatcher_t *dispatcher, uint64_t correlation, int64_t count);

/* Waits as motet_call_wait() does. The result is a delivery with this correlation number. Returns MOTET_OK, INVALID,
 * INVALID_STATE or CLOSED. Since 0.1. */
MOTET_API int32_t motet_dispatcher_wait(motet_dispatcher_t *dispatcher, const motet_ref_t *call, uint64_t correlation,
                                        int32_t until);

/* Cancels an ask, a stream or a wait of this dispatcher. Unless it has ended already, it ends with a FAILURE that has
 * the code CANCELED. Since 0.1. */
MOTET_API void motet_dispatcher_cancel(motet_dispatcher_t *dispatcher, uint64_t correlation);

/* Waits for the end of an ask of this dispatcher, and fills a batch with its delivery. The calling thread then needs
 * no other thread to poll for it. One thread at a time may wait for an ask. Do not use it for a stream.
 *
 *   timeout_ms  above 0. A simulated system does not wait
 *
 * Returns 1; 0 if the delivery is left to motet_dispatcher_poll(), because it has taken it already or the time has
 * passed; or CLOSED, or INVALID. Since 0.1. */
MOTET_API int64_t motet_dispatcher_await(motet_dispatcher_t *dispatcher, motet_batch_t *batch, uint64_t correlation,
                                         int64_t timeout_ms);

/* Stops an actor as motet_ref_graceful_stop() does. The result is a delivery of this dispatcher with this correlation
 * number: a MOTET_TYPE_STOPPED, or a failure. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_dispatcher_graceful_stop(motet_dispatcher_t *dispatcher, const motet_ref_t *target, uint64_t correlation,
                               motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size, int64_t timeout_ms,
                               MOTET_NULLABLE const uint8_t *trace, size_t trace_size);

/* Creates props for actors of this dispatcher. Free them with motet_props_free().
 *
 * actor: the number by which the program finds the actor. It is below 2^63, and unique among the living actors of the
 * dispatcher. Signals report the lifecycle of an actor:
 *
 *   PRE_START     the actor starts
 *   PRE_RESTART   to the failed instance
 *   POST_RESTART  create a new instance, and deliver this signal to it
 *   POST_STOP     the actor has stopped. It also comes for an actor that was stopped before it started
 *
 * The engine itself assigns numbers, from 2^63 on, in two cases:
 *
 * - Props with the number 0, for motet_system_register_actor(): each actor of the type gets a number. Its PRE_START has
 *   the payload {type, arguments}, no matter which node created the actor.
 * - Props of a router (motet/router.h): the given number is that of the router, and each routee of a pool gets its own.
 *   The PRE_START of a routee has the payload {props}, the number of the router. After the end of the router there is a
 *   POST_STOP with its number, which needs no completion.
 *
 * Since 0.1.
 */
MOTET_API MOTET_OWNED motet_props_t *motet_props_new_polled(motet_dispatcher_t *dispatcher, uint64_t actor);

/* Creates an empty batch. Free it with motet_batch_free(). Returns NULL only if there is no memory. Since 0.1. */
MOTET_API MOTET_OWNED motet_batch_t *motet_batch_new(void);

/* Frees a batch and its references. Since 0.1. */
MOTET_API void motet_batch_free(MOTET_TAKES MOTET_NULLABLE motet_batch_t *batch);

/* Returns the number of deliveries. Since 0.1. */
MOTET_API int64_t motet_batch_count(const motet_batch_t *batch);

/* Returns the distance between two records in bytes. Since 0.1. */
MOTET_API int64_t motet_batch_stride(const motet_batch_t *batch);

/* Returns the records. Valid until the batch is filled again or freed. Since 0.1. */
MOTET_API MOTET_BORROWED const uint8_t *motet_batch_records(const motet_batch_t *batch);

/* Return the arena with the payloads, and its size in bytes. Valid until the batch is filled again or freed. Since 0.1.
 */
MOTET_API MOTET_BORROWED const uint8_t *motet_batch_arena(const motet_batch_t *batch);
MOTET_API int64_t motet_batch_arena_size(const motet_batch_t *batch);

/* Completes all actors of a batch that are not completed yet, with MOTET_OK. Returns their number. Do not call it while
 * an actor of the batch is still handling a delivery. Since 0.1. */
MOTET_API int64_t motet_batch_complete(motet_batch_t *batch);

#ifdef __cplusplus
}
#endif
#endif
