/* The functions of motet/binding/step.h, as a binding uses them: in a handler in C, and on a polled dispatcher. The
 * scenarios have the rules of classes. */
#include "world.h"

#include <math.h>

#define TEXT(text) (const uint8_t *)(text), strlen(text)
#define VALUE(letter) TEXT("\x81\xa5value\xa1" letter) /* a state or a row */
#define NONE 0, NULL, 0                                /* a callback */
#define NOW MOTET_STEP_CURRENT

static motet_type_t state_type, row_type;

static void check_state(const motet_ref_t *actor, const uint8_t *data, size_t size) {
    motet_bytes_t *state = NULL;
    CHECK_OK(motet_step_state(actor, NOW, &state));
    CHECK(motet_bytes_size(state) == size && memcmp(motet_bytes_data(state), data, size) == 0);
    motet_bytes_free(state);
}

static motet_error_t *post(const motet_ref_t *actor, const motet_ref_t *target, motet_type_t type) {
    return motet_step_post_call(actor, NOW, target, type, NULL, 0, NONE, NONE, NULL, 0);
}

static void declare(const world_t *world) {
    static const motet_member_t members[] = {{"value: text"}, {"lines: row-list of text"}, {NULL}};
    CHECK_OK(motet_system_declare_class(world->system, "accounts", members, sizeof *members, NULL));
    state_type = motet_system_type(world->system, "accounts");
    row_type = motet_system_type(world->system, "accounts.lines.row");
}

/* Frees the props. */
static motet_ref_t *spawn_durable(const world_t *world, motet_props_t *props, const char *version) {
    motet_ref_t *ref = NULL;
    declare(world);
    CHECK_OK(motet_props_set(props, "class", "accounts"));
    CHECK_OK(motet_props_set(props, "durable", "on"));
    CHECK_OK(motet_props_set(props, "durable.row-lists", "lines"));
    CHECK_OK(motet_props_set(props, "durable.version", version));
    CHECK_OK(motet_system_spawn(world->system, props, "account", NULL, 0, &ref));
    motet_props_free(props);
    return ref;
}

static void check_ask_fails(motet_future_t *future, int32_t code, const char *text) {
    CHECK_ERROR(code, text, motet_future_wait(future));
    motet_future_free(future);
}

/* ---- Handlers in C */

typedef void (*script_fn)(const world_t *world, const motet_ref_t *self);
static script_fn script;

/* Runs the script for a Word, and passes a stored Other to the probe. */
static int32_t scripted(motet_context_t *context, const motet_message_t *message, void *state) {
    const world_t *world = state;
    if (motet_message_type(message) == world->word) {
        script(world, motet_context_self(context));
        motet_context_reply(context, world->word, NULL, 0);
    } else if (motet_message_type(message) == world->other) {
        motet_context_tell(context, motet_probe_ref(world->probe), world->other, NULL, 0);
    }
    return MOTET_OK;
}

static motet_ref_t *spawn_scripted(const world_t *world, const char *version) {
    return spawn_durable(world, motet_props_new(scripted, (void *)world), version);
}

static void run(const world_t *world, const motet_ref_t *actor, script_fn handler) {
    script = handler;
    motet_future_t *future = ask_for(actor, world->word, NULL);
    CHECK_OK(motet_future_wait(future));
    motet_future_free(future);
}

static void run_dropped(const world_t *world, const motet_ref_t *actor, script_fn handler, const char *reason) {
    script = handler;
    check_ask_fails(ask_for(actor, world->word, NULL), MOTET_E_FAILED, reason);
}

/* Runs one step in a new actor, which loads the state. reason: why that does not fit; NULL if the step is stored. */
static void run_in_new(const world_t *world, const char *version, script_fn handler, const char *reason) {
    motet_ref_t *actor = spawn_scripted(world, version);
    if (reason == NULL) {
        run(world, actor, handler);
    } else {
        script = handler;
        check_ask_fails(ask_for(actor, world->word, NULL), MOTET_E_TYPE_MISMATCH, reason);
    }
    CHECK_CODE(MOTET_OK, motet_ref_stop(actor, NULL, 0));
    CHECK_CODE(MOTET_OK, motet_testkit_advance(world->kit, 30 * MOTET_SECOND));
    motet_ref_free(actor);
}

