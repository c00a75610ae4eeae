/* Errors: a code, a name and a message.
 *
 * Functions that return motet_error_t * return NULL on success. Otherwise the caller owns the error and frees it.
 * Functions that send or poll return a number instead: a negative one is a code, and motet_code_text() describes it.
 * There is no error state per thread.
 *
 *     motet_error_t *error = motet_system_start(NULL, &system);
 *     if (error != NULL) {
 *         fprintf(stderr, "%s: %s\n", motet_code_name(motet_error_code(error)), motet_error_message(error));
 *         motet_error_free(error);
 *     }
 *
 * The comments of the functions list the codes without their prefix MOTET_E_. These codes can come from every function,
 * so not every list repeats them:
 *
 *   INVALID               a required argument is NULL
 *   NO_MEMORY, NO_THREAD  the process has no more memory, or cannot start another thread
 *   FORKED                the object belongs to the parent of this forked process
 *   INTERNAL              a bug in the library
 *
 * Threads: use an error in one thread at a time. The functions for codes may be called from any thread.
 */
#ifndef MOTET_ERROR_H
#define MOTET_ERROR_H

#include <motet/codes.h>
#include <motet/export.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_error motet_error_t;

/* Returns the code, one of MOTET_E_*; MOTET_OK for NULL. Since 0.1. */
MOTET_API int32_t motet_error_code(MOTET_NULLABLE const motet_error_t *error);

/* Returns the message. It names the values involved and what is accepted. Valid until the error is freed; "success" for
 * NULL. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_error_message(MOTET_NULLABLE const motet_error_t *error);

/* Returns 1 if it is safe to repeat the call: it has had no effect, and may succeed later. Returns 0 if it may have
 * begun, as after TIMEOUT or UNREACHABLE. Since 0.1. */
MOTET_API int32_t motet_error_retriable(MOTET_NULLABLE const motet_error_t *error);

/* Frees an error. Since 0.1. */
MOTET_API void motet_error_free(MOTET_TAKES MOTET_NULLABLE motet_error_t *error);

/* Returns the name of a code without its prefix, such as "TIMEOUT"; "INTERNAL" if the number is not a code. Static
 * text. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_code_name(int32_t code);

/* Returns the meaning of a code in a few words. Static text. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_code_text(int32_t code);

#ifdef __cplusplus
}
#endif
#endif
