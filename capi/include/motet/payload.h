/* Large payloads: send and keep them without a copy.
 *
 * A payload of MOTET_LARGE_PAYLOAD bytes or more has memory of its own, which begins a page and has a count of holders.
 * Every function that sends, stashes or schedules a message shares that memory if it gets the whole payload, with the
 * type that it had before. So a received payload is passed on without a copy. A new one is written in place:
 *
 *     motet_payload_t *payload = motet_payload_new(size);
 *     encode(motet_payload_data(payload), size);
 *     motet_ref_tell(model, NULL, type, motet_payload_data(payload), size);
 *     motet_payload_free(payload);
 *
 * A payload counts for actor.total-mailbox-size until its last holder has freed it. It needs no system.
 *
 * Threads: any.
 */
#ifndef MOTET_PAYLOAD_H
#define MOTET_PAYLOAD_H

#include <motet/error.h>

#ifdef __cplusplus
extern "C" {
#endif

/* In bytes: the smallest large payload, and the smallest elements of a large array. */
#define MOTET_LARGE_PAYLOAD 262144
#define MOTET_LARGE_ARRAY 65536

typedef struct motet_payload motet_payload_t;

/* Creates a payload of size bytes, whose content is not defined. Write all of it before it is sent, and do not change
 * it afterwards. Free it with motet_payload_free(). Returns NULL if there is no memory, or size is above 1 GiB.
 * Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_payload_t *motet_payload_new(size_t size);

/* Returns the first byte of a payload; NULL for NULL. Valid until the payload is freed. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE uint8_t *motet_payload_data(MOTET_NULLABLE motet_payload_t *payload);

/* Keeps the large payload that contains these bytes, which are valid now. They stay so until motet_payload_free(), also
 * after the handler or the system has ended. Never write to them. Returns NULL if they are not part of a large payload:
 * copy them then. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_payload_t *motet_payload_retain(MOTET_NULLABLE const uint8_t *data,
                                                                           size_t size);

/* Frees a payload, unless it has other holders. Since 0.1. */
MOTET_API void motet_payload_free(MOTET_TAKES MOTET_NULLABLE motet_payload_t *payload);

#ifdef __cplusplus
}
#endif
#endif
