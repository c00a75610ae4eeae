#define _POSIX_C_SOURCE 200809L
#include "world.h"

#include <poll.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

static const char *const SETTINGS[] = {"cluster.url", "memory", "remote.enabled", "on", NULL};

static motet_request_t *with_amount(motet_system_t *system, const char *method, const char *key, int64_t amount) {
    motet_request_t *request = motet_request_new(system, method, key);
    motet_value_set_int(motet_request_arguments(request), "amount", amount);
    return request;
}

/* ---- The classes */

static int32_t add(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    const int64_t amount = motet_value_int(in, "amount"), total = motet_value_int(self, "total") + amount;
    motet_value_set_int(self, "total", total);
    motet_value_set_int(out, NULL, total);
    return total < 0      ? motet_context_refuse(context, "NoFunds", "%d short", (int)-total)
           : amount == 13 ? motet_value_set_int(self, "totl", 0) * 0
                          : MOTET_OK;
}

static int32_t do_nothing(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return MOTET_OK;
}

static int32_t get_note(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(out, NULL, motet_value_text(self, "note"));
}

static void count_on(motet_context_t *context, int32_t code, void *argument) {
    const intptr_t last = (intptr_t)argument;
    if (code == MOTET_OK && last != motet_value_int(motet_context_in(context), "amount")) {
        motet_value_set_int(motet_context_out(context), NULL, last + 1);
        motet_context_yield(context, count_on, (void *)(last + 1));
    }
}

static int32_t count(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    count_on(context, MOTET_OK, NULL);
    return MOTET_OK;
}

static void return_result(motet_request_t *request, const motet_error_t *error, const motet_value_t *left, void *out) {
    motet_value_set_int(out, NULL, error != NULL ? motet_error_code(error) : motet_value_int(left, NULL));
    motet_request_free(request);
}

static int32_t ask_other(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_set_int(self, "total", 50);
    motet_request_t *request =
        with_amount(motet_context_system(context), "tills.add", "other", motet_value_int(in, "amount"));
    if (motet_value_int(in, "catches")) {
        motet_request_catch(request);
    }
    return motet_context_call(context, request, return_result, out);
}

static motet_type_t word;

static int32_t receive(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    const motet_message_t *message = motet_context_message(context);
    return motet_message_type(message) != word ? MOTET_E_UNHANDLED
                                               : motet_value_set_text(self, "note", motet_context_key(context));
}

static int32_t divert(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    const int64_t how = motet_value_int(in, "amount");
    const motet_ref_t *caller = motet_message_sender(motet_context_message(context));
    CHECK_CODE(MOTET_E_INVALID_STATE, how == 3   ? motet_context_tell(context, caller, word, NULL, 0)
                                      : how == 0 ? motet_context_forward(context, motet_context_self(context))
                                      : how == 1 ? motet_context_become(context, NULL, NULL, NULL)
                                                 : MOTET_E_INVALID_STATE);
    return how == 2 ? MOTET_E_UNHANDLED : MOTET_OK;
}

static int32_t write_row(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_t *price = motet_context_new_row(context, "prices"), *sale = motet_context_new_row(context, "sales");
    motet_value_set_int(price, NULL, motet_value_int(in, "amount"));
    motet_context_put(context, "tea", price);
    motet_value_set(sale, "amount", price);
    motet_context_append(context, sale, NULL);
    return motet_value_set_int(out, NULL, motet_context_last_row(context, "sales"));
}

static void return_first(motet_request_t *read, const motet_error_t *error, const motet_value_t *rows, void *out) {
    motet_value_set_int(out, NULL, motet_value_int(motet_value_at(rows, 0), "value"));
    motet_request_free(read);
}

