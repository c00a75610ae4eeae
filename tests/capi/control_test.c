/* Requests of operators to a node, sent by a program. */
#include "check.h"

#include <motet/control.h>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static char *call(const char *socket, const char *command, int32_t code) {
    motet_control_reply_t *reply = NULL;
    CHECK_OK(motet_control_call(socket, command, PATIENCE_NS, &reply));
    CHECK_CODE(code, motet_control_reply_code(reply));
    char *text = strdup(motet_control_reply_text(reply));
    motet_control_reply_free(reply);
    return text;
}

static void a_node_answers_at_its_socket(void) {
    char folder[] = "/tmp/motet-control-XXXXXX";
    CHECK(mkdtemp(folder) != NULL);
    char socket[100];
    snprintf(socket, sizeof socket, "%s/socket", folder);
    motet_system_t *system = start_system("remote.enabled", "on", "control.socket", socket, NULL);
    char address[512];
    motet_system_address(system, address, sizeof address);
    char *text = call(socket, "leader", MOTET_OK);
    CHECK_TEXT("none\n", text);
    free(text);
    free(call(socket, "log-level error store", MOTET_OK));
    CHECK_CODE(MOTET_LOG_ERROR, motet_log_level_override(system, "store"));
    CHECK_CODE(-1, motet_log_level_override(system, "actor"));
    CHECK_CODE(-1, motet_log_level_override(NULL, NULL));
    char command[600];
    snprintf(command, sizeof command, "join %s", address);
    free(call(socket, command, MOTET_OK));
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    text = call(socket, "json leader", MOTET_OK);
    CHECK(strstr(text, address) != NULL);
    free(text);
    text = call(socket, "members", MOTET_OK);
    CHECK(strstr(text, address) != NULL && strstr(text, "\tup\treachable\t") != NULL);
    free(text);
    text = call(socket, "dance", MOTET_E_INVALID);
    CHECK(strstr(text, "\"dance\": expected status") != NULL);
    free(text);
    text = call(socket, "json down", MOTET_E_INVALID);
    CHECK(strstr(text, "{\"error\":{\"code\":-1,\"name\":\"INVALID\"") != NULL);
    free(text);
    free(call(socket, "status x", MOTET_E_INVALID));

    motet_control_t *control = NULL;
    motet_control_reply_t *found = NULL;
    CHECK_OK(motet_control_open_socket(socket, PATIENCE_NS, &control));
    CHECK_TEXT("", motet_control_members(control));
    CHECK_OK(motet_control_call_member(control, NULL, "find path=/user/none", PATIENCE_NS, &found));
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_control_reply_code(found));
    motet_control_reply_free(found);
    CHECK_ERROR(MOTET_E_INVALID, "pass NULL", motet_control_call_member(control, "a", "alive", PATIENCE_NS, &found));
    motet_control_free(control);
    motet_control_reply_t *reply = NULL;
    const char *wrong[] = {"status",
                           "state",
                           "state show",
                           "state discard",
                           "state list path=%4",
                           "state list id=1",
                           "state backup file=a%00b"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; ++i) {
        CHECK_OK(motet_control_call_store("sqlite:missing.db", wrong[i], PATIENCE_NS, &reply));
        CHECK(motet_control_reply_code(reply) == MOTET_E_INVALID);
        motet_control_reply_free(reply);
    }
    CHECK_ERROR(MOTET_E_INVALID, "url", motet_control_call_store(NULL, "state list", PATIENCE_NS, &reply));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "one line", motet_control_call(socket, "two\nlines", PATIENCE_NS, &reply));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_control_call(socket, "status", PATIENCE_NS, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "command", motet_control_call(socket, NULL, PATIENCE_NS, &reply));
    CHECK_ERROR(MOTET_E_INVALID, "socket", motet_control_call(NULL, "status", PATIENCE_NS, &reply));
    end_system(system);
    CHECK_ERROR(MOTET_E_NOT_FOUND, "no node listens there", motet_control_call(socket, "status", PATIENCE_NS, &reply));
    CHECK(reply == NULL);
    rmdir(folder);
}

static void a_node_that_hangs_is_waited_for_in_vain(void) {
    char folder[] = "/tmp/motet-control-XXXXXX";
    CHECK(mkdtemp(folder) != NULL);
    struct sockaddr_un place = {.sun_family = AF_UNIX};
    snprintf(place.sun_path, sizeof place.sun_path, "%s/socket", folder);
    int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    CHECK(bind(listener, (struct sockaddr *)&place, sizeof place) == 0 && listen(listener, 0) == 0);
    for (int i = 0; i < 3; ++i) { /* the last ones cannot even connect */
        motet_control_reply_t *reply = NULL;
        CHECK_ERROR(MOTET_E_TIMEOUT, "no answer",
                    motet_control_call(place.sun_path, "status", 10 * MOTET_MILLISECOND, &reply));
    }
    close(listener);
    unlink(place.sun_path);
    rmdir(folder);
}

