/* Shared by the C tests: checks that print what they found, waiting for a condition, and running tests by name.
 * A test program runs the tests named by its arguments, or all tests. It ends at the first failure. */
#ifndef TESTS_CAPI_CHECK_H
#define TESTS_CAPI_CHECK_H

#include <motet/binding/binding.h>

#include <msgpack.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The timeout of a test for expected events. It is long, because no correct test needs it. */
#define PATIENCE_NS MOTET_MINUTE
#define PATIENCE_MS (PATIENCE_NS / MOTET_MILLISECOND)

typedef struct test {
    const char *name;
    void (*run)(void);
} test_t;

#define TEST(function) {#function, function}

int run_tests(const test_t *tests, size_t count, int argc, char **argv);

_Noreturn void fail_at(const char *file, int line, const char *text);

#define CHECK(condition)                                                                                               \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            fail_at(__FILE__, __LINE__, #condition);                                                                   \
        }                                                                                                              \
    } while (0)

/* Expects that the call returns this code. */
#define CHECK_CODE(code, call) check_code_at(__FILE__, __LINE__, #call, (code), (int64_t)(call))
void check_code_at(const char *file, int line, const char *call, int64_t expected, int64_t actual);

/* Expects that the call fails with this code and a message that contains this text. Frees the error. */
#define CHECK_ERROR(code, text, call) check_error_at(__FILE__, __LINE__, #call, (code), (text), (call))
void check_error_at(const char *file, int line, const char *call, int32_t code, const char *text, motet_error_t *error);

/* Expects that the call succeeds. */
#define CHECK_OK(call) check_ok_at(__FILE__, __LINE__, #call, (call))
void check_ok_at(const char *file, int line, const char *call, motet_error_t *error);

/* Expects that two texts are equal. */
#define CHECK_TEXT(expected, actual) check_text_at(__FILE__, __LINE__, #actual, (expected), (actual))
void check_text_at(const char *file, int line, const char *what, const char *expected, const char *actual);

/* Waits until the condition holds. Fails after PATIENCE_MS. */
#define CHECK_SOON(condition)                                                                                          \
    do {                                                                                                               \
        int64_t deadline_ = now_ms() + PATIENCE_MS;                                                                    \
        while (!(condition)) {                                                                                         \
            if (now_ms() > deadline_) {                                                                                \
                fail_at(__FILE__, __LINE__, "in time: " #condition);                                                   \
            }                                                                                                          \
            pause_ms(1);                                                                                               \
        }                                                                                                              \
    } while (0)

/* Waits until a growing count has a value. Fails if it stands still for PATIENCE_MS. */
#define CHECK_REACHES(expected, count)                                                                                 \
    for (int64_t seen_; (seen_ = (count)) != (expected);)                                                              \
    CHECK_SOON((count) != seen_)

int64_t now_ms(void);
void pause_ms(int64_t ms);

/* Starts a system with settings: key, value, ..., NULL. Remoting is off unless a setting turns it on. */
motet_system_t *start_system(const char *key, ...);

/* Closes the system within PATIENCE_MS and frees it. */
void end_system(motet_system_t *system);

/* Returns how many members a node sees, or 0 if it is closed. */
int64_t members_of(motet_system_t *system);

/* Spawns an actor whose handler gets this state. */
motet_ref_t *spawn(motet_system_t *system, const char *name, motet_receive_fn receive, void *state);

/* Tells without a sender and a trace. text: the payload, or NULL for none. */
int32_t tell(const motet_ref_t *target, motet_type_t type, const char *text);

/* Asks, and returns the payload of the reply as text. The caller frees it. */
char *ask(const motet_ref_t *target, motet_type_t type, const char *text);

/* A message that a probe has got. */
typedef struct record {
    motet_type_t type;
    size_t size;
    char data[1024]; /* the first bytes of the payload, and a NUL */
    motet_ref_t *sender;
    uint8_t trace[MOTET_TRACE_SIZE];
} record_t;

#define PROBE_CAPACITY 4096
typedef struct probe {
    atomic_int count;
    record_t records[PROBE_CAPACITY];
    motet_ref_t *ref;
} probe_t;

/* Creates a probe below /user. It keeps user messages, Terminated and events, but not its own lifecycle signals. */
probe_t *probe_new(motet_system_t *system);

/* Waits until the probe has got this many messages, and returns the last of them. index: from 0. */
const record_t *probe_expect(probe_t *probe, int index);

/* Returns a field of the payload, which is a MessagePack map. Fails if there is none. The caller frees the text. */
int64_t record_number(const record_t *record, const char *field);
char *record_text(const record_t *record, const char *field);

/* Returns the value of a key in a map; NULL if there is none, or if map is NULL. */
const msgpack_object *map_value(const msgpack_object *map, const char *key);

/* Returns whether a report in MessagePack contains a text when it is written as JSON. */
bool reports(motet_error_t *(*report)(motet_system_t *, motet_bytes_t **), motet_system_t *system, const char *text);

/* Returns how many messages of a type the probe has got. */
int probe_count(probe_t *probe, motet_type_t type);
void probe_free(probe_t *probe);

#endif
