/* Rules for logs, settings and payloads that the engine keeps for the bindings, so that all languages follow the same
 * ones.
 *
 * Threads: every function may be called from any thread.
 */
#ifndef MOTET_BINDING_SUPPORT_H
#define MOTET_BINDING_SUPPORT_H

#include <motet/codec.h>
#include <motet/log.h>
#include <motet/payload.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Adds a line of the program, and does not wait for the logger. With a log that is NULL or closed, the line goes to
 * standard error. level: one of MOTET_LOG_*; with another value the call has no effect. The settings do not apply to
 * the line. Its text can be a stack trace: line breaks stay, and are followed by the margin "  | ". Other control
 * characters are escaped. tag: any number, for motet_log_line_tag(). Since 0.1. */
MOTET_API void motet_log_add(MOTET_NULLABLE motet_log_t *log, int32_t level, const char *system, const char *category,
                             const char *text, int64_t tag);

/* Returns the tag of a line from motet_log_add(). A line of the engine has 0, or -1 if an operator has set the level of
 * its category. A binding then writes it even if the logger of the program has a higher level. Since 0.1. */
MOTET_API int64_t motet_log_line_tag(const motet_log_line_t *line);

/* Returns the level that an operator has set for a category with `motet log-level`: one of MOTET_LOG_*, or a higher
 * number for off. Returns -1 if the settings apply, or an argument is not valid. Since 0.1. */
MOTET_API int32_t motet_log_level_override(const motet_system_t *system, const char *category);

/* Returns 1 if a binding should log the stack trace of a failure in an actor, and 0 if it must leave it out. error: the
 * text of the failure. After log.failure-count equal ones, the result is 0 for a minute. The system then logs their
 * number. Returns 1 if the system is closed, or an argument is NULL. Since 0.1. */
MOTET_API int32_t motet_log_admit_stack_trace(const motet_system_t *system, const char *error);

/* Says under which name a binding logs the stack trace of the running handler of an actor, which has failed. out is
 * empty if it must log none: the handler is an attempt that will be repeated, about which the engine writes one line.
 * trace: that of the handler, or size 0; the name ends with its id if it is sampled. Free out with motet_bytes_free().
 * Errors: INVALID, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_log_failed_actor(const motet_ref_t *actor,
                                                                           MOTET_NULLABLE const uint8_t *trace,
                                                                           size_t trace_size,
                                                                           MOTET_GIVES motet_bytes_t **out);

/* Changes the span with this context, for a trace bridge. data: the MessagePack array [kind, text, time, attributes].
 *
 *   kind          text                          the map of attributes
 *   "attributes"  empty                         replaces those of the span with the same keys
 *   "event"       its name                      belongs to the event. time: nanoseconds since 1970; 0: now
 *   "link"        a traceparent                 belongs to the link
 *   "name"        the new name of the span      is empty
 *   "error", "ok" the description of a status   is empty
 *
 * Returns 1; 0 if this system does not record that span, or it has ended; or INVALID. Since 0.1. */
MOTET_API int32_t motet_trace_annotate(const motet_system_t *system, const uint8_t *trace, size_t trace_size,
                                       const uint8_t *data, size_t size);

/* Writes the path of a reference as an error or a log line should show it, and a NUL, to buffer. It differs only below
 * an entity, where it leaves out the actors of the engine: "rooms/a/cart#17". Truncates it if capacity is too small.
 * Returns the full length, or INVALID. Since 0.1. */
MOTET_API int64_t motet_public_path(const char *path, char *buffer, size_t capacity);

/* Returns 1 if the value of a setting or property is a switch that is on, such as "on", "True" or "1"; otherwise 0.
 * Since 0.2. */
MOTET_API int32_t motet_is_on(MOTET_NULLABLE const char *value);

/* Returns the codec in the name of a message type: "json" for "demo.Job+json", "msgpack" for "demo.Job". Valid as long
 * as the name. NULL for NULL. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_type_codec(MOTET_NULLABLE const char *type_name);

/* Does the same as motet_json_from_msgpack(), but writes bytes in base64, and each key, NaN and infinity as a text.
 * Free out with motet_bytes_free(). Since 0.2. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_json_for_people(MOTET_NULLABLE const uint8_t *data,
                                                                          size_t size, MOTET_GIVES motet_bytes_t **out);

/* Finds the large arrays in a MessagePack value, except those of booleans. Writes two numbers for each into extents, at
 * most capacity numbers: the offset of its elements, and their size in bytes. Returns how many numbers there are; 0 if
 * the value is malformed; or INVALID or NO_MEMORY. Since 0.1. */
MOTET_API int64_t motet_payload_arrays(MOTET_NULLABLE const uint8_t *data, size_t size,
                                       MOTET_NULLABLE uint64_t *extents, size_t capacity);

#ifdef __cplusplus
}
#endif
#endif
