/* The process kit with real nodes. With the argument "node", this program is one of them. */
#include "check.h"

#include <motet/process_kit.h>
#include <motet/testkit.h>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

static char node_command[1024];

static int run_node(void) {
    static const char *const fast[][2] = {{"log.level", "error"},
                                          {"cluster.gossip-interval", "50ms"},
                                          {"cluster.leader-interval", "50ms"},
                                          {"cluster.heartbeat-interval", "200ms"},
                                          {"cluster.failure-detector.acceptable-pause", "1s"},
                                          {"cluster.failure-detector.expected-response", "200ms"},
                                          {"cluster.join-retry", "500ms"},
                                          {"shutdown.on-sigterm", "on"},
                                          {"cluster.downing.strategy", "manual"}};
    motet_config_t *config = motet_config_new();
    for (size_t i = 0; i < sizeof fast / sizeof *fast; i++) {
        CHECK_OK(motet_config_set(config, fast[i][0], fast[i][1]));
    }
    CHECK_OK(motet_config_load_environment(config));
    motet_system_t *system = NULL;
    CHECK_OK(motet_system_start(config, &system));
    CHECK_OK(motet_system_wait(system, -1));
    return 0;
}

typedef struct view {
    motet_process_kit_t *kit;
    int32_t observer;
    int32_t node;
    const char *status;
} view_t;

static int32_t has_status(void *state) {
    const view_t *view = state;
    return strcmp(motet_process_kit_status(view->kit, view->observer, view->node), view->status) == 0;
}

#define AWAIT_STATUS(...) CHECK_OK(motet_await_until(NULL, has_status, &(view_t){__VA_ARGS__}, PATIENCE_NS))

static motet_process_kit_t *start_cluster(int32_t size) {
    motet_process_kit_t *kit = NULL;
    CHECK_OK(motet_process_kit_new(size, &kit));
    for (int32_t node = 1; node <= size; node++) {
        CHECK_OK(motet_process_kit_start(kit, node, node_command));
    }
    for (int32_t node = 1; node <= size; node++) {
        AWAIT_STATUS(kit, node, node, "up");
        AWAIT_STATUS(kit, 1, node, "up");
    }
    return kit;
}

static void a_partition_separates_only_its_sides(void) {
    motet_process_kit_t *kit = start_cluster(3);
    CHECK_CODE(MOTET_OK, motet_process_kit_partition(kit, (int32_t[]){3}, 1));
    AWAIT_STATUS(kit, 1, 3, "unreachable");
    AWAIT_STATUS(kit, 3, 1, "unreachable");
    AWAIT_STATUS(kit, 1, 2, "up");

    /* The test's own system still reaches the node. */
    motet_system_t *system = start_system("remote.enabled", "on", "system.name", "motet", NULL);
    char path[200];
    snprintf(path, sizeof path, "%s/user", motet_process_kit_address(kit, 3));
    motet_ref_t *guardian = NULL;
    CHECK_OK(motet_system_resolve(system, path, PATIENCE_NS, &guardian));
    motet_ref_free(guardian);
    end_system(system);

    motet_process_kit_heal_all(kit);
    AWAIT_STATUS(kit, 1, 3, "up");
    AWAIT_STATUS(kit, 3, 1, "up");
    motet_process_kit_free(kit);
}

static void a_killed_node_starts_again_at_its_address(void) {
    motet_process_kit_t *kit = start_cluster(2);
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "node 2 runs", motet_process_kit_start(kit, 2, node_command));
    CHECK_CODE(MOTET_OK, motet_process_kit_kill(kit, 2));
    CHECK_TEXT("no answer", motet_process_kit_status(kit, 2, 2));
    CHECK_OK(motet_process_kit_start(kit, 2, node_command));
    AWAIT_STATUS(kit, 2, 1, "up");
    CHECK_CODE(MOTET_OK, motet_process_kit_block(kit, 1, 2));
    AWAIT_STATUS(kit, 2, 1, "unreachable");
    motet_process_kit_free(kit);
}

static void a_paused_node_is_unreachable_and_a_terminated_one_leaves(void) {
    motet_process_kit_t *kit = start_cluster(2);
    CHECK_CODE(MOTET_OK, motet_process_kit_pause(kit, 2));
    CHECK_TEXT("no answer", motet_process_kit_status(kit, 2, 2));
    AWAIT_STATUS(kit, 1, 2, "unreachable");
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_process_kit_exit_code(kit, 2));
    CHECK_CODE(MOTET_OK, motet_process_kit_resume(kit, 2));
    AWAIT_STATUS(kit, 1, 2, "up");
    AWAIT_STATUS(kit, 2, 1, "up");

    CHECK_CODE(MOTET_OK, motet_process_kit_terminate(kit, 2));
    CHECK_SOON(motet_process_kit_exit_code(kit, 2) >= 0);
    CHECK_CODE(0, motet_process_kit_exit_code(kit, 2));
    AWAIT_STATUS(kit, 1, 2, "none");
    motet_process_kit_free(kit);
}

