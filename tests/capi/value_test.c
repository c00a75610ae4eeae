#include "check.h"

static motet_system_t *node;

static const motet_member_t shapes[] = {
    {"record Point(x: i32, y: i32 = 7)"},
    {"record Tree(below: optional Tree)"},
    {"take(small: u8 = 1, large: u64 = 18446744073709551615, flag: bool = true, ratio: f64 = 1, "
     "name: text = \"a, (b)\\\"\", color: enum(dark_red, green) = \"green\", id: optional uuid, data: optional bytes, "
     "at: optional time, span: duration = 5, owner: optional ref, point: optional Point, points: list of Point, "
     "counts: map of text to i64, names: map of i32 to text, tags: set of text, free: any, tree: optional Tree)"},
    {NULL},
};

static motet_request_t *request;

static motet_value_t *fresh(void) {
    motet_request_free(request);
    request = motet_request_new(node, "shapes.take", "k");
    return motet_request_arguments(request);
}

static void check_json(const char *expected, const motet_value_t *value) {
    size_t size = 0;
    const uint8_t *data = motet_value_msgpack(value, &size);
    motet_bytes_t *json = NULL;
    CHECK_OK(motet_json_from_msgpack(data, size, &json));
    CHECK_TEXT(expected, (const char *)motet_bytes_data(json));
    motet_bytes_free(json);
}

#define CHECK_REPORTED(code, text) CHECK_ERROR(code, text, motet_request_wait(request, NULL))

static void values_begin_with_their_defaults(void) {
    const motet_value_t *all = fresh();
    CHECK_CODE(1, motet_value_int(all, "small"));
    CHECK_CODE(1, motet_value_int(all, "flag"));
    CHECK(motet_value_float(all, "ratio") == 1.0);
    CHECK_TEXT("a, (b)\"", motet_value_text(all, "name"));
    CHECK_TEXT("green", motet_value_text(all, "color"));
    CHECK_TEXT("", motet_value_text(all, "id"));
    CHECK(!motet_value_has(all, "id") && motet_value_has(all, "points"));
    CHECK_CODE(0, motet_value_count(motet_value_part(all, "points")));
    CHECK_CODE(7, motet_value_int(motet_value_part(all, "point"), "y"));
    CHECK(!motet_value_has(all, "point"));
}

/* A default that is left out would change with that of a later release. */
static void a_record_is_written_with_its_defaults(void) {
    motet_value_t *all = fresh();
    motet_value_t *added = motet_value_add(motet_value_edit(all, "points"), NULL);
    motet_value_set_int(added, "y", 7);
    check_json("[{\"y\":7}]", motet_value_part(all, "points"));
    motet_value_set_int(motet_value_edit(all, "point"), "y", 7);
    check_json("{\"y\":7}", motet_value_part(all, "point"));
}

static void each_single_value_reads_as_it_was_set(void) {
    motet_value_t *all = fresh();
    CHECK_CODE(MOTET_OK, motet_value_set_int(all, "Small", 255));
    CHECK_CODE(255, motet_value_int(all, "small"));
    motet_value_set_int(all, "flag", 0);
    check_json("false", motet_value_part(all, "flag"));
    motet_value_set_float(all, "ratio", -2.5);
    CHECK(motet_value_float(all, "ratio") == -2.5);
    motet_value_set_text(all, "color", "DarkRed");
    CHECK_TEXT("dark_red", motet_value_text(all, "color"));
    motet_value_set_text(all, "name", motet_value_text(all, "name") + 3);
    CHECK_TEXT("(b)\"", motet_value_text(all, "name"));
    motet_value_set_int(all, "at", -1);
    CHECK_CODE(-1, motet_value_int(all, "at"));
    check_json("{\"$date\":\"1969-12-31T23:59:59.999999999Z\"}", motet_value_part(all, "at"));
    motet_value_set_text(all, "owner", "accounts/ada");
    CHECK_TEXT("accounts/ada", motet_value_text(all, "owner"));
    check_json("{\"$ref\":\"accounts/ada\"}", motet_value_part(all, "owner"));
    motet_value_set_text(all, "owner", NULL);
    CHECK(!motet_value_has(all, "owner"));
    size_t size = 0;
    motet_value_set_bytes(all, "data", (const uint8_t *)"a\0b", 3);
    CHECK(memcmp(motet_value_bytes(all, "data", &size), "a\0b", 3) == 0 && size == 3);
}