static int32_t send_on(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_system_t *system = motet_context_system(context);
    const char *how = motet_value_text(in, "how");
    const bool is_task = strcmp(how, "task") == 0;
    motet_request_t *request = with_amount(system, motet_value_text(in, "method"), strcmp(how, "post") ? NULL : "other",
                                           motet_value_int(in, "amount"));
    if (motet_value_has(in, "option")) {
        motet_request_set(request, motet_value_text(in, "option"), "2");
    }
    if (strcmp(how, "remind") == 0) {
        return motet_context_remind(context, "soon", "after 1ms", request);
    }
    motet_value_set_text(motet_request_done(request, is_task ? "tills.got_list" : "tills.got"), "label", "done");
    motet_request_failed(request, "tills.failed");
    const int32_t code =
        is_task ? motet_context_start_task(context, "work", request) : motet_context_post(context, request);
    CHECK(code == MOTET_OK || motet_context_error(context)[0] != '\0');
    CHECK((*motet_context_started_task_id(context, "work") != '\0') == (is_task && code == MOTET_OK));
    return MOTET_OK;
}

static int32_t got(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_set_int(self, "total", motet_value_int(in, "outcome"));
    return motet_value_set_text(self, "note", motet_value_text(in, "label"));
}

static int32_t got_list(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    CHECK(motet_context_task_id(context)[0] != '\0');
    motet_value_set_int(self, "total", (int64_t)motet_value_count(motet_value_part(in, "outcome")));
    return motet_value_set_text(self, "note", "listed");
}

static int32_t failed(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(self, "note", motet_value_text(motet_value_part(in, "outcome"), "error"));
}

static int32_t work(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    CHECK(motet_context_task_id(context)[0] != '\0');
    static bool asks_for_pause = false; /* in every other run of the last attempt */
    if (motet_context_attempt(context) == 1) {
        return motet_context_fail(context, MOTET_E_FAILED, "not yet");
    }
    asks_for_pause = !asks_for_pause;
    return asks_for_pause ? motet_context_retry_after(context, 1000000) : count(context, self, in, out);
}

/* No node hosts these entities, so this waits until its task is canceled. */
static void wait_long(motet_context_t *context, int32_t code, void *argument) {
    motet_request_t *request = with_amount(motet_context_system(context), "absent.hold", "a", 0);
    motet_request_set(request, "timeout", "1h");
    motet_context_call(context, request, return_result, NULL);
}

static int32_t report(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_set_int(out, NULL, motet_value_int(in, "amount"));
    return motet_context_yield(context, wait_long, NULL);
}

static int32_t cancel_work(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_request_t *read = motet_request_rows(context, "progress");
    motet_value_set_text(motet_request_arguments(read), "task", "work");
    motet_context_cancel_task(context, "work");
    return motet_context_call(context, read, return_first, out);
}

static const motet_member_t TILL[] = {
    {"record Sale(amount: i64)"},
    {"sales: row-list of Sale"},
    {"prices: row-map of i64"},
    {"got(label: text, outcome: i64)", got},
    {"got_list(label: text, outcome: list of i64)", got_list},
    {"failed(outcome: failure)", failed},
    {"total was sum: i64"},
    {"note: text"},
    {"add(amount: i64) -> i64", add},
    {"get_note() -> text", get_note},
    {"no_result(amount: i64) -> i64", do_nothing},
    {"count(amount: i64) -> stream of i64", count},
    {"ask_other(amount: i64, catches: bool = false) -> i64", ask_other},
    {"divert(amount: i64)", divert},
    {"write_row(amount: i64) -> i64", write_row},
    {"send_on(how: text, method: text, amount: i64, option: optional text)", send_on},
    {"cancel_work(amount: i64) -> i64", cancel_work},
    {"receive", receive},
    {"option followed = state,progress"},
    {NULL},
};

static const motet_member_t WORKER[] = {
    {"tasks"},
    {"option retired = fax()"},
    {"work(amount: i64) -> stream of i64", work},
    {"rest(amount: i64)", do_nothing},
    {"report(amount: i64) -> stream of i64", report},
    {NULL},
};

/* ---- The caller */

static void host(const world_t *world, const motet_member_t *members, const char *dispatcher) {
    motet_props_t *props = NULL;
    word = world->word;
    CHECK_OK(motet_system_declare_class(world->system, "tills", members, sizeof *members, &props));
    CHECK_OK(motet_props_set(props, "dispatcher", dispatcher));
    CHECK_OK(motet_system_host(world->system, "tills", props, NULL));
    motet_props_free(props);
}

static void host_durable(const world_t *world) { host(world, TILL, "default"); }

static motet_request_t *with(motet_request_t *request, const char *option, const char *value) {
    CHECK_CODE(MOTET_OK, motet_request_set(request, option, value));
    return request;
}

