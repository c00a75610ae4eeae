/* The rows of a durable actor, the progress of its tasks, and a stream that follows it. */
#include "world.h"

#define NOW MOTET_STEP_CURRENT
#define VALUE(letter) (const uint8_t *)"\x81\xa5value\xa1" letter, 9 /* {"value": letter} */

typedef void (*script_fn)(const world_t *world, const motet_ref_t *self);
static script_fn script;
static motet_ref_t *reader; /* a script sets it to reply with its page */

static int32_t pass_on_page(motet_context_t *context, int32_t code, const char *error, const motet_message_t *page,
                            void *state) {
    (void)state;
    return code != MOTET_OK ? motet_context_fail(context, code, error)
                            : motet_context_reply(context, motet_message_type(page), motet_message_data(page),
                                                  motet_message_size(page));
}

static int32_t scripted(motet_context_t *context, const motet_message_t *message, void *state) {
    const world_t *world = state;
    if (motet_message_type(message) != world->word) {
        return MOTET_E_UNHANDLED;
    }
    reader = NULL;
    script(world, motet_context_self(context));
    if (reader == NULL) {
        return motet_context_reply(context, world->word, (const uint8_t *)"\x80", 1);
    }
    motet_future_t *page = ask_for(reader, world->other, NULL);
    motet_ref_free(reader);
    return motet_context_await(context, page, pass_on_page, NULL, NULL);
}

static motet_ref_t *host_chat(const world_t *world) {
    motet_props_t *props = motet_props_new(scripted, (void *)world);
    CHECK_OK(motet_props_set(props, "durable", "on"));
    CHECK_OK(motet_props_set(props, "durable.row-lists", "lines"));
    CHECK_OK(motet_props_set(props, "durable.row-maps", "members"));
    CHECK_OK(motet_props_set(props, "durable.followed", "lines"));
    CHECK_OK(motet_system_host(world->system, "chats", props, NULL));
    motet_props_free(props);
    motet_ref_t *chat = NULL;
    CHECK_OK(motet_system_entity(world->system, "chats", (const uint8_t *)"a", 1, &chat));
    return chat;
}

/* Expects a reply whose JSON is this text, with ' in place of ". Frees the future. */
static void check_reply(motet_future_t *future, const char *expected) {
    CHECK_OK(motet_future_wait(future));
    const motet_message_t *reply = motet_future_reply(future);
    motet_bytes_t *json = NULL;
    CHECK_OK(motet_json_from_msgpack(motet_message_data(reply), motet_message_size(reply), &json));
    char text[200] = "";
    for (size_t i = 0; i < motet_bytes_size(json) && i + 1 < sizeof text; ++i) {
        text[i] = motet_bytes_data(json)[i] == '"' ? '\'' : (char)motet_bytes_data(json)[i];
    }
    char *cursor = strstr(text, ",'cursor':'"); /* it is random */
    if (cursor != NULL) {
        memcpy(cursor, ",cursor}", sizeof ",cursor}");
    }
    CHECK_TEXT(expected, text);
    motet_bytes_free(json);
    motet_future_free(future);
}

static void run(const world_t *world, const motet_ref_t *chat, script_fn handler, const char *reply) {
    script = handler;
    check_reply(ask_for(chat, world->word, NULL), reply);
}

static void check_fails(motet_future_t *future, int32_t code, const char *text) {
    CHECK_ERROR(code, text, motet_future_wait(future));
    motet_future_free(future);
}

static void append_two(const world_t *world, const motet_ref_t *self) {
    CHECK_OK(motet_step_append_row(self, NOW, "lines", world->word, VALUE("a")));
    CHECK_OK(motet_step_append_row(self, NOW, "lines", world->word, VALUE("b")));
}

static void read_lines(const world_t *world, const motet_ref_t *self) {
    (void)world;
    CHECK_OK(motet_step_read_rows(self, NOW, "lines", "", "", MOTET_ROWS_MAX_READ, &reader));
}

static void change_and_read_lines(const world_t *world, const motet_ref_t *self) {
    append_two(world, self);
    CHECK_OK(motet_step_clear_rows(self, NOW, "lines", 1));
    CHECK_OK(motet_step_put_row(self, NOW, "lines", "2", world->word, VALUE("x")));
    CHECK_OK(motet_step_delete_row(self, NOW, "lines", "4"));
    CHECK_CODE(4, motet_step_last_row(self, NOW, "lines"));
    read_lines(world, self);
}

static void put_and_read_last_member(const world_t *world, const motet_ref_t *self) {
    CHECK_OK(motet_step_put_row(self, NOW, "members", "cy", world->word, VALUE("c")));
    CHECK_OK(motet_step_put_row(self, NOW, "members", "bob", world->word, VALUE("b")));
    CHECK_OK(motet_step_put_row(self, NOW, "members", "ada", world->word, VALUE("a")));
    CHECK_OK(motet_step_read_rows(self, NOW, "members", "", "cy", -1, &reader));
}

static void get_ada(const world_t *world, const motet_ref_t *self) {
    (void)world;
    CHECK_OK(motet_step_get_row(self, NOW, "members", "ada", &reader));
}

static void clear_and_get_ada(const world_t *world, const motet_ref_t *self) {
    CHECK_OK(motet_step_clear_rows(self, NOW, "members", INT64_MAX));
    get_ada(world, self);
}

