/* What a binding needs to run its own event loop in a test kit, and the commands with which Motet's own tests control
 * a kit. Like motet/testkit.h, this header is not part of motet/binding/binding.h.
 *
 * Threads: as in motet/testkit.h.
 */
#ifndef MOTET_BINDING_TESTKIT_H
#define MOTET_BINDING_TESTKIT_H

#include <motet/codec.h>
#include <motet/testkit.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Passes time until the next timer is due or an idle time ends, but runs nothing. For event loops that run in simulated
 * time. most_ns: the longest time. Returns how much time has passed, in nanoseconds; or INVALID, as
 * motet_testkit_advance(). Since 0.1. */
MOTET_API int64_t motet_testkit_skip(motet_testkit_t *kit, int64_t most_ns);

/* Returns what keeps the kit from skipping time at present, for the error of a test that has run out of time. Valid
 * until the next call. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_testkit_activity(motet_testkit_t *kit);

/* Runs one command on the store of a test kit. No simulated time passes.
 *
 *   [json] state ...           as motet_control_call_store(), with the clock of the kit, except for create, copy and
 *                              tables. It meets no fault of the store, and is not counted as a request
 *   snapshot                   copies the store
 *   restore                    takes the store back to the last snapshot. The connections of the nodes stay open
 *   requests                   returns how many requests of nodes have reached the store
 *   commit-delay MILLISECONDS  from now on, a node waits so long before it commits steps or posts; 0 ends that
 *   limit NAME NUMBER          lowers a threshold of the engine, before the first system starts. The least value is 1
 *   limits                     returns the name and the default of each threshold, in one line each
 *
 * Free out with motet_bytes_free(). Errors: INVALID, INVALID_STATE, IO, and the code of a state command that has
 * failed. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_testkit_control(motet_testkit_t *kit, const char *line,
                                                                          MOTET_GIVES motet_bytes_t **out);

#ifdef __cplusplus
}
#endif
#endif
