/* Schemas: which ones are valid and equal, and the reason why a payload does not fit. */
#include "check.h"

#include <motet/testkit.h>

/* Returns JSON that was written with ' for ". Valid for the next three calls. */
static const char *json(const char *text) {
    static char buffers[4][2048];
    static int next;
    char *out = buffers[next++ % 4];
    CHECK(strlen(text) < sizeof buffers[0]);
    for (char *at = strcpy(out, text); *at != '\0'; ++at) {
        *at = *at == '\'' ? '"' : *at;
    }
    return out;
}

/* Returns the schema of t.T, whose record has these fields. */
static const char *with_fields(const char *fields) {
    char text[1024];
    snprintf(text, sizeof text, "{'name':'t.T','type':{'record':'T'},'records':{'T':[%s]}}", fields);
    return json(text);
}

static const char *with_type(const char *type) {
    char text[1024];
    snprintf(text, sizeof text, "{'name':'t.T','type':%s}", type);
    return json(text);
}

static motet_error_t *check_hex(const char *schema, const char *hex) {
    uint8_t payload[1024];
    size_t size = 0;
    for (unsigned byte = 0; *hex != '\0'; hex += 2) {
        CHECK(size < sizeof payload && sscanf(hex, "%2x", &byte) == 1);
        payload[size++] = (uint8_t)byte;
    }
    return motet_schema_check(schema, payload, size);
}

/* sentence: NULL if the payload fits. */
static void expect_verdict(const char *schema, const char *hex, const char *sentence) {
    motet_error_t *error = check_hex(schema, hex);
    CHECK_TEXT(sentence == NULL ? "fits" : sentence, error == NULL ? "fits" : motet_error_message(error));
    CHECK(error == NULL || motet_error_code(error) == MOTET_E_TYPE_MISMATCH);
    motet_error_free(error);
}

static const char *schema_of_vector(const char *name) {
    static char line[2048];
    FILE *file = fopen("tests/vectors/schemas.tsv", "r"); /* tests run in the root of the repository */
    CHECK(file != NULL);
    do {
        CHECK(fgets(line, sizeof line, file) != NULL);
    } while (strcmp(strtok(line, "\t"), name) != 0);
    fclose(file);
    return line + strlen(name) + 1;
}

static void vectors(void) {
    FILE *file = fopen("tests/vectors/contracts.tsv", "r");
    CHECK(file != NULL);
    int fits = 0, mismatches = 0;
    for (char line[2048]; fgets(line, sizeof line, file) != NULL;) {
        if (line[0] == '#') {
            continue;
        }
        char *cells[5];
        for (int i = 0; i < 5; ++i) {
            CHECK((cells[i] = strtok(i == 0 ? line : NULL, "\t\n")) != NULL);
        }
        const bool fit = strcmp(cells[3], "fits") == 0;
        expect_verdict(schema_of_vector(cells[0]), cells[2], fit ? NULL : cells[4]);
        ++*(fit ? &fits : &mismatches);
    }
    fclose(file);
    CHECK(fits > 30 && mismatches > 30);
}

