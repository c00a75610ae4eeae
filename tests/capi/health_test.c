/* Whether a node is alive and ready for work. This depends on blocked handlers, membership, reports of the program and
 * the shutdown. */
#include "check.h"

static atomic_int stay;

static int32_t block(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)context;
    (void)state;
    if (motet_message_type(message) >= MOTET_TYPE_FIRST_USER) {
        CHECK_SOON(!atomic_load(&stay));
    }
    return MOTET_OK;
}

static motet_ref_t *blocked_on(motet_system_t *system, const char *dispatcher) {
    motet_props_t *props = motet_props_new(block, NULL);
    CHECK_OK(motet_props_set(props, "dispatcher", dispatcher));
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_spawn(system, props, dispatcher, NULL, 0, &ref));
    motet_props_free(props);
    atomic_store(&stay, 1);
    CHECK_CODE(MOTET_OK, tell(ref, MOTET_TYPE_FIRST_USER, NULL));
    return ref;
}

/* Returns whether the check has failed with a message that contains this text. Frees the error. */
static bool fails(motet_error_t *error, const char *text) {
    bool failed = error != NULL;
    if (failed) {
        CHECK_CODE(MOTET_E_INVALID_STATE, motet_error_code(error));
        CHECK(strstr(motet_error_message(error), text) != NULL);
    }
    motet_error_free(error);
    return failed;
}

static void a_node_whose_handlers_block_is_not_alive(void) {
    motet_system_t *system =
        start_system("health.stalled-after", "50ms", "actor.threads", "1", "actor.blocking-threads", "1", NULL);
    CHECK_OK(motet_system_check_alive(system));
    motet_ref_t *ref = blocked_on(system, "default");
    CHECK_SOON(fails(motet_system_check_alive(system), "\"default\""));
    atomic_store(&stay, 0);
    CHECK_SOON(!fails(motet_system_check_alive(system), "\"default\""));
    motet_ref_free(ref);

    ref = blocked_on(system, "blocking"); /* this dispatcher may block */
    CHECK_SOON(motet_system_stall_time(system, "blocking") > 100 * 1000000);
    CHECK_OK(motet_system_check_alive(system));
    atomic_store(&stay, 0);
    motet_ref_free(ref);
    end_system(system);

    system = start_system("health.stalled-after", "0s", "actor.threads", "1", NULL);
    ref = blocked_on(system, "default");
    CHECK_SOON(motet_system_stall_time(system, "default") > 100 * 1000000);
    CHECK_OK(motet_system_check_alive(system));
    atomic_store(&stay, 0);
    motet_ref_free(ref);
    end_system(system);
}

static void the_program_says_what_is_not_ready(void) {
    motet_system_t *system = start_system(NULL);
    CHECK_OK(motet_system_check_ready(system));
    CHECK_OK(motet_system_report_health(system, "catalogue", "is being loaded"));
    CHECK_OK(motet_system_report_health(system, "database", "does not answer"));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "catalogue: is being loaded", motet_system_check_ready(system));
    CHECK_OK(motet_system_check_alive(system));
    CHECK_OK(motet_system_report_health(system, "catalogue", NULL));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "database: does not answer", motet_system_check_ready(system));
    CHECK_OK(motet_system_report_health(system, "database", ""));
    CHECK_OK(motet_system_check_ready(system));

    char text[1026];
    memset(text, 'x', sizeof text);
    text[65] = '\0';
    CHECK_ERROR(MOTET_E_INVALID, "1 to 64 bytes", motet_system_report_health(system, text, "is too long"));
    CHECK_ERROR(MOTET_E_INVALID, "1 to 64 bytes", motet_system_report_health(system, "", "has no name"));
    CHECK_ERROR(MOTET_E_INVALID, "one line", motet_system_report_health(system, "two\nlines", "are none"));
    CHECK_ERROR(MOTET_E_INVALID, "part", motet_system_report_health(system, NULL, "nobody"));
    text[65] = 'x';
    text[1025] = '\0';
    CHECK_ERROR(MOTET_E_INVALID, "up to 1024", motet_system_report_health(system, "a", text));
    for (int i = 0; i < 100; i++) {
        snprintf(text, sizeof text, "part %d", i);
        CHECK_OK(motet_system_report_health(system, text, "is missing"));
    }
    CHECK_OK(motet_system_report_health(system, text, "is still missing"));
    CHECK_ERROR(MOTET_E_QUEUE_FULL, "100", motet_system_report_health(system, "one more", "is missing"));
    end_system(system);
}

static void check_while_it_ends(motet_system_t *system, uint64_t task, void *argument) {
    CHECK_ERROR(MOTET_E_INVALID_STATE, "shuts down", motet_system_check_ready(system));
    CHECK_OK(motet_system_check_alive(system));
    atomic_store((atomic_int *)argument, 1);
    motet_shutdown_complete(system, task, MOTET_OK, NULL);
}

static void a_member_is_ready_from_when_it_is_up_until_it_ends(void) {
    motet_system_t *member = start_system("remote.enabled", "on", "cluster.leader-interval", "50ms", NULL);
    CHECK_ERROR(MOTET_E_INVALID_STATE, "cluster.enabled = off", motet_system_check_ready(member));
    char address[256];
    motet_system_address(member, address, sizeof address);
    motet_system_t *client = start_system("remote.enabled", "on", "cluster.client.initial-contacts", address, NULL);
    CHECK_ERROR(MOTET_E_INVALID_STATE, "client", motet_system_check_ready(client));
    CHECK_ERROR(MOTET_E_TIMEOUT, address, motet_cluster_wait_up(client, 0));
    CHECK_OK(motet_cluster_join(member, address));
    CHECK_OK(motet_cluster_wait_up(member, PATIENCE_NS));
    CHECK_OK(motet_system_check_ready(member));
    CHECK_OK(motet_cluster_wait_up(client, PATIENCE_NS));
    CHECK_OK(motet_system_check_ready(client));
    end_system(client);

    atomic_int checked = 0;
    CHECK_OK(motet_shutdown_add(member, "before-service-unbind/check", check_while_it_ends, &checked, NULL, NULL));
    CHECK_OK(motet_system_close(member, PATIENCE_NS));
    CHECK(atomic_load(&checked));
    CHECK_ERROR(MOTET_E_CLOSED, "closed", motet_system_check_ready(member));
    CHECK_ERROR(MOTET_E_CLOSED, "closed", motet_system_check_alive(member));
    CHECK_ERROR(MOTET_E_CLOSED, "closed", motet_system_report_health(member, "a", "b"));
    motet_system_free(member);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {TEST(a_node_whose_handlers_block_is_not_alive),
                                   TEST(the_program_says_what_is_not_ready),
                                   TEST(a_member_is_ready_from_when_it_is_up_until_it_ends)};
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
