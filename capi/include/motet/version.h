/* Version: of the headers at compile time, and of the loaded library at run time.
 *
 *     if (motet_version_abi() != MOTET_ABI_VERSION) {
 *         fprintf(stderr, "compiled for motet %s, but %s is loaded\n", MOTET_VERSION_STRING, motet_version_string());
 *     }
 *
 * Threads: every function may be called from any thread, at any time, also in a forked child.
 */
#ifndef MOTET_VERSION_H
#define MOTET_VERSION_H

#include <motet/export.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Version of these headers. MOTET_ABI_VERSION changes only if programs that were compiled with older headers no longer
 * work. The headers in motet/binding/ do not count for that. */
#define MOTET_VERSION_MAJOR 0
#define MOTET_VERSION_MINOR 2
#define MOTET_VERSION_PATCH 0
#define MOTET_VERSION_STRING "0.2.0"
#define MOTET_ABI_VERSION 0

/* Returns the version of the loaded library as "major.minor.patch". Static text. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_version_string(void);

/* Returns the commit that the loaded library was built from, with a "+" if files were changed. Packages know it; other
 * builds return an empty text. Static text. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_version_commit(void);

/* Returns the ABI version of the loaded library. If it differs from MOTET_ABI_VERSION, do not use the library. Since
 * 0.1. */
MOTET_API int32_t motet_version_abi(void);

#ifdef __cplusplus
}
#endif
#endif