static void each_type_has_its_values(void) {
    static const char *const rows[][3] = {
        {"'u8'", "ccff", NULL},
        {"'u8'", "ff", "t.T: an integer from 0 to 255 is expected, not the given integer"},
        {"'int'", "cfffffffffffffffff", NULL},
        {"'int'", "a0", "t.T: an integer is expected, not the given text"},
        {"'duration'", "cf8000000000000000", "t.T: a duration in nanoseconds is expected, not the given integer"},
        {"'f64'", "cf8ac7230489e80000", NULL},
        {"'f64'", "cf0020000000000001", "t.T: a float cannot hold the given integer exactly"},
        {"'f32'", "ce01000001", "t.T: a float cannot hold the given integer exactly"},
        {"'f32'", "cb7ff0000000000000", NULL},
        {"'f32'", "cb483d6329f1c35ca5", "t.T: a float of 32 bits is expected, not a larger one"},
        {"'time'", "d6ff00000000", NULL},
        {"'time'", "c0", "t.T: a point in time is expected, not nil"},
        {"'ref'", "d5012f61", NULL},
        {"'ref'", "d6ff00000000", "t.T: an actor reference is expected, not a point in time"},
        {"'date'", "aa323032342d30322d3239", NULL},
        {"'date'", "aa323032332d30322d3239", "t.T: a date is expected, not the given text"},
        {"'localtime'", "a531303a3135", NULL},
        {"'localtime'", "a532353a3135", "t.T: a time of day without a zone is expected, not the given text"},
        {"'decimal'", "a72d312e31452b33", NULL},
        {"'decimal'", "a23145", "t.T: a decimal as text is expected, not the given text"},
        {"'uuid'", "a178", "t.T: a UUID is expected, not the given text"},
        {"'text'", "a1ff", "t.T: the value is not valid: the text is not UTF-8"},
        {"'any'", "", NULL},
        {"'any'", "9181a161d54d6162", "t.T[0][...]: a known type is expected, not the extension 77"},
        {"'opaque'", "c1", NULL},
        {"{'list':'u8'}", "ddffffffff", "t.T: the value is not one value of MessagePack"},
        {"{'set':'u8'}", "9201cc01", "t.T[1]: the item is there twice"},
        {"{'tuple':['u8','text']}", "9101", "t.T: a list of 2 items is expected, not one of 1"},
        {"{'tuple':['u8','text']}", "920102", "t.T[1]: text is expected, not the given integer"},
        {"{'map':['u8','text']}", "81a137a0", "t.T[key]: an integer from 0 to 255 is expected, not the given text"},
        {"{'map':['u8','text']}", "8107c0", "t.T[...]: text is expected, not nil"},
        {"{'enum':[1,-1]}", "ff", NULL},
        {"{'enum':[1,-1]}", "02", "t.T: one of 1, -1 is expected, not the given integer"},
        {"{'either':['text','f64']}", "02", NULL},
        {"{'either':['text','f64']}", "c3", "t.T: a float or text is expected, not a boolean"},
        {"{'either':['u8','f64']}", "ff", "t.T: an integer from 0 to 255 is expected, not the given integer"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; ++i) {
        expect_verdict(with_type(rows[i][0]), rows[i][1], rows[i][2]);
    }
    const char *two_bytes =
        "84a52474797065ab6d6f7465742e4172726179a56474797065a27538a573686170659102a464617461c4020100";
    expect_verdict(with_type("{'list':'u8'}"), two_bytes, NULL);
    expect_verdict(with_type("{'list':'i16'}"), two_bytes, "t.T: an array of i16 is expected, not one of u8");
    expect_verdict(with_type("{'list':'int'}"), two_bytes, "t.T: a list is expected, not an array");
}

static void invalid_schemas_name_the_reason(void) {
    CHECK_ERROR(MOTET_E_INVALID, "schema is NULL", motet_schema_verify(NULL));
    CHECK_ERROR(MOTET_E_INVALID, "not JSON", motet_schema_verify("{"));
    CHECK_ERROR(MOTET_E_INVALID, "not JSON", motet_schema_check("{", NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "\"type\" is missing", motet_schema_verify(json("{'name':'t.T'}")));
    CHECK_ERROR(MOTET_E_INVALID, "motet.", motet_schema_verify(json("{'name':'motet.T','type':'any'}")));
    static const char *const types[][2] = {
        {"'string'", "not \"string\""},
        {"'any','typ':1", "the key \"typ\" is unknown"},
        {"{'record':'Missing'}", "a key of \"records\" is expected"},
        {"{'map':['text']}", "types of key and value"},
        {"{'enum':['a_b','AB']}", "the member AB is there twice"},
        {"{'enum':[1,'a']}", "an integer is expected"},
        {"{'enum':['a'],'fallback':'b'}", "one of a as the fallback"},
        {"{'either':['int','duration']}", "int and duration have the same encoding"},
        {"{'either':['int','any']}", "any cannot be one of several types"},
        {"{'union':{'A':'text'}}", "a record is expected"},
        {"{'union':{'A':{'record':'A'}},'fallback':'A'},'records':{'A':[{'name':'x','type':'i8'}]}",
         "the fallback A requires the field x"},
        {"{'array':'c64'}", "any or one of bool, i8"},
        {"{'array':'any','rank':33}", "a rank from 0 to 32"},
    };
    for (size_t i = 0; i < sizeof types / sizeof *types; ++i) {
        CHECK_ERROR(MOTET_E_INVALID, types[i][1], motet_schema_verify(with_type(types[i][0])));
    }
    CHECK_ERROR(MOTET_E_INVALID, "the schema of t.T: T.userId: the field user_id has the name \"userid\" too",
                motet_schema_verify(with_fields("{'name':'user_id','type':'i8'},{'name':'userId','type':'i8'}")));
    CHECK_ERROR(MOTET_E_INVALID, "the field a has the name \"a\" too",
                motet_schema_verify(with_fields("{'name':'a','type':'i8'},{'name':'b','type':'i8','was':['A']}")));
}

static motet_error_t *verify_nested(int lists) {
    static char text[200000];
    char *at = text + sprintf(text, "{\"name\":\"t.T\",\"type\":");
    for (int i = 0; i < lists; ++i) {
        at += sprintf(at, "{\"list\":");
    }
    at += sprintf(at, "\"i8\"");
    memset(at, '}', (size_t)lists + 1);
    at[lists + 1] = '\0';
    return motet_schema_verify(text);
}

static void schemas_have_limits(void) {
    CHECK_OK(verify_nested(63));
    CHECK_ERROR(MOTET_E_INVALID, "at most 64 levels", verify_nested(64));
    CHECK_ERROR(MOTET_E_INVALID, "at most 64 levels", verify_nested(7000));
    CHECK_ERROR(MOTET_E_INVALID, "at most 65536", verify_nested(8000));
    motet_config_t *config = motet_config_new();
    for (int i = 0; i < 4096; ++i) {
        char text[64];
        snprintf(text, sizeof text, "{'name':'t.T%d','type':'any'}", i);
        CHECK_OK(motet_config_declare(config, json(text)));
    }
    CHECK_ERROR(MOTET_E_TOO_LARGE, "at most 4096 types", motet_config_declare(config, with_type("'any'")));
    motet_config_free(config);
}

static motet_error_t *declare_both(const char *first, const char *second) {
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_declare(config, first));
    motet_error_t *error = motet_config_declare(config, second);
    motet_config_free(config);
    return error;
}

static void equal_schemas_ignore_spelling_and_order(void) {
    static const char *const equal[][2] = {
        {"{'name':'a_b','type':'i8'},{'name':'c','type':'i8'}", "{'name':'C','type':'i8'},{'name':'aB','type':'i8'}"},
        {"{'name':'a','type':'f64','default':1}", "{'name':'a','type':'f64','default':1.0}"},
        {"{'name':'a','type':'f32','default':0.1}", "{'name':'a','type':'f32','default':0.10000000149011612}"},
        {"{'name':'a','type':{'optional':'i8'}}", "{'name':'a','type':{'optional':'i8'},'default':null}"},
        {"{'name':'a','type':{'enum':['x_y','z']},'default':'z'}",
         "{'name':'a','type':{'enum':['Z','XY']},'default':'Z'}"},
        {"{'name':'a','type':{'either':['i8','text']}}", "{'name':'a','type':{'either':['text','i8']}}"},
    };
    for (size_t i = 0; i < sizeof equal / sizeof *equal; ++i) {
        CHECK_OK(declare_both(with_fields(equal[i][0]), with_fields(equal[i][1])));
    }
    CHECK_OK(declare_both(with_fields("{'name':'next','type':{'optional':{'record':'T'}}}"),
                          json("{'name':'t.T','language':'go','type':{'record':'U'},'records':{'A':[],'U':["
                               "{'name':'Next','type':{'optional':{'record':'U'}}}]}}")));
    static const char *const different[] = {
        "{'name':'b','type':'i64','default':1}",
        "{'name':'a','type':'duration','default':1}",
        "{'name':'a','type':'i64','default':2}",
        "{'name':'a','type':'i64','computed-default':true}",
        "{'name':'a','type':'i64'}",
        "{'name':'a','type':'i64','default':1,'was':['b']}",
    };
    for (size_t i = 0; i < sizeof different / sizeof *different; ++i) {
        CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "t.T is declared with another schema",
                    declare_both(with_fields("{'name':'a','type':'i64','default':1}"), with_fields(different[i])));
    }
}

