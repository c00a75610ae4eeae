#define _POSIX_C_SOURCE 200809L
#include "payload.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

typedef enum kind { OTHER, UNSIGNED, SIGNED, TEXT, LIST, MAP } kind_t;

/* The first bytes from 0xc0 to 0xdf. A number follows, and after it `more` bytes. Of texts and most others, the number
 * counts further bytes.
 */
static const struct format {
    uint8_t kind, number_size, more;
} formats[] = {
    {OTHER, 0, 0},    {OTHER, 0, 0},    {OTHER, 0, 0},    {OTHER, 0, 0},    /* nil, unused, false, true */
    {OTHER, 1, 0},    {OTHER, 2, 0},    {OTHER, 4, 0},                      /* binary data */
    {OTHER, 1, 1},    {OTHER, 2, 1},    {OTHER, 4, 1},                      /* extensions */
    {OTHER, 0, 4},    {OTHER, 0, 8},                                        /* floats */
    {UNSIGNED, 1, 0}, {UNSIGNED, 2, 0}, {UNSIGNED, 4, 0}, {UNSIGNED, 8, 0}, /* integers */
    {SIGNED, 1, 0},   {SIGNED, 2, 0},   {SIGNED, 4, 0},   {SIGNED, 8, 0},   /* integers */
    {OTHER, 0, 2},    {OTHER, 0, 3},    {OTHER, 0, 5},    {OTHER, 0, 9},    {OTHER, 0, 17}, /* extensions */
    {TEXT, 1, 0},     {TEXT, 2, 0},     {TEXT, 4, 0},     {LIST, 2, 0},     {LIST, 4, 0},   {MAP, 2, 0}, {MAP, 4, 0},
};

typedef struct value {
    kind_t kind;
    uint64_t number;     /* the integer, or the size of the text, list or map */
    const uint8_t *next; /* the text, the first value in a list or map, or what follows an integer */
} value_t;

/* Reads the start of a value. The caller has checked that the payload is well-formed. */
static value_t read_value(const uint8_t *at) {
    uint8_t first = *at++;
    if (first < 0x80) {
        return (value_t){UNSIGNED, first, at};
    }
    if (first < 0xa0) {
        return (value_t){first < 0x90 ? MAP : LIST, first & 0x0f, at};
    }
    if (first < 0xc0) {
        return (value_t){TEXT, first & 0x1f, at};
    }
    if (first >= 0xe0) {
        return (value_t){OTHER, 0, at}; /* a small negative integer */
    }
    const struct format *format = &formats[first - 0xc0];
    uint64_t number = format->kind == SIGNED && *at >= 0x80 ? UINT64_MAX : 0;
    for (int i = 0; i < format->number_size; i++) {
        number = number << 8 | *at++;
    }
    return (value_t){format->kind, number + format->more, at};
}

/* Returns what follows a value and all values in it. */
static const uint8_t *skip(const uint8_t *at) {
    value_t value = read_value(at);
    if (value.kind == TEXT || value.kind == OTHER) {
        return value.next + value.number;
    }
    uint64_t inside = value.kind == MAP ? 2 * value.number : value.kind == LIST ? value.number : 0;
    for (at = value.next; inside > 0; inside--) {
        at = skip(at);
    }
    return at;
}

static value_t find_field(const motet_message_t *message, const char *name) {
    const uint8_t *at = motet_message_data(message);
    value_t map = {OTHER, 0, NULL};
    motet_error_t *error = motet_msgpack_check(at, motet_message_size(message));
    if (error == NULL) {
        map = read_value(at);
    }
    motet_error_free(error);
    at = map.next;
    for (uint64_t i = 0; map.kind == MAP && i < map.number; i++) {
        value_t key = read_value(at);
        at = skip(at);
        if (key.kind == TEXT && key.number == strlen(name) && memcmp(key.next, name, key.number) == 0) {
            return read_value(at);
        }
        at = skip(at);
    }
    return (value_t){OTHER, 0, NULL};
}

char *payload_text(const motet_message_t *message, const char *name) {
    value_t value = find_field(message, name);
    return value.kind == TEXT ? strndup((const char *)value.next, value.number) : NULL;
}

int64_t payload_integer(const motet_message_t *message, const char *name) {
    value_t value = find_field(message, name);
    bool fits = (value.kind == UNSIGNED || value.kind == SIGNED) && value.number <= INT64_MAX;
    return fits ? (int64_t)value.number : -1;
}

static void append(payload_t *payload, const void *data, size_t size) {
    payload->data = realloc(payload->data, payload->size + size);
    if (payload->data == NULL) {
        abort();
    }
    memcpy(payload->data + payload->size, data, size);
    payload->size += size;
}

/* Appends the first byte of a value and a number. */
static void append_start(payload_t *payload, uint8_t first, uint64_t number, int number_size) {
    append(payload, &first, 1);
    while (number_size-- > 0) {
        uint8_t byte = (uint8_t)(number >> 8 * number_size);
        append(payload, &byte, 1);
    }
}

void payload_add_map(payload_t *payload, size_t count) { append_start(payload, 0xdf, count, 4); }

void payload_add_list(payload_t *payload, size_t count) { append_start(payload, 0xdd, count, 4); }

void payload_add_integer(payload_t *payload, int64_t value) { append_start(payload, 0xd3, (uint64_t)value, 8); }

void payload_add_text(payload_t *payload, const char *text) {
    size_t size = strlen(text);
    append_start(payload, 0xdb, size, 4);
    append(payload, text, size);
}

void payload_add_ref(payload_t *payload, const motet_ref_t *ref) {
    char path[1024];
    int64_t size = motet_ref_path(ref, path, sizeof path);
    append_start(payload, 0xc9, (uint64_t)size, 4);
    append_start(payload, MOTET_EXTENSION_REF, 0, 0);
    append(payload, path, (size_t)size);
}
