/* Cluster: which nodes belong together, which of them are up, and which can be reached.
 *
 * A node joins a cluster through seed nodes, which are addresses of other nodes. They are in the setting
 * cluster.seed-nodes, or in a call:
 *
 *     motet_error_t *error = motet_cluster_join_seeds(system, "motet.tcp://shop@10.0.0.1:2551");
 *     if (error == NULL) {
 *         error = motet_cluster_wait_up(system, 30 * MOTET_SECOND);
 *     }
 *     motet_error_free(error);
 *
 * All members know the list of members and the status of each one: joining, weakly-up, up, preparing-for-shutdown,
 * ready-for-shutdown, leaving, exiting, down, removed. See docs/membership.md.
 *
 * If a node leaves its cluster, or the others declare it down, its system shuts down (motet/shutdown.h). To join again,
 * start a new system.
 *
 * Events: an actor that subscribes to "cluster" (motet_system_subscribe()) first receives a MOTET_TYPE_CLUSTER_STATE,
 * and then a message for each change (motet/types.h). If changes follow each other closely, one message can stand for
 * several. For example, a member can be up when it is first reported.
 *
 * Threads: every function may be called from any thread. A motet_cluster_state_t is a copy of the state at one moment.
 * Use it in one thread at a time.
 */
#ifndef MOTET_CLUSTER_H
#define MOTET_CLUSTER_H

#include <motet/actor.h>
#include <motet/codec.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The tag differs from the type's name because motet_cluster_state is a function. */
typedef struct motet_cluster_picture motet_cluster_state_t;

/* Joins the cluster of the node at an address, "motet.tcp://System@host:port". A node that joins its own address starts
 * a new cluster.
 *
 * The call resolves the host name, which may block. It does not wait until the node is a member: use
 * motet_cluster_wait_up() or events. Errors: BAD_ADDRESS (malformed, cannot be resolved, or of another system name),
 * INVALID_STATE (already a member, or cluster.enabled is off), CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_join(motet_system_t *system, const char *address);

/* Joins a cluster through seed nodes. seeds: addresses with commas between them, as in cluster.seed-nodes. The first
 * one that replies and is a member admits this node. If no seed node has a cluster, they start a new one as soon as
 * more than half of them run.
 *
 * Errors: BAD_ADDRESS (the list is empty, an address is malformed or of another system name, or none can be resolved),
 * INVALID_STATE, CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_join_seeds(motet_system_t *system, const char *seeds);

/* Makes a member leave the cluster in order. NULL or the own address stands for this node. Its system then closes, even
 * if it is not a member. Errors: BAD_ADDRESS, NOT_FOUND (no such member), INVALID_STATE, CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_leave(motet_system_t *system,
                                                                        MOTET_NULLABLE const char *address);

/* Declares a member down. Its vote ends, and it is removed as soon as the other members have agreed. Use it only if the
 * member no longer runs: see motet/quorum_lease.h. If the members are not a quorum without an earlier instance at the
 * address, that instance is meant. Errors: those of motet_cluster_leave(). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_down(motet_system_t *system, const char *address);

/* Prepares the shutdown of the whole cluster. All members that are up become preparing-for-shutdown, and
 * ready-for-shutdown when they all agree. From then on, no node can join or become up. Members can still leave. Errors:
 * INVALID_STATE (not a member), CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_prepare_for_full_shutdown(motet_system_t *system);

/* Subscribes an actor of this system to "cluster". initial selects what the actor receives first:
 *
 *   MOTET_INITIAL_STATE_AS_SNAPSHOT  one MOTET_TYPE_CLUSTER_STATE, as with motet_system_subscribe()
 *   MOTET_INITIAL_STATE_AS_EVENTS    a MOTET_TYPE_MEMBER_* for each member, then events for the unreachable members and
 *                                    the leaders
 *
 * End the subscription with motet_system_unsubscribe(). Errors: INVALID, INVALID_STATE, CLOSED. Since 0.1.
 */
#define MOTET_INITIAL_STATE_AS_SNAPSHOT 1
#define MOTET_INITIAL_STATE_AS_EVENTS 2
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_cluster_subscribe(motet_system_t *system, const motet_ref_t *subscriber, int32_t initial);

/* Calls a function once. motet_cluster_on_up(): when motet_cluster_wait_up() would return NULL, which can be up to 2 s
 * after the node is up. motet_cluster_on_removed(): when this node was removed from its cluster, or its system has
 * ended.
 *
 * If that has happened already, the function is called at once. Otherwise it is called on a thread of the engine, so it
 * must not block. release is called once with argument, after the call, or if there will be none. This includes calls
 * that return an error.
 *
 * Errors: INVALID, INVALID_STATE, CLOSED. Since 0.1.
 */
typedef void (*motet_cluster_fn)(void *argument);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_on_up(motet_system_t *system, motet_cluster_fn call,
                                                                        MOTET_NULLABLE void *argument,
                                                                        MOTET_NULLABLE motet_release_fn release);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_on_removed(motet_system_t *system,
                                                                             motet_cluster_fn call,
                                                                             MOTET_NULLABLE void *argument,
                                                                             MOTET_NULLABLE motet_release_fn release);