static motet_request_t *to_till(const world_t *world, const char *method, int64_t amount) {
    return with_amount(world->system, method, "a b", amount);
}

static motet_error_t *error_of(motet_request_t *request) {
    motet_error_t *error = motet_request_wait(request, NULL);
    motet_request_free(request);
    return error;
}

static int64_t number_of(motet_request_t *request) {
    const motet_value_t *result = NULL;
    CHECK_OK(motet_request_wait(request, &result));
    const int64_t number = motet_value_int(result, NULL);
    CHECK_OK(motet_request_wait(request, &result));
    CHECK(result == NULL);
    motet_request_free(request);
    return number;
}

static int64_t total(const world_t *world) { return number_of(to_till(world, "tills.add", 0)); }

static void await_state(const world_t *world, int64_t wanted, const char *note) {
    motet_request_t *states = with(motet_request_follow(world->system, "tills.state", "a b"), "timeout", "60s");
    const motet_value_t *state = NULL;
    do {
        CHECK_OK(motet_request_wait(states, &state));
    } while (motet_value_int(state, "total") != wanted || strcmp(motet_value_text(state, "note"), note) != 0);
    motet_request_free(states);
}

static void failing(const world_t *world) {
    host_durable(world);
    CHECK_CODE(5, number_of(to_till(world, "tills.add", 5)));
    motet_error_t *refusal = error_of(to_till(world, "tills.add", -8));
    CHECK_TEXT("3 short", motet_error_refusal(refusal, "NoFunds"));
    CHECK(motet_error_refusal(refusal, "No") == NULL && motet_error_refusal(NULL, "NoFunds") == NULL);
    motet_error_free(refusal);

    CHECK_ERROR(MOTET_E_REFUSAL, "NoFunds: 1 short", error_of(to_till(world, "tills.ask_other", -1)));
    CHECK_CODE(5, total(world));
    motet_request_t *caught = to_till(world, "tills.askOther", -1);
    motet_value_set_int(motet_request_arguments(caught), "catches", 1);
    CHECK_CODE(MOTET_E_REFUSAL, number_of(caught));
    CHECK_CODE(2, number_of(to_till(world, "tills.ask_other", 2)));

    CHECK_ERROR(MOTET_E_FAILED, "tills: it has no field \"totl\"", error_of(to_till(world, "tills.add", 13)));
    CHECK_ERROR(MOTET_E_FAILED, "value: the field is missing", error_of(to_till(world, "tills.no_result", 0)));
    for (int how = 0; how < 4; how++) {
        CHECK_ERROR(MOTET_E_FAILED, "set its result in out", error_of(to_till(world, "tills.divert", how)));
    }
    CHECK_CODE(50, total(world));
}

static void a_method_passes_on_refusals_and_fails_at_its_mistakes(void) { in_both_worlds(failing, SETTINGS); }

static void sending(const world_t *world) {
    host_durable(world);
    for (int i = 0; i < 2; i++) {
        CHECK_CODE(1, number_of(with(to_till(world, "tills.add", 1), "idempotency-key", "once")));
    }
    CHECK_OK(error_of(with(to_till(world, "tills.add", 2), "wait", "stored")));
    CHECK_OK(error_of(with(to_till(world, "tills.add", 4), "wait", "none")));
    await_state(world, 7, "");

    motet_ref_t *till = NULL;
    CHECK_OK(motet_system_entity(world->system, "tills", (const uint8_t *)"a b", 3, &till));
    CHECK_CODE(MOTET_OK, tell(till, world->word, "hello"));
    await_state(world, 7, "a b");
    motet_request_t *addressed = with_amount(world->system, "tills.add", NULL, 0);
    CHECK_CODE(MOTET_OK, motet_request_target(addressed, till));
    CHECK_CODE(7, number_of(addressed));
    motet_ref_free(till);

    CHECK_ERROR(MOTET_E_NOT_FOUND, "\"tills.ad\", only tills.", error_of(to_till(world, "tills.ad", 1)));
    CHECK_ERROR(MOTET_E_INVALID, "neither the key", error_of(with_amount(world->system, "tills.add", NULL, 1)));
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "amount: the field is missing",
                error_of(motet_request_new(world->system, "tills.add", "a")));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "only timeout, idem", error_of(with(to_till(world, "tills.add", 1), "delay", "1s")));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "such as 500ms", error_of(with(to_till(world, "tills.add", 1), "timeout", "5")));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "CLASS.LIST", error_of(motet_request_follow(world->system, "tills.x", "a")));
    CHECK_ERROR(MOTET_E_INVALID, "NULL", error_of(motet_request_new(NULL, "tills.add", "a")));
}