static void save_first(const world_t *world, const motet_ref_t *self) {
    (void)world;
    motet_bytes_t *state = NULL;
    CHECK_CODE(0, motet_step_state_type(self, NOW));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "", motet_step_state(self, NOW, &state));
    CHECK(*motet_step_message_id(self, NOW) == 0);
    CHECK_CODE(0, motet_step_attempt(self, NOW));
    CHECK_OK(motet_step_save(self, NOW, state_type, VALUE("1")));
    CHECK_CODE(0, motet_step_must_load(self, NOW));
    check_state(self, VALUE("1"));
}

static void read_and_delete(const world_t *world, const motet_ref_t *self) {
    (void)world;
    CHECK_CODE(1, motet_step_must_load(self, NOW));
    CHECK_CODE(state_type, motet_step_state_type(self, NOW));
    check_state(self, VALUE("1"));
    CHECK_OK(motet_step_delete_state(self, NOW));
    CHECK_CODE(0, motet_step_state_type(self, NOW));
}

static void outliving(const world_t *world) {
    CHECK_CODE(MOTET_OK, motet_testkit_store_faults(world->kit, 0.3));
    for (int i = 0; i < 3; ++i) {
        run_in_new(world, "0", save_first, NULL);
        run_in_new(world, "0", read_and_delete, NULL);
    }
}

static void state_outlives_its_actor(void) { in_kit(outliving, NULL); }

static void find_unreadable(const world_t *world, const motet_ref_t *self) {
    (void)world;
    motet_bytes_t *state = NULL;
    CHECK_CODE(MOTET_E_TYPE_MISMATCH, motet_step_state_type(self, NOW));
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "account", motet_step_state(self, NOW, &state));
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "account", motet_step_save(self, NOW, state_type, VALUE("2")));
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "account", motet_step_delete_state(self, NOW));
}

static void reject(const world_t *world, const motet_ref_t *self) {
    CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "too odd", motet_step_reject_state(self, NOW, "too odd"));
    find_unreadable(world, self);
}

static void unreadable(const world_t *world) {
    run_in_new(world, "2", save_first, NULL);
    run_in_new(world, "1", find_unreadable, "version");
    run_in_new(world, "2", reject, "too odd");
    run_in_new(world, "3", read_and_delete, NULL);
}

static void unreadable_state_is_not_overwritten(void) { in_kit(unreadable, NULL); }

static motet_error_t *start_task(const world_t *world, const motet_ref_t *self, const char *name, const char *options,
                                 const char *call) {
    return motet_step_start_task(self, NOW, name, "mail", 0, options, world->word, TEXT(call), NONE, world->other,
                                 TEXT("\x80"), NULL, 0);
}

static void store_calls(const world_t *world, const motet_ref_t *self) {
    CHECK_OK(post(self, self, world->other));
    CHECK_OK(motet_step_remind(self, NOW, "kept", "after 1s", world->other, NULL, 0));
    CHECK_OK(start_task(world, self, "kept", "attempts=1\ntimeout=50ms\nretry-of=id", "\x80"));
    CHECK_TEXT("id", motet_step_task_id(self, NOW, "kept"));
    CHECK_OK(motet_step_remind(self, NOW, "canceled", "every 1s", world->other, NULL, 0));
    CHECK_OK(motet_step_cancel_reminder(self, NOW, "canceled"));
    CHECK_OK(start_task(world, self, "canceled", "timeout=50ms", "\x80"));
    CHECK_OK(motet_step_cancel_task(self, NOW, "canceled"));
    CHECK_TEXT("", motet_step_task_id(self, NOW, "canceled"));
}

static void storing(const world_t *world) {
    motet_ref_t *actor = spawn_scripted(world, "0");
    run(world, actor, store_calls);
    for (int i = 0; i < 3; ++i) {
        expect(world, world->other, "");
    }
    CHECK_OK(motet_probe_expect_none(world->probe, PATIENCE_NS));
    motet_ref_free(actor);
}

static void post_reminder_and_task_come_back_unless_canceled(void) { in_kit(storing, NULL); }

static motet_ref_t *readers[2];

