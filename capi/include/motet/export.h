/* Marks for exported functions and for the ownership of pointers, and the units of time.
 *
 * The marks in front of pointers show which side frees an object:
 *
 *   MOTET_OWNED     The caller owns the result, and frees it with the function that the comment names. GCC and Clang
 *                   warn if the result is not used.
 *   MOTET_GIVES     The same for an object that the function returns through this argument.
 *   MOTET_BORROWED  The result belongs to another object, which the comment names. It is valid only as long as that
 *                   object. Do not free it.
 *   MOTET_TAKES     The function takes the ownership of the argument, even if the call fails.
 *   MOTET_NULLABLE  An argument may be NULL, or a result can be NULL.
 *
 * A pointer argument without a mark is only used during the call.
 *
 * Every time that a function takes or returns is an int64_t of nanoseconds, such as 30 * MOTET_SECOND. A date counts
 * from 1970 UTC. A time in a text has its unit, such as "30s".
 */
#ifndef MOTET_EXPORT_H
#define MOTET_EXPORT_H

#include <stddef.h>
#include <stdint.h>

#if defined(__GNUC__) && !defined(SWIG)
#define MOTET_API __attribute__((visibility("default")))
#define MOTET_OWNED __attribute__((warn_unused_result))
#else
#define MOTET_API
#define MOTET_OWNED
#endif

#define MOTET_GIVES
#define MOTET_BORROWED
#define MOTET_TAKES
#define MOTET_NULLABLE

#if defined(__GNUC__) && !defined(SWIG)
#define MOTET_PRINTF(text, first) __attribute__((format(printf, text, first)))
#else
#define MOTET_PRINTF(text, first)
#endif

#define MOTET_MILLISECOND INT64_C(1000000)
#define MOTET_SECOND (1000 * MOTET_MILLISECOND)
#define MOTET_MINUTE (60 * MOTET_SECOND)
#define MOTET_HOUR (60 * MOTET_MINUTE)

#endif
