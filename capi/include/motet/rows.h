/* Rows: the collections of a durable actor, which are not loaded with its state. docs/rows.md describes them.
 *
 * The properties durable.row-lists and durable.row-maps name the collections. The rows of a list get the numbers 1, 2,
 * 3 and so on, and no number is used twice. Those of a map have an id of 1 to 512 bytes of UTF-8. In these functions an
 * id is always a text, which for a list has the digits of a number.
 *
 * The payload of a row is the MessagePack map {"value": X}. Its table shows X as JSON, with the names of the schema
 * that is declared for its type. A read returns the page {"value": [{"id": ID, "value": X}, ...]}, in the order of the
 * ids. There the id of a list is an integer.
 *
 * To follow a list, open a stream (motet/call.h) to the entity with a MOTET_TYPE_FOLLOW. Each item is {"id": ID,
 * "value": X, "cursor": TEXT}. docs/follow.md describes that.
 *
 * The changes are a part of the step, and have the errors of motet/durable.h. All functions also fail with INVALID if
 * the actor has no such collection, or if an id does not fit it.
 *
 * Threads: every function may be called from any thread.
 */
#ifndef MOTET_ROWS_H
#define MOTET_ROWS_H

#include <motet/durable.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The most rows that one read returns. */
#define MOTET_ROWS_MAX_READ 10000

/* Appends a row to a list. motet_step_last_row() then returns its number. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_append_row(const motet_ref_t *actor, int64_t step,
                                                                          const char *collection, motet_type_t type,
                                                                          const uint8_t *data, size_t size);

/* Returns the number of the row that was appended last, even if that was deleted; 0 if there was none. It is negative
 * after an error. Since 0.1. */
MOTET_API int64_t motet_step_last_row(const motet_ref_t *actor, int64_t step, const char *collection);

/* Adds or replaces a row. In a list, its number must have been appended, and not been cleared.
 *
 * It fails with TYPE_MISMATCH if this step has read the row, and would now erase a field that the schema of its type
 * lacks. For that check, name the type of the rows NAME.row, and ask their reader with a NAME.page. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_put_row(const motet_ref_t *actor, int64_t step,
                                                                       const char *collection, const char *id,
                                                                       motet_type_t type, const uint8_t *data,
                                                                       size_t size);

/* Deletes a row, if there is one. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_delete_row(const motet_ref_t *actor, int64_t step,
                                                                          const char *collection, const char *id);

/* Deletes the rows of a list up to a number, which is included. With INT64_MAX it deletes all rows, also of a map.
 * motet_step_delete_state() does that for each collection. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_clear_rows(const motet_ref_t *actor, int64_t step,
                                                                          const char *collection, int64_t through);

/* Returns a reader for the row with an id. To read, ask the reader once with any message of the program. The reply has
 * the type of that message, and is a page with the row, or an empty one. So a read is awaited as any other ask is.
 *
 * A read sees all earlier steps, and the changes that this step had made at this call. Its ask fails with NOT_STORED
 * if the step is lost. Free the reader with motet_ref_free() when the ask is sent. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_get_row(const motet_ref_t *actor, int64_t step,
                                                                       const char *collection, const char *id,
                                                                       MOTET_OWNED motet_ref_t **out);

/* Does the same for the rows between two ids, which are not included. An empty id stands for no bound. It returns the
 * first `limit` rows, or the last ones if the limit is negative.
 *
 * The ask also fails with TOO_LARGE if these rows have more than 16 MiB. Free the reader with motet_ref_free(). Since
 * 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_step_read_rows(const motet_ref_t *actor, int64_t step,
                                                                         const char *collection, const char *after,
                                                                         const char *before, int32_t limit,
                                                                         MOTET_OWNED motet_ref_t **out);

#ifdef __cplusplus
}
#endif

#endif
