/* Replicated maps on one node: put, get, remove and subscribe, and what is refused. Other tests cover several nodes. */
#include "check.h"

#include <msgpack.h>

static motet_ref_t *spawn_map(motet_system_t *system) {
    motet_props_t *props = motet_props_new(NULL, NULL);
    CHECK_OK(motet_props_set(props, "replicated-map", "on"));
    motet_ref_t *map = NULL;
    CHECK_OK(motet_system_spawn(system, props, "map", NULL, 0, &map));
    motet_props_free(props);
    return map;
}

static void pack_text(msgpack_packer *packer, const char *text) {
    msgpack_pack_str(packer, strlen(text));
    msgpack_pack_str_body(packer, text, strlen(text));
}

/* Puts a value of this size. type: NULL removes the entry. */
static void put(const motet_ref_t *map, const probe_t *asker, const char *key, const char *type, const char *value,
                size_t size) {
    msgpack_sbuffer body;
    msgpack_packer packer;
    msgpack_sbuffer_init(&body);
    msgpack_packer_init(&packer, &body, msgpack_sbuffer_write);
    msgpack_pack_map(&packer, type == NULL ? 1 : 3);
    pack_text(&packer, "key");
    pack_text(&packer, key);
    if (type != NULL) {
        pack_text(&packer, "type");
        pack_text(&packer, type);
        pack_text(&packer, "payload");
        msgpack_pack_bin(&packer, size);
        msgpack_pack_bin_body(&packer, value, size);
    }
    CHECK_CODE(MOTET_OK, motet_ref_tell(map, asker == NULL ? NULL : asker->ref, MOTET_TYPE_PUT_ENTRY,
                                        (const uint8_t *)body.data, body.size));
    msgpack_sbuffer_destroy(&body);
}

/* Tells a map with one field, whose text has fewer than 32 bytes. */
static void tell_field(const motet_ref_t *map, const probe_t *asker, motet_type_t type, const char *field,
                       const char *text) {
    char body[64];
    int size =
        snprintf(body, sizeof body, "\x81%c%s%c%s", 0xa0 + (int)strlen(field), field, 0xa0 + (int)strlen(text), text);
    CHECK_CODE(MOTET_OK, motet_ref_tell(map, asker->ref, type, (const uint8_t *)body, (size_t)size));
}

static void check_entry(const record_t *record, const char *key, const char *type) {
    CHECK_CODE(MOTET_TYPE_ENTRY, record->type);
    char *found = record_text(record, "key");
    CHECK_TEXT(key, found);
    free(found);
    if (type == NULL) {
        CHECK(record->data[0] == '\x81'); /* only the key */
        return;
    }
    found = record_text(record, "type");
    CHECK_TEXT(type, found);
    free(found);
}

static void a_map_keeps_what_is_put(void) {
    motet_system_t *system = start_system(NULL);
    motet_ref_t *map = spawn_map(system);
    probe_t *asker = probe_new(system);
    probe_t *reader = probe_new(system);

    put(map, asker, "price/bread", "test.Price", "3", 1);
    check_entry(probe_expect(asker, 0), "price/bread", "test.Price");
    tell_field(map, asker, MOTET_TYPE_GET_ENTRY, "key", "price/bread");
    check_entry(probe_expect(asker, 1), "price/bread", "test.Price");
    tell_field(map, asker, MOTET_TYPE_GET_ENTRY, "key", "price/milk");
    check_entry(probe_expect(asker, 2), "price/milk", NULL);

    put(map, NULL, "price/apples", "test.Price", "2", 1);
    tell_field(map, asker, MOTET_TYPE_GET_ENTRIES, "prefix", "price/");
    const record_t *all = probe_expect(asker, 3);
    CHECK_CODE(MOTET_TYPE_ENTRIES, all->type);
    static const char beginning[] = "\x81\xa7"
                                    "entries\x92\x83\xa3"
                                    "key\xac"
                                    "price/apples";
    CHECK(memcmp(all->data, beginning, sizeof beginning - 1) == 0);
    tell_field(map, asker, MOTET_TYPE_GET_ENTRIES, "prefix", "price/m");
    CHECK(memcmp(probe_expect(asker, 4)->data,
                 "\x81\xa7"
                 "entries\x90",
                 10) == 0);
    put(map, NULL, "price/apples", NULL, NULL, 0);

    put(map, NULL, "hours", "test.Hours", "9-17", 4);
    tell_field(map, reader, MOTET_TYPE_SUBSCRIBE_ENTRIES, "prefix", "price/");
    check_entry(probe_expect(reader, 0), "price/bread", "test.Price");
    put(map, NULL, "hours", "test.Hours", "9-18", 4);
    put(map, NULL, "price/bread", NULL, NULL, 0);
    check_entry(probe_expect(reader, 1), "price/bread", NULL);

    motet_ref_free(map);
    end_system(system);
    probe_free(asker);
    probe_free(reader);
}

static void check_failure(const record_t *record, int32_t code, const char *text) {
    CHECK_CODE(MOTET_TYPE_FAILURE, record->type);
    CHECK_CODE(code, record_number(record, "code"));
    char *error = record_text(record, "error");
    CHECK(strstr(error, text) != NULL);
    free(error);
}