static void changing(const world_t *world) {
    static const char lines[] = "{'value':[{'id':2,'value':'x'},{'id':3,'value':'a'}]}";
    motet_ref_t *chat = host_chat(world);
    run(world, chat, append_two, "{}");
    run(world, chat, change_and_read_lines, lines);
    run(world, chat, read_lines, lines);
    run(world, chat, put_and_read_last_member, "{'value':[{'id':'bob','value':'b'}]}");
    run(world, chat, get_ada, "{'value':[{'id':'ada','value':'a'}]}");
    run(world, chat, clear_and_get_ada, "{'value':[]}");
    motet_ref_free(chat);
}

static const char *const CLUSTER[] = {"remote.enabled", "on", "cluster.url", "memory", NULL};

static void read_sees_its_own_step_and_the_earlier_ones(void) { in_both_worlds(changing, CLUSTER); }

static void misuse(const world_t *world, const motet_ref_t *self) {
    append_two(world, self);
    CHECK_ERROR(MOTET_E_INVALID, "words", motet_step_append_row(self, NOW, "words", world->word, VALUE("a")));
    CHECK_ERROR(MOTET_E_INVALID, "members", motet_step_append_row(self, NOW, "members", world->word, VALUE("a")));
    CHECK_ERROR(MOTET_E_INVALID, "3", motet_step_put_row(self, NOW, "lines", "3", world->word, VALUE("a")));
    CHECK_ERROR(MOTET_E_INVALID, "first", motet_step_delete_row(self, NOW, "lines", "first"));
    CHECK_ERROR(MOTET_E_INVALID, "", motet_step_put_row(self, NOW, "members", "", world->word, VALUE("a")));
    CHECK_ERROR(MOTET_E_INVALID, "10001", motet_step_read_rows(self, NOW, "lines", "", "", 10001, &reader));
    CHECK(motet_step_last_row(self, NOW, "words") < 0);
}

static void misusing(const world_t *world) {
    motet_ref_t *chat = host_chat(world);
    script = misuse;
    check_fails(ask_for(chat, world->word, NULL), MOTET_E_FAILED, "words");
    run(world, chat, read_lines, "{'value':[]}");
    CHECK_ERROR(MOTET_E_INVALID_STATE, "durable",
                motet_step_clear_rows(motet_probe_ref(world->probe), NOW, "lines", 1));
    motet_ref_free(chat);
}

static void invalid_change_drops_its_step(void) { in_kit(misusing, CLUSTER); }

static motet_stream_t *follow(const motet_ref_t *chat, const char *payload) {
    motet_stream_t *stream = NULL;
    CHECK_OK(motet_ref_stream(chat, MOTET_TYPE_FOLLOW, (const uint8_t *)payload, strlen(payload), PATIENCE_MS,
                              MOTET_STREAM_WINDOW, 0, NULL, 0, &stream));
    return stream;
}

static motet_future_t *next_of(motet_stream_t *stream) {
    motet_future_t *next = NULL;
    CHECK_OK(motet_stream_next(stream, &next));
    return next;
}

static void following(const world_t *world) {
    motet_ref_t *chat = host_chat(world);
    run(world, chat, append_two, "{}");
    motet_stream_t *lines = follow(chat, "\x82\xa4what\xa5lines\xa5"
                                         "after\x01");
    check_reply(next_of(lines), "{'id':2,'value':'b',cursor}");
    run(world, chat, append_two, "{}");
    check_reply(next_of(lines), "{'id':3,'value':'a',cursor}");
    motet_stream_free(lines);

    motet_stream_t *states = follow(chat, "\x81\xa4what\xa5state");
    check_fails(next_of(states), MOTET_E_UNTRUSTED, "state");
    motet_stream_free(states);
    motet_ref_free(chat);
}

static void follower_gets_the_rows_after_its_number(void) { in_both_worlds(following, CLUSTER); }

/* Reports one item, and never ends. */
static int32_t stammer(motet_context_t *context, const motet_message_t *message, void *state) {
    const world_t *world = state;
    if (motet_message_type(message) != world->other) {
        return MOTET_E_UNHANDLED;
    }
    return motet_call_send(motet_message_sender(message), motet_context_self(context), world->word, VALUE("a"), NULL,
                           0);
}

static void read_progress(const world_t *world, const motet_ref_t *self) {
    (void)world;
    CHECK_OK(motet_step_task_progress(self, NOW, "answer", &reader));
}

static void start_answer(const world_t *world, const motet_ref_t *self) {
    CHECK_OK(motet_step_start_task(self, NOW, "answer", "models", 1, "", world->other, (const uint8_t *)"\x80", 1, 0,
                                   NULL, 0, 0, NULL, 0, NULL, 0));
}

static void reporting(const world_t *world) {
    motet_ref_t *chat = host_chat(world), *models = NULL;
    motet_props_t *props = motet_props_new(stammer, (void *)world);
    CHECK_OK(motet_props_set(props, "tasks", "1"));
    CHECK_OK(motet_system_spawn(world->system, props, "models", NULL, 0, &models));
    run(world, chat, read_progress, "{'value':[]}");
    run(world, chat, start_answer, "{}");
    CHECK_CODE(MOTET_OK, motet_testkit_advance(world->kit, 5000000000));
    run(world, chat, read_progress, "{'value':[{'id':1,'value':'a'}]}");
    motet_props_free(props);
    motet_ref_free(models);
    motet_ref_free(chat);
}

static void step_reads_the_progress_of_a_task(void) { in_kit(reporting, CLUSTER); }

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(read_sees_its_own_step_and_the_earlier_ones),
        TEST(invalid_change_drops_its_step),
        TEST(follower_gets_the_rows_after_its_number),
        TEST(step_reads_the_progress_of_a_task),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