static void change_and_read_rows(const world_t *world, const motet_ref_t *self) {
    (void)world;
    for (int i = 0; i < 4; ++i) {
        CHECK_OK(motet_step_append_row(self, NOW, "lines", row_type, VALUE("a")));
    }
    CHECK_OK(motet_step_clear_rows(self, NOW, "lines", 1));
    CHECK_OK(motet_step_put_row(self, NOW, "lines", "2", row_type, VALUE("x")));
    CHECK_OK(motet_step_delete_row(self, NOW, "lines", "4"));
    CHECK_CODE(4, motet_step_last_row(self, NOW, "lines"));
    CHECK_CODE(1, motet_step_must_save(self, NOW));
    CHECK_OK(motet_step_read_rows(self, NOW, "lines", "", "", MOTET_ROWS_MAX_READ, &readers[0]));
    CHECK_OK(motet_step_get_row(self, NOW, "lines", "3", &readers[1]));
}

static void reading(const world_t *world) {
    const char *const pages[] = {"{\"value\":[{\"id\":2,\"value\":\"x\"},{\"id\":3,\"value\":\"a\"}]}",
                                 "{\"value\":[{\"id\":3,\"value\":\"a\"}]}"};
    motet_ref_t *actor = spawn_scripted(world, "0");
    run(world, actor, change_and_read_rows);
    for (int i = 0; i < 2; ++i) {
        check_ask_fails(ask_for(readers[i], world->word, NULL), MOTET_E_INVALID, "with the type accounts.lines.page");
        motet_future_t *page = ask_for(readers[i], motet_system_type(world->system, "accounts.lines.page"), NULL);
        CHECK_OK(motet_future_wait(page));
        const motet_message_t *reply = motet_future_reply(page);
        motet_bytes_t *json = NULL;
        CHECK_OK(motet_json_from_msgpack(motet_message_data(reply), motet_message_size(reply), &json));
        CHECK(motet_bytes_size(json) == strlen(pages[i]) &&
              !memcmp(motet_bytes_data(json), pages[i], strlen(pages[i])));
        motet_bytes_free(json);
        motet_future_free(page);
        motet_ref_free(readers[i]);
    }
    motet_ref_free(actor);
}

static void reader_returns_a_page_only_of_the_declared_type(void) { in_kit(reading, NULL); }

static void do_all_and_abort(const world_t *world, const motet_ref_t *self) {
    save_first(world, self);
    store_calls(world, self);
    CHECK_CODE(MOTET_OK, tell(motet_probe_ref(world->probe), world->word, "1"));
    motet_step_abort(self, NOW, "given up");
    tell(motet_probe_ref(world->probe), world->word, "2");
}

static void ignore_refused_post(const world_t *world, const motet_ref_t *self) {
    save_first(world, self);
    motet_error_free(post(self, motet_probe_ref(world->probe), world->other));
}

static void ignore_refused_reply(const world_t *world, const motet_ref_t *self) {
    save_first(world, self);
    motet_ref_reply(self, motet_probe_ref(world->probe), -1, NULL, 0, NULL, 0);
}

static void aborting(const world_t *world) {
    motet_ref_t *actor = spawn_scripted(world, "0");
    run_dropped(world, actor, do_all_and_abort, "given up");
    run_dropped(world, actor, ignore_refused_post, "a post needs a durable target");
    run_dropped(world, actor, ignore_refused_reply, "its reply cannot be sent");
    CHECK_OK(motet_probe_expect_none(world->probe, PATIENCE_NS));
    run(world, actor, save_first);
    motet_ref_free(actor);
}

static void aborted_step_has_no_effect(void) { in_kit(aborting, NULL); }

