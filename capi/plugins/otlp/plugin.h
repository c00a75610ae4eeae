// The functions that the engine calls in this library if trace.export is "otlp".
#pragma once

#include <motet/config.h>

#define MOTET_OTLP_API __attribute__((visibility("default")))

#ifdef __cplusplus
extern "C" {
#endif

/* Reads the settings trace.otlp.*. Returns MOTET_OK and the sender, for the functions below and, last, for
 * motet_otlp_close(); or a code, and writes a sentence for it. */
MOTET_OTLP_API int32_t motet_otlp_open(motet_config_t *config, void **sender, char *problem, size_t capacity);

/* Sends an ExportTraceServiceRequest in JSON to the collector, and waits until it has taken it, trying again for as
 * long as trace.otlp.timeout. Returns MOTET_OK; or a code, and writes a sentence for it: then it is lost. */
MOTET_OTLP_API int32_t motet_otlp_send(void *sender, const char *request, size_t size, size_t *lost, char *problem,
                                       size_t capacity);

/* Has what is under way, and all that follows it, take no longer than so many nanoseconds in all. From any thread. */
MOTET_OTLP_API void motet_otlp_hurry(void *sender, int64_t within);

MOTET_OTLP_API void motet_otlp_close(void *sender);

#ifdef __cplusplus
}
#endif