static void the_exit_code_is_that_of_the_last_process(void) {
    motet_process_kit_t *kit = NULL;
    CHECK_OK(motet_process_kit_new(1, &kit));
    CHECK_CODE(MOTET_OK, motet_process_kit_pause(kit, 1));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_process_kit_exit_code(kit, 1));
    CHECK_OK(motet_process_kit_start(kit, 1, "sh -c 'exit 7'"));
    CHECK_SOON(motet_process_kit_exit_code(kit, 1) == 7);
    CHECK_CODE(MOTET_OK, motet_process_kit_pause(kit, 1));
    CHECK_CODE(MOTET_OK, motet_process_kit_terminate(kit, 1));
    CHECK_CODE(MOTET_OK, motet_process_kit_kill(kit, 1));
    CHECK_CODE(7, motet_process_kit_exit_code(kit, 1));

    CHECK_OK(motet_process_kit_start(kit, 1, "sleep 600"));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_process_kit_exit_code(kit, 1));
    CHECK_CODE(MOTET_OK, motet_process_kit_pause(kit, 1));
    CHECK_CODE(MOTET_OK, motet_process_kit_kill(kit, 1));
    CHECK_CODE(137, motet_process_kit_exit_code(kit, 1));
    CHECK_CODE(MOTET_E_INVALID, motet_process_kit_exit_code(kit, 2));
    CHECK_CODE(MOTET_E_INVALID, motet_process_kit_terminate(kit, 2));
    motet_process_kit_free(kit);
}

static void no_other_socket_gets_the_port_of_a_node(void) {
    motet_process_kit_t *kit = NULL;
    CHECK_OK(motet_process_kit_new(1, &kit));
    const uint16_t port = (uint16_t)atoi(strrchr(motet_process_kit_address(kit, 1), ':') + 1);
    const struct sockaddr_in place = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {inet_addr("127.0.0.2")}};
    const int other = socket(AF_INET, SOCK_STREAM, 0);
    CHECK_CODE(-1, bind(other, (const struct sockaddr *)&place, sizeof place));
    close(other);
    motet_process_kit_free(kit);
}

static void wrong_nodes_and_commands_are_refused(void) {
    motet_process_kit_t *kit = NULL;
    CHECK_ERROR(MOTET_E_INVALID, "1 to 32 nodes, not 33", motet_process_kit_new(33, &kit));
    CHECK_OK(motet_process_kit_new(2, &kit));
    CHECK_ERROR(MOTET_E_INVALID, "the nodes 1 to 2", motet_process_kit_start(kit, 3, "true"));
    CHECK_ERROR(MOTET_E_INVALID, "open quote", motet_process_kit_start(kit, 1, "echo 'a"));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "no-such-program", motet_process_kit_start(kit, 1, "no-such-program"));
    CHECK_CODE(MOTET_E_INVALID, motet_process_kit_kill(kit, 0));
    CHECK_CODE(MOTET_E_INVALID, motet_process_kit_block(kit, 1, 3));
    CHECK_CODE(MOTET_E_INVALID, motet_process_kit_partition(kit, (int32_t[]){1, 3}, 2));
    CHECK_TEXT("", motet_process_kit_address(kit, 3));
    CHECK_TEXT("", motet_process_kit_status(kit, 1, 3));
    motet_process_kit_free(kit);
}

static int32_t a_minute_has_passed(void *kit) { return motet_testkit_now(kit) >= 60000000000; }

static void await_until_passes_the_time_of_a_kit(void) {
    motet_testkit_t *kit = motet_testkit_new(1);
    CHECK_ERROR(MOTET_E_ASSERTION_FAILED, "within 15 ms",
                motet_await_until(NULL, a_minute_has_passed, kit, 15 * MOTET_MILLISECOND));
    CHECK_CODE(0, motet_testkit_now(kit));
    CHECK_ERROR(MOTET_E_ASSERTION_FAILED, "within 15 ms",
                motet_await_until(kit, a_minute_has_passed, kit, 15 * MOTET_MILLISECOND));
    CHECK_CODE(15000000, motet_testkit_now(kit));
    CHECK_OK(motet_await_until(kit, a_minute_has_passed, kit, MOTET_HOUR));
    CHECK_CODE(60005000000, motet_testkit_now(kit));
    CHECK_ERROR(MOTET_E_INVALID, "-1", motet_await_until(kit, a_minute_has_passed, kit, -1));
    motet_testkit_free(kit);
}

int main(int argc, char **argv) {
    if (argc == 2 && strcmp(argv[1], "node") == 0) {
        return run_node();
    }
    snprintf(node_command, sizeof node_command, "'%s' node", argv[0]);
    static const test_t tests[] = {
        TEST(a_partition_separates_only_its_sides),
        TEST(a_killed_node_starts_again_at_its_address),
        TEST(no_other_socket_gets_the_port_of_a_node),
        TEST(wrong_nodes_and_commands_are_refused),
        TEST(a_paused_node_is_unreachable_and_a_terminated_one_leaves),
        TEST(the_exit_code_is_that_of_the_last_process),
        TEST(await_until_passes_the_time_of_a_kit),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