/* Waits until this node is up and may act (motet/quorum_lease.h), so that singletons and partitions can work on it. If
 * the node is up but may not act yet, the call waits for that too, but at most 2 s longer. Then it returns NULL. It
 * waits in the same way until the members have the subscriptions of this node to topics. At last, it waits until the
 * tables of the rows that this node hosts exist (docs/rows.md). If one of them cannot be used, it fails with
 * INVALID_STATE and the reason.
 *
 * A client of a cluster is up while it knows the members, and one of them answers (docs/health.md).
 *
 * timeout_ns: the longest wait; negative: without limit. Do not call it in a handler. Errors: TIMEOUT,
 * JOIN_REFUSED (the message has the reason), INVALID_STATE, CLOSED (the system is closed, or the node is no longer a
 * member). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_wait_up(motet_system_t *system, int64_t timeout_ns);

/* Member data: small values that a node shares with all members, such as the port of another service, or the version
 * of a model. They spread like changes of the membership, and end with the member.
 *
 * motet_cluster_set_data() sets a value of this node, or replaces it. motet_cluster_remove_data() removes it, and does
 * nothing if there is none. Both may be called before the node joins. The data are copied. Subscribers of
 * "cluster" on all members receive MOTET_TYPE_MEMBER_DATA_CHANGED, and motet_cluster_report() has the values.
 *
 *   limit        size
 *   key          1 to 64 bytes of UTF-8; keys that begin with "motet." are reserved, and programs do not see them
 *   keys         32 per node
 *   all of them  2,048 bytes per node, keys and values together
 *
 * Use them only for values that rarely change: nodes can join and leave only after all members have seen the last
 * change of any member. Use a replicated map (motet/map.h) for more data, or for more changes.
 *
 * Errors: INVALID (the key), TOO_LARGE, INVALID_STATE (cluster.enabled is off), CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_cluster_set_data(motet_system_t *system, const char *key, MOTET_NULLABLE const uint8_t *data, size_t size);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_remove_data(motet_system_t *system, const char *key);

/* Returns the members and the leader as this node sees them now. motet_cluster_report() has more details. Free the
 * state with motet_cluster_state_free(). Errors: INVALID_STATE, CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_state(motet_system_t *system,
                                                                        MOTET_GIVES motet_cluster_state_t **out);

/* Returns the number of members. Since 0.1. */
MOTET_API int64_t motet_cluster_state_size(const motet_cluster_state_t *state);

/* Return the address and the status of a member. index: from 0, in the order of addresses. NULL if the index is too
 * large. Valid as long as the state. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_address(const motet_cluster_state_t *state,
                                                                                int64_t index);
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_status(const motet_cluster_state_t *state,
                                                                               int64_t index);

/* Returns the address of the leader; NULL if there is none. Valid as long as the state. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_leader(const motet_cluster_state_t *state);

/* Frees a state. Since 0.1. */
MOTET_API void motet_cluster_state_free(MOTET_TAKES MOTET_NULLABLE motet_cluster_state_t *state);

/* Returns the details of the present state, as a map in MessagePack. Later versions can add keys, so skip unknown ones.
 *
 *   state       the payload of a MOTET_TYPE_CLUSTER_STATE (motet/types.h): members with their roles and uids,
 *               unreachable members, and leaders
 *   data        {address: {key: bytes}}: the member data of all members that have some
 *   suspicions  [{monitor, subject, reason}]: the address of a member that suspects another one, the address of that
 *               one, and a description. A single suspicion does not make a member unreachable
 *
 * Free the result with motet_bytes_free(). Errors: INVALID_STATE, CLOSED. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_report(motet_system_t *system,
                                                                         MOTET_GIVES motet_bytes_t **out);

/* Returns all that this node knows about its cluster as a JSON object, for operators and their tools.
 *
 *   self, uid, status     this node
 *   cluster               the id of the cluster; null if there is none
 *   joining               while the node tries to join: the nodes that it has asked, and their answers; else null
 *   leader, role_leaders  an address; {role: address}
 *   converged, blockers   whether the cluster has converged, and the addresses of the members that prevent it
 *   members               [{address, uid, status, roles, version, motet_version, up_number, incarnation, reachable,
 *                         seen, data}]. data has the size of each value: {key: bytes}
 *   unreachable           [address]
 *   suspicions            [{monitor, subject, silence_ms, reason}]
 *   local_health          0 normally. It is above 0 if this node has recently suspected several members wrongly, and no
 *                         other node agreed. It is then the number of these members minus one, and the problem is
 *                         probably this node
 *   ignored               {reason: number}: packets that this node has ignored
 *
 * A uid has 64 bits, and is therefore a string. Free the result with motet_bytes_free(). Errors: INVALID_STATE, CLOSED.
 * Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_snapshot(motet_system_t *system,
                                                                           MOTET_GIVES motet_bytes_t **out);

#ifdef __cplusplus
}
#endif
#endif
