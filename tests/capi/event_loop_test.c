/* Actors with handlers that run in an event loop of the program. */
#include "world.h"

#include <poll.h>

static bool is_readable(int32_t fd) {
    struct pollfd work = {fd, POLLIN, 0};
    return poll(&work, 1, 0) == 1;
}

static int32_t count_message(motet_context_t *context, const motet_message_t *message, void *state) {
    CHECK(motet_ref_system(motet_context_self(context)) == motet_context_system(context));
    *(int *)state += motet_message_type(message) >= MOTET_TYPE_FIRST_USER ? 1 : 0;
    return MOTET_OK;
}

static motet_ref_t *spawn_in_loop(motet_system_t *system, int *count) {
    motet_props_t *plain = motet_props_new(count_message, count);
    motet_props_t *props = motet_props_copy(plain);
    motet_props_free(plain);
    CHECK_OK(motet_props_set(props, "dispatcher", "main"));
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_spawn(system, props, NULL, NULL, 0, &ref));
    motet_props_free(props);
    return ref;
}

static void handlers_run_only_when_the_loop_does(void) {
    motet_system_t *system = start_system(NULL);
    int32_t fd = -1;
    int count = 0;
    CHECK_OK(motet_event_loop_add(system, "main", &fd));
    CHECK(!is_readable(fd));
    motet_ref_t *ref = spawn_in_loop(system, &count);
    for (int i = 0; i < 5000; ++i) {
        CHECK_CODE(MOTET_OK, tell(ref, MOTET_TYPE_FIRST_USER, NULL));
    }
    CHECK(count == 0 && is_readable(fd));
    CHECK(motet_event_loop_run(system, "main") > 0);
    CHECK(count > 0 && count < 5000 && is_readable(fd)); /* the other work of the loop gets its turn */
    while (motet_event_loop_run(system, "main") > 0) {
    }
    CHECK(count == 5000 && !is_readable(fd));

    CHECK_CODE(MOTET_OK, tell(ref, MOTET_TYPE_FIRST_USER, NULL));
    CHECK_OK(motet_system_close(system, PATIENCE_NS));
    CHECK(count == 5001 && is_readable(fd));
    CHECK_CODE(MOTET_E_CLOSED, motet_event_loop_run(system, "main"));
    motet_ref_free(ref);
    motet_system_free(system);
}

static void a_close_in_a_kit_runs_the_loop(void) {
    motet_testkit_t *kit = motet_testkit_new(1);
    motet_system_t *system = NULL;
    int32_t fd = -1;
    int count = 0;
    CHECK_OK(motet_testkit_start(kit, 1, NULL, &system));
    CHECK_OK(motet_event_loop_add(system, "main", &fd));
    motet_ref_t *ref = spawn_in_loop(system, &count);
    CHECK_CODE(MOTET_OK, tell(ref, MOTET_TYPE_FIRST_USER, NULL));
    motet_ref_free(ref);
    end_system(system);
    CHECK(count == 1);
    motet_testkit_free(kit);
}

static void a_loop_needs_a_name_of_its_own(void) {
    motet_system_t *system = start_system(NULL);
    int32_t fd = -1;
    CHECK_OK(motet_event_loop_add(system, "main", &fd));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "a dispatcher has this name", motet_event_loop_add(system, "main", &fd));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "a dispatcher has this name", motet_event_loop_add(system, "blocking", &fd));
    CHECK_ERROR(MOTET_E_BAD_NAME, "needs a name", motet_event_loop_add(system, "", &fd));
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_event_loop_run(system, "default"));
    end_system(system);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(handlers_run_only_when_the_loop_does),
        TEST(a_close_in_a_kit_runs_the_loop),
        TEST(a_loop_needs_a_name_of_its_own),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
