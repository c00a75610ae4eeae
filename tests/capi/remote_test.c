/* Two nodes in one process, over the real transport: refs, messages, watch, and nodes that cannot start or be
 * reached. */
#include "check.h"

static motet_system_t *start_node(const char *key, const char *value) {
    return start_system("remote.enabled", "on", "cluster.enabled", "off", "remote.reconnect-backoff", "200ms", key,
                        value, NULL);
}

static int32_t answer(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK;
    }
    if (motet_message_size(message) == 0) {
        return motet_context_fail(context, MOTET_E_FAILED, "nothing to answer");
    }
    return motet_context_reply(context, motet_message_type(message), motet_message_data(message),
                               motet_message_size(message));
}

/* Returns the ref through which one node reaches an actor of another node. */
static motet_ref_t *as_seen_by(motet_system_t *system, const motet_ref_t *ref) {
    char path[512];
    CHECK(motet_ref_path(ref, path, sizeof path) > 0);
    motet_ref_t *seen = NULL;
    CHECK_OK(motet_system_ref(system, path, &seen));
    return seen;
}

static void starts_with_all_defaults(void) {
    motet_system_t *system = NULL;
    CHECK_OK(motet_system_start(NULL, &system));
    char address[256];
    int64_t size = motet_system_address(system, address, sizeof address);
    CHECK(size == (int64_t)strlen(address));
    CHECK(strncmp(address, "motet.tcp://motet@127.0.0.1:", 28) == 0);
    CHECK(motet_system_uid(system) != 0);
    end_system(system);
}

static void messages_and_answers_cross_nodes(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *there = start_node(NULL, NULL);
    motet_ref_t *local = spawn(there, "answerer", answer, NULL);
    motet_ref_t *remote = as_seen_by(here, local);
    char path[512];
    char same[512];
    motet_ref_path(local, path, sizeof path);
    motet_ref_path(remote, same, sizeof same);
    CHECK_TEXT(path, same);
    motet_type_t type = motet_system_type(here, "test.Far");
    char *text = ask(remote, type, "over there");
    CHECK_TEXT("over there", text);
    free(text);
    probe_t *probe = probe_new(here);
    for (int32_t i = 0; i < 500; i++) {
        CHECK_CODE(MOTET_OK, motet_ref_tell(remote, probe->ref, type, (const uint8_t *)&i, sizeof i));
    }
    probe_expect(probe, 499);
    for (int32_t i = 0; i < 500; i++) {
        CHECK(memcmp(probe->records[i].data, &i, sizeof i) == 0);
        CHECK(motet_ref_equal(probe->records[i].sender, remote));
    }
    motet_ref_free(local);
    motet_ref_free(remote);
    end_system(here);
    end_system(there);
    probe_free(probe);
}

static void the_text_of_a_failure_crosses_nodes(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *there = start_node(NULL, NULL);
    motet_ref_t *local = spawn(there, "answerer", answer, NULL);
    motet_ref_t *remote = as_seen_by(here, local);
    motet_future_t *future = NULL;
    CHECK_OK(motet_ref_ask(remote, motet_system_type(here, "test.Far"), NULL, 0, PATIENCE_NS, &future));
    CHECK_ERROR(MOTET_E_FAILED, "nothing to answer", motet_future_wait(future));
    motet_future_free(future);
    motet_ref_free(local);
    motet_ref_free(remote);
    end_system(here);
    end_system(there);
}

static void a_trace_crosses_nodes(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *there = start_node(NULL, NULL);
    probe_t *probe = probe_new(there);
    motet_ref_t *remote = as_seen_by(here, probe->ref);
    uint8_t trace[MOTET_TRACE_SIZE];
    CHECK_CODE(MOTET_TRACE_SIZE,
               motet_trace_parse("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", trace, sizeof trace));
    motet_trace_enter(trace);
    CHECK_CODE(MOTET_OK, motet_ref_tell(remote, NULL, motet_system_type(here, "test.Far"), (const uint8_t *)"x", 1));
    motet_trace_enter(NULL);
    CHECK(memcmp(probe_expect(probe, 0)->trace + 1, trace + 1, 16) == 0);
    motet_ref_free(remote);
    end_system(here);
    end_system(there);
    probe_free(probe);
}

