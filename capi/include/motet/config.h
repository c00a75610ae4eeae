/* Configuration: the settings of a system, as keys and values.
 *
 * A new configuration has the defaults. docs/configuration.md lists every key with its default, range and meaning.
 *
 *     motet_config_t *config = motet_config_new();
 *     motet_error_t *error = motet_config_set(config, "remote.port", "2551");
 *     if (error == NULL) {
 *         error = motet_system_start(config, &system);
 *     }
 *     motet_error_free(error);
 *     motet_config_free(config);
 *
 * All values are strings:
 *
 *   number    "8"
 *   boolean   "on", "off", "true", "false"
 *   duration  with a unit: "500ms", "3s", "5m", "1h"
 *   size      with a unit: "64KiB"
 *   list      with commas: "a,b"
 *
 * The error for an unknown key or an invalid value names the key, the value and what is accepted. A function that
 * returns an error has not changed the configuration.
 *
 * Threads: use a configuration in one thread at a time.
 */
#ifndef MOTET_CONFIG_H
#define MOTET_CONFIG_H

#include <motet/error.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_config motet_config_t;

/* Creates a configuration with the defaults. Free it with motet_config_free(). Returns NULL only if there is no memory.
 * Since 0.1. */
MOTET_API MOTET_OWNED motet_config_t *motet_config_new(void);

/* Sets one value. Errors: UNKNOWN_SETTING, BAD_VALUE. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_config_set(motet_config_t *config, const char *key,
                                                                     const char *value);

/* Returns the value of a key as text, or the one that applies if it was not set. Returns NULL for an unknown key. Valid
 * until the next call with this configuration. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_config_get(motet_config_t *config, const char *key);

/* Returns the value of a duration in nanoseconds. Errors: UNKNOWN_SETTING, INVALID (the value is not a duration). Since
 * 0.1. */
MOTET_API int64_t motet_config_duration(const motet_config_t *config, const char *key);

/* Reads a TOML file. Its values replace the present ones; all others stay. Errors: IO, TOO_LARGE, MALFORMED (the
 * message names the line), UNKNOWN_SETTING, BAD_VALUE. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_config_load_file(motet_config_t *config, const char *path);

/* Every system reads the environment variables whose names begin with MOTET_ when it starts, but lets the values of
 * motet_config_set() win, and only warns about an unrelated name. This function reads them now, so they replace the
 * values that are set so far, and an unknown name is an error.
 *
 * The name of a variable is its key in upper case, with
 * "__" for each dot and "_" for each dash: MOTET_CLUSTER__SEED_NODES sets "cluster.seed-nodes". Errors:
 * UNKNOWN_SETTING, BAD_VALUE. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_config_load_environment(motet_config_t *config);

/* Frees a configuration. Systems that were started with it are not affected. Since 0.1. */
MOTET_API void motet_config_free(MOTET_TAKES MOTET_NULLABLE motet_config_t *config);

#ifdef __cplusplus
}
#endif
#endif
