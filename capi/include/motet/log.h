/* Log: passes the log lines of the engine to the program's own logger. Without it, systems log to standard error.
 *
 *     motet_log_t *log = motet_log_new();
 *     motet_error_t *error = motet_config_set_log(config, log); // for all systems that are started with config later
 *
 * A thread of the program takes the lines, one at a time, until the log is closed:
 *
 *     motet_log_line_t *line = NULL;
 *     while ((error = motet_log_take(log, -1, &line)) == NULL) {
 *         puts(motet_log_line_text(line));
 *         motet_log_line_free(line);
 *     }
 *     motet_error_free(error); // CLOSED
 *
 * To end: close the systems, call motet_log_flush() and motet_log_close(), wait for that thread, then free the log.
 *
 * The settings log.level and log.category.<name> select what is logged. The log holds up to 10,000 lines. If it is
 * full, further lines are dropped, and one line gives their number. A warning or an error also goes to standard error
 * if it is dropped, or if the program has not taken and freed it within 2 s. So free a line after it is written.
 *
 * Threads: a log may be used from any thread. Use a line in one thread at a time.
 */
#ifndef MOTET_LOG_H
#define MOTET_LOG_H

#include <motet/config.h>
#include <motet/system.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_log motet_log_t;
typedef struct motet_log_line motet_log_line_t;

/* The level of a line. */
#define MOTET_LOG_DEBUG 0
#define MOTET_LOG_INFO 1
#define MOTET_LOG_WARNING 2
#define MOTET_LOG_ERROR 3

/* Creates a log. Free it with motet_log_free(). Returns NULL only if there is no memory. Since 0.1. */
MOTET_API MOTET_OWNED motet_log_t *motet_log_new(void);

/* Selects the log for all systems that are started with this configuration after the call. NULL: standard error.
 * Errors: INVALID, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_config_set_log(motet_config_t *config,
                                                                         MOTET_NULLABLE motet_log_t *log);

/* Takes the oldest line. If there is none, waits for one, at most timeout_ns (negative: without limit).
 * Free the line with motet_log_line_free(). Errors: TIMEOUT, CLOSED (the log is closed, and all lines were taken),
 * INVALID, NO_MEMORY, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_log_take(motet_log_t *log, int64_t timeout_ns,
                                                                   MOTET_GIVES motet_log_line_t **out);

/* Returns the level, one of MOTET_LOG_*. Since 0.1. */
MOTET_API int32_t motet_log_line_level(const motet_log_line_t *line);

/* Returns the time at which the line was logged, in nanoseconds since 1970 (UTC). Since 0.1. */
MOTET_API int64_t motet_log_line_time(const motet_log_line_t *line);

/* Return the name of the system that logged the line, and the text. A text of the engine is one line of UTF-8, in which
 * line breaks and control characters are escaped. Valid until the line is freed. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_log_line_system(const motet_log_line_t *line);
MOTET_API MOTET_BORROWED const char *motet_log_line_text(const motet_log_line_t *line);

/* Returns the part of the engine that logged the line: actor, client, cluster, map, partition, remote, router, store,
 * or system for all others. Valid until the line is freed. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_log_line_category(const motet_log_line_t *line);

/* Frees a line. Since 0.1. */
MOTET_API void motet_log_line_free(MOTET_TAKES MOTET_NULLABLE motet_log_line_t *line);

/* Waits until another thread has taken and freed all lines, and returns MOTET_OK. Returns TIMEOUT after 5 s, or if that
 * thread has taken none for a second. The warnings and errors that are left then go to standard error. Since 0.1. */
MOTET_API int32_t motet_log_flush(MOTET_NULLABLE motet_log_t *log);

/* Closes a log. Its systems write to standard error from now on. motet_log_take() returns the remaining lines, then
 * CLOSED. Further calls have no effect. Since 0.1. */
MOTET_API void motet_log_close(MOTET_NULLABLE motet_log_t *log);

/* Frees a log, and closes it before if necessary. No thread may be in motet_log_take() with it. Since 0.1. */
MOTET_API void motet_log_free(MOTET_TAKES MOTET_NULLABLE motet_log_t *log);

#ifdef __cplusplus
}
#endif
#endif