static void the_end_of_a_remote_actor_is_told(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *there = start_node(NULL, NULL);
    probe_t *watcher = probe_new(here);
    motet_ref_t *local = spawn(there, "mortal", answer, NULL);
    motet_ref_t *remote = as_seen_by(here, local);
    CHECK_CODE(MOTET_OK, motet_ref_watch(watcher->ref, remote));
    free(ask(remote, motet_system_type(here, "test.Far"), "alive"));
    CHECK_CODE(MOTET_OK, motet_ref_stop(local, NULL, 0));
    const record_t *record = probe_expect(watcher, 0);
    CHECK_CODE(MOTET_TYPE_TERMINATED, record->type);
    CHECK(motet_ref_equal(record->sender, remote));
    CHECK_CODE(MOTET_E_INVALID, motet_ref_stop(remote, NULL, 0));
    motet_ref_free(local);
    motet_ref_free(remote);
    end_system(here);
    end_system(there);
    probe_free(watcher);
}

static void a_node_that_is_not_there_is_told_by_the_ask(void) {
    motet_system_t *here = start_node("remote.handshake-timeout", "300ms");
    motet_ref_t *nobody = NULL;
    CHECK_OK(motet_system_ref(here, "motet.tcp://motet@127.0.0.1:1/user/a", &nobody));
    motet_future_t *future = NULL;
    CHECK_OK(motet_ref_ask(nobody, motet_system_type(here, "test.Far"), NULL, 0, 500 * MOTET_MILLISECOND, &future));
    motet_error_t *error = motet_future_wait(future);
    CHECK(motet_error_code(error) == MOTET_E_TIMEOUT || motet_error_code(error) == MOTET_E_GATED);
    motet_error_free(error);
    motet_future_free(future);
    motet_ref_free(nobody);
    end_system(here);
}

static void a_refused_sender_can_wait_until_writable(void) {
    motet_system_t *here = start_system("remote.enabled", "on", "cluster.enabled", "off", "remote.max-message-size",
                                        "4MiB", "remote.large-queue-size", "8MiB", NULL);
    motet_system_t *there = start_node(NULL, NULL);
    probe_t *far = probe_new(there);
    motet_ref_t *remote = as_seen_by(here, far->ref);
    motet_type_t type = motet_system_type(here, "test.Far");
    size_t size = 3u * 1024 * 1024;
    uint8_t *data = calloc(1, size);
    CHECK_CODE(MOTET_OK, motet_ref_wait_writable(remote, size, PATIENCE_NS));
    int sent = 0;
    while (motet_ref_tell(remote, NULL, type, data, size) == MOTET_OK) {
        sent++;
    }
    CHECK(sent >= 2);
    CHECK_CODE(MOTET_OK, motet_ref_wait_writable(remote, size, PATIENCE_NS));
    CHECK_CODE(MOTET_OK, motet_ref_tell(remote, NULL, type, data, size));
    probe_t *waiter = probe_new(here);
    CHECK_CODE(MOTET_OK, motet_ref_notify_writable(remote, size, waiter->ref));
    const record_t *notice = probe_expect(waiter, 0);
    CHECK(notice->type == MOTET_TYPE_WRITABLE && motet_ref_equal(notice->sender, remote));
    CHECK(record_number(notice, "code") == 0);
    probe_expect(far, sent);
    CHECK(far->records[sent].size == size);
    free(data);
    CHECK_CODE(MOTET_E_TOO_LARGE, motet_ref_wait_writable(remote, (size_t)1 << 40, PATIENCE_NS));
    CHECK_CODE(MOTET_OK, motet_ref_wait_writable(waiter->ref, (size_t)1 << 40, 0));
    CHECK_CODE(MOTET_OK, motet_ref_notify_writable(waiter->ref, 1, waiter->ref));
    probe_expect(waiter, 1);
    CHECK_CODE(MOTET_E_INVALID, motet_ref_wait_writable(NULL, 1, 0));
    CHECK_CODE(MOTET_E_INVALID, motet_ref_notify_writable(remote, 1, remote));
    CHECK_CODE(MOTET_E_INVALID, motet_ref_notify_writable(NULL, 1, waiter->ref));
    end_system(there);
    CHECK_CODE(MOTET_E_CLOSED, (end_system(here), motet_ref_wait_writable(remote, 1, PATIENCE_NS)));
    motet_ref_free(remote);
    probe_free(waiter);
    probe_free(far);
}

