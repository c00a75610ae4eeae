/* System: a running node. It owns threads, actors, sockets, and the membership in a cluster.
 *
 *     motet_system_t *system = NULL;
 *     motet_error_t *error = motet_system_start(NULL, &system); // NULL: default settings
 *     if (error == NULL) {
 *         // ... motet_system_spawn(), motet_ref_tell() ...
 *         error = motet_system_close(system, 10 * MOTET_SECOND);
 *     }
 *     motet_error_free(error);
 *     motet_system_free(system);
 *
 * After a system was closed or freed, functions that get its handle return CLOSED. Other objects may be freed before
 * their system or after it.
 *
 * Threads: every function may be called from any thread.
 *
 * Forks: a forked child can start systems of its own. For objects of its parent, functions return FORKED, and functions
 * that free have no effect.
 *
 * Signals: threads that run functions of the program, such as handlers, have the signal mask of the thread that called
 * motet_system_start(). If the program waits for a signal with sigwait(), it must block that signal before this call.
 * The other threads of the engine accept only signals of their own faults, such as SIGSEGV. See docs/shutdown.md.
 */
#ifndef MOTET_SYSTEM_H
#define MOTET_SYSTEM_H

#include <motet/config.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_system motet_system_t;
typedef struct motet_ref motet_ref_t;

/* The number of a message type. It is positive, and stands for the name of the type in this process: see
 * motet_system_type(). */
typedef int32_t motet_type_t;

/* Starts a system. config: its settings, which are copied; NULL: all defaults. The system listens on its port unless
 * remote.enabled is off. If cluster.seed-nodes is set, it begins to join the cluster. Free it with motet_system_free().
 *
 * Errors: BAD_VALUE, BAD_ADDRESS, ADDRESS_IN_USE, TRANSPORT, NO_THREAD, NO_MEMORY, IO, UNKNOWN_SETTING (a property in
 * actor.deployment), INVALID_STATE (cluster.seed-nodes in untrusted mode without keys). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_start(MOTET_NULLABLE const motet_config_t *config,
                                                                       MOTET_GIVES motet_system_t **out);

/* Closes a system, and waits until it has closed. This runs the coordinated shutdown (motet/shutdown.h) with the reason
 * MOTET_SHUTDOWN_ACTOR_SYSTEM_TERMINATE:
 *
 * - The node leaves its cluster.
 * - The actors handle the messages that they already have. Then they stop, children before parents.
 * - Other nodes receive the messages that were sent to them.
 * - The threads end.
 *
 * timeout_ns: the longest time for this. Even with a shorter time, the close can take two seconds. A
 * member of a cluster also leaves in order in any case. This usually takes some tenths of a second, and at most 6 s.
 *
 * If handlers still run at the end of this time, the call returns TIMEOUT. Such a handler may continue, and the memory
 * that it uses stays valid. The state of its actor is freed when it returns: see motet_system_wait_threads(). No other
 * handler begins after the call has returned MOTET_OK or TIMEOUT. It returns UNREACHABLE if changes of a replicated map
 * have reached no other copy (motet/map.h). The system is closed then too.
 *
 * A close that has lost messages fails too: with TIMEOUT if an actor has not handled those that waited for it, and with
 * UNREACHABLE if another node has not acknowledged them (docs/shutdown.md).
 *
 * Further calls join the first one. If a later call has less time left, its time applies. In a handler or a shutdown
 * task the call only starts the close, and returns at once.
 *
 * Errors: INVALID (a negative time), TIMEOUT, UNREACHABLE, FORKED, and the error of a failed phase whose setting
 * "recover" is off. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_close(motet_system_t *system, int64_t timeout_ns);

/* Frees the handle of a system. If the system is not closed yet, closes it first, with the time 0. Since 0.1. */
MOTET_API void motet_system_free(MOTET_TAKES MOTET_NULLABLE motet_system_t *system);

