/* Writes events and results as JSON lines. */
#ifndef EXAMPLES_JOURNAL_H
#define EXAMPLES_JOURNAL_H

#include <stdint.h>
#include <stdio.h>

/* Writes an event: first its time in seconds since 1970 and its name, then its fields, then its end. After the end, the
 * event is in the file. */
void journal_event(FILE *file, const char *event);
void journal_text(FILE *file, const char *key, const char *value);
void journal_number(FILE *file, const char *key, int64_t value);
void journal_numbers(FILE *file, const char *key, const int64_t *values, int64_t count);
void journal_end(FILE *file);

/* Writes the result of a job, with the language and address of its backend. */
void journal_result(FILE *file, int64_t id, const char *language, const char *backend, const char *text);

#endif