static void peers_are_reported(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *there = start_node(NULL, NULL);
    motet_ref_t *local = spawn(there, "answerer", answer, NULL);
    motet_ref_t *remote = as_seen_by(here, local);
    motet_bytes_t *peers = NULL;
    free(ask(remote, motet_system_type(here, "test.Far"), "x"));
    char address[256], expected[512];
    motet_system_address(there, address, sizeof address);
    snprintf(expected, sizeof expected, "[{\"address\":\"%s\",\"state\":\"active\",\"uid\":%llu,\"phi\":0", address,
             (unsigned long long)motet_system_uid(there));
    CHECK(reports(motet_system_peers, here, expected) && reports(motet_system_peers, here, "\"queued\":0}]"));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_system_peers(here, NULL));
    motet_ref_free(local);
    motet_ref_free(remote);
    end_system(there);
    end_system(here);
    CHECK_ERROR(MOTET_E_CLOSED, "", motet_system_peers(here, &peers));
    motet_system_t *alone = start_system("remote.enabled", "off", NULL);
    CHECK_ERROR(MOTET_E_INVALID_STATE, "remote.enabled", motet_system_peers(alone, &peers));
    end_system(alone);
}

static int32_t work(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK;
    }
    size_t size = 0;
    const uint8_t *arguments = motet_context_arguments(context, &size);
    return motet_context_reply(context, motet_message_type(message), arguments, size);
}

static int32_t answer_with_own_node(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK;
    }
    char address[250];
    int64_t size = motet_system_address(motet_context_system(context), address, sizeof address);
    return motet_context_reply(context, motet_message_type(message), (const uint8_t *)address, (size_t)size);
}

static void actors_are_created_on_other_nodes(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *there = start_node(NULL, NULL);
    motet_props_t *worker = motet_props_new(work, NULL);
    CHECK_OK(motet_system_register_actor(there, "test.Worker", worker));
    CHECK_ERROR(MOTET_E_ALREADY_EXISTS, "test.Worker", motet_system_register_actor(there, "test.Worker", worker));
    CHECK_ERROR(MOTET_E_BAD_NAME, "motet.", motet_system_register_actor(there, "motet.Worker", worker));
    CHECK_ERROR(MOTET_E_INVALID, "type", motet_system_register_actor(there, NULL, worker));
    CHECK_ERROR(MOTET_E_INVALID, "props", motet_system_register_actor(there, "x", NULL));
    CHECK_OK(motet_props_set(worker, "durable", "on"));
    CHECK_OK(motet_system_register_actor(there, "test.Stored", worker));
    motet_props_free(worker);
    char address[256];
    motet_system_address(there, address, sizeof address);
    motet_props_t *props = motet_props_of_type("test.Worker", (const uint8_t *)"with this", 9);
    CHECK_ERROR(MOTET_E_BAD_VALUE, "the address of a node", motet_props_set(props, "remote", "over there"));
    CHECK_OK(motet_props_set(props, "remote", address));
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_spawn(here, props, "worker", NULL, 0, &ref));
    char *text = ask(ref, motet_system_type(here, "test.Far"), "x");
    CHECK_TEXT("with this", text);
    free(text);
    motet_ref_free(ref);
    motet_props_t *stored = motet_props_of_type("test.Stored", NULL, 0);
    motet_future_t *future = NULL;
    CHECK_OK(motet_props_set(stored, "remote", address));
    CHECK_OK(motet_system_spawn(here, stored, "stored", NULL, 0, &ref));
    CHECK_OK(motet_ref_ask(ref, motet_system_type(here, "test.Far"), NULL, 0, PATIENCE_NS, &future));
    CHECK_ERROR(MOTET_E_STOPPED, "", motet_future_wait(future)); /* it must not run without its store */
    motet_future_free(future);
    motet_props_free(stored);
    motet_ref_free(ref);
    CHECK_OK(motet_props_set(props, "remote", "local"));
    CHECK_ERROR(MOTET_E_INVALID, "test.Worker", motet_system_spawn(here, props, "near", NULL, 0, &ref));
    CHECK_OK(motet_system_spawn(there, props, "near", NULL, 0, &ref));
    text = ask(ref, motet_system_type(there, "test.Far"), "x");
    CHECK_TEXT("with this", text);
    free(text);
    motet_ref_free(ref);
    motet_props_free(props);
    CHECK(motet_props_of_type(NULL, NULL, 0) == NULL);
    end_system(here);
    end_system(there);
}

