/* Remoting: the connections of a system to other nodes.
 *
 * This header lists the present connections. An actor can also subscribe to "remoting" (motet/system.h) and receive
 * each change as an event (motet/types.h). docs/remoting.md describes the states of a connection.
 *
 * Threads: every function may be called from any thread.
 */
#ifndef MOTET_REMOTING_H
#define MOTET_REMOTING_H

#include <motet/codec.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns all nodes with which this system has exchanged data or tried to, in the order of their addresses. The result
 * is a list of maps in MessagePack. Later versions can add keys, so skip unknown ones.
 *
 *   address  the address of the node
 *   state    the state of the association: "idle", "handshaking", "active", "gated" or "quarantined"
 *   uid      the uid of the last known instance of the node; 0 if none is known
 *   phi      how strongly the failure detector suspects the node (docs/remoting.md). For members of the cluster this is
 *            the detector of the cluster, else the one of remote death watch. 0 if neither monitors the node.
 *            It is a float, or an integer if it has no fraction
 *   queued   the number of bytes that wait to be sent to the node
 *
 * Free the result with motet_bytes_free(). Errors: INVALID, CLOSED, FORKED, NO_MEMORY, INVALID_STATE (remote.enabled is
 * off), TIMEOUT (remoting was too busy to reply within 10 seconds). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_peers(motet_system_t *system,
                                                                       MOTET_GIVES motet_bytes_t **out);

#ifdef __cplusplus
}
#endif
#endif