static void options_choose_how_a_request_is_sent(void) { in_both_worlds(sending, SETTINGS); }

static void streaming(const world_t *world) {
    host_durable(world);
    motet_request_t *numbers = to_till(world, "tills.count", 600);
    const motet_value_t *item = NULL;
    for (int64_t i = 1; i <= 601; i++) {
        CHECK_OK(motet_request_wait(numbers, &item));
        CHECK(i == 601 ? item == NULL : motet_value_int(item, NULL) == i);
    }
    motet_request_free(numbers);
    CHECK_OK(error_of(to_till(world, "tills.count", -1))); /* it is endless, and is freed after one item */
    CHECK_CODE(0, total(world));
}

static void a_stream_waits_for_its_reader_and_ends_with_it(void) { in_both_worlds(streaming, SETTINGS); }

static motet_ref_t *cash_desk;

static motet_request_t *to_desk(motet_system_t *system, const char *method, int64_t amount) {
    motet_request_t *request = with_amount(system, method, NULL, amount);
    motet_request_target(request, cash_desk);
    return request;
}

static int32_t add_later(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_system_t *system = motet_context_system(context);
    motet_context_post(context, to_desk(system, "desks.add", 10));
    return motet_context_remind(context, "soon", "after 1s", with_amount(system, "desks.add", NULL, 100));
}

/* The key "a" of the class and the spawned actor both post to that actor. */
static void spawning(const world_t *world) {
    static const motet_member_t desk[] = {
        {"total: i64"}, {"add(amount: i64) -> i64", add}, {"add_later(amount: i64)", add_later}, {NULL}};
    motet_system_t *system = world->system;
    motet_props_t *named = NULL, *by_type = motet_props_of_type("desk", NULL, 0);
    CHECK_OK(motet_system_declare_class(system, "desks", desk, sizeof *desk, &named));
    CHECK_OK(motet_system_host(system, "desks", named, NULL));
    CHECK_OK(motet_system_register_actor(system, "desk", named));
    motet_props_t *singleton = motet_props_copy(named);
    CHECK_OK(motet_props_set(singleton, "singleton", "on"));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "give it a name", motet_system_spawn(system, named, NULL, NULL, 0, NULL));
    motet_props_t *const ways[] = {named, singleton, by_type};
    for (int way = 0; way < 3; way++) {
        for (int life = 0; life < 2; life++) {
            CHECK_OK(motet_system_spawn(system, ways[way], &"abc"[way], NULL, 0, &cash_desk));
            CHECK_CODE(1, number_of(with(to_desk(system, "desks.add", 1), "idempotency-key", "once")));
            if (life == 0) {
                CHECK_OK(error_of(with(to_desk(system, "desks.add_later", 0), "wait", "stored")));
                CHECK_OK(error_of(with_amount(system, "desks.add_later", "a", 0)));
                motet_testkit_advance(world->kit, 5000000000);
            }
            CHECK_CODE(121, number_of(to_desk(system, "desks.add", 0)));
            CHECK_CODE(MOTET_OK, motet_ref_stop(cash_desk, NULL, 0));
            motet_testkit_advance(world->kit, 30000000000);
            motet_ref_free(cash_desk);
        }
        motet_props_free(ways[way]);
    }
}

static void a_class_is_durable_however_it_is_spawned(void) { in_kit(spawning, SETTINGS); }

static motet_error_t *pass_on(const world_t *world, const char *how, const char *method, int64_t amount,
                              const char *option) {
    motet_request_t *request = to_till(world, "tills.send_on", amount);
    motet_value_set_text(motet_request_arguments(request), "how", how);
    motet_value_set_text(motet_request_arguments(request), "method", method);
    motet_value_set_text(motet_request_arguments(request), "option", option);
    return error_of(request);
}