static void system_lists_early_and_late_types(void) {
    motet_testkit_t *kit = motet_testkit_new(1);
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_declare(config, with_type("'text'")));
    motet_system_t *system = NULL;
    CHECK_OK(motet_testkit_start(kit, 1, config, &system));
    motet_config_free(config);
    CHECK_OK(motet_system_declare(system, with_type("'text'")));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "t.T", motet_system_declare(system, with_type("'bytes'")));
    CHECK_OK(motet_system_declare(system, json("{ 'type': 'any', 'name': 't.Late' }")));
    motet_bytes_t *file = NULL;
    CHECK_OK(motet_system_schemas(system, &file));
    CHECK_TEXT(json("{'types': [\n{'name':'t.Late','type':'any'},\n{'name':'t.T','type':'text'}\n]}\n"),
               (const char *)motet_bytes_data(file));
    motet_bytes_free(file);
    CHECK_OK(motet_system_close(system, PATIENCE_NS));
    CHECK_ERROR(MOTET_E_CLOSED, "closed", motet_system_declare(system, with_type("'text'")));
    CHECK_ERROR(MOTET_E_CLOSED, "closed", motet_system_schemas(system, &file));
    motet_system_free(system);
    motet_testkit_free(kit);
}

static int32_t reply_with_path(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    const motet_type_t word = motet_system_type(motet_context_system(context), "t.Word");
    if (motet_message_type(message) != word) {
        return MOTET_E_UNHANDLED;
    }
    char path[256];
    const int64_t size = motet_ref_path(motet_context_self(context), path, sizeof path);
    return motet_context_reply(context, word, (const uint8_t *)path, (size_t)size);
}

