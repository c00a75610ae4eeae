/* Trace: the path of a request through the actors that handle it, on all nodes. See docs/tracing.md.
 *
 * Every message carries a trace context (W3C Trace Context, level 2). Messages that a handler sends
 * belong to the trace of the message that it handles. So a program only creates the first span:
 *
 *     motet_span_t *span = NULL;
 *     motet_error_t *error = motet_span_start(system, "sell", NULL, 0, &span);
 *     if (error == NULL) {
 *         const uint8_t *outer = motet_trace_enter(motet_span_trace(span));
 *         motet_ref_tell(target, NULL, type, NULL, 0);
 *         motet_trace_enter(outer);
 *         motet_span_end(span, MOTET_OK, NULL);
 *     }
 *     motet_error_free(error);
 *
 * The setting trace.export decides where finished spans go. "file": to trace.file, as OTLP JSON with one object per
 * line. "otlp": to the collector at otlp.endpoint.
 *
 * A trace context has MOTET_TRACE_SIZE bytes. This layout will not change:
 *
 *   bytes     content
 *   0         format: 0
 *   1 to 16   trace id; all zero: no trace
 *   17 to 24  span id
 *   25        flags: bit 0 is "sampled", bit 1 is "random"; the others identify its baggage on this system
 *
 * Threads: use a span in one thread at a time. All other functions may be called from any thread.
 */
#ifndef MOTET_TRACE_H
#define MOTET_TRACE_H

#include <motet/codec.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MOTET_TRACE_SIZE 26
#define MOTET_TRACEPARENT_SIZE 55

typedef struct motet_span motet_span_t;

/* Starts a span. trace: the context of the parent, MOTET_TRACE_SIZE bytes; or size 0 to start a new trace. End the span
 * with motet_span_end(). Errors: INVALID, CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_span_start(motet_system_t *system, const char *name,
                                                                     MOTET_NULLABLE const uint8_t *trace,
                                                                     size_t trace_size, MOTET_GIVES motet_span_t **out);

/* Returns the context for messages that belong to this span, MOTET_TRACE_SIZE bytes. Valid until the span ends. Since
 * 0.1. */
MOTET_API MOTET_BORROWED const uint8_t *motet_span_trace(const motet_span_t *span);

/* Sets the trace of this thread, a context of MOTET_TRACE_SIZE bytes, and returns the one that was entered before.
 *
 * What the thread sends or spawns without a motet_context_t belongs to this trace. With NULL, that is the trace of the
 * handler that runs, or none outside of a handler. Each handler begins with NULL. The bytes are not copied, so they
 * must stay valid until you restore the previous ones, or the handler returns. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const uint8_t *motet_trace_enter(MOTET_NULLABLE const uint8_t *trace);

/* Adds an attribute to a span. Since 0.1. */
MOTET_API void motet_span_set(motet_span_t *span, const char *key, const char *value);

/* Ends a span and frees it. code: MOTET_OK, or the code of a failure; message: a description of the failure, or NULL.
 * Since 0.1. */
MOTET_API void motet_span_end(MOTET_TAKES MOTET_NULLABLE motet_span_t *span, int32_t code,
                              MOTET_NULLABLE const char *message);

/* Add to the baggage of a span (W3C Baggage): one key with any value, or all members of a baggage header. They replace
 * members with the same keys. Malformed members of a header are left out. This changes motet_span_trace(); earlier
 * copies of it keep their baggage. Errors: INVALID, MALFORMED (the key), TOO_LARGE (above 64 members or 8,192 bytes),
 * QUEUE_FULL (the trace has 63 different ones on this system), FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_span_set_baggage(motet_span_t *span, const char *key,
                                                                           const char *value);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_span_add_baggage(motet_span_t *span, const char *header);

/* Read the baggage of a context of this system: the value of one key, or all of it as the value of a baggage header.
 * trace: MOTET_TRACE_SIZE bytes, or size 0. out is empty if there is none; free it with motet_bytes_free(). Errors:
 * INVALID, CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_trace_baggage(motet_system_t *system,
                                                                        MOTET_NULLABLE const uint8_t *trace,
                                                                        size_t trace_size, const char *key,
                                                                        MOTET_GIVES motet_bytes_t **out);
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_trace_baggage_header(motet_system_t *system,
                                                                               MOTET_NULLABLE const uint8_t *trace,
                                                                               size_t trace_size,
                                                                               MOTET_GIVES motet_bytes_t **out);

/* Hands a span off, so that any node can finish it. out gets its ticket: one line of UTF-8 without a NUL, which you can
 * put into a message. Free it with motet_bytes_free(). To finish the span, send MOTET_TYPE_FINISH_SPAN with the ticket
 * to the local actor /system/tickets.
 *
 * The context of the span stays valid. motet_span_set() no longer has an effect, and motet_span_end() only frees the
 * handle. Errors: INVALID, INVALID_STATE (it was handed off before), QUEUE_FULL (trace.ticket-memory), CLOSED, FORKED.
 * After an error, the span is unchanged. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_span_hand_off(motet_span_t *span,
                                                                        MOTET_GIVES motet_bytes_t **out);

/* Writes a context as the value of a traceparent header, and a NUL. The capacity of buffer must be at least
 * MOTET_TRACEPARENT_SIZE + 1. Returns the length, which is 0 for a context that has only baggage; or INVALID. Since
 * 0.1. */
MOTET_API int64_t motet_trace_format(const uint8_t *trace, size_t trace_size, char *buffer, size_t capacity);

/* Reads the value of a traceparent header into buffer. The capacity must be at least MOTET_TRACE_SIZE. Returns
 * MOTET_TRACE_SIZE; INVALID; or MALFORMED: then start a new trace. Since 0.1. */
MOTET_API int64_t motet_trace_parse(const char *traceparent, uint8_t *buffer, size_t capacity);

/* Reads the value for the tracestate header of a context of this system; free out with motet_bytes_free(). The
 * parameters and errors are those of motet_trace_baggage_header(). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_trace_state(motet_system_t *system,
                                                                      MOTET_NULLABLE const uint8_t *trace,
                                                                      size_t trace_size,
                                                                      MOTET_GIVES motet_bytes_t **out);

/* Makes a context of this system from the values of the headers traceparent, tracestate and baggage, without a new
 * span. Each can be empty. What is malformed or exceeds the limits is left out. out gets MOTET_TRACE_SIZE bytes, or
 * none if nothing is left; free it with motet_bytes_free(). Errors: INVALID, CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_trace_import(motet_system_t *system, const char *traceparent,
                                                                       const char *tracestate, const char *baggage,
                                                                       MOTET_GIVES motet_bytes_t **out);

#ifdef __cplusplus
}
#endif
#endif