static void storing_calls(const world_t *world) {
    motet_props_t *workers = NULL;
    CHECK_OK(motet_system_declare_class(world->system, "workers", WORKER, sizeof *WORKER, &workers));
    CHECK_OK(motet_props_set(workers, "tasks", "2"));
    CHECK_OK(motet_system_declare_class(world->system, "absent", (motet_member_t[]){{"hold(amount: i64)"}, {NULL}},
                                        sizeof(motet_member_t), NULL));
    host_durable(world);
    CHECK_OK(motet_system_spawn(world->system, workers, "workers", NULL, 0, NULL));
    motet_props_free(workers);

    CHECK_OK(pass_on(world, "post", "tills.add", 4, NULL));
    await_state(world, 4, "done");
    CHECK_OK(pass_on(world, "post", "tills.add", -6, NULL));
    await_state(world, 4, "NoFunds: 2 short");
    CHECK_OK(pass_on(world, "task", "workers.work", 3, "attempts"));
    await_state(world, 3, "listed");
    CHECK_OK(pass_on(world, "remind", "tills.add", 5, NULL));
    await_state(world, 8, "listed");

    CHECK_OK(pass_on(world, "task", "workers.report", 42, "group"));
    motet_request_t *events = with(motet_request_follow(world->system, "tills.progress", "a b"), "timeout", "60s");
    motet_value_set_text(motet_request_arguments(events), "task", "work");
    for (const motet_value_t *event = NULL; motet_value_int(event, "value") != 42;) {
        CHECK_OK(motet_request_wait(events, &event));
    }
    motet_request_free(events);
    CHECK_CODE(42, number_of(to_till(world, "tills.cancel_work", 0)));

    CHECK_ERROR(MOTET_E_FAILED, "a task has no option \"wait\"", pass_on(world, "task", "workers.work", 1, "wait"));
    CHECK_ERROR(MOTET_E_FAILED, "the post of a step has none", pass_on(world, "post", "tills.add", 1, "attempts"));
    CHECK_ERROR(MOTET_E_FAILED, "start it as a task", pass_on(world, "post", "tills.count", 1, NULL));
    CHECK_ERROR(MOTET_E_FAILED, "is a class of tasks", pass_on(world, "post", "workers.rest", 1, NULL));
    CHECK_ERROR(MOTET_E_UNTRUSTED, "call to workers/a: workers is a class of tasks",
                error_of(with_amount(world->system, "workers.rest", "a", 1)));
    CHECK_ERROR(MOTET_E_TIMEOUT, "call of absent.hold to absent/a",
                error_of(with(with_amount(world->system, "absent.hold", "a", 1), "timeout", "1ms")));
    CHECK_ERROR(MOTET_E_FAILED, "not a method of tills", pass_on(world, "remind", "workers.work", 1, NULL));
}

static void posts_tasks_and_reminders_come_back_as_methods(void) { in_both_worlds(storing_calls, SETTINGS); }

static void a_state_is_read_by_former_names_or_left_alone(void) {
    static const motet_member_t releases[][3] = {
        {{"sum: i64 = 20"}, {"note: text"}, {NULL}},
        {{"total was sum: i64"}, {"note: text"}, {NULL}},
        {{"total: i64"}, {"note: i64"}, {NULL}},
    };
    char folder[] = "/tmp/motet-XXXXXX", url[100];
    CHECK(mkdtemp(folder) != NULL);
    snprintf(url, sizeof url, "sqlite:%s/store.db", folder);
    for (int i = 0; i < 3; i++) {
        const motet_member_t members[] = {releases[i][0], releases[i][1], TILL[1],  TILL[0],
                                          TILL[2],        TILL[8],        TILL[14], {NULL}};
        const world_t world = {.system =
                                   start_system("cluster.url", url, "remote.enabled", "on", "log.level", "off", NULL)};
        host(&world, members, "default");
        if (i == 0) {
            CHECK_CODE(1, number_of(to_till(&world, "tills.write_row", 1))); /* which stores the defaults */
        } else if (i == 1) {
            CHECK_CODE(21, number_of(to_till(&world, "tills.add", 1)));
        } else {
            CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "stays as it is: tills.note", error_of(to_till(&world, "tills.add", 1)));
        }
        end_system(world.system);
    }
    snprintf(url, sizeof url, "rm -r %s", folder);
    CHECK(system(url) == 0);
}

