/* Marks for exported functions and for the ownership of pointers.
 *
 * The marks in front of pointers show which side frees an object. They expand to nothing:
 *
 *   MOTET_OWNED     The caller owns the result, and frees it with the function that the comment names.
 *   MOTET_BORROWED  The result belongs to another object, which the comment names. It is valid only as long as that
 *                   object. Do not free it.
 *   MOTET_TAKES     The function takes the ownership of the argument, even if the call fails.
 *   MOTET_NULLABLE  An argument may be NULL, or a result can be NULL.
 *
 * A pointer argument without a mark is only used during the call.
 */
#ifndef MOTET_EXPORT_H
#define MOTET_EXPORT_H

#include <stddef.h>
#include <stdint.h>

#if defined(SWIG)
#define MOTET_API
#elif defined(__GNUC__)
#define MOTET_API __attribute__((visibility("default")))
#else
#define MOTET_API
#endif

#define MOTET_OWNED
#define MOTET_BORROWED
#define MOTET_TAKES
#define MOTET_NULLABLE

#if defined(__GNUC__) && !defined(SWIG)
#define MOTET_PRINTF(text, first) __attribute__((format(printf, text, first)))
#else
#define MOTET_PRINTF(text, first)
#endif

#endif
