/* Payloads by codec: the codec in a type name, and conversion to and from JSON. */
#include "check.h"

#include <motet/binding/support.h>
#include <msgpack.h>

static void codec_in_a_name(void) {
    CHECK_TEXT("msgpack", motet_type_codec("demo.Job"));
    CHECK_TEXT("json", motet_type_codec("demo.Job+json"));
    CHECK(motet_type_codec(NULL) == NULL);
    CHECK(motet_utf8_valid((const uint8_t *)"\xc3\xa9", 2) == 1 && motet_utf8_valid(NULL, 0) == 1);
    CHECK(motet_utf8_valid((const uint8_t *)"\xc3", 1) == 0 && motet_utf8_valid(NULL, 1) == 0);
}

static void json_comes_and_goes(void) {
    const char *json = "{\"id\":7,\"who\":{\"$ref\":\"motet://S/user/a\"}}";
    motet_bytes_t *value = NULL;
    CHECK_OK(motet_json_to_msgpack((const uint8_t *)json, strlen(json), &value));
    CHECK(motet_bytes_size(value) > 20 && motet_bytes_data(value)[0] == 0x82);
    motet_bytes_t *again = NULL;
    CHECK_OK(motet_json_from_msgpack(motet_bytes_data(value), motet_bytes_size(value), &again));
    CHECK_TEXT(json, (const char *)motet_bytes_data(again));
    CHECK(motet_bytes_size(again) == strlen(json));
    motet_bytes_free(value);
    motet_bytes_free(again);
}

static void what_is_written_can_be_read(void) {
    uint8_t value[200];
    size_t size = 0;
    for (int depth = 0; depth < 64; ++depth) { /* the maximum depth */
        memcpy(value + size, "\x81\xa1x", 3);
        size += 3;
    }
    value[size++] = 1;
    motet_bytes_t *json = NULL;
    motet_bytes_t *again = NULL;
    CHECK_OK(motet_json_from_msgpack(value, size, &json));
    CHECK_OK(motet_json_to_msgpack(motet_bytes_data(json), motet_bytes_size(json), &again));
    CHECK(motet_bytes_size(again) == size && memcmp(motet_bytes_data(again), value, size) == 0);
    motet_bytes_free(json);
    motet_bytes_free(again);
}

/* Payloads that all languages must read in the same way: tests/vectors/payload.tsv. "c" in the fourth column: all
 * refuse it. */
static void vectors(void) {
    FILE *file = fopen("tests/vectors/payload.tsv", "r"); /* tests run in the root of the repository */
    CHECK(file != NULL);
    static char line[4096];
    int valid = 0, refused = 0;
    while (fgets(line, sizeof line, file) != NULL) {
        char *hex = strchr(line, '\t');
        if (line[0] == '#' || hex == NULL || memchr(line, '+', (size_t)(hex - line)) != NULL) {
            continue;
        }
        static uint8_t value[sizeof line / 2];
        size_t size = 0;
        for (++hex; *hex != '\t'; hex += 2) {
            unsigned byte = 0;
            CHECK(sscanf(hex, "%2x", &byte) == 1);
            value[size++] = (uint8_t)byte;
        }
        const char *notes = strchr(hex + 1, '\t');
        if (notes != NULL && strncmp(notes, "\tc ", 3) == 0) {
            CHECK_ERROR(MOTET_E_MALFORMED, "the value is not valid", motet_msgpack_check(value, size));
            ++refused;
        } else {
            CHECK_OK(motet_msgpack_check(value, size));
            msgpack_unpacked unpacked;
            msgpack_unpacked_init(&unpacked);
            const bool deep = size > 64 && value[32] == 0x91; /* msgpack-c reads 32 levels */
            CHECK(msgpack_unpack_next(&unpacked, (const char *)value, size, NULL) ==
                  (deep ? MSGPACK_UNPACK_NOMEM_ERROR : MSGPACK_UNPACK_SUCCESS));
            msgpack_unpacked_destroy(&unpacked);
            ++valid;
        }
    }
    fclose(file);
    CHECK(valid > 100 && refused > 5);
}

static void refusals(void) {
    motet_bytes_t *bytes = (motet_bytes_t *)1;
    CHECK_ERROR(MOTET_E_MALFORMED, "column 4", motet_json_to_msgpack((const uint8_t *)"[1,", 3, &bytes));
    CHECK(bytes == NULL);
    CHECK_ERROR(MOTET_E_MALFORMED, "binaries", motet_json_from_msgpack((const uint8_t *)"\xc4\x01x", 3, &bytes));
    CHECK_OK(motet_json_for_people((const uint8_t *)"\x81\x07\xc4\x01x", 5, &bytes));
    CHECK_TEXT("{\"7\":\"eA==\"}", (const char *)motet_bytes_data(bytes));
    motet_bytes_free(bytes);
    CHECK_ERROR(MOTET_E_INVALID, "data", motet_json_from_msgpack(NULL, 1, &bytes));
    CHECK_ERROR(MOTET_E_INVALID, "data", motet_msgpack_check(NULL, 1));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_json_from_msgpack(NULL, 0, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "data", motet_json_to_msgpack(NULL, 1, &bytes));
    CHECK(motet_bytes_data(NULL) == NULL && motet_bytes_size(NULL) == 0);
    motet_bytes_free(NULL);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(codec_in_a_name), TEST(json_comes_and_goes), TEST(what_is_written_can_be_read), TEST(vectors),
        TEST(refusals),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