static void duplicate_total(const world_t *world) {
    static const motet_member_t members[] = {
        {"total: i64"},         {"index was place: i64"},         {"index index, total"},
        {"index unique total"}, {"add(amount: i64) -> i64", add}, {NULL}};
    host(world, members, "default");
    CHECK_CODE(5, number_of(with_amount(world->system, "tills.add", "a", 5)));
    CHECK_ERROR(MOTET_E_REFUSAL, "\"unique total\"", error_of(with_amount(world->system, "tills.add", "b", 5)));
}

static void a_declared_index_refuses_a_duplicate(void) { in_both_worlds(duplicate_total, SETTINGS); }

typedef struct seen {
    int64_t sum;
    int32_t code;
    int ends;
} seen_t;

static void on_value(motet_request_t *request, const motet_error_t *error, const motet_value_t *value, void *argument) {
    seen_t *seen = argument;
    seen->sum += motet_value_int(value, NULL);
    if (value != NULL) {
        CHECK_CODE(MOTET_OK, motet_request_next(request, "main", on_value, seen));
        CHECK_CODE(MOTET_E_INVALID_STATE, motet_request_next(request, "main", on_value, seen));
    } else {
        seen->code += motet_error_code(error);
        seen->ends++;
        motet_request_free(request);
    }
}

static void on_reply(int32_t code, const char *message, const motet_message_t *reply, void *argument) {
    CHECK(code == MOTET_OK && reply != NULL);
    ((seen_t *)argument)->ends++;
}

static void results_and_items_arrive_only_in_the_loop(void) {
    const world_t world = {.system = start_system("cluster.url", "memory", "remote.enabled", "on", NULL)};
    struct pollfd work_is_ready = {-1, POLLIN, 0};
    CHECK_OK(motet_event_loop_add(world.system, "main", &work_is_ready.fd));
    host(&world, TILL, "main");
    seen_t seen = {0, 0, 0};
    motet_request_t *freed = to_till(&world, "tills.unknown", 0), *late = to_till(&world, "tills.count", -1);
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_request_next(freed, "other", on_value, &seen));
    CHECK_CODE(MOTET_OK, motet_request_next(freed, "main", on_value, &seen));
    motet_request_free(freed);
    motet_request_next(to_till(&world, "tills.add", 1000), "main", on_value, &seen);
    motet_request_next(to_till(&world, "tills.count", 4), "main", on_value, &seen);
    motet_request_next(to_till(&world, "tills.unknown", 0), "main", on_value, &seen);
    motet_ref_t *till = NULL;
    CHECK_OK(motet_system_ref(world.system, "tills/b", &till));
    motet_future_t *plain = ask_for(till, motet_system_type(world.system, "tills.getnote"), NULL);
    CHECK_CODE(MOTET_OK, motet_event_loop_then(world.system, "main", plain, on_reply, &seen));
    motet_ref_free(till);
    CHECK_CODE(0, seen.ends);
    while (seen.ends < 4) {
        CHECK(poll(&work_is_ready, 1, PATIENCE_MS) == 1);
        CHECK(motet_event_loop_run(world.system, "main") >= 0);
    }
    CHECK(seen.sum == 1010 && seen.code == MOTET_E_NOT_FOUND);
    CHECK_OK(motet_system_close(world.system, PATIENCE_NS));
    CHECK_CODE(MOTET_E_CLOSED, motet_request_next(late, "main", on_value, &seen));
    motet_system_free(world.system);
    motet_request_free(late);
    CHECK_CODE(4, seen.ends);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(a_method_passes_on_refusals_and_fails_at_its_mistakes),
        TEST(options_choose_how_a_request_is_sent),
        TEST(a_stream_waits_for_its_reader_and_ends_with_it),
        TEST(a_class_is_durable_however_it_is_spawned),
        TEST(posts_tasks_and_reminders_come_back_as_methods),
        TEST(a_state_is_read_by_former_names_or_left_alone),
        TEST(results_and_items_arrive_only_in_the_loop),
        TEST(a_declared_index_refuses_a_duplicate),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