static void router_finds_its_key_in_any_spelling(void) {
    motet_system_t *system = start_system(NULL);
    motet_props_t *props = motet_props_new(reply_with_path, NULL);
    CHECK_OK(motet_props_set(props, "router", "consistent-hashing-pool"));
    CHECK_OK(motet_props_set(props, "router.instances", "50"));
    CHECK_OK(motet_props_set(props, "router.hash-key", "user_id"));
    motet_ref_t *router = NULL;
    CHECK_OK(motet_system_spawn(system, props, "router", NULL, 0, &router));
    const motet_type_t word = motet_system_type(system, "t.Word");
    char *exact = ask(router, word, "\x81\xa7user_id\x07");
    char *folded = ask(router, word, "\x82\xa4user\x01\xa6UserID\x07");
    char *both = ask(router, word, "\x82\xa6userId\x01\xa7user_id\x07");
    char *other = ask(router, word, "\x81\xa6userId\x01");
    CHECK_TEXT(exact, folded);
    CHECK_TEXT(exact, both);
    CHECK(strcmp(exact, other) != 0);
    free(exact);
    free(folded);
    free(both);
    free(other);
    motet_ref_free(router);
    motet_props_free(props);
    end_system(system);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(vectors),
        TEST(each_type_has_its_values),
        TEST(invalid_schemas_name_the_reason),
        TEST(schemas_have_limits),
        TEST(equal_schemas_ignore_spelling_and_order),
        TEST(system_lists_early_and_late_types),
        TEST(router_finds_its_key_in_any_spelling),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