static void parts_change_the_value_that_has_them(void) {
    motet_value_t *all = fresh(), *points = motet_value_edit(all, "points"), *counts = motet_value_edit(all, "counts");
    motet_value_set_int(motet_value_edit(all, "point"), "x", 1);
    motet_value_set(motet_value_add(points, NULL), NULL, motet_value_part(all, "point"));
    motet_value_set_int(motet_value_add(points, NULL), "x", 2);
    motet_value_set_int(motet_value_edit_at(points, 0), "y", 3);
    check_json("[{\"x\":1,\"y\":3},{\"x\":2,\"y\":7}]", points);
    check_json("{\"x\":1,\"y\":7}", motet_value_part(all, "point"));

    motet_value_t *first = motet_value_edit_at(points, 0);
    CHECK_CODE(MOTET_OK, motet_value_remove(points, first));
    motet_value_set_int(first, "x", 9);
    check_json("[{\"x\":2,\"y\":7}]", points);

    CHECK(!motet_value_has(counts, "a"));
    for (int i = 0; i < 2; i++) {
        motet_value_set_int(counts, "a", motet_value_int(counts, "a") + 1);
    }
    motet_value_set_int(motet_value_add(counts, "A"), NULL, 5);
    check_json("{\"a\":2,\"A\":5}", counts);
    CHECK_TEXT("A", motet_value_name(motet_value_at(counts, 1)));

    size_t size = 0;
    motet_value_set_text(motet_value_edit(all, "names"), "-1", "n");
    CHECK(memcmp(motet_value_msgpack(motet_value_part(all, "names"), &size), "\x81\xff\xa1n", 4) == 0 && size == 4);

    probe_t *probe = probe_new(node);
    motet_request_target(request, probe->ref);
    motet_request_set(request, "wait", "none");
    CHECK_OK(motet_request_wait(request, NULL));
    CHECK_CODE(1, record_number(probe_expect(probe, 0), "small")); /* a default is sent too */
    probe_free(probe);
}

static void a_value_tells_its_type(void) {
    motet_value_t *all = fresh();
    static const char *const types[][2] = {{"small", "u8"},    {"color", "enum"}, {"id", "uuid"},  {"point", "record"},
                                           {"points", "list"}, {"counts", "map"}, {"tags", "set"}, {"free", "any"}};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        CHECK_TEXT(types[i][1], motet_value_type(all, types[i][0]));
    }
    motet_value_set_text(all, "free", "now a text");
    CHECK_TEXT("text", motet_value_type(all, "free"));
}

static void all_of_u64_can_be_read_and_set(void) {
    motet_value_t *all = fresh();
    CHECK(motet_value_uint(all, "large") == UINT64_MAX);
    CHECK_CODE(MOTET_OK, motet_value_set_uint(all, "large", UINT64_MAX - 1));
    check_json("18446744073709551614", motet_value_part(all, "large"));
    CHECK_CODE(MOTET_E_TYPE_MISMATCH, motet_value_set_uint(all, "small", 256));
    CHECK_CODE(MOTET_E_TYPE_MISMATCH, motet_value_set_uint(all, "span", UINT64_MAX));
    motet_value_set_int(fresh(), "span", -1);
    CHECK_CODE(0, motet_value_uint(motet_request_arguments(request), "span"));
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "span");
}

static void a_set_has_each_element_once(void) {
    motet_value_t *tags = motet_value_edit(fresh(), "tags");
    CHECK(motet_value_add(tags, "red") == motet_value_add(tags, "red"));
    motet_value_add(tags, "blue");
    CHECK(motet_value_has(tags, "red") && !motet_value_has(tags, "green"));
    CHECK_CODE(MOTET_OK, motet_value_remove(tags, motet_value_part(tags, "red")));
    CHECK(!motet_value_has(tags, "red"));
    check_json("[\"blue\"]", tags);
}

