/* Load: metrics that show how busy each member of a cluster is. Routers with the logic adaptive use them
 * (motet/router.h).
 *
 * A node with the setting cluster.load.interval has the actor "/system/load". It measures these metrics once in each
 * interval, and spreads them by gossip:
 *
 *   cpu      the time in which the processors of the machine were busy, in percent
 *   memory   the used memory in percent: of the machine, or of the limit of the process, whichever is larger
 *   waiting  the number of messages in the mailboxes of the actors below /user
 *
 * Send it MOTET_TYPE_GET_LOADS or MOTET_TYPE_WATCH_LOADS to read a metric of all members. MOTET_TYPE_SET_LOAD sets up
 * to 16 metrics of the program (motet/types.h). A request that fails is a dead letter, and an ask fails with its cause:
 *
 *   MALFORMED   The payload has no metric.
 *   INVALID     The name, the value or the watcher is not accepted.
 *   TOO_LARGE   This node has 16 metrics of the program already.
 *   QUEUE_FULL  This node has 100,000 watches.
 *
 * Threads: as for every actor.
 */
#ifndef MOTET_LOAD_H
#define MOTET_LOAD_H

#include <motet/ref.h>

#endif
