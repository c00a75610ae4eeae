/* Event loop: runs actors with ordinary handlers in an event loop of the program, such as that of Asio, Qt or libuv.
 * Their handlers can then use data that only the thread of the loop may touch, such as its sockets.
 *
 * A loop is a dispatcher with a name. Actors choose it with the property "dispatcher":
 *
 *     int32_t fd = -1;
 *     motet_error_t *error = motet_event_loop_add(system, "main", &fd);
 *     // ... motet_props_set(props, "dispatcher", "main"), motet_system_spawn() ...
 *     struct pollfd work = {fd, POLLIN, 0};
 *     while (motet_event_loop_run(system, "main") >= 0) {
 *         poll(&work, 1, -1); // together with the other descriptors of the program
 *     }
 *
 * The thread that runs a loop must not wait for a reply, neither in a handler nor in your own callbacks, because that
 * would freeze the loop. motet_request_wait() and motet_future_wait() return INVALID_STATE there. Use
 * motet_request_next() and motet_event_loop_then(), which bring results into the loop. Before the first run, a wait
 * fails only if the loop has had work for a second.
 *
 * The actors of a loop can stop only while it is run. So a close of the system runs the loop itself, if it is called on
 * the thread that ran the loop last, or if that thread has ended. On any other thread, it waits for the loop. Each
 * function that still waits for a result is called before the close returns.
 *
 * Threads: every function may be called from any thread. Only one thread runs the handlers of a loop at a time.
 */
#ifndef MOTET_EVENT_LOOP_H
#define MOTET_EVENT_LOOP_H

#include <motet/ask.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Adds a loop to a system. It ends with the system.
 *
 * fd receives a file descriptor. It is readable from the arrival of work until motet_event_loop_run() has found no
 * more, and when the system has closed. It is level-triggered, so do not watch it with EPOLLET or EV_ET.
 * It is valid until the system is freed. Do not read from it or close it; pass a
 * duplicate to a library that closes its descriptors.
 *
 * Errors: INVALID, BAD_NAME (an empty name), ALREADY_EXISTS (a dispatcher has this name), IO, CLOSED, FORKED. Since
 * 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_event_loop_add(motet_system_t *system, const char *name,
                                                                         int32_t *fd);

/* Runs the handlers of actors that are ready, on the calling thread. It does not wait, and returns after a few turns of
 * actors even if more are ready; the descriptor then stays readable.
 *
 * Returns the number of turns, which is 0 if no actor was ready or another call is running. Errors: CLOSED (the system
 * has closed, so leave the loop), NOT_FOUND (no loop has this name), INVALID, FORKED. Since 0.1.
 */
MOTET_API int64_t motet_event_loop_run(motet_system_t *system, const char *name);

/* Does the same as motet_future_then(), but the function runs in motet_event_loop_run().
 * Returns MOTET_OK or an error of motet_event_loop_run(), after which the ask is canceled. Since 0.1. */
MOTET_API int32_t motet_event_loop_then(motet_system_t *system, const char *name, MOTET_TAKES motet_future_t *future,
                                        motet_reply_fn reply, MOTET_NULLABLE void *argument);

#ifdef __cplusplus
}
#endif
#endif