/* Waits until the system has closed, at most timeout_ns (negative: without limit). Returns NULL if it has
 * closed, except after one of these:
 *
 *   TIMEOUT       the system has not closed yet
 *   UNREACHABLE   it has closed, because the cluster declared this node down
 *   JOIN_REFUSED  it has closed, because no cluster accepted this node
 *   INCOMPATIBLE  it has closed, because its configuration or its message types do not match those of the cluster
 *   STOPPED       it has closed, and has lost messages; see motet_system_close()
 *
 * After the last four, a service should exit with a code other than 0, so that it is started again.
 *
 * It fails at once with INVALID_STATE on the thread of an event loop that the close still needs. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_wait(motet_system_t *system, int64_t timeout_ns);

/* Waits until the system has closed, and its threads no longer run a function of the program, at most
 * timeout_ns (negative: without limit).
 *
 * A close does not wait for ever: it leaves a handler, a task of an entity or a shutdown task behind if that does not
 * end in time. So before you unload the library with these functions, or free what they use, close the system, call
 * this function, and then free the system and its other objects.
 *
 * Errors: TIMEOUT, INVALID_STATE (a thread of the engine would wait for itself), CLOSED (the system was freed). Since
 * 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_wait_threads(motet_system_t *system,
                                                                              int64_t timeout_ns);

/* Writes the address and a NUL to buffer: "motet.tcp://System@host:port", or "motet://System" without remoting.
 * Truncates it if capacity is too small. Returns the full length, or a negative code. Since 0.1. */
MOTET_API int64_t motet_system_address(const motet_system_t *system, char *buffer, size_t capacity);

/* Returns the uid of this instance of the node, which is also its uid as a member. It changes when the node joins its
 * cluster again (docs/cluster.md). 0: the system is closed. Since 0.1. */
MOTET_API uint64_t motet_system_uid(const motet_system_t *system);

/* Returns the time on the clock that reminders use, in nanoseconds since 1970 UTC: that of the machine, or that of a
 * test kit. Returns CLOSED if the system is closed. A method uses motet_context_now() instead. Since 0.1. */
MOTET_API int64_t motet_system_now(const motet_system_t *system);

/* Returns the number of a message type. If the name is new, it gets a number now. The number is positive, and the same
 * in all systems of the process.
 *
 * A name has 1 to 255 printable ASCII characters without spaces. The part after a '+' is the name of a codec
 * (motet/codec.h), of lower-case letters, digits, '.', '-' and '_'. Names that begin with "motet." are reserved. Only
 * those of messages that users may send are accepted, such as "motet.PoisonPill".
 *
 * Errors: INVALID, TOO_LARGE (the program has asked for 65,408 names already), CLOSED. Since 0.1.
 */
MOTET_API motet_type_t motet_system_type(motet_system_t *system, const char *name);

/* Returns the name of a message type; NULL for an unknown number. Valid until the next call on the same thread. Names
 * that only other nodes have used are forgotten when these nodes have left or have sent many others. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_system_type_name(const motet_system_t *system,
                                                                           motet_type_t type);

/* Returns a reference to the actor at a path. Does not check whether the actor exists.
 *
 *   "/user/a"                      an actor of this node
 *   "motet.tcp://S@host:1/user/a"  an actor of any node
 *   "rooms/a"                      an entity (motet/entity.h)
 *   "/topics/news"                 a topic or a service (motet/topic.h)
 *   "/user/worker-?"               a selection: a path with '*', '?' or "..". A message to it goes to every actor that
 *                                  matches, if any
 *
 * A path without an incarnation ("#17") gives a reference that follows the path: each message goes to the actor that is
 * there at that time. It is not equal to the reference of any one actor; motet_system_resolve() returns that.
 *
 * Free the reference with motet_ref_free(). Errors: BAD_NAME, BAD_ADDRESS, CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_ref(motet_system_t *system, const char *path,
                                                                     MOTET_GIVES motet_ref_t **out);

/* Checks whether an actor exists on any node, and returns a reference to this incarnation of it. path: as for
 * motet_system_ref(). If several actors match, the first one that replies is returned; the other replies become dead
 * letters.
 *
 * Waits at most timeout_ns (above 0), so do not call it in a handler. There, send MOTET_TYPE_IDENTIFY to
 * the path with motet_ref_ask(). The sender of the reply is the actor. A reply without a sender means that there is
 * none.
 *
 * Free the reference with motet_ref_free(). Errors: NOT_FOUND (no actor is at this path), TIMEOUT, INVALID, BAD_NAME,
 * BAD_ADDRESS, CLOSED, and those of motet_ref_tell(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_system_resolve(motet_system_t *system, const char *path, int64_t timeout_ns, MOTET_GIVES motet_ref_t **out);

/* Returns the stall time of a dispatcher: for how many nanoseconds it has had work, but has finished none. Only calls
 * of this function measure it, so call it regularly. A growing value means that handlers block or do not end.
 *
 *   "default", "blocking", "internal"  a dispatcher of the engine
 *   "pinned"                           the longest value of all threads of pinned actors
 *   "polled"                           for how long Python, Java or Go has not polled for work that waits
 *   another name                       a dispatcher from the configuration
 *
 * Errors: INVALID, NOT_FOUND (the dispatcher has run no actor yet, or there is no pinned actor), CLOSED, FORKED. Since
 * 0.1.
 */