/* A search through all entries for each key would not end within the time of the test. */
static void a_map_can_have_very_many_keys(void) {
    enum { KEYS = 200000 };
    motet_value_t *counts = motet_value_edit(fresh(), "counts");
    char key[16];
    for (int i = 0; i < 2 * KEYS; i++) {
        snprintf(key, sizeof key, "k%d", i % KEYS);
        motet_value_set_int(counts, key, motet_value_int(counts, key) + i);
    }
    CHECK_CODE(KEYS, motet_value_count(counts));
    CHECK_CODE(KEYS + 14, motet_value_int(counts, "k7"));
    for (int i = 1; i < KEYS; i += 2) {
        snprintf(key, sizeof key, "k%d", i);
        motet_value_remove(counts, motet_value_part(counts, key));
    }
    while (motet_value_count(counts) > 3) {
        motet_value_remove(counts, motet_value_at(counts, 0));
    }
    motet_value_remove(counts, motet_value_at(counts, 1));
    check_json("{\"k199994\":599988,\"k199998\":599996}", counts);
}

static void a_value_without_a_type_takes_any_shape(void) {
    motet_value_t *untyped = motet_value_edit(fresh(), "free");
    CHECK_CODE(0, motet_value_count(untyped));
    motet_value_set_text(untyped, "$type", "Cash");
    motet_value_set_float(motet_value_add(motet_value_add(untyped, "paidSums"), NULL), NULL, 0.5);
    check_json("{\"$type\":\"Cash\",\"paidSums\":[0.5]}", untyped);
    CHECK_CODE(1, motet_value_count(motet_value_part(untyped, "paid_sums")));
    CHECK_CODE(MOTET_OK, motet_value_set_msgpack(untyped, (const uint8_t *)"\x92\x01\x02", 3));
    CHECK_CODE(2, motet_value_int(motet_value_at(untyped, 1), NULL));
    CHECK_CODE(MOTET_E_MALFORMED, motet_value_set_msgpack(untyped, (const uint8_t *)"\x92\x01", 2));
}

static void the_first_mistake_fails_the_request(void) {
    motet_value_t *all = fresh();
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_value_set_int(motet_value_edit(all, "point"), "z", 1));
    CHECK_CODE(MOTET_E_TYPE_MISMATCH, motet_value_set_int(all, "small", 256));
    CHECK_REPORTED(MOTET_E_NOT_FOUND, "shapes.take.point: it has no field \"z\", only x, y");
    motet_value_set_int(fresh(), "small", 256);
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "small: its type is u8, which cannot be set to the given integer");
    motet_value_set_text(fresh(), "color", "blue");
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "enum (dark_red, green)");
    motet_value_set_text(fresh(), "name", "\xff");
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "is not UTF-8");
    motet_value_set(fresh(), "name", NULL);
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "cannot be nil");
    CHECK_TEXT("", motet_value_text(fresh(), "small"));
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "it is an integer, so it cannot be read as text");
    CHECK_CODE(0, motet_value_int(fresh(), "large"));
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "does not fit an int64_t");
    CHECK(motet_value_at(motet_value_part(fresh(), "points"), 0) == NULL);
    CHECK_REPORTED(MOTET_E_NOT_FOUND, "none has the index 0");
    CHECK(motet_value_part(motet_value_part(fresh(), "counts"), "a") == NULL);
    CHECK_REPORTED(MOTET_E_NOT_FOUND, "it has no such key");
    for (const motet_value_t *tree = motet_value_part(fresh(), "tree"); tree != NULL;) {
        tree = motet_value_part(tree, "below");
    }
    CHECK_REPORTED(MOTET_E_TOO_LARGE, "at most 64 levels");
}

