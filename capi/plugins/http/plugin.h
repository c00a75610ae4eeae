// The functions that the engine calls in this library if http.enabled is on.
#pragma once

#include <motet/config.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Begins to answer for a system over HTTP, as the settings http.* say. Returns MOTET_OK, and writes where it listens;
 * or a code, and writes a sentence for it. The server is for motet_http_end(). */
__attribute__((visibility("default"))) int32_t motet_http_begin(motet_system_t *system, motet_config_t *config,
                                                                void **server, char *text, size_t capacity);

/* Ends it, after the answers that are under way. */
__attribute__((visibility("default"))) void motet_http_end(void *server);

#ifdef __cplusplus
}
#endif
