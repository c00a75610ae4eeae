/* Wire: describes frames, the units that nodes send each other, as text. For debugging; the command `motet wire` prints
 * it.
 *
 *     char text[4096];
 *     motet_wire_describe(frame, size, text, sizeof text);
 *
 * Threads: may be called from any thread.
 */
#ifndef MOTET_WIRE_H
#define MOTET_WIRE_H

#include <motet/export.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Describes a frame (docs/wire-protocol.md): one line for the frame, and one for each record in it. If bytes are
 * malformed, the text says so.
 *
 * Writes the text and a NUL to buffer, and truncates the text if capacity is too small. Returns the full length of the
 * text, or INVALID or NO_MEMORY. Since 0.1.
 */
MOTET_API int64_t motet_wire_describe(const uint8_t *data, size_t size, char *buffer, size_t capacity);

#ifdef __cplusplus
}
#endif
#endif