static void the_whole_payload_is_checked_before_it_leaves(void) {
    motet_value_add(motet_value_edit(fresh(), "points"), NULL);
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "points[0].x: the field is missing");
    motet_value_set_text(fresh(), "id", "17");
    CHECK_REPORTED(MOTET_E_TYPE_MISMATCH, "a UUID is expected");
    motet_value_t *all = fresh();
    CHECK(motet_value_set(all, "point", all) != MOTET_OK);
    CHECK(motet_value_set_msgpack(fresh(), (const uint8_t *)"\x81\xa1z\x01", 4) != MOTET_OK);
    CHECK_REPORTED(MOTET_E_NOT_FOUND, "it has no field \"z\"");
}

static void a_wrong_declaration_is_named_with_what_is_accepted(void) {
    static const char *const cases[][2] = {
        {"balance: long", "in \"balance: long\": a type (bool, i8,"},
        {"balance", "a colon with the type of balance is expected at its end"},
        {"pay(a: i64 b: i64)", "a comma or ) is expected at \"b: i64)\""},
        {"pay() i64", "nothing more is expected"},
        {"name: text = new", "a default in JSON"},
        {"count: u8 = 300", "the default of count: an integer from 0 to 255 is expected"},
        {"at: time", "make it optional, or give it a default"},
        {"lines: row-list of Line", "no member declares the record Line"},
        {"record line(a: i64)", "begins with a capital letter"},
        {"pay(a_b: i64, aB: i64)", "names are compared without case"},
        {"Get_All()", "already has this method"},
        {"option weight = 2", "no option weight, only durable, version,"},
        {"option followed", "= with a value is expected"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const motet_member_t members[] = {{"getall()"}, {cases[i][0]}, {NULL}};
        CHECK_ERROR(MOTET_E_INVALID, cases[i][1],
                    motet_system_declare_class(node, "wrong", members, sizeof *members, NULL));
    }
    motet_props_t *props = NULL;
    CHECK_ERROR(MOTET_E_INVALID, "no function for take",
                motet_system_declare_class(node, "b", shapes, sizeof *shapes, &props));
    const motet_member_t odd[] = {{"option partitions = 0"}, {"tasks"}, {NULL}};
    CHECK_ERROR(MOTET_E_INVALID, "only the option retired",
                motet_system_declare_class(node, "odd", odd, sizeof *odd, NULL));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "partitions",
                motet_system_declare_class(node, "odd", (motet_member_t[]){odd[0], odd[2]}, sizeof *odd, &props));
    const motet_member_t opened[] = {{"option open_to_sql = fly"}, {NULL}};
    CHECK_OK(motet_system_declare_class(node, "opened", opened, sizeof *opened, &props));
    motet_ref_t *spawned = NULL;
    CHECK_ERROR(MOTET_E_BAD_VALUE, "only entities can be open to SQL",
                motet_system_spawn(node, props, "opened", NULL, 0, &spawned));
    motet_props_free(props);
    const motet_member_t other[] = {{"take()"}, {NULL}};
    CHECK_ERROR(MOTET_E_INVALID, "sizeof(motet_member_t)", motet_system_declare_class(node, "c", other, 0, NULL));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "shapes.take",
                motet_system_declare_class(node, "shapes", other, sizeof *other, NULL));
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(values_begin_with_their_defaults),
        TEST(each_single_value_reads_as_it_was_set),
        TEST(parts_change_the_value_that_has_them),
        TEST(a_record_is_written_with_its_defaults),
        TEST(a_value_tells_its_type),
        TEST(all_of_u64_can_be_read_and_set),
        TEST(a_set_has_each_element_once),
        TEST(a_map_can_have_very_many_keys),
        TEST(a_value_without_a_type_takes_any_shape),
        TEST(the_first_mistake_fails_the_request),
        TEST(the_whole_payload_is_checked_before_it_leaves),
        TEST(a_wrong_declaration_is_named_with_what_is_accepted),
    };
    node = start_system(NULL, NULL);
    CHECK_OK(motet_system_declare_class(node, "shapes", shapes, sizeof *shapes, NULL));
    const int result = run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
    end_system(node);
    motet_request_free(request);
    return result;
}
