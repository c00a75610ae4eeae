/* Tasks, with handlers in C. */
#include "world.h"

#include <motet/task.h>

#define TEXT(text) (const uint8_t *)(text), strlen(text)
#define NOW MOTET_STEP_CURRENT

static const char call[] = "\x81\xa1k\x07";
static char started[64];

static motet_error_t *start(const world_t *world, const motet_ref_t *self, const char *name, const char *retry_of,
                            int64_t timeout_ms, const char *data) {
    char options[100];
    snprintf(options, sizeof options, "attempts=1\ntimeout=%dms\nretry-of=%s", (int)timeout_ms, retry_of);
    return motet_step_start_task(self, NOW, name, "mail", 0, options, world->word, TEXT(data), world->other,
                                 TEXT("done"), world->other, TEXT("failed"), NULL, 0);
}

/* A Word says what to do. The calls that get an outcome go to the probe. */
static int32_t starting(motet_context_t *context, const motet_message_t *message, void *state) {
    const world_t *world = state;
    const motet_ref_t *self = motet_context_self(context);
    if (motet_message_type(message) == world->other) {
        CHECK(strcmp(motet_step_task_id(self, NOW, ""), started) == 0);
        return motet_context_forward(context, motet_probe_ref(world->probe));
    }
    if (motet_message_type(message) != world->word) {
        return MOTET_E_UNHANDLED;
    }
    CHECK(*motet_step_task_id(self, NOW, "") == 0 && *motet_step_task_id(self, NOW, "send") == 0);
    if (is(message, "bad")) {
        CHECK_ERROR(MOTET_E_INVALID, "name of a task", start(world, self, "", "", 0, call));
        CHECK_ERROR(MOTET_E_INVALID, "negative", start(world, self, "send", "", -1, call));
        CHECK_ERROR(MOTET_E_INVALID, "group of a task", start(world, self, "send", "\ngroup=a\ndelay=1h", 0, call));
        CHECK_ERROR(MOTET_E_INVALID, "MessagePack map", start(world, self, "send", "", 0, "\x07"));
        CHECK_ERROR(MOTET_E_INVALID, "name of a task", motet_step_cancel_task(self, NOW, "\n"));
    }
    CHECK_OK(start(world, self, "send", is(message, "late") ? "" : "id", is(message, "late") ? 50 : 0, call));
    strncpy(started, motet_step_task_id(self, NOW, "send"), sizeof started - 1);
    if (is(message, "cancel")) {
        CHECK_OK(motet_step_cancel_task(self, NOW, "send"));
        CHECK(*motet_step_task_id(self, NOW, "send") == 0);
    }
    return motet_context_reply(context, world->word, NULL, 0);
}

static int32_t serving(motet_context_t *context, const motet_message_t *message, void *state) {
    const world_t *world = state;
    return motet_message_type(message) == world->word ? motet_context_forward(context, motet_probe_ref(world->probe))
                                                      : MOTET_E_UNHANDLED;
}

/* Spawns with one property, or two. */
static motet_error_t *spawn_with(const world_t *world, motet_receive_fn receive, const char *name, const char *key,
                                 const char *value, const char *also, motet_ref_t **out) {
    motet_props_t *props = motet_props_new(receive, (void *)world);
    CHECK_OK(motet_props_set(props, key, value));
    CHECK_OK(also == NULL ? NULL : motet_props_set(props, also, "on"));
    motet_error_t *error = motet_system_spawn(world->system, props, name, NULL, 0, out);
    motet_props_free(props);
    return error;
}

static void order(const world_t *world, const motet_ref_t *actor, const char *text, bool succeeds) {
    motet_future_t *future = ask_for(actor, world->word, text);
    if (succeeds) {
        CHECK_OK(motet_future_wait(future));
    } else {
        CHECK_ERROR(MOTET_E_FAILED, "name of a task", motet_future_wait(future));
    }
    motet_future_free(future);
}

static void running(const world_t *world) {
    motet_ref_t *actor = NULL, *server = NULL;
    CHECK_OK(spawn_with(world, starting, "signup", "durable", "on", NULL, &actor));
    order(world, actor, "late", true);
    CHECK_CODE(32, (int64_t)strlen(started));
    expect(world, world->other, "failed");
    CHECK_OK(spawn_with(world, serving, "mail", "tasks", "1", NULL, &server));
    order(world, actor, "bad", false);
    order(world, actor, "cancel", true);
    CHECK_OK(motet_probe_expect_none(world->probe, PATIENCE_MS));
    order(world, actor, "start", true);
    expect(world, world->word, "\x83\xa5$task\xa2id\xa8$attempt\x01\xa1k\x07");
    answer(world, world->word, "\x80");
    expect(world, world->other, "done");
    motet_ref_free(server);
    motet_ref_free(actor);
}

static void task_gets_one_of_its_callbacks(void) { in_kit(running, NULL); }

static void refusing(const world_t *world) {
    motet_ref_t *server = NULL;
    CHECK_ERROR(MOTET_E_BAD_VALUE, "is not durable",
                spawn_with(world, serving, "mail", "tasks", "1", "durable", &server));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "needs a name", spawn_with(world, serving, NULL, "tasks", "1", NULL, &server));
}

static void server_is_a_plain_actor_with_a_name(void) { in_kit(refusing, NULL); }

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(task_gets_one_of_its_callbacks),
        TEST(server_is_a_plain_actor_with_a_name),
    };
    return run_tests(tests, sizeof tests / sizeof tests[0], argc, argv);
}