static void pools_spread_over_nodes(void) {
    motet_system_t *here = start_node(NULL, NULL);
    motet_system_t *nodes[2] = {start_node(NULL, NULL), start_node(NULL, NULL)};
    motet_props_t *worker = motet_props_new(answer_with_own_node, NULL);
    char addresses[512] = "";
    for (int i = 0; i < 2; i++) {
        char address[250];
        motet_system_address(nodes[i], address, sizeof address);
        CHECK_OK(motet_system_register_actor(nodes[i], "test.Worker", worker));
        strcat(strcat(addresses, i > 0 ? "," : ""), address);
    }
    motet_props_free(worker);
    motet_props_t *props = motet_props_of_type("test.Worker", NULL, 0);
    CHECK_OK(motet_props_set(props, "router", "round-robin-pool"));
    CHECK_OK(motet_props_set(props, "router.instances", "4"));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "addresses of nodes", motet_props_set(props, "router.target-nodes", "nowhere"));
    CHECK_OK(motet_props_set(props, "router.target-nodes", addresses));
    motet_ref_t *pool = NULL;
    CHECK_OK(motet_system_spawn(here, props, "pool", NULL, 0, &pool));
    int seen[2] = {0, 0};
    for (int i = 0; i < 8; i++) {
        char *text = ask(pool, motet_system_type(here, "test.Far"), "x");
        for (int node = 0; node < 2; node++) {
            char address[250];
            motet_system_address(nodes[node], address, sizeof address);
            seen[node] += strcmp(text, address) == 0;
        }
        free(text);
    }
    CHECK(seen[0] == 4 && seen[1] == 4);
    motet_ref_free(pool);
    motet_props_free(props);
    end_system(here);
    end_system(nodes[0]);
    end_system(nodes[1]);
}

static void frames_are_put_into_words(void) {
    char text[100];
    CHECK(motet_wire_describe((const uint8_t *)"rubbish", 7, text, sizeof text) == (int64_t)strlen(text));
    CHECK_TEXT("frame: shorter than a header\n", text);
    CHECK(motet_wire_describe(NULL, 7, text, sizeof text) == MOTET_E_INVALID);
}

static void a_port_in_use_is_named(void) {
    motet_system_t *first = start_node(NULL, NULL);
    char address[256];
    motet_system_address(first, address, sizeof address);
    const char *port = strrchr(address, ':') + 1;
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "remote.port", port));
    motet_system_t *second = NULL;
    CHECK_ERROR(MOTET_E_ADDRESS_IN_USE, port, motet_system_start(config, &second));
    CHECK(second == NULL);
    motet_config_free(config);
    end_system(first);
}

static void a_host_that_does_not_resolve_is_named(void) {
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "remote.host", "no-such-host.invalid"));
    motet_system_t *system = NULL;
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "no-such-host.invalid", motet_system_start(config, &system));
    motet_config_free(config);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(starts_with_all_defaults),
        TEST(messages_and_answers_cross_nodes),
        TEST(the_text_of_a_failure_crosses_nodes),
        TEST(a_trace_crosses_nodes),
        TEST(the_end_of_a_remote_actor_is_told),
        TEST(a_node_that_is_not_there_is_told_by_the_ask),
        TEST(a_refused_sender_can_wait_until_writable),
        TEST(peers_are_reported),
        TEST(actors_are_created_on_other_nodes),
        TEST(pools_spread_over_nodes),
        TEST(frames_are_put_into_words),
        TEST(a_port_in_use_is_named),
        TEST(a_host_that_does_not_resolve_is_named),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