static void what_cannot_be_put_is_told(void) {
    motet_system_t *system = start_system(NULL);
    motet_ref_t *map = spawn_map(system);
    probe_t *asker = probe_new(system);
    static char large[(1 << 20) + 1];

    put(map, asker, "", "test.Price", "3", 1);
    check_failure(probe_expect(asker, 0), MOTET_E_INVALID, "is not 1 to 1024");
    put(map, asker, "bread", "a price", "3", 1);
    check_failure(probe_expect(asker, 1), MOTET_E_INVALID, "a price");
    put(map, asker, "bread", "test.Price", large, sizeof large);
    check_failure(probe_expect(asker, 2), MOTET_E_TOO_LARGE, "accepted are 1048576");
    tell_field(map, asker, MOTET_TYPE_PUT_ENTRY, "kex", "bread");
    check_failure(probe_expect(asker, 3), MOTET_E_MALFORMED, "a map with a key");
    tell_field(map, asker, MOTET_TYPE_GET_ENTRY, "kex", "bread");
    check_failure(probe_expect(asker, 4), MOTET_E_MALFORMED, "a map with a key");
    tell_field(map, asker, MOTET_TYPE_SUBSCRIBE_ENTRIES, "kex", "bread");
    check_failure(probe_expect(asker, 5), MOTET_E_MALFORMED, "a map with a prefix");

    tell_field(map, asker, MOTET_TYPE_GET_ENTRIES, "key", "bread");
    check_failure(probe_expect(asker, 6), MOTET_E_MALFORMED, "a map with a prefix");
    for (int i = 0; i < 17; i++) {
        char key[] = {'l', (char)('a' + i), '\0'};
        put(map, NULL, key, "test.Large", large, sizeof large - 1);
    }
    tell_field(map, asker, MOTET_TYPE_GET_ENTRIES, "prefix", "l");
    check_failure(probe_expect(asker, 7), MOTET_E_TOO_LARGE, "a longer prefix");

    CHECK_OK(motet_system_subscribe(system, asker->ref, "dead-letters"));
    put(map, NULL, "", "test.Price", "3", 1);
    const record_t *letter = probe_expect(asker, 8);
    CHECK_CODE(MOTET_TYPE_DEAD_LETTER, letter->type);
    CHECK_CODE(MOTET_E_INVALID, record_number(letter, "cause"));

    motet_props_t *props = motet_props_new(NULL, NULL);
    CHECK_ERROR(MOTET_E_BAD_VALUE, "expected on, off, true or false",
                motet_props_set(props, "replicated-map", "maybe"));
    motet_props_free(props);
    motet_ref_free(map);
    end_system(system);
    probe_free(asker);
}

static void a_second_spawn_returns_the_map_but_no_other_actor(void) {
    motet_system_t *system = start_system(NULL);
    motet_ref_t *first = spawn_map(system);
    motet_ref_t *second = spawn_map(system);
    CHECK(motet_ref_equal(first, second) == 1);

    motet_props_t *group = motet_props_new(NULL, NULL);
    CHECK_OK(motet_props_set(group, "router", "random-group"));
    CHECK_OK(motet_props_set(group, "router.paths", "/user/map"));
    CHECK_OK(motet_system_spawn(system, group, "shop", NULL, 0, NULL));
    motet_props_t *map = motet_props_new(NULL, NULL);
    CHECK_OK(motet_props_set(map, "replicated-map", "on"));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "another actor has this name",
                motet_system_spawn(system, map, "shop", NULL, 0, NULL));
    motet_props_free(map);
    motet_props_free(group);
    motet_ref_free(first);
    motet_ref_free(second);
    end_system(system);
}

static void a_counter_sums_what_is_added(void) {
    motet_system_t *system = start_system(NULL);
    motet_ref_t *map = spawn_map(system);
    probe_t *asker = probe_new(system);
    static const char add[] = "\x82\xa3key\xa1n\xa6"
                              "amount\x15";
    for (int i = 0; i < 2; i++) {
        CHECK_CODE(MOTET_OK,
                   motet_ref_tell(map, asker->ref, MOTET_TYPE_ADD_TO_COUNTER, (const uint8_t *)add, sizeof add - 1));
        CHECK_CODE(MOTET_TYPE_DATA_UPDATED, probe_expect(asker, i)->type);
    }
    tell_field(map, asker, MOTET_TYPE_GET_DATA, "key", "n");
    const record_t *data = probe_expect(asker, 2);
    CHECK_CODE(MOTET_TYPE_MERGED_DATA, data->type);
    CHECK(strstr(data->data, "counters\x81\xa1n\x2a") != NULL);
    tell_field(map, asker, MOTET_TYPE_ADD_TO_SET, "key", "s");
    check_failure(probe_expect(asker, 3), MOTET_E_MALFORMED, "the field element, which is a text");

    motet_ref_free(map);
    end_system(system);
    probe_free(asker);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {TEST(a_map_keeps_what_is_put), TEST(what_cannot_be_put_is_told),
                                   TEST(a_second_spawn_returns_the_map_but_no_other_actor),
                                   TEST(a_counter_sums_what_is_added)};
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