/* tests/security has the calls that a node answers. */
static void a_remote_call_checks_its_arguments(void) {
    motet_control_reply_t *reply = NULL;
    CHECK_ERROR(MOTET_E_IO, "no-such.key",
                motet_control_call_remote("127.0.0.1:1", "no-such.key", "b", "status", 10 * MOTET_MILLISECOND, &reply));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "one line",
                motet_control_call_remote("127.0.0.1:1", "a", "b", "a\nb", 10 * MOTET_MILLISECOND, &reply));
    CHECK_ERROR(MOTET_E_INVALID, "node_key_file",
                motet_control_call_remote("127.0.0.1:1", "a", NULL, "status", 10 * MOTET_MILLISECOND, &reply));
    CHECK(reply == NULL);
}

static void the_url_of_the_cluster_leads_to_its_members(void) {
    char folder[] = "/tmp/motet-control-XXXXXX";
    CHECK(mkdtemp(folder) != NULL);
    char url[100];
    snprintf(url, sizeof url, "sqlite:%s/motet.db", folder);
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "cluster.url", url));
    motet_control_t *control = NULL;
    CHECK_ERROR(MOTET_E_NOT_FOUND, "no node runs", motet_control_open(config, PATIENCE_NS, &control));

    motet_system_t *system = start_system("remote.enabled", "on", "cluster.url", url, NULL);
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    char address[512];
    motet_system_address(system, address, sizeof address);
    CHECK_OK(motet_control_open(config, PATIENCE_NS, &control));
    CHECK(strstr(motet_control_members(control), address) != NULL);
    motet_control_reply_t *reply = NULL;
    CHECK_OK(motet_control_call_member(control, NULL, "leader", PATIENCE_NS, &reply));
    CHECK(strstr(motet_control_reply_text(reply), address) != NULL);
    motet_control_reply_free(reply);
    CHECK_ERROR(MOTET_E_NOT_FOUND, "is not a member",
                motet_control_call_member(control, "motet.tcp://motet@127.0.0.1:1", "leader", PATIENCE_NS, &reply));
    motet_control_free(control);
    motet_config_free(config);
    end_system(system);
    char command[100];
    snprintf(command, sizeof command, "rm -r %s", folder);
    CHECK(pclose(popen(command, "r")) == 0);
}

static void a_null_reply_is_empty(void) {
    CHECK_CODE(MOTET_E_INVALID, motet_control_reply_code(NULL));
    CHECK_TEXT("", motet_control_reply_text(NULL));
    motet_control_reply_free(NULL);
}

static void a_page_comes_apart_from_its_cursor(void) {
    char folder[] = "/tmp/motet-control-XXXXXX";
    CHECK(mkdtemp(folder) != NULL);
    char url[100], command[200];
    snprintf(url, sizeof url, "sqlite:%s/store.db", folder);
    motet_control_reply_t *reply = NULL;
    const char *next = NULL;
    CHECK_OK(motet_control_call_store(url, "state migrate", PATIENCE_NS, &reply));
    CHECK_TEXT(motet_control_reply_text(reply), motet_control_reply_page(reply, &next));
    CHECK_TEXT("", next);
    motet_control_reply_free(reply);

    CHECK_OK(motet_control_call_store(url, "json state changes", PATIENCE_NS, &reply));
    const char *page = motet_control_reply_page(reply, &next);
    CHECK(page[0] == '{' && strstr(page, "\"what\":\"migrate\"") != NULL);
    CHECK(next[0] != '\0' && strncmp(motet_control_reply_text(reply), next, strlen(next)) == 0);
    snprintf(command, sizeof command, "json state changes %s", next);
    motet_control_reply_free(reply);

    CHECK_OK(motet_control_call_store(url, command, PATIENCE_NS, &reply));
    CHECK_TEXT("", motet_control_reply_page(reply, &next));
    CHECK_TEXT("", next);
    motet_control_reply_free(reply);
    snprintf(command, sizeof command, "rm -r %s", folder);
    CHECK(pclose(popen(command, "r")) == 0);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(a_node_answers_at_its_socket),
        TEST(a_node_that_hangs_is_waited_for_in_vain),
        TEST(a_remote_call_checks_its_arguments),
        TEST(the_url_of_the_cluster_leads_to_its_members),
        TEST(a_null_reply_is_empty),
        TEST(a_page_comes_apart_from_its_cursor),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
