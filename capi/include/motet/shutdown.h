/* Shutdown: ends a system in phases, and runs tasks of the program on the way.
 *
 *     static void flush(motet_system_t *system, uint64_t task, void *argument) {
 *         // ... write everything to the disk; this may block ...
 *         motet_shutdown_complete(system, task, MOTET_OK, NULL);
 *     }
 *
 * To run it in a phase:
 *
 *     motet_error_t *error = motet_shutdown_add(system, "service-stop/flush", flush, NULL, NULL, NULL);
 *
 * Every end of a system runs the same shutdown, once. These are its causes:
 *
 * - motet_system_close() and motet_shutdown_run()
 * - the node leaves the cluster
 * - the cluster declares the node down, unless shutdown.when-downed is off
 * - no cluster admits the node within cluster.join-timeout, or its configuration is incompatible
 * - a failure that no supervisor handles
 * - SIGTERM, if shutdown.on-sigterm is on
 *
 * The phases run in this order. Each has a time limit, the setting shutdown.phase.<name>.timeout:
 *
 *   before-service-unbind          5 s
 *   service-unbind                 5 s   for the program: accept no new work from outside
 *   service-requests-done          5 s   for the program: finish the accepted work
 *   service-stop                   5 s
 *   before-cluster-shutdown        5 s
 *   tasks-done                     30 s  the running tasks of entities end; the time is actor.grace-period
 *   cluster-leave                  5 s   the node leaves the cluster
 *   cluster-exiting                10 s  the node waits until the other members know this
 *   calls-done                     30 s  calls end, and actors handle their messages; the time is actor.grace-period
 *   cluster-exiting-done           5 s   the other members can continue without this node
 *   cluster-shutdown               5 s   the membership ends
 *   before-actor-system-terminate  5 s
 *   actor-system-terminate         10 s  the actors stop; then sockets and threads end
 *
 * Settings can add phases (shutdown.phase.<name>.depends-on). The tasks of a phase run at the same time. The next phase
 * begins when all of them have ended, or when the time is over. A task that fails or takes too long is logged. If
 * shutdown.phase.<name>.recover is off, such a task also makes actor-system-terminate follow at once. Actors work until
 * that phase. The close fails with TIMEOUT if it has abandoned a task, or had no time left to begin one.
 *
 * SIGTERM: the library installs a signal handler only while a system with shutdown.on-sigterm = "on" exists. The
 * handler (SA_RESTART, SA_ONSTACK) begins the shutdown of all such systems with the reason MOTET_SHUTDOWN_PROCESS_EXIT,
 * and calls the previous handler. The process continues, and should exit when motet_system_wait() returns. When the
 * last such system has closed, the previous handler is restored, unless the program has installed another one. In a
 * forked child, SIGTERM has its previous effect.
 *
 * Threads: every function may be called from any thread, also in handlers and tasks.
 */
#ifndef MOTET_SHUTDOWN_H
#define MOTET_SHUTDOWN_H

#include <motet/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The reason for a shutdown. If there are several, the first one counts. */
#define MOTET_SHUTDOWN_UNKNOWN 1
#define MOTET_SHUTDOWN_ACTOR_SYSTEM_TERMINATE 2 /* motet_system_close(), or a failure at the root */
#define MOTET_SHUTDOWN_PROCESS_EXIT 3           /* SIGTERM */
#define MOTET_SHUTDOWN_CLUSTER_LEAVING 4
#define MOTET_SHUTDOWN_CLUSTER_DOWNING 5
#define MOTET_SHUTDOWN_CLUSTER_JOIN_UNSUCCESSFUL 6
#define MOTET_SHUTDOWN_INCOMPATIBLE_CONFIGURATION_DETECTED 7

/* Runs a shutdown task, on its own thread, so it may block. The task ends when motet_shutdown_complete() is called with
 * its number, which can be after the function has returned. */
typedef void (*motet_shutdown_fn)(motet_system_t *system, uint64_t task, void *argument);

/* Adds a task to a phase. This is possible until the phase begins, also during the shutdown.
 *
 *   name     the phase, a slash, and a name for the log, such as "service-stop/flush"
 *   release  called once with argument, when the task has ended or will never run. This includes calls that return an
 *            error
 *   task     receives the number of the task; may be NULL
 *
 * Errors: INVALID, NOT_FOUND (no such phase), INVALID_STATE (the phase has begun), CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_shutdown_add(motet_system_t *system, const char *name, motet_shutdown_fn run, MOTET_NULLABLE void *argument,
                   MOTET_NULLABLE motet_release_fn release, MOTET_NULLABLE uint64_t *task);

/* Ends a running task of motet_shutdown_add(). code: MOTET_OK, or the code of a failure; message: a description, or
 * NULL. Failures are logged. Returns MOTET_OK, NOT_FOUND (there is no such task, or it has ended already), INVALID or
 * CLOSED. Since 0.1. */
MOTET_API int32_t motet_shutdown_complete(motet_system_t *system, uint64_t task, int32_t code,
                                          MOTET_NULLABLE const char *message);

/* Removes a task that has not begun. Returns MOTET_OK, NOT_FOUND (there is no such task, or it has begun), INVALID or
 * CLOSED. Since 0.1. */
MOTET_API int32_t motet_shutdown_cancel(motet_system_t *system, uint64_t task);

/* Shuts a system down, and waits until it has closed. Behaves like motet_system_close(), with more options:
 *
 *   reason      one of MOTET_SHUTDOWN_*
 *   from        the first phase to run; NULL: all phases. If the shutdown runs already, it skips the phases before this
 *               one
 *   timeout_ns  the time for the whole shutdown. Each phase can use half of the remaining time. The
 *               last one can use all of it, unless it has a timeout in the settings. Negative: each phase has its own
 *               time
 *
 * Errors: NOT_FOUND (no such phase), and those of motet_system_close(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_shutdown_run(motet_system_t *system, int32_t reason, MOTET_NULLABLE const char *from, int64_t timeout_ns);

/* Does the same, but does not wait. Use motet_system_wait() to wait for the end. A later motet_shutdown_run() returns
 * the result. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_shutdown_begin(motet_system_t *system, int32_t reason, MOTET_NULLABLE const char *from, int64_t timeout_ns);

/* Returns the reason for the shutdown, one of MOTET_SHUTDOWN_*; 0 if the shutdown has not begun; INVALID or CLOSED.
 * Since 0.1. */
MOTET_API int32_t motet_shutdown_reason(const motet_system_t *system);

#ifdef __cplusplus
}
#endif
#endif
