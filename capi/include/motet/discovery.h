/* Discovery: finds the first nodes of a cluster when there are no fixed seed nodes.
 *
 * With cluster.discovery.method = "custom", the node calls a function of the program to get addresses. It does so at
 * its start, and then every cluster.discovery.interval until it has joined a cluster. The function begins the lookup
 * and returns immediately. The answer follows with motet_discovery_request_complete():
 *
 *     static void on_request(motet_discovery_request_t *request, void *addresses) {
 *         // If the lookup takes longer, pass the request to another thread, which completes it.
 *         motet_discovery_request_complete(request, MOTET_OK, addresses); // "motet.tcp://shop@10.0.0.1:2551,..."
 *     }
 *
 * The node makes no further request before the answer, for at most cluster.discovery.timeout. If none of the nodes has
 * a cluster, the one with the lowest address that answers starts it. For this, more than half of the nodes must run,
 * and at least cluster.discovery.required-contacts of them, including the node itself.
 *
 * Threads: every function may be called from any thread. The engine calls the function of the program on its own
 * threads, so it must not block. Use a request in one thread at a time.
 */
#ifndef MOTET_DISCOVERY_H
#define MOTET_DISCOVERY_H

#include <motet/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_discovery_request motet_discovery_request_t;

/* Begins a request. The function owns the request. It, or the code to which it passes the request, must call
 * motet_discovery_request_complete(). */
typedef void (*motet_discovery_fn)(motet_discovery_request_t *request, void *argument);

/* Sets the function that finds nodes from now on. Replaces a previous one. release is called once with argument, when
 * discovery will not be called again. This includes calls that return an error. Errors: INVALID, INVALID_STATE (the
 * system cannot be in a cluster), CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_discovery_set(motet_system_t *system,
                                                                        motet_discovery_fn discovery,
                                                                        MOTET_NULLABLE void *argument,
                                                                        MOTET_NULLABLE motet_release_fn release);

/* Answers a request, and frees it.
 *
 *   code MOTET_OK  text has the addresses, with commas between them. The address of this node may be one of them
 *   another code   the lookup failed; text describes the failure for the log
 *
 * Invalid addresses also count as a failure. Since 0.1.
 */
MOTET_API void motet_discovery_request_complete(MOTET_TAKES MOTET_NULLABLE motet_discovery_request_t *request,
                                                int32_t code, MOTET_NULLABLE const char *text);

#ifdef __cplusplus
}
#endif
#endif
