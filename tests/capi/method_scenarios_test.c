/* The scenarios of tests/vectors/methods.tsv, which describes the classes and the commands. */
#define _GNU_SOURCE
#include "world.h"

#include <stdio.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"
#define METHOD(name)                                                                                                   \
    static int32_t name(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out)

static const int64_t SECOND = 1000000000;
static char entries[1024];
static motet_testkit_t *kit;
static motet_system_t *node;
static motet_props_t *cooks;

static int32_t note(const char *what, const char *more) {
    const size_t size = strlen(entries);
    snprintf(entries + size, sizeof entries - size, "%s%s%s", size > 0 ? " | " : "", what, more);
    return MOTET_OK;
}

static int32_t note_number(const char *what, int64_t number) {
    char digits[32];
    snprintf(digits, sizeof digits, "%d", (int)number);
    return note(what, digits);
}

static motet_request_t *run_of(const char *key, const char *words) {
    motet_request_t *request = motet_request_new(node, "subjects.run", key);
    motet_value_set_text(motet_request_arguments(request), "words", words);
    return request;
}

static motet_request_t *plus_five(void) {
    motet_request_t *request = motet_request_new(node, "subjects.plus", NULL);
    motet_value_set_int(motet_request_arguments(request), "amount", 5);
    return request;
}

static motet_request_t *then(motet_request_t *request, const char *done, const char *failed) {
    motet_request_done(request, done);
    motet_request_failed(request, failed);
    return request;
}

static int32_t act(motet_context_t *context, motet_value_t *self, const char *word) {
    const char *lost = "subjects.lost";
#define IS(text) (strcmp(word, text) == 0)
    if (IS("cook") || IS("recite")) {
        motet_request_t *task = motet_request_new(node, IS("cook") ? "cooks.cook" : "cooks.recite", NULL);
        return motet_context_start(context, "meal",
                                   then(task, IS("cook") ? "subjects.served" : "subjects.listed", lost));
    }
    motet_request_t *post = IS("post-plus")           ? then(plus_five(), "subjects.got", lost)
                            : IS("post-run")          ? then(run_of(NULL, ""), "subjects.ended", lost)
                            : IS("post-refusal")      ? then(run_of(NULL, "refuse"), "subjects.ended", lost)
                            : IS("post-unfit")        ? then(plus_five(), "subjects.listed", lost)
                            : IS("post-unfit-failed") ? then(plus_five(), "subjects.got", "subjects.got")
                            : IS("post-callback")     ? motet_request_new(node, "subjects.got", NULL)
                                                      : NULL;
    return post != NULL   ? motet_context_post(context, post)
           : IS("add")    ? motet_value_set_int(self, "total", motet_value_int(self, "total") + 1)
           : IS("total")  ? note_number("total ", motet_value_int(self, "total"))
           : IS("delete") ? motet_context_delete_state(context)
           : IS("refuse") ? motet_context_refuse(context, "NoFunds", "none")
                          : MOTET_E_FAILED;
}

METHOD(run) {
    char words[128], *rest = NULL;
    snprintf(words, sizeof words, "%s", motet_value_text(in, "words"));
    int32_t code = MOTET_OK;
    for (char *word = strtok_r(words, " ", &rest); word && code == MOTET_OK; word = strtok_r(NULL, " ", &rest)) {
        code = act(context, self, word);
    }
    return code;
}

METHOD(plus) {
    motet_value_set_int(self, "total", motet_value_int(self, "total") + motet_value_int(in, "amount"));
    return motet_value_set_int(out, NULL, motet_value_int(self, "total"));
}

METHOD(listed) {
    const motet_value_t *dishes = motet_value_part(in, "outcome");
    char names[64];
    snprintf(names, sizeof names, "%s,%s", motet_value_text(motet_value_at(dishes, 0), "name"),
             motet_value_text(motet_value_at(dishes, 1), "name"));
    return note("listed ", names);
}

