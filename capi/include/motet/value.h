/* Values: the parameters, results, fields and rows of a class (motet/method.h), and plain messages. Each has a declared
 * type, and you read and set it by name:
 *
 *     int64_t balance = motet_value_int(self, "balance") + motet_value_int(in, "amount");
 *     motet_value_set_int(self, "balance", balance);
 *     motet_value_set_int(out, NULL, balance);
 *
 * A name is a field of a record, a key of a map, or a text or integer in a set. NULL stands for the value itself.
 *
 *   in C     are the types
 *   int      all integers; bool; time and duration, in nanoseconds, of which a time counts from 1970
 *   uint     the integers without a sign, which only this has for all of u64
 *   float    f32 and f64
 *   text     text, enum, uuid, decimal, date, localtime and localdatetime; ref, as a path such as "accounts/ada"
 *   bytes    bytes
 *   parts    records, lists, sets and maps
 *
 * Nil, a value that was never set, and a key that a map lacks all read as 0 or "". Setting a field of an optional
 * record creates that record. The type any takes every value, so it also serves for the unions, tuples and arrays of
 * other languages (docs/values.md).
 *
 * Errors: a wrong name or type reads as 0, "" or NULL, and a function that sets returns NOT_FOUND or TYPE_MISMATCH. The
 * first such error also fails the method or request to which the value belongs, with a text that names the field. So
 * you need not check each call. Every function accepts NULL as the value, and then returns 0, "", NULL or INVALID.
 *
 * Ownership: you free only the values of motet_value_new(). Any other belongs to its method, handler or request. The
 * parts of a value are valid as long as it is.
 *
 * Threads: use the values of one method or request in one thread at a time, even if you only read them.
 */
#ifndef MOTET_VALUE_H
#define MOTET_VALUE_H

#include <motet/ask.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_value motet_value_t;

/* Returns the declared type as one word, such as "i64", "enum", "list" or "record". That of an optional value is the
 * type inside. One of the type any has that of its content, and "any" if it is nil. Static text. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_value_type(const motet_value_t *value, MOTET_NULLABLE const char *name);

/* Returns an integer, a boolean, a time or a duration. Since 0.1. */
MOTET_API int64_t motet_value_int(const motet_value_t *value, MOTET_NULLABLE const char *name);

/* Returns an integer that is not negative. Since 0.1. */
MOTET_API uint64_t motet_value_uint(const motet_value_t *value, MOTET_NULLABLE const char *name);

/* Returns a float, or an integer as one. Since 0.1. */
MOTET_API double motet_value_float(const motet_value_t *value, MOTET_NULLABLE const char *name);

/* Returns a text. It belongs to the value, and is valid until that is set again. If it may contain NUL, read it with
 * motet_value_bytes(). Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_value_text(const motet_value_t *value, MOTET_NULLABLE const char *name);

/* Returns bytes or a text, and their size. They are valid until the value is set again. Since 0.1. */
MOTET_API MOTET_BORROWED const uint8_t *motet_value_bytes(const motet_value_t *value, MOTET_NULLABLE const char *name,
                                                          size_t *size);

/* Returns 0 for nil, for a value that was never set and for what a map or set lacks; otherwise 1. Since 0.1. */
MOTET_API int32_t motet_value_has(const motet_value_t *value, MOTET_NULLABLE const char *name);

/* Sets an integer, a boolean, a time or a duration. Like the following functions, it adds a key that a map lacks, and
 * returns MOTET_OK or the error. Since 0.1. */
MOTET_API int32_t motet_value_set_int(motet_value_t *value, MOTET_NULLABLE const char *name, int64_t number);

/* Sets an integer that is not negative. Since 0.1. */
MOTET_API int32_t motet_value_set_uint(motet_value_t *value, MOTET_NULLABLE const char *name, uint64_t number);

/* Sets a float. Since 0.1. */
MOTET_API int32_t motet_value_set_float(motet_value_t *value, MOTET_NULLABLE const char *name, double number);

/* Sets a copy of a text in UTF-8. NULL sets an optional value to nil. Since 0.1. */
MOTET_API int32_t motet_value_set_text(motet_value_t *value, MOTET_NULLABLE const char *name,
                                       MOTET_NULLABLE const char *text);

/* Sets a copy of bytes. Since 0.1. */
MOTET_API int32_t motet_value_set_bytes(motet_value_t *value, MOTET_NULLABLE const char *name,
                                        MOTET_NULLABLE const uint8_t *data, size_t size);

/* Sets a copy of another value with all its parts. NULL sets an optional value to nil. A field that the type lacks is
 * an error at once, and the rest is checked when the value is stored or sent. Parts that you have got before no longer
 * belong to the value. Since 0.1. */
