/* Quorum lease: the right of a node to act. It ends before another node can take over the work of this one. Check it
 * before each act that two nodes must never do at the same time, such as a write to shared storage.
 *
 * After a network partition, one side of the cluster takes over the work of the other side. The nodes of that side may
 * not know this yet. So check the quorum lease each time:
 *
 *     int64_t epoch = motet_quorum_lease_epoch(lease);
 *     if (epoch == 0) {
 *         return MOTET_E_INVALID_STATE; // this node may not act now
 *     }
 *     // write to the storage, with the epoch
 *
 * How it works: each member renews its quorum lease several times within cluster.quorum-lease.duration. For this it
 * needs the confirmation of a quorum of the members. Without it, the lease ends after this time, even if the process
 * was paused meanwhile. Members that take over its work wait for this time and 5 % longer, because clocks differ. An
 * act that was allowed may take cluster.quorum-lease.margin.
 *
 * The epoch is a fencing token. For each key, let the storage reject writes with a lower epoch than the highest it has
 * seen. A node that takes over from a removed member always has a higher epoch than that member ever had. This also
 * holds after the whole cluster was restarted, unless the clock of its first node was set back. Each new owner of a
 * singleton or partition has a higher epoch than the earlier owners had while they ran it, whatever has moved it.
 *
 * For singletons and partitions, the engine checks the quorum lease before each message. If the lease ends while a
 * handler runs, the engine cancels the handler in languages that support this (docs/singleton.md). A handler that
 * computes for a long time must check the quorum lease itself.
 *
 * Limits:
 *
 * - The quorum lease relies on the rule that at most one side of a partition continues (docs/membership.md). This is
 *   not true if members are declared down by hand and still run.
 *
 * Threads: every function may be called from any thread. A quorum lease stays valid after its system has ended; the
 * node may not act then.
 */
#ifndef MOTET_QUORUM_LEASE_H
#define MOTET_QUORUM_LEASE_H

#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_quorum_lease motet_quorum_lease_t;

/* Returns the quorum lease of this node. Free it with motet_quorum_lease_free(). Errors: INVALID_STATE (cluster.enabled
 * is off), INVALID, CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_quorum_lease_open(motet_system_t *system,
                                                                            MOTET_GIVES motet_quorum_lease_t **out);

/* Returns 0 if this node may not act now. Otherwise returns the epoch for the storage, which never decreases. The call
 * only reads a clock and takes no lock, so it is cheap enough for each message. Since 0.1. */
MOTET_API int64_t motet_quorum_lease_epoch(MOTET_NULLABLE const motet_quorum_lease_t *lease);

/* Returns how many nanoseconds this node must wait before it may take over the work of a removed member; 0: it may do
 * so now. After the wait, call it again. uid: the uid of the member, as in MOTET_TYPE_MEMBER_REMOVED.
 *
 * Errors: INVALID_STATE (the member is not removed yet, or this node is not a member), NOT_FOUND (no member with this
 * uid was removed within the last day), INVALID, CLOSED, FORKED. Since 0.1.
 */
MOTET_API int64_t motet_quorum_lease_takeover_wait(const motet_quorum_lease_t *lease, uint64_t uid);

/* Frees a quorum lease. Since 0.1. */
MOTET_API void motet_quorum_lease_free(MOTET_TAKES MOTET_NULLABLE motet_quorum_lease_t *lease);

#ifdef __cplusplus
}
#endif
#endif
