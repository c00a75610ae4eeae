/* Payloads: MessagePack maps, as the messages of this example are. Programs with richer messages use a library, such as
 * msgpack-c.
 */
#ifndef EXAMPLES_PAYLOAD_H
#define EXAMPLES_PAYLOAD_H

#include <motet/motet.h>

/* Returns a copy of a text field of a message; NULL if there is none. The caller frees it. */
char *payload_text(const motet_message_t *message, const char *name);

/* Returns an integer field of a message; -1 if there is none, or if it is negative. */
int64_t payload_integer(const motet_message_t *message, const char *name);

/* A payload that is being written. Begin with all zero, and free the data. */
typedef struct payload {
    uint8_t *data;
    size_t size;
} payload_t;

/* These append a value, or the start of a map or list: its values follow, and in a map a key before each. */
void payload_add_map(payload_t *payload, size_t count);
void payload_add_list(payload_t *payload, size_t count);
void payload_add_integer(payload_t *payload, int64_t value);
void payload_add_text(payload_t *payload, const char *text);
void payload_add_ref(payload_t *payload, const motet_ref_t *ref);

#endif