METHOD(receive) {
    const motet_type_t type = motet_message_type(motet_context_message(context));
    return type == MOTET_TYPE_PRE_START || type == MOTET_TYPE_POST_RESTART ? note("start", "")
           : type >= MOTET_TYPE_FIRST_USER                                 ? note("receive", "")
                                                                           : MOTET_OK;
}

METHOD(count) { return note("count", ""); }
METHOD(got) { return note_number("got ", motet_value_int(in, "outcome")); }
METHOD(ended) { return note("ended", ""); }
METHOD(served) { return note("served ", motet_value_text(motet_value_part(in, "outcome"), "name")); }

METHOD(lost) {
    const char *error = motet_value_text(motet_value_part(in, "outcome"), "error");
    return note("lost ", strcmp(error, "NoFunds: none") == 0 ? "NoFunds" : error);
}

METHOD(append) {
    motet_value_t *row = motet_context_new_row(context, "lines");
    motet_value_set_int(row, NULL, 1);
    return motet_context_append(context, row) > 0 ? MOTET_OK : MOTET_E_FAILED;
}

METHOD(cook) { return motet_value_set_text(out, "name", "soup"); }
METHOD(nothing) { return MOTET_OK; }
METHOD(tea) { return motet_value_set_text(out, "name", "tea"), motet_context_yield(context, nothing); }
METHOD(recite) { return motet_value_set_text(out, "name", "soup"), motet_context_yield(context, tea); }

static const motet_member_t SUBJECT[] = {
    {"record Dish(name: text)", NULL},
    {"total: i64", NULL},
    {"run(words: text)", run},
    {"plus(amount: i64) -> i64", plus},
    {"count() -> stream of i64", count},
    {"got(outcome: i64)", got},
    {"ended(outcome: any)", ended},
    {"served(outcome: Dish)", served},
    {"listed(outcome: list of Dish)", listed},
    {"lost(outcome: failure)", lost},
    {"receive", receive},
    {NULL, NULL},
};
static const motet_member_t LEDGER[] = {{"lines: row-list of i64", NULL}, {"append()", append}, {NULL, NULL}};
static const motet_member_t COOK[] = {
    {"record Dish(name: text)", NULL}, {"cook() -> Dish", cook}, {"recite() -> stream of Dish", recite}, {NULL, NULL}};

static void host(const char *name, const motet_member_t *members, bool is_durable) {
    motet_props_t *props = NULL;
    CHECK_OK(motet_system_declare_class(node, name, members, NULL, &props));
    CHECK_OK(motet_props_set(props, "durable", is_durable ? "on" : "off"));
    CHECK_OK(motet_system_host(node, name, props, NULL));
    motet_props_free(props);
}

static void start(bool is_durable) {
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "cluster.url", "sqlite:test.db"));
    CHECK_OK(motet_config_set(config, "log.level", "off"));
    CHECK_OK(motet_testkit_start(kit, 1, config, &node));
    motet_config_free(config);
    CHECK_OK(motet_system_declare_class(node, "cooks", COOK, NULL, &cooks));
    host("subjects", SUBJECT, is_durable);
    host("ledgers", LEDGER, true);
    motet_testkit_advance(kit, 60 * SECOND);
}

static void crash(void) {
    CHECK_CODE(MOTET_OK, motet_testkit_crash(kit, 1));
    motet_props_free(cooks);
    motet_system_free(node);
}

static const char *name_of(motet_error_t *error) {
    const char *name = error == NULL                           ? "ok"
                       : motet_error_refusal(error, "NoFunds") ? "NoFunds"
                                                               : motet_code_name(motet_error_code(error));
    motet_error_free(error);
    return name;
}

static const char *wait_for(motet_request_t *request, const char *option, const char *value) {
    motet_request_set(request, option, value);
    const char *result = name_of(motet_request_wait(request, NULL));
    motet_request_free(request);
    return result;
}