static void pass_bad_input(const world_t *world, const motet_ref_t *self) {
    const motet_ref_t *probe = motet_probe_ref(world->probe);
    const size_t too_large = (16 << 20) + 1;
    uint8_t *large = calloc(too_large, 1);
    char long_name[258] = {0};
    motet_ref_t *target = NULL;
    memset(long_name, 'n', 257);
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_state(self, NOW, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_reject_state(self, NOW, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_save(self, NOW, -1, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_save(self, NOW, INT32_MAX, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_save(self, NOW, MOTET_TYPE_POISON_PILL, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_save(self, NOW, state_type, NULL, 1));
    CHECK_ERROR(MOTET_E_INVALID, "the name of its class", motet_step_save(self, NOW, world->word, VALUE("1")));
    CHECK_ERROR(MOTET_E_INVALID, "reference", motet_step_save(self, NOW, state_type, TEXT("\xc7\x07\x01/user/a")));
    CHECK_ERROR(MOTET_E_TOO_LARGE, "", motet_step_save(self, NOW, state_type, large, too_large));
    CHECK_ERROR(MOTET_E_INVALID, "", post(self, NULL, world->other));
    CHECK_ERROR(MOTET_E_INVALID, "",
                motet_step_post_call(self, NOW, self, world->other, NULL, 0, NONE, NONE, large, 3));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "probe", post(self, probe, world->other));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_remind(self, NOW, NULL, "start", world->other, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_remind(self, NOW, "", "start", world->other, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "256", motet_step_remind(self, NOW, long_name, "start", world->other, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_remind(self, NOW, "a", NULL, world->other, NULL, 0));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "soon", motet_step_remind(self, NOW, "a", "soon", world->other, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_cancel_reminder(self, NOW, NULL));
    CHECK_CODE(MOTET_E_INVALID, motet_step_tell(self, NOW, probe, NULL, -1, NULL, 0, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_publish(self, NOW, world->system, world->word, NULL, 1, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_ask_target(self, NULL, &target));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_ask_target(self, probe, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "words", motet_step_append_row(self, NOW, "words", row_type, VALUE("a")));
    CHECK_ERROR(MOTET_E_INVALID, "a declared type", motet_step_append_row(self, NOW, "lines", world->word, VALUE("a")));
    CHECK_ERROR(MOTET_E_INVALID, "first", motet_step_delete_row(self, NOW, "lines", "first"));
    CHECK_ERROR(MOTET_E_INVALID, "10001", motet_step_read_rows(self, NOW, "lines", "", "", 10001, &target));
    CHECK(motet_step_last_row(self, NOW, "words") < 0);
    CHECK_ERROR(MOTET_E_INVALID, "name of a task", start_task(world, self, "", "", "\x80"));
    CHECK_ERROR(MOTET_E_INVALID, "negative", start_task(world, self, "send", "timeout=-1ms", "\x80"));
    CHECK_ERROR(MOTET_E_INVALID, "group of a task", start_task(world, self, "send", "group=a\ndelay=1h", "\x80"));
    CHECK_ERROR(MOTET_E_INVALID, "MessagePack map", start_task(world, self, "send", "", "\x07"));
    CHECK_ERROR(MOTET_E_INVALID, "name of a task", motet_step_cancel_task(self, NOW, "\n"));
    CHECK_ERROR(MOTET_E_INVALID, "tasks of an entity", motet_step_task_progress(self, NOW, "send", &target));
    free(large);
}

static void check_has_no_step(const world_t *world, const motet_ref_t *actor, int32_t code) {
    CHECK_ERROR(code, "", motet_step_save(actor, NOW, state_type, NULL, 0));
    CHECK_ERROR(code, "", motet_step_delete_state(actor, NOW));
    CHECK_ERROR(code, "", post(actor, actor, world->other));
    CHECK_ERROR(code, "", motet_step_remind(actor, NOW, "a", "after 1s", world->other, NULL, 0));
    CHECK_ERROR(code, "", motet_step_cancel_reminder(actor, NOW, "a"));
    CHECK(*motet_step_message_id(actor, NOW) == 0);
    CHECK_CODE(0, motet_step_attempt(actor, NOW));
    motet_step_abort(actor, NOW, "no effect");
}

static void bad_input(const world_t *world) {
    const motet_ref_t *probe = motet_probe_ref(world->probe);
    motet_ref_t *actor = spawn_scripted(world, "0");
    run_dropped(world, actor, pass_bad_input, "out is NULL");
    check_has_no_step(world, actor, MOTET_E_INVALID_STATE);
    check_has_no_step(world, probe, MOTET_E_INVALID_STATE);
    check_has_no_step(world, NULL, MOTET_E_INVALID);
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_step_state_type(probe, NOW));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_step_tell(probe, NOW, probe, NULL, world->word, NULL, 0, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "durable",
                motet_step_publish(probe, NOW, world->system, world->word, NULL, 0, NULL, 0));
    CHECK_CODE(MOTET_E_INVALID, motet_testkit_store_faults(world->kit, 1.5));
    CHECK_CODE(MOTET_E_INVALID, motet_testkit_store_faults(world->kit, (double)NAN));
    CHECK_CODE(MOTET_E_INVALID, motet_testkit_store_away(NULL, 1));
    run(world, actor, save_first);
    CHECK_OK(motet_probe_expect_none(world->probe, PATIENCE_NS));
    motet_ref_free(actor);
}

static void bad_input_changes_nothing(void) { in_kit(bad_input, NULL); }

/* Spawns a handler as "mail". properties: key, value, ..., NULL. */
static motet_error_t *spawn_with(const world_t *world, const char *const *properties) {
    motet_props_t *props = motet_props_new(scripted, (void *)world);
    for (; *properties != NULL; properties += 2) {
        CHECK_OK(motet_props_set(props, properties[0], properties[1]));
    }
    motet_error_t *error = motet_system_spawn(world->system, props, "mail", NULL, 0, NULL);
    motet_props_free(props);
    return error;
}

static void refusing(const world_t *world) {
    static const char *const cases[][8] = {
        {"only a class can be durable", "durable", "on"},
        {"only a class can be durable", "durable", "on", "singleton", "on"},
        {"only a class can be durable", "durable", "on", "entities", "on"},
        {"the schema mail of its class is not", "durable", "on", "class", "mail"},
        {"accounts.marks.row", "durable", "on", "class", "accounts", "durable.row-maps", "marks"},
        {"host it as accounts", "entities", "on", "class", "accounts"},
        {"only a class can run tasks", "tasks", "1"},
        {"serve it as accounts", "tasks", "1", "class", "accounts"},
        {"no method of its class", "tasks", "1", "class", "mail"},
        {"declare it as a class of tasks", "tasks", "1", "class", "mail", "durable", "on"},
        {"serve the class itself", "tasks", "1", "class", "mail", "router", "round-robin-pool"},
    };
    declare(world);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; ++i) {
        CHECK_ERROR(MOTET_E_BAD_VALUE, cases[i][0], spawn_with(world, cases[i] + 1));
    }
}

static void refusing_a_deployment(const world_t *world) {
    CHECK_ERROR(MOTET_E_BAD_VALUE, "only a class can be durable", spawn_with(world, (const char *[]){NULL}));
}

static void props_that_would_switch_checks_off_are_refused(void) {
    in_kit(refusing, (const char *[]){"cluster.url", "memory", "remote.enabled", "on", NULL});
    in_kit(refusing_a_deployment, (const char *[]){"actor.deployment.\"/mail\".durable", "on", NULL});
}

/* ---- A polled dispatcher */

typedef struct runner {
    const world_t *world;
    motet_dispatcher_t *dispatcher;
    motet_batch_t *batch;
    motet_ref_t *actor;
} runner_t;

/* Expects a turn with one delivery of this type. */
static void take(const runner_t *runner, motet_type_t type) {
    for (int i = 0; motet_dispatcher_poll(runner->dispatcher, runner->batch, 100, 0) == 0; ++i) {
        CHECK(i < 600);
        CHECK_CODE(MOTET_OK, motet_testkit_advance(runner->world->kit, MOTET_SECOND / 10));
    }
    const motet_delivery_t *delivery = (const void *)motet_batch_records(runner->batch);
    CHECK_CODE(1, motet_batch_count(runner->batch));
    CHECK_CODE(type, delivery->type);
    CHECK((delivery->flags & MOTET_DELIVERY_IS_DURABLE) != 0);
}

static void complete(const runner_t *runner, int64_t handled, int32_t code) {
    CHECK_CODE(MOTET_OK, motet_dispatcher_complete(runner->dispatcher, 1, handled, code, NULL));
}

/* Returns in the step of the PreStart. */
static runner_t start_runner(const world_t *world) {
    runner_t runner = {world, NULL, motet_batch_new(), NULL};
    CHECK_OK(motet_dispatcher_new(world->system, &runner.dispatcher));
    runner.actor = spawn_durable(world, motet_props_new_polled(runner.dispatcher, 1), "0");
    take(&runner, MOTET_TYPE_PRE_START);
    return runner;
}

static void end_runner(const runner_t *runner) {
    motet_ref_free(runner->actor);
    motet_batch_free(runner->batch);
    motet_dispatcher_free(runner->dispatcher);
}

static void holding(const world_t *world) {
    const motet_ref_t *probe = motet_probe_ref(world->probe);
    const runner_t runner = start_runner(world);
    CHECK_OK(motet_system_subscribe(world->system, probe, "test.Other"));
    CHECK_CODE(MOTET_OK, motet_testkit_store_away(world->kit, 1));
    save_first(world, runner.actor);
    CHECK_CODE(MOTET_OK, motet_step_tell(runner.actor, NOW, probe, NULL, world->word, TEXT("1"), NULL, 0));
    CHECK_CODE(MOTET_OK, motet_ref_reply(runner.actor, probe, world->word, TEXT("reply"), NULL, 0));
    CHECK_CODE(MOTET_OK, motet_step_reply(runner.actor, NOW, NULL, world->word, TEXT("x"), NULL, 0));
    CHECK_OK(motet_step_publish(runner.actor, NOW, world->system, world->other, TEXT("2"), NULL, 0));
    complete(&runner, 1, MOTET_OK);
    CHECK_CODE(MOTET_OK, motet_step_tell(runner.actor, NOW, probe, NULL, world->word, TEXT("3"), NULL, 0));

    CHECK_CODE(MOTET_OK, tell(runner.actor, world->word, NULL));
    CHECK_CODE(MOTET_OK, tell(runner.actor, world->word, NULL));
    take(&runner, world->word);
    motet_ref_t *target = NULL;
    CHECK_OK(motet_step_ask_target(runner.actor, probe, &target));
    motet_future_t *future = ask_for(target, world->word, "4");
    motet_ref_free(target);
    CHECK_OK(motet_probe_expect_none(world->probe, MOTET_SECOND));

    CHECK_CODE(MOTET_OK, motet_testkit_store_away(world->kit, 0));
    expect(world, world->word, "1");
    expect(world, world->word, "reply");
    expect(world, world->other, "2");
    expect(world, world->word, "3");
    expect(world, world->word, "4");
    answer(world, world->word, "5");
    CHECK_OK(motet_future_wait(future));
    motet_future_free(future);
    complete(&runner, 1, MOTET_OK);
    end_runner(&runner);
}

static void polled_messages_wait_for_the_store(void) { in_kit(holding, NULL); }

static int32_t tell_in_step(const runner_t *runner, int64_t step, const char *text) {
    const world_t *world = runner->world;
    return motet_step_tell(runner->actor, step, motet_probe_ref(world->probe), NULL, world->word, TEXT(text), NULL, 0);
}

static int64_t begin_step(const runner_t *runner) {
    CHECK_CODE(MOTET_OK, tell(runner->actor, runner->world->word, NULL));
    take(runner, runner->world->word);
    return motet_step_number(runner->actor);
}

static void outliving_handlers(const world_t *world) {
    const motet_ref_t *probe = motet_probe_ref(world->probe);
    const runner_t runner = start_runner(world);
    const int64_t stored = motet_step_number(runner.actor);
    CHECK_OK(motet_system_subscribe(world->system, probe, "test.Other"));
    CHECK_CODE(MOTET_OK, motet_testkit_store_away(world->kit, 1));
    save_first(world, runner.actor);
    complete(&runner, 1, MOTET_OK);

    const int64_t dropped = begin_step(&runner);
    CHECK_CODE(MOTET_OK, tell_in_step(&runner, dropped, "x"));
    CHECK_CODE(MOTET_OK, tell_in_step(&runner, stored, "1"));
    CHECK_OK(motet_step_publish(runner.actor, stored, world->system, world->other, TEXT("2"), NULL, 0));
    CHECK_CODE(MOTET_E_INVALID, motet_step_reply(runner.actor, dropped, probe, -1, NULL, 0, NULL, 0));
    complete(&runner, 1, MOTET_OK);

    const int64_t last = begin_step(&runner); /* nothing that follows may drop it */
    CHECK_CODE(MOTET_E_NOT_STORED, tell_in_step(&runner, dropped, "y"));
    CHECK_CODE(MOTET_E_NOT_STORED, motet_step_reply(runner.actor, dropped, probe, world->word, NULL, 0, NULL, 0));
    CHECK_ERROR(MOTET_E_NOT_STORED, "",
                motet_step_publish(runner.actor, dropped, world->system, world->other, NULL, 0, NULL, 0));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "has ended", motet_step_save(runner.actor, stored, state_type, VALUE("2")));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_step_state_type(runner.actor, stored));
    motet_step_abort(runner.actor, stored, "too late");
    CHECK_CODE(MOTET_OK, tell_in_step(&runner, last, "3"));
    complete(&runner, 1, MOTET_OK);

    CHECK_OK(motet_probe_expect_none(world->probe, MOTET_SECOND));
    CHECK_CODE(MOTET_OK, motet_testkit_store_away(world->kit, 0));
    expect(world, world->word, "1");
    expect(world, world->other, "2");
    expect(world, world->word, "3");
    CHECK_OK(motet_probe_expect_none(world->probe, PATIENCE_NS));
    end_runner(&runner);
}

static void late_calls_never_act_in_another_step(void) { in_kit(outliving_handlers, NULL); }

/* Takes the post, and finds nothing of earlier attempts. */
static void begin_attempt(const runner_t *runner, int32_t attempt) {
    const world_t *world = runner->world;
    take(runner, world->other);
    CHECK_CODE(attempt, motet_step_attempt(runner->actor, NOW));
    CHECK_CODE(0, motet_step_state_type(runner->actor, NOW));
    CHECK_OK(motet_step_save(runner->actor, NOW, state_type, VALUE("1")));
    CHECK_CODE(MOTET_OK, motet_step_tell(runner->actor, NOW, motet_probe_ref(world->probe), NULL, world->word,
                                         TEXT("1"), NULL, 0));
}

static void completing(const world_t *world) {
    const runner_t runner = start_runner(world);
    CHECK_OK(post(runner.actor, runner.actor, world->other));
    complete(&runner, 1, MOTET_OK);
    begin_attempt(&runner, 1);
    complete(&runner, 0, MOTET_OK); /* a delivery that goes back has not failed */
    begin_attempt(&runner, 1);
    motet_step_abort(runner.actor, NOW, "given up");
    complete(&runner, 1, MOTET_OK);
    begin_attempt(&runner, 2);
    CHECK_CODE(MOTET_OK, motet_dispatcher_unhandled(runner.dispatcher, 1, 0, NULL));
    complete(&runner, 1, MOTET_OK);
    begin_attempt(&runner, 3);
    complete(&runner, 0, MOTET_E_FAILED);
    take(&runner, MOTET_TYPE_PRE_RESTART);
    CHECK_ERROR(MOTET_E_INVALID_STATE, "", motet_step_save(runner.actor, NOW, state_type, NULL, 0));
    complete(&runner, 1, MOTET_OK);
    take(&runner, MOTET_TYPE_POST_RESTART);
    complete(&runner, 1, MOTET_OK);
    begin_attempt(&runner, 4);
    CHECK_CODE(MOTET_E_INVALID_STATE,
               motet_dispatcher_stash(runner.dispatcher, 1, NULL, world->other, NULL, 0, NULL, 0));
    CHECK_CODE(1, motet_batch_complete(runner.batch));
    expect(world, world->word, "1");
    CHECK_OK(motet_probe_expect_none(world->probe, PATIENCE_NS));
    CHECK_CODE(0, motet_dispatcher_poll(runner.dispatcher, runner.batch, 100, 0));
    end_runner(&runner);
}

static void only_a_handled_delivery_is_stored(void) { in_kit(completing, NULL); }

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(state_outlives_its_actor),
        TEST(unreadable_state_is_not_overwritten),
        TEST(post_reminder_and_task_come_back_unless_canceled),
        TEST(reader_returns_a_page_only_of_the_declared_type),
        TEST(props_that_would_switch_checks_off_are_refused),
        TEST(aborted_step_has_no_effect),
        TEST(bad_input_changes_nothing),
        TEST(polled_messages_wait_for_the_store),
        TEST(late_calls_never_act_in_another_step),
        TEST(only_a_handled_delivery_is_stored),
    };
    return run_tests(tests, sizeof tests / sizeof tests[0], argc, argv);
}