MOTET_API int32_t motet_value_set(motet_value_t *value, MOTET_NULLABLE const char *name,
                                  MOTET_NULLABLE const motet_value_t *from);

/* Returns a field of a record, or what a map or set has under this name. It is valid as long as the value. Since 0.1.
 */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_value_t *motet_value_part(const motet_value_t *value,
                                                                              MOTET_NULLABLE const char *name);

/* Returns the same part for a change, which changes the value. It is valid as long as that. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_value_edit(motet_value_t *value,
                                                                        MOTET_NULLABLE const char *name);

/* Returns the number of parts of a list, set, map or record. Since 0.1. */
MOTET_API size_t motet_value_count(const motet_value_t *value);

/* Returns one of those parts, from the index 0. It is valid as long as the value. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_value_t *motet_value_at(const motet_value_t *value, size_t index);

/* Returns the same part for a change. It is valid as long as the value. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_value_edit_at(motet_value_t *value, size_t index);

/* Returns the key or field name of a part; "" in a list. An integer key has decimal digits, here and as a name. The
 * text is valid as long as the part. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_value_name(const motet_value_t *part);

/* Returns a new part at the end of a list or set, for which key is NULL. With a key, it returns that entry of a map or
 * element of a set, and adds it if it is missing. The part is valid as long as the collection. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_value_add(motet_value_t *collection,
                                                                       MOTET_NULLABLE const char *key);

/* Removes a part from its list, set or map. The part stays valid, so its memory is freed only with the whole value.
 * Returns MOTET_OK, or INVALID for a part of another value. Since 0.1. */
MOTET_API int32_t motet_value_remove(motet_value_t *collection, const motet_value_t *part);

/* Returns a whole value in MessagePack, which motet/codec.h converts to JSON. Its records have the fields that this
 * program has declared, with their defaults. The bytes belong to the value, and are
 * valid until the next use of it. Since 0.1. */
MOTET_API MOTET_BORROWED const uint8_t *motet_value_msgpack(const motet_value_t *value, size_t *size);

/* Does the same as motet_value_set(), from MessagePack. Further error: MALFORMED. Since 0.1. */
MOTET_API int32_t motet_value_set_msgpack(motet_value_t *value, const uint8_t *data, size_t size);

/* ---- Plain messages
 *
 * Declare a type with motet_system_declare() or motet_config_declare(), as in "shop.Order(item: text, count: i32 = 1)".
 * A type that is not declared, such as one of the engine, has the type any: it takes every field, and nothing is
 * checked. A handler reads its own message with motet_context_in() of motet/method.h.
 */

/* Creates a message as a value, which can be sent any number of times. Free it with motet_value_free(), also after an
 * error. Errors stick to it as to a request, and it is not sent then. Returns NULL only if there is no memory.
 *
 *   type  its name, such as "shop.Order"; NULL: that of from
 *   from  a message whose fields it copies, such as the reply of a future; NULL: the fields have their defaults. If it
 *         has another type or does not fit the declaration, the value has the error TYPE_MISMATCH
 *
 * Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_value_t *
motet_value_new(motet_system_t *system, MOTET_NULLABLE const char *type, MOTET_NULLABLE const motet_message_t *from);

/* Frees a value of motet_value_new(), and returns the first error that it has had. So one check covers all that was
 * read or set. Further error: INVALID (it is another value, and stays). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_value_free(MOTET_TAKES MOTET_NULLABLE motet_value_t *message);

/* Does the same as motet_ref_tell(), with a whole message as a value. If that has an error, or lacks a required field,
 * it is not sent, and the function returns that code. In a handler, the sender is usually motet_context_self(). Since
 * 0.1. */
MOTET_API int32_t motet_ref_tell_value(const motet_ref_t *target, MOTET_NULLABLE const motet_ref_t *sender,
                                       const motet_value_t *message);

/* Does the same as motet_ref_ask(). Free the future with motet_future_free(). Further errors: those of the value. Since
 * 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_ref_ask_value(const motet_ref_t *target,
                                                                        const motet_value_t *message,
                                                                        int64_t timeout_ns,
                                                                        MOTET_GIVES motet_future_t **out);

/* Does the same as motet_context_reply(). If the value or that of motet_context_in() has an error, it sends nothing,
 * and returns a code that fails the handler with the text of that error. Since 0.1. */
MOTET_API int32_t motet_context_reply_value(motet_context_t *context, const motet_value_t *message);

#ifdef __cplusplus
}
#endif

#endif