MOTET_API int64_t motet_system_stall_time(motet_system_t *system, const char *dispatcher);

/* Writes the metrics of this node (docs/metrics.md) and a NUL to buffer, in the text format of Prometheus, version
 * 0.0.4. Truncates them if capacity is too small. Returns the full length; the next call may need more. Errors:
 * INVALID, CLOSED, FORKED, TIMEOUT (the node is too busy), NO_MEMORY. Since 0.1. */
MOTET_API int64_t motet_system_metrics(motet_system_t *system, char *buffer, size_t capacity);

/* Liveness probe: returns INVALID_STATE if the process must be restarted, because handlers have blocked a dispatcher
 * for longer than health.stalled-after. Handlers on the dispatchers "blocking" and "pinned" may block, and do not
 * count. Other errors: INVALID, CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_check_alive(motet_system_t *system);

/* Readiness probe: returns INVALID_STATE with the reason if this node should not receive work. It is ready if all of
 * this is true:
 *
 * - It is a member of a cluster, and up. A client of a cluster has found it. With cluster.enabled = off, this does not
 *   matter.
 * - It does not shut down.
 * - No part of the program has reported a problem with motet_system_report_health().
 *
 * Other errors: INVALID, CLOSED, FORKED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_check_ready(motet_system_t *system);

/* Reports a problem of a part of the program, such as "catalog", "is being loaded". The node is not ready until the
 * program reports NULL or an empty string for this part. Both strings are one line. part has 1 to 64 bytes, and problem
 * up to 1,024. Errors: INVALID, QUEUE_FULL (100 parts have a problem already), CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_report_health(motet_system_t *system, const char *part,
                                                                               MOTET_NULLABLE const char *problem);

/* Subscribes an actor of this system to events. Events are messages about what happens in the system. They are not sent
 * to other nodes and not stored: a subscriber receives only what is published later. Events of one publisher arrive in
 * order.
 *
 * event: the name of a message type, or a topic, which stands for several types:
 *
 *   "shop.OrderPlaced"        a type of the program, known by motet_system_type()
 *   "motet.cluster.MemberUp"  a type of the engine
 *   "dead-letters"            motet.DeadLetter, see motet/dead_letters.h
 *   "remoting"                all types motet.remote.*, see motet/types.h
 *   "cluster"                 all types motet.cluster.*, see motet/types.h
 *   "members"                 those about the status or reachability of one member, such as motet.cluster.MemberUp
 *   "mailboxes"               motet.MailboxHighWatermark
 *   "contracts"               motet.ContractMismatch
 *
 * A subscriber of motet.cluster.State immediately receives the present state. A second subscription to the same event
 * has no effect. Subscriptions end with the actor.
 *
 * Errors: INVALID (also if there is no such event, or if the subscriber is not an actor of this system), CLOSED,
 * FORKED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_system_subscribe(motet_system_t *system, const motet_ref_t *subscriber, const char *event);

/* Ends a subscription. With a topic, ends the subscriptions to all of its types. Errors: INVALID, CLOSED, FORKED. Since
 * 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_system_unsubscribe(motet_system_t *system, const motet_ref_t *subscriber, const char *event);

/* Publishes an event of the program: sends it to every actor that subscribes to its type. The event belongs to
 * the trace of this thread (motet_trace_enter()).
 *
 *   type    a type of the program, not of the engine
 *   sender  the actor that receives replies; NULL: none
 *
 * Returns the number of subscribers that accepted the event. For the others it is a dead letter. Errors: INVALID,
 * TOO_LARGE, NO_MEMORY, CLOSED, FORKED. Since 0.1.
 */
MOTET_API int64_t motet_system_publish(motet_system_t *system, MOTET_NULLABLE const motet_ref_t *sender,
                                       motet_type_t type, MOTET_NULLABLE const uint8_t *data, size_t size);

#ifdef __cplusplus
}
#endif
#endif
