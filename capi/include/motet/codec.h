/* Codec: converts values to payloads of messages and back.
 *
 * For the engine a payload is bytes. The name of the message type determines the codec: the part after '+', or
 * MessagePack if there is none. So "demo.Job+json" is JSON, and "demo.Job" is MessagePack. The receiver of a message
 * therefore always knows its codec.
 *
 *   codec    payload
 *   msgpack  one MessagePack value; extension MOTET_EXTENSION_REF is an actor reference
 *   json     the same values as JSON (RFC 8259)
 *   utf8     text in UTF-8
 *   raw      bytes
 *
 * The bindings for C++, Python, Java and Go encode and decode by themselves, and programs can register further codecs
 * there. Programs in C encode payloads themselves. They can use the functions below to check MessagePack and to convert
 * JSON:
 *
 *     motet_bytes_t *payload = NULL;
 *     const char *json = "{\"count\": 2}";
 *     motet_error_t *error = motet_json_to_msgpack((const uint8_t *)json, strlen(json), &payload);
 *     if (error == NULL) {
 *         motet_ref_tell(target, NULL, type, motet_bytes_data(payload), motet_bytes_size(payload));
 *         motet_bytes_free(payload);
 *     }
 *     motet_error_free(error);
 *
 * Threads: every function may be called from any thread. Use a motet_bytes_t in one thread at a time.
 */
#ifndef MOTET_CODEC_H
#define MOTET_CODEC_H

#include <motet/error.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The result of a conversion. */
typedef struct motet_bytes motet_bytes_t;

/* Returns 1 if the bytes are well-formed UTF-8, as the codec utf8 requires, else 0. Since 0.1. */
MOTET_API int32_t motet_utf8_valid(MOTET_NULLABLE const uint8_t *data, size_t size);

/* Checks that the bytes are one MessagePack value that all languages read in the same way: at most 64 levels deep, all
 * text in UTF-8, valid timestamps, and no duplicate keys in a map. Call it in C for payloads that you send and receive.
 * Errors: INVALID, MALFORMED (the message names the place, such as "order.items[3]"). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_msgpack_check(MOTET_NULLABLE const uint8_t *data,
                                                                        size_t size);

/* Converts one MessagePack value to JSON. An actor reference becomes {"$ref": path}, and a timestamp becomes {"$date":
 * "2026-01-02T03:04:05Z"}.
 *
 * Returns MALFORMED for values that JSON cannot express: binary data, other extensions, map keys that are not text,
 * infinity, NaN, and more than 64 levels. Other errors: INVALID, NO_MEMORY. Free the result with motet_bytes_free().
 * Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_json_from_msgpack(MOTET_NULLABLE const uint8_t *data, size_t size, MOTET_GIVES motet_bytes_t **out);

/* Converts JSON to MessagePack. Integers of up to 64 bits stay integers; all other numbers become floats. {"$ref":
 * path} becomes an actor reference, and {"$date": time} a timestamp. Other uses of the keys "$ref" and "$date" are
 * malformed.
 *
 * Errors: INVALID, MALFORMED (the message names the place), NO_MEMORY. Free the result with motet_bytes_free(). Since
 * 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_json_to_msgpack(MOTET_NULLABLE const uint8_t *data,
                                                                          size_t size, MOTET_GIVES motet_bytes_t **out);

/* Returns the bytes. A NUL follows them, which motet_bytes_size() does not count. Valid until the object is freed; NULL
 * for NULL. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const uint8_t *motet_bytes_data(MOTET_NULLABLE const motet_bytes_t *bytes);

/* Returns the number of bytes. Since 0.1. */
MOTET_API size_t motet_bytes_size(MOTET_NULLABLE const motet_bytes_t *bytes);

/* Frees the bytes. Since 0.1. */
MOTET_API void motet_bytes_free(MOTET_TAKES MOTET_NULLABLE motet_bytes_t *bytes);

#ifdef __cplusplus
}
#endif
#endif
