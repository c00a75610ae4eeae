/* Topics and services: receivers that pass messages on to the actors that have subscribed to them, on any node of a
 * cluster. They exist on every node, and are not spawned. They have these paths:
 *
 *   /topics/NAME           A message goes to each subscriber without a group, and to one subscriber of each group.
 *                          Without subscribers it is dropped, and an ask fails with NOT_BEGUN.
 *   /topics/NAME;required  The same topic, but a message without subscribers is a dead letter with the cause STOPPED.
 *   /services/NAME         A message goes to one of the subscribers: an ask to that with the fewest open ones, and a
 * tell to each in turn. Without subscribers it is a dead letter with the cause STOPPED.
 *
 *     motet_ref_t *news = NULL;
 *     motet_error_t *error = motet_system_topic(system, "news", 0, &news);
 *     if (error == NULL) {
 *         motet_ref_tell(news, NULL, type, data, size);
 *         motet_ref_free(news);
 *     }
 *     motet_error_free(error);
 *
 * A name can be any text, such as "orders/eu" or "General Chat". The path has it percent-encoded, and has
 * at most 255 bytes. Subscribers receive the message itself, with its sender and its trace. Delivery is at most once.
 * The messages of one sender to one topic stay in order. An ask ends with the first reply, and fails only if all its
 * copies have failed. While the node joins a cluster, messages and requests wait until it is up.
 *
 * Send MOTET_TYPE_SUBSCRIBE, MOTET_TYPE_UNSUBSCRIBE, MOTET_TYPE_GET_LISTING and MOTET_TYPE_WATCH_LISTING
 * (motet/types.h) to the same receivers. A request that fails is a dead letter, and an ask fails with its cause:
 *
 *   MALFORMED   The payload has no actor.
 *   INVALID     The actor is on another node, or the group is not accepted.
 *   STOPPED     The actor has stopped.
 *   UNTRUSTED   This node has only the rights of a client.
 *   TOO_LARGE   The subscriptions of this node would take more than 8 MiB.
 *   QUEUE_FULL  100,000 changes wait for other members, or this node has 100,000 watches.
 *
 * If a WatchListing fails that is not an ask, its sender gets a MOTET_TYPE_FAILURE.
 *
 * docs/topics.md has the guarantees.
 *
 * Threads: as for every actor.
 */
#ifndef MOTET_TOPIC_H
#define MOTET_TOPIC_H

#include <motet/ref.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the topic with a name. required: 1 if a message without subscribers is a dead letter. Free the result with
 * motet_ref_free(). Errors: INVALID, BAD_NAME (the name is empty or too long, or a part of it is "*"), CLOSED, FORKED,
 * NO_MEMORY. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_topic(motet_system_t *system, const char *name,
                                                                       int32_t required, MOTET_GIVES motet_ref_t **out);

/* Returns the service with a name. Free the result with motet_ref_free(). Errors: those of motet_system_topic().
 * Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_system_service(motet_system_t *system, const char *name,
                                                                         MOTET_GIVES motet_ref_t **out);

#ifdef __cplusplus
}
#endif
#endif
