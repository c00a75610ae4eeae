/* Lease: a lock in an external store that at most one node holds. It decides which side of a network partition
 * continues.
 *
 * The cluster uses it with cluster.downing.strategy = "lease-majority". When members cannot reach each other, the side
 * that gets the lease continues, and the other one ends. For a lease in etcd, use the setting cluster.downing.lease.
 * For any other store, the program provides a function that begins a request and returns immediately. The answer
 * follows with motet_lease_request_complete():
 *
 *     static void on_request(motet_lease_request_t *request, void *store) {
 *         // Pass the request to a thread that asks the store for motet_lease_request_name(). That thread then calls:
 *         motet_lease_request_complete(request, MOTET_E_REFUSED, "another node holds it");
 *     }
 *
 * The store must grant the lease to one owner at a time. It must grant it again to the present owner. It should let the
 * lease expire some time after the owner is gone, and later than cluster.downing.lease-release-after.
 *
 * Threads: every function may be called from any thread. The engine calls the function of the program on its own
 * threads, so it must not block. Use a request in one thread at a time.
 */
#ifndef MOTET_LEASE_H
#define MOTET_LEASE_H

#include <motet/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The operation of a request.
 *
 *   ACQUIRE  get the lease. Succeeds also if the owner holds it already
 *   CHECK    check whether the owner holds it
 *   RELEASE  return it
 */
#define MOTET_LEASE_ACQUIRE 1
#define MOTET_LEASE_CHECK 2
#define MOTET_LEASE_RELEASE 3

typedef struct motet_lease_request motet_lease_request_t;

/* Begins a request. The function owns the request. It, or the code to which it passes the request, must call
 * motet_lease_request_complete(). */
typedef void (*motet_lease_fn)(motet_lease_request_t *request, void *argument);

/* Sets the function that the cluster of a system uses for leases from now on. Replaces a previous one. release is
 * called once with argument, when lease will not be called again. This includes calls that return an error. Errors:
 * INVALID, INVALID_STATE (the system cannot be in a cluster), CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_lease_set(motet_system_t *system, motet_lease_fn lease,
                                                                    MOTET_NULLABLE void *argument,
                                                                    MOTET_NULLABLE motet_release_fn release);

/* Returns the operation, one of MOTET_LEASE_*. Since 0.1. */
MOTET_API int32_t motet_lease_request_operation(const motet_lease_request_t *request);

/* Return the name of the lease (cluster.downing.lease-name), and the owner, which is the address and uid of a node.
 * Valid until the request is completed. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_lease_request_name(const motet_lease_request_t *request);
MOTET_API MOTET_BORROWED const char *motet_lease_request_owner(const motet_lease_request_t *request);

/* Answers a request, and frees it.
 *
 *   MOTET_OK         the owner holds the lease; or has returned it, if the operation was MOTET_LEASE_RELEASE
 *   MOTET_E_REFUSED  another owner holds the lease
 *   another code     the answer is unknown, for example because the store cannot be reached
 *
 * message: a description for the log, or NULL. If the answer is unknown or does not come within
 * cluster.downing.lease-timeout, the node asks again, four times in all. Since 0.1.
 */
MOTET_API void motet_lease_request_complete(MOTET_TAKES MOTET_NULLABLE motet_lease_request_t *request, int32_t code,
                                            MOTET_NULLABLE const char *message);

#ifdef __cplusplus
}
#endif
#endif
