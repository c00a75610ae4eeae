/* Cluster: which nodes belong together, which of them are up, and which can be reached.
 *
 * A node joins a cluster through seed nodes, which are addresses of other nodes. They are in the setting
 * cluster.seed-nodes, or in a call:
 *
 *     motet_error_t *error = motet_cluster_join_seeds(system, "motet.tcp://shop@10.0.0.1:2551");
 *     if (error == NULL) {
 *         error = motet_cluster_wait_up(system, 30000);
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
 * one that replies and is a member admits this node. If this node is the first in the list and no other seed node has a
 * cluster, it starts a new one.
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
 * waits in the same way until the members have the subscriptions of this node to topics.
 *
 * timeout_ms: the longest wait in milliseconds; negative: without limit. Do not call it in a handler. Errors: TIMEOUT,
 * JOIN_REFUSED (the message has the reason), INVALID_STATE, CLOSED (the system is closed, or the node is no longer a
 * member). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_wait_up(motet_system_t *system, int64_t timeout_ms);

/* Member data: small values that a node shares with all members, such as the port of another service, or the version
 * of a model. They spread like changes of the membership, and end with the member.
 *
 * motet_cluster_set_data() sets a value of this node, or replaces it. motet_cluster_remove_data() removes it, and does
 * nothing if there is none. Both may be called before the node joins. The data are copied. Subscribers of
 * "cluster" on all members receive MOTET_TYPE_MEMBER_DATA_CHANGED.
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

/* Returns the present state as this node sees it. Free it with motet_cluster_state_free(). Errors: INVALID_STATE,
 * CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_state(motet_system_t *system,
                                                                        MOTET_OWNED motet_cluster_state_t **out);

/* Returns the number of members. Since 0.1. */
MOTET_API int64_t motet_cluster_state_size(const motet_cluster_state_t *state);

/* Return the address, status, roles (with commas between them) and uid of a member. index: from 0, in the order of
 * addresses. NULL or 0 if the index is too large. Valid as long as the state. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_address(const motet_cluster_state_t *state,
                                                                                int64_t index);
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_status(const motet_cluster_state_t *state,
                                                                               int64_t index);
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_roles(const motet_cluster_state_t *state,
                                                                              int64_t index);
MOTET_API uint64_t motet_cluster_state_uid(const motet_cluster_state_t *state, int64_t index);

/* Returns 1 if the member can be reached, else 0. Since 0.1. */
MOTET_API int32_t motet_cluster_state_reachable(const motet_cluster_state_t *state, int64_t index);

/* Return for the member with this index:
 *
 *   version    the version of its application (cluster.version); NULL if the index is too large. Valid as long as the
 *              state
 *   up_number  its age: 1 is the oldest member; 0 before it is up
 *   seen       1 if it is known to have seen this state, else 0
 *
 * Since 0.1.
 */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_version(const motet_cluster_state_t *state,
                                                                                int64_t index);
MOTET_API int64_t motet_cluster_state_up_number(const motet_cluster_state_t *state, int64_t index);
MOTET_API int32_t motet_cluster_state_seen(const motet_cluster_state_t *state, int64_t index);

/* Returns a key of the member's data. index: of the member. entry: from 0, in the order of the keys. NULL if an index
 * is too large. Valid as long as the state. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_data_key(const motet_cluster_state_t *state,
                                                                                 int64_t index, int64_t entry);

/* Returns the value of a key in the member's data. Free it with motet_bytes_free(). Errors: NOT_FOUND (no such member
 * or key), INVALID. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_cluster_state_data(const motet_cluster_state_t *state,
                                                                             int64_t index, const char *key,
                                                                             MOTET_OWNED motet_bytes_t **out);

/* Returns the status of this node; "removed" if it is not a member, or no longer one. Valid as long as the state. Since
 * 0.1. */
MOTET_API MOTET_BORROWED const char *motet_cluster_state_own_status(const motet_cluster_state_t *state);

/* Returns 1 if the cluster has converged: all members have seen this state, and none is unreachable. Else 0. Since 0.1.
 */
MOTET_API int32_t motet_cluster_state_converged(const motet_cluster_state_t *state);

/* Return the number of suspicions, and for each one, from index 0: the address of the member that suspects (monitor),
 * the address of the suspected member (subject), and the reason. NULL if the index is too large. A single suspicion
 * does not make a member unreachable. Valid as long as the state. Since 0.1. */
MOTET_API int64_t motet_cluster_state_suspicions(const motet_cluster_state_t *state);
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *
motet_cluster_state_suspicion_monitor(const motet_cluster_state_t *state, int64_t index);
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *
motet_cluster_state_suspicion_subject(const motet_cluster_state_t *state, int64_t index);
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *
motet_cluster_state_suspicion_reason(const motet_cluster_state_t *state, int64_t index);

/* Returns the address of the leader of the members with a role; NULL if there is none. Valid as long as the state.
 * Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_role_leader(const motet_cluster_state_t *state,
                                                                                    const char *role);

/* Returns the state as a JSON object. Valid as long as the state.
 *
 *   self, uid, status     this node
 *   cluster               the id of the cluster; null if there is none
 *   joining               while the node tries to join: the nodes that it has asked, and their answers; else null
 *   leader, role_leaders  an address; {role: address}
 *   converged, blockers   whether the cluster has converged, and the addresses of the members that prevent it
 *   members               [{address, uid, status, roles, version, up_number, incarnation, reachable, seen, data}].
 *                         data has the size of each value: {key: bytes}
 *   unreachable           [address]
 *   suspicions            [{monitor, subject, silence_ms, reason}]
 *   local_health          0 normally. It is above 0 if this node has recently suspected several members wrongly, and no
 *                         other node agreed. It is then the number of these members minus one, and the problem is
 *                         probably this node
 *   ignored               {reason: number}: packets that this node has ignored
 *
 * A uid has 64 bits, and is therefore a string. Since 0.1.
 */
MOTET_API MOTET_BORROWED const char *motet_cluster_state_json(const motet_cluster_state_t *state);

/* Returns the address of the leader; NULL if there is none. Valid as long as the state. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_cluster_state_leader(const motet_cluster_state_t *state);

/* Frees a state. Since 0.1. */
MOTET_API void motet_cluster_state_free(MOTET_TAKES MOTET_NULLABLE motet_cluster_state_t *state);

#ifdef __cplusplus
}
#endif
#endif
