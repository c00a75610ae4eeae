/* Router: an actor that distributes its messages over other actors, its routees. See docs/routers.md.
 *
 *     motet_props_t *props = motet_props_new(receive, NULL); // the handler of the routees
 *     motet_error_t *error = motet_props_set(props, "router", "round-robin-pool");
 *     if (error == NULL) {
 *         error = motet_props_set(props, "router.instances", "5");
 *     }
 *     if (error == NULL) {
 *         error = motet_system_spawn(system, props, "workers", NULL, 0, &actor); // the router with its 5 routees
 *     }
 *     motet_props_free(props);
 *     motet_error_free(error);
 *
 * There are two kinds. A pool creates its routees as its children. A group sends to existing actors, which it finds by
 * their paths. The property "router" is one of these logics, followed by "-pool" or "-group":
 *
 *   round-robin         Each routee in turn
 *   random              A random routee
 *   smallest-mailbox    The routee with the least work: the fewest waiting messages, or asks of this router that are
 *                       still open. For a tell, routees on other nodes come last, because their mailboxes are not known
 *   adaptive            Each routee in turn, but those on members with more load less often. An ask passes over a
 *                       routee with too many open asks. Needs router.cluster and cluster.load.interval
 *   balancing           The first routee that is idle: all routees share one mailbox, with the limit of their props.
 *                       Only for pools
 *   broadcast           All routees. An ask ends with the first reply, and fails only when all routees have failed
 *   scatter-gather      All routees. The sender receives the first reply; later ones are dropped
 *   tail-chopping       A random routee, then another one after each interval, until one replies. The sender receives
 *                       the first reply
 *   consistent-hashing  The routee that is responsible for the key of the message. When routees are added or removed,
 *                       most keys stay where they are
 *   affinity            The routee of the key, as with consistent hashing, but the next one while that is failing or
 *                       overloaded. For routees that only cache what they know about a key
 *
 * Properties, with their defaults in parentheses:
 *
 * For all routers:
 *
 *   router.cluster (off)  whether the routees are on the members of the cluster that are up or weakly-up and reachable.
 *                         A group uses each of router.paths on each member. A pool creates routees of a registered
 *                         type, spreads them evenly, and replaces those that stop. Before this node is up, there are no
 *                         routees. Not with a resizer, and not for balancing
 *
 * For pools:
 *
 *   router.instances (1)  the number of routees
 *   router.target-nodes   the nodes on which the routees are created in turn. While one is absent, the others get its
 *                         share. Needs props of a registered type
 *   router.resizer (off)  how the number of routees changes. With a resizer, the pool returns to its lower bound if
 *                         routees stop
 *
 * For groups:
 *
 *   router.paths  the routees, on any node. A message goes to the actor that is at the path at this time, unless the
 *                 path ends with an incarnation (#...). The props need no handler
 *
 * For routers with router.cluster = on:
 *
 *   router.use-roles                 the roles that a member needs for routees, all of them
 *   router.allow-local-routees (on)  whether this node also has routees
 *
 * For pools with router.cluster = on:
 *
 *   router.max-instances-per-node (1)  the number of routees on each member. If router.instances is set, it limits
 *                                      their total number
 *
 * For scatter-gather and tail-chopping:
 *
 *   router.within (5s)  the time for a reply. If it is over, or all routees have failed, the sender receives a failure
 *
 * For tail-chopping:
 *
 *   router.interval (10ms)  the time before the next routee gets the message. If a routee fails, the next one gets it
 *                           at once
 *
 * For consistent-hashing and affinity:
 *
 *   router.hash-key                   the field of a message that is its key: text, bytes or an integer. A message
 *                                     without a key is a dead letter with the cause INVALID, unless it is in a
 *                                     ConsistentHashableEnvelope
 *   router.virtual-nodes-factor (10)  the number of places of each routee on the hash ring. More places distribute the
 *                                     keys more evenly
 *
 * For adaptive:
 *
 *   router.metrics  the metrics of the load that count, with commas between them: cpu, memory, waiting, or those of the
 *                   program. Without it, they are cpu and waiting
 *
 * For pools with a resizer:
 *
 *   router.resizer.lower-bound (1)           the smallest size. router.instances must not be below it
 *   router.resizer.upper-bound (10)          the largest size. router.instances must not be above it
 *   router.resizer.messages-per-resize (10)  the number of messages after which the size is checked. It is also checked
 *                                            each second until the pool is idle
 *   router.resizer.pressure-threshold (1)    the number of waiting messages with which a routee counts as busy; 0: it
 *                                            is busy while it handles a message
 *   router.resizer.rampup-rate (0.2)         the share by which the pool grows when all routees are busy
 *   router.resizer.backoff-threshold (0.3)   the share of busy routees below which the pool shrinks
 *   router.resizer.backoff-rate (0.1)        the share by which it shrinks
 *
 * Configuration: settings such as actor.deployment."/service/worker"."router.instances" set the same properties for the
 * actor at this path, and override the code. If they contain "router", they replace the router of the code with all of
 * its properties. Without it, or with router = "from-code", they change single properties. The props of the code then
 * describe the routees. A setting cannot turn a routee into a router.
 *
 * Rules:
 *
 * - The properties supervision.* of the props apply to the routees of a pool. By default, only the routee that failed
 *   is restarted. If it escalates the failure, the router restarts with new routees.
 * - A broadcast-group may have no paths. Then actors join it with MOTET_TYPE_ADD_ROUTEE. While it is empty, its
 *   tells are dropped and are not dead letters.
 * - The router chooses the routee on the thread of the sender. Routees see the original sender, except with
 *   scatter-gather, tail-chopping, and an ask that goes to all routees.
 * - Messages from one sender to one routee stay in order, except with tail-chopping.
 * - Routers with the same routees choose the same routee for a key, on every node and in every language. Keys are
 *   hashed by their bytes, integers by their decimal digits, and routees by their paths.
 * - A pool on one node stops when its last routee has stopped, unless it has a resizer. A pool across nodes replaces
 *   its routees. A group may be empty. A message to a router without routees is a dead letter with the cause STOPPED,
 *   and an ask fails with MOTET_E_NOT_BEGUN.
 * - MOTET_TYPE_POISON_PILL stops a pool after its routees have handled their messages, also in a MOTET_TYPE_BROADCAST.
 *   MOTET_TYPE_KILL stops it and its routees at once. Both stop only the router of a group. To send them to its
 *   routees, put them into a MOTET_TYPE_BROADCAST.
 *
 * Messages: a program manages a router with messages from any node, such as MOTET_TYPE_ADD_ROUTEE (motet/types.h).
 * Messages from one sender take effect in order. A malformed one is a dead letter with the cause MALFORMED. So is a
 * MOTET_TYPE_BROADCAST or MOTET_TYPE_CONSISTENT_HASHABLE_ENVELOPE if motet_ref_tell() does not accept the type of the
 * inner message. The routee receives the inner message with the sender and trace of the outer one.
 *
 * Threads: as for every actor.
 */
#ifndef MOTET_ROUTER_H
#define MOTET_ROUTER_H

#include <motet/actor.h>

#endif