static const char *ask_untyped(const char *entities, motet_type_t type, const char *payload) {
    motet_ref_t *ada = NULL;
    CHECK_OK(motet_system_entity(node, entities, (const uint8_t *)"ada", 3, &ada));
    motet_future_t *future = ask_for(ada, type, payload);
    const char *result = name_of(motet_future_wait(future));
    if (type == MOTET_TYPE_LIST_KEYS) {
        const motet_message_t *page = motet_future_reply(future);
        result = memmem(motet_message_data(page), motet_message_size(page), "ada", 3) ? "yes" : "no";
    }
    motet_future_free(future);
    motet_ref_free(ada);
    return result;
}

/* Returns the result of a command, or NULL. */
static const char *send_command(const char *word, const char *words, bool is_durable) {
    static const char payload[] = "\x81\xa7outcome\x01";
    char post[128];
    snprintf(post, sizeof post, "\x83\xa2id\xa0\xa4type%c%s\xa7payload\xc4\x0a%s", 0xa0 + (int)strlen(words), words,
             payload);
    if (IS("crash")) {
        crash();
        start(is_durable);
    } else if (IS("serve")) {
        CHECK_OK(motet_props_set(cooks, "tasks", "1"));
        CHECK_OK(motet_system_spawn(node, cooks, "cooks", NULL, 0, NULL));
    } else if (IS("tell")) {
        CHECK_TEXT("ok", wait_for(run_of("ada", words), "wait", "none"));
    }
    return IS("call")     ? wait_for(run_of("ada", words), "wait", NULL)
           : IS("keyed")  ? wait_for(run_of("ada", words), "idempotency-key", "k")
           : IS("post")   ? wait_for(run_of("ada", words), "wait", "stored")
           : IS("append") ? wait_for(motet_request_new(node, "ledgers.append", "ada"), "wait", NULL)
           : IS("ask")    ? ask_untyped("subjects", motet_system_type(node, words), payload)
           : IS("store")  ? ask_untyped("subjects", MOTET_TYPE_POST, post)
           : IS("listed") ? ask_untyped(words, MOTET_TYPE_LIST_KEYS, "\x81\xa5limit\x0a")
                          : NULL;
}

/* C has no direct calls, so the size of the arguments makes no difference. */
static void run_scenarios(bool is_durable) {
    FILE *file = fopen("tests/vectors/methods.tsv", "r");
    CHECK(file != NULL);
    int lines = 0;
    bool follows_gap = false;
    for (char line[256]; fgets(line, sizeof line, file) != NULL || (line[0] = 0, kit != NULL);) {
        line[strcspn(line, "\n")] = 0;
        if (line[0] == 0 && kit != NULL) {
            crash();
            motet_testkit_free(kit);
            kit = NULL;
        } else if (follows_gap && (is_durable || strncmp(line, "durable:", 8) != 0)) {
            printf("  %s\n", line);
            kit = motet_testkit_new(1);
            start(is_durable);
        } else if (kit != NULL) {
            char *rest = line;
            const char *command = strsep(&rest, "\t"), *words = rest ? strsep(&rest, "\t") : "";
            entries[0] = 0;
            const char *result = send_command(command, words, is_durable);
            motet_testkit_advance(kit, 5 * SECOND);
            if (result != NULL) {
                note("= ", result);
            }
            CHECK_TEXT(rest ? rest : "", entries);
            ++lines;
        }
        follows_gap = line[0] == 0;
    }
    fclose(file);
    CHECK(lines > 0);
}

static void each_scenario_has_its_log_in_the_store(void) { run_scenarios(true); }
static void each_scenario_has_its_log_in_memory(void) { run_scenarios(false); }

int main(int argc, char **argv) {
    static const test_t tests[] = {TEST(each_scenario_has_its_log_in_the_store),
                                   TEST(each_scenario_has_its_log_in_memory)};
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
