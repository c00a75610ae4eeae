/* Membership: joining, state, events and leaving, and what is refused. */
#include "check.h"

#include <inttypes.h>
#include <motet/testkit.h>

static motet_system_t *start_member(const char *role) {
    return start_system("remote.enabled", "on", "cluster.roles", role, "cluster.gossip-interval", "50ms",
                        "cluster.leader-interval", "50ms", "cluster.join-retry", "500ms",
                        "cluster.failure-detector.acceptable-pause", "60s", "cluster.downing.stable-after", "60s",
                        NULL);
}

static char *address_of(motet_system_t *system) {
    int64_t size = motet_system_address(system, NULL, 0);
    CHECK(size > 0);
    char *address = calloc((size_t)size + 1, 1);
    motet_system_address(system, address, (size_t)size + 1);
    return address;
}

static motet_system_t *start_first(const char *role) {
    motet_system_t *system = start_member(role);
    char *address = address_of(system);
    CHECK_OK(motet_cluster_join(system, address));
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    free(address);
    return system;
}

static motet_system_t *start_second(motet_system_t *first, const char *role) {
    motet_system_t *system = start_member(role);
    char *address = address_of(first);
    CHECK_OK(motet_cluster_join(system, address));
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    free(address);
    return system;
}

/* Returns how many members with a status a system sees. status: NULL for any. */
static int64_t count_members(motet_system_t *system, const char *status) {
    motet_cluster_state_t *state = NULL;
    CHECK_OK(motet_cluster_state(system, &state));
    int64_t count = 0;
    for (int64_t i = 0; i < motet_cluster_state_size(state); i++) {
        count += status == NULL || strcmp(motet_cluster_state_status(state, i), status) == 0;
    }
    motet_cluster_state_free(state);
    return count;
}

static void two_members_agree_on_the_state(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_second(first, "backend,alto");
    CHECK_SOON(count_members(first, "up") == 2 && count_members(second, "up") == 2);
    char *address = address_of(second);
    motet_cluster_state_t *state = NULL;
    CHECK_OK(motet_cluster_state(first, &state));
    CHECK(motet_cluster_state_leader(state) != NULL);
    bool found = false;
    for (int64_t i = 0; i < motet_cluster_state_size(state); i++) {
        found |= strcmp(motet_cluster_state_address(state, i), address) == 0;
    }
    CHECK(found);
    CHECK(motet_cluster_state_address(state, 2) == NULL && motet_cluster_state_status(state, -1) == NULL);
    motet_cluster_state_free(state);
    char member[256];
    snprintf(member, sizeof member, "\"address\":\"%s\",\"uid\":%" PRIu64 ",", address, motet_system_uid(second));
    CHECK(reports(motet_cluster_report, first, member));
    CHECK(reports(motet_cluster_report, first, "\"roles\":[\"alto\",\"backend\"]"));
    CHECK(reports(motet_cluster_report, first, "\"unreachable\":[]"));
    free(address);
    end_system(second);
    end_system(first);
}

static void events_start_with_the_state(void) {
    motet_system_t *first = start_first("seed");
    probe_t *probe = probe_new(first);
    CHECK_OK(motet_system_subscribe(first, probe->ref, "cluster"));
    CHECK_CODE(MOTET_TYPE_CLUSTER_STATE, probe_expect(probe, 0)->type);
    motet_system_t *second = start_second(first, "backend");
    char *address = address_of(second);
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_UP) == 1);
    for (int i = 0; i < atomic_load(&probe->count); i++) {
        if (probe->records[i].type == MOTET_TYPE_MEMBER_UP) {
            char *up = record_text(&probe->records[i], "address");
            CHECK_TEXT(address, up);
            free(up);
            char *status = record_text(&probe->records[i], "status");
            CHECK_TEXT("up", status);
            free(status);
        }
    }
    CHECK_OK(motet_cluster_leave(second, NULL));
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_REMOVED) == 1);
    CHECK(probe_count(probe, MOTET_TYPE_MEMBER_LEFT) == 1 && probe_count(probe, MOTET_TYPE_MEMBER_EXITED) == 1);
    CHECK(probe_count(probe, MOTET_TYPE_MEMBER_UNREACHABLE) == 0);
    CHECK_SOON(count_members(first, NULL) == 1);
    free(address);
    end_system(second);
    end_system(first);
    probe_free(probe);
}

/* The first member may act when it is up, and the second one soon after. This also checks which nodes' work it may take
 * over. */
static void the_quorum_lease_shows_which_node_may_act(void) {
    motet_quorum_lease_t *lease = NULL, *other = NULL;
    motet_system_t *first = start_member("seed");
    CHECK_OK(motet_quorum_lease_open(first, &lease));
    CHECK_CODE(0, motet_quorum_lease_epoch(lease));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_quorum_lease_takeover_wait(lease, 1));
    char *address = address_of(first);
    CHECK_OK(motet_cluster_join(first, address));
    CHECK_OK(motet_cluster_wait_up(first, PATIENCE_NS));
    const int64_t epoch = motet_quorum_lease_epoch(lease);
    CHECK(epoch > 0);
    motet_system_t *second = start_second(first, "backend");
    const uint64_t uid = motet_system_uid(second);
    CHECK_OK(motet_quorum_lease_open(second, &other));
    CHECK_SOON(motet_quorum_lease_epoch(other) == epoch);
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_quorum_lease_takeover_wait(lease, uid));
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_quorum_lease_takeover_wait(lease, uid + 1));
    CHECK_OK(motet_cluster_leave(second, NULL));
    CHECK_SOON(motet_quorum_lease_takeover_wait(lease, uid) == 0);
    CHECK_CODE(0, motet_quorum_lease_epoch(other));
    CHECK(motet_quorum_lease_epoch(lease) > epoch);
    end_system(second);
    end_system(first);
    CHECK_CODE(0, motet_quorum_lease_epoch(lease));
    CHECK_CODE(MOTET_E_CLOSED, motet_quorum_lease_takeover_wait(lease, uid));
    motet_quorum_lease_free(lease);
    motet_quorum_lease_free(other);
    free(address);
}

static void a_quorum_lease_takes_a_cluster(void) {
    motet_quorum_lease_t *lease = NULL;
    motet_system_t *alone = start_system(NULL);
    CHECK_ERROR(MOTET_E_INVALID_STATE, "cluster", motet_quorum_lease_open(alone, &lease));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_quorum_lease_open(alone, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "system", motet_quorum_lease_open(NULL, &lease));
    CHECK(lease == NULL);
    CHECK_CODE(0, motet_quorum_lease_epoch(NULL));
    CHECK_CODE(MOTET_E_INVALID, motet_quorum_lease_takeover_wait(NULL, 1));
    motet_quorum_lease_free(NULL);
    end_system(alone);
}

/* Counts calls and releases. */
typedef struct calls {
    atomic_int made, released;
} calls_t;

static void called(void *argument) { atomic_fetch_add(&((calls_t *)argument)->made, 1); }
static void released(void *argument) { atomic_fetch_add(&((calls_t *)argument)->released, 1); }

static void callbacks_come_once_when_up_and_when_removed(void) {
    calls_t up = {0}, gone = {0}, late = {0}, too_late = {0};
    motet_system_t *system = start_member("seed");
    char *address = address_of(system);
    CHECK_OK(motet_cluster_on_up(system, called, &up, released));
    CHECK_OK(motet_cluster_on_removed(system, called, &gone, released));
    CHECK(atomic_load(&up.made) == 0 && atomic_load(&gone.made) == 0);
    CHECK_OK(motet_cluster_join(system, address));
    CHECK_SOON(atomic_load(&up.made) == 1 && atomic_load(&up.released) == 1);
    CHECK_OK(motet_cluster_on_up(system, called, &late, released)); /* the node is already up */
    CHECK(atomic_load(&late.made) == 1);
    CHECK(atomic_load(&gone.made) == 0);
    CHECK_OK(motet_cluster_leave(system, NULL));
    CHECK_OK(motet_system_wait(system, PATIENCE_NS));
    CHECK(atomic_load(&gone.made) == 1 && atomic_load(&up.made) == 1);
    CHECK_ERROR(MOTET_E_CLOSED, "", motet_cluster_on_removed(system, called, &too_late, released));
    CHECK(atomic_load(&too_late.made) == 0 && atomic_load(&too_late.released) == 1);
    CHECK_ERROR(MOTET_E_INVALID, "call", motet_cluster_on_up(system, NULL, NULL, NULL));
    motet_system_free(system);
    CHECK_SOON(atomic_load(&gone.released) == 1);
    free(address);
    calls_t never = {0};
    system = start_member("seed"); /* the system ends without having been a member */
    CHECK_OK(motet_cluster_on_up(system, called, &never, released));
    CHECK_OK(motet_cluster_on_removed(system, called, &never, released));
    end_system(system);
    CHECK_SOON(atomic_load(&never.released) == 2);
    CHECK(atomic_load(&never.made) == 1);
}

static void the_state_can_be_told_as_events(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_second(first, "backend");
    CHECK_SOON(count_members(first, "up") == 2);
    probe_t *probe = probe_new(first);
    CHECK_OK(motet_cluster_subscribe(first, probe->ref, MOTET_INITIAL_STATE_AS_EVENTS));
    CHECK_SOON(probe_count(probe, MOTET_TYPE_ROLE_LEADER_CHANGED) == 2);
    CHECK(probe_count(probe, MOTET_TYPE_MEMBER_UP) == 2 && probe_count(probe, MOTET_TYPE_LEADER_CHANGED) == 1);
    CHECK(probe_count(probe, MOTET_TYPE_CLUSTER_STATE) == 0);
    for (int i = 0; i < 2; i++) {
        CHECK_CODE(MOTET_TYPE_MEMBER_UP, probe->records[i].type);
    }
    char *role = record_text(probe_expect(probe, 3), "role");
    CHECK_TEXT("backend", role);
    free(role);
    CHECK_OK(motet_cluster_leave(second, NULL));
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_REMOVED) == 1); /* and then the changes */
    probe_t *other = probe_new(first);
    CHECK_OK(motet_cluster_subscribe(first, other->ref, MOTET_INITIAL_STATE_AS_SNAPSHOT));
    CHECK_CODE(MOTET_TYPE_CLUSTER_STATE, probe_expect(other, 0)->type);
    CHECK_ERROR(MOTET_E_INVALID, "initial 3", motet_cluster_subscribe(first, other->ref, 3));
    CHECK_ERROR(MOTET_E_INVALID, "subscriber", motet_cluster_subscribe(first, NULL, MOTET_INITIAL_STATE_AS_EVENTS));
    end_system(second);
    end_system(first);
    probe_free(probe);
    probe_free(other);
}

static void a_downed_node_that_stays_gets_the_end_of_its_membership(void) {
    motet_system_t *system = start_system("remote.enabled", "on", "shutdown.when-downed", "off", NULL);
    char *address = address_of(system);
    CHECK_OK(motet_cluster_join(system, address));
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    probe_t *probe = probe_new(system);
    CHECK_OK(motet_system_subscribe(system, probe->ref, "cluster"));
    CHECK_OK(motet_cluster_down(system, address));
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_REMOVED) == 1);
    CHECK_SOON(probe_count(probe, MOTET_TYPE_CLUSTER_SHUTTING_DOWN) == 1);
    free(address);
    end_system(system);
    probe_free(probe);
}

static bool snapshot_has(motet_system_t *system, const char *text) {
    motet_bytes_t *json = NULL;
    CHECK_OK(motet_cluster_snapshot(system, &json));
    const bool found = strstr((const char *)motet_bytes_data(json), text) != NULL;
    motet_bytes_free(json);
    return found;
}

static void report_snapshot_and_metrics_describe_the_cluster(void) {
    motet_system_t *first = start_first("seed");
    char *address = address_of(first);
    char leaders[256];
    snprintf(leaders, sizeof leaders, "\"role_leaders\":{\"seed\":\"%s\"}", address);
    CHECK(reports(motet_cluster_report, first, leaders));
    CHECK(reports(motet_cluster_report, first, "\"up_number\":1,\"version\":\"0.0.0\""));
    CHECK(reports(motet_cluster_report, first, "\"data\":{},\"suspicions\":[]"));
    CHECK(snapshot_has(first, address) && snapshot_has(first, "\"roles\":[\"seed\"]"));
    CHECK(snapshot_has(first, "\"converged\":true") && snapshot_has(first, "\"seen\":true"));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_cluster_report(first, NULL));
    static char metrics[65536];
    const int64_t length = motet_system_metrics(first, metrics, sizeof metrics);
    CHECK(length > 0 && length == (int64_t)strlen(metrics));
    CHECK(strstr(metrics, "\nmotet_cluster_members{status=\"up\"} 1\n") != NULL);
    char cut[10];
    CHECK(motet_system_metrics(first, cut, sizeof cut) > (int64_t)sizeof cut && strlen(cut) == sizeof cut - 1);
    CHECK_CODE(MOTET_E_INVALID, motet_system_metrics(NULL, cut, sizeof cut));
    free(address);
    end_system(first);
}

/* Returns whether a system sees a value in the data of the member at an address. */
static bool has_data(motet_system_t *system, const char *address, const char *key, const char *value) {
    motet_bytes_t *report = NULL;
    CHECK_OK(motet_cluster_report(system, &report));
    msgpack_unpacked kept;
    msgpack_unpacked_init(&kept);
    CHECK(msgpack_unpack_next(&kept, (const char *)motet_bytes_data(report), motet_bytes_size(report), NULL) ==
          MSGPACK_UNPACK_SUCCESS);
    const msgpack_object *data = map_value(map_value(map_value(&kept.data, "data"), address), key);
    const bool found = data != NULL && data->type == MSGPACK_OBJECT_BIN && data->via.bin.size == strlen(value) &&
                       memcmp(data->via.bin.ptr, value, strlen(value)) == 0;
    msgpack_unpacked_destroy(&kept);
    motet_bytes_free(report);
    return found;
}

static void member_data_reach_all_members(void) {
    motet_system_t *first = start_first("seed");
    char *address = address_of(first);
    const uint8_t port[] = {'8', '0'};
    CHECK_OK(motet_cluster_set_data(first, "port", port, sizeof port));
    CHECK_OK(motet_cluster_set_data(first, "empty", NULL, 0));
    motet_system_t *second = start_second(first, "backend");
    CHECK_SOON(has_data(second, address, "port", "80"));
    CHECK(has_data(first, address, "empty", "") && !has_data(first, address, "none", ""));
    CHECK_ERROR(MOTET_E_INVALID, "0 bytes", motet_cluster_set_data(first, "", port, sizeof port));
    CHECK_ERROR(MOTET_E_INVALID, "reserved", motet_cluster_set_data(first, "motet.paths", port, sizeof port));
    uint8_t large[2048] = {0};
    CHECK_ERROR(MOTET_E_TOO_LARGE, "replicated map", motet_cluster_set_data(first, "large", large, sizeof large));
    CHECK_OK(motet_cluster_set_data(first, "port", port, 1));
    CHECK_OK(motet_cluster_remove_data(first, "empty"));
    CHECK_OK(motet_cluster_remove_data(first, "none"));
    CHECK_SOON(has_data(second, address, "port", "8") && !has_data(second, address, "empty", ""));
    free(address);
    end_system(second);
    end_system(first);
}

/* The reasons of members that observe a crashed member. */
static void a_suspicion_has_a_reason(void) {
    motet_testkit_t *kit = motet_testkit_new(1);
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "log.level", "off"));
    CHECK_OK(motet_config_set(config, "cluster.downing.strategy", "manual"));
    CHECK_OK(motet_config_set(config, "cluster.seed-nodes", "motet.tcp://motet@10.0.0.1:2551"));
    motet_system_t *systems[3];
    for (int i = 0; i < 3; i++) {
        CHECK_OK(motet_testkit_start(kit, i + 1, config, &systems[i]));
        CHECK_OK(motet_cluster_wait_up(systems[i], PATIENCE_NS));
    }
    motet_config_free(config);
    CHECK_CODE(MOTET_OK, motet_testkit_crash(kit, 3));
    for (int monitor = 1; monitor <= 2; monitor++) {
        char text[128];
        snprintf(text, sizeof text, "{\"monitor\":\"motet.tcp://motet@10.0.0.%d:2551\",\"reason\":\"", monitor);
        for (int i = 0; !reports(motet_cluster_report, systems[0], text); i++) {
            CHECK(i < 600);
            CHECK_CODE(MOTET_OK, motet_testkit_advance(kit, 100000000));
        }
    }
    CHECK(reports(motet_cluster_report, systems[0], "\"subject\":\"motet.tcp://motet@10.0.0.3:2551\""));
    CHECK(reports(motet_cluster_report, systems[0], " ms"));
    CHECK(snapshot_has(systems[0], "\"converged\":false"));
    CHECK_OK(motet_cluster_down(systems[0], "motet.tcp://motet@10.0.0.3:2551"));
    motet_system_free(systems[2]);
    end_system(systems[1]);
    end_system(systems[0]);
    motet_testkit_free(kit);
}

static void the_whole_cluster_prepares_its_end(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_second(first, "backend");
    probe_t *probe = probe_new(first);
    CHECK_OK(motet_system_subscribe(first, probe->ref, "cluster"));
    CHECK_OK(motet_cluster_prepare_for_full_shutdown(second));
    CHECK_SOON(count_members(first, "ready-for-shutdown") == 2);
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_READY_FOR_SHUTDOWN) == 2);
    motet_system_t *third = start_member("backend");
    char *address = address_of(first);
    CHECK_OK(motet_cluster_join_seeds(third, address));
    CHECK_ERROR(MOTET_E_JOIN_REFUSED, "shutdown", motet_cluster_wait_up(third, PATIENCE_NS));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "", motet_cluster_prepare_for_full_shutdown(third));
    free(address);
    end_system(third);
    end_system(second);
    end_system(first);
    probe_free(probe);
}

static void seeds_can_be_given_by_code(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_member("backend");
    char *address = address_of(first);
    char seeds[1200];
    snprintf(seeds, sizeof seeds, "motet.tcp://motet@127.0.0.1:1, %s", address);
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "expected at least one", motet_cluster_join_seeds(second, ""));
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "nonsense", motet_cluster_join_seeds(second, "nonsense"));
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "Other", motet_cluster_join_seeds(second, "motet.tcp://Other@127.0.0.1:1"));
    CHECK_ERROR(MOTET_E_INVALID, "seeds", motet_cluster_join_seeds(second, NULL));
    CHECK_OK(motet_cluster_join_seeds(second, seeds));
    CHECK_OK(motet_cluster_wait_up(second, PATIENCE_NS));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "", motet_cluster_join_seeds(second, seeds));
    free(address);
    end_system(second);
    end_system(first);
}

/* A node with an incompatible configuration is refused, with the reason on both sides, and ends. */
static void another_configuration_is_refused(void) {
    motet_system_t *first = start_system("remote.enabled", "on", "cluster.compatibility.value.schema", "1", NULL);
    char *address = address_of(first);
    CHECK_OK(motet_cluster_join(first, address));
    CHECK_OK(motet_cluster_wait_up(first, PATIENCE_NS));
    probe_t *probe = probe_new(first);
    CHECK_OK(motet_system_subscribe(first, probe->ref, "cluster"));
    motet_system_t *second = start_system("remote.enabled", "on", "cluster.compatibility.value.schema", "2", NULL);
    CHECK_OK(motet_cluster_join(second, address));
    CHECK_ERROR(MOTET_E_INCOMPATIBLE, "its configuration does not fit", motet_system_wait(second, PATIENCE_NS));
    CHECK_CODE(MOTET_SHUTDOWN_INCOMPATIBLE_CONFIGURATION_DETECTED, motet_shutdown_reason(second));
    motet_system_free(second);
    CHECK_SOON(probe_count(probe, MOTET_TYPE_JOIN_REFUSED) == 1);
    for (int i = 0; i < atomic_load(&probe->count); i++) {
        if (probe->records[i].type == MOTET_TYPE_JOIN_REFUSED) {
            CHECK_CODE(MOTET_E_INCOMPATIBLE, record_number(&probe->records[i], "code"));
            char *error = record_text(&probe->records[i], "error");
            CHECK(strstr(error, "schema is \"2\" on the new node and \"1\" in the cluster") != NULL);
            free(error);
        }
    }
    motet_system_t *third = start_system("remote.enabled", "on", "cluster.compatibility.value.schema", "2",
                                         "cluster.compatibility.enforce", "off", NULL);
    CHECK_OK(motet_cluster_join(third, address));
    CHECK_OK(motet_cluster_wait_up(third, PATIENCE_NS));
    free(address);
    end_system(third);
    end_system(first);
    probe_free(probe);
}

static void a_member_can_be_downed(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_second(first, "backend");
    CHECK_SOON(count_members(first, "up") == 2);
    char *address = address_of(second);
    CHECK_OK(motet_cluster_down(first, address));
    CHECK_SOON(count_members(first, NULL) == 1);
    free(address);
    end_system(second);
    end_system(first);
}

static void a_closing_member_leaves(void) {
    motet_system_t *first = start_first("seed");
    probe_t *probe = probe_new(first);
    CHECK_OK(motet_system_subscribe(first, probe->ref, "cluster"));
    motet_system_t *second = start_second(first, "backend");
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_UP) == 1);
    end_system(second);
    CHECK_SOON(probe_count(probe, MOTET_TYPE_MEMBER_REMOVED) == 1);
    CHECK(probe_count(probe, MOTET_TYPE_MEMBER_DOWNED) == 0);
    end_system(first);
    probe_free(probe);
}

static void watchers_learn_of_an_actor_whose_node_left(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_second(first, "backend");
    probe_t *watcher = probe_new(first);
    probe_t *target = probe_new(second);
    char path[512];
    motet_ref_path(target->ref, path, sizeof path);
    motet_ref_t *remote = NULL;
    CHECK_OK(motet_system_ref(first, path, &remote));
    CHECK_CODE(MOTET_OK, motet_ref_watch(watcher->ref, remote));
    end_system(second);
    CHECK(motet_ref_equal(probe_expect(watcher, 0)->sender, remote));
    CHECK_CODE(MOTET_TYPE_TERMINATED, watcher->records[0].type);
    motet_ref_free(remote);
    end_system(first);
    probe_free(watcher);
    probe_free(target);
}

static void joins_that_cannot_be_are_refused(void) {
    motet_system_t *system = start_member("seed");
    char *address = address_of(system);
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "nonsense", motet_cluster_join(system, "nonsense"));
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "Other", motet_cluster_join(system, "motet.tcp://Other@127.0.0.1:4711"));
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "no-such-host.invalid",
                motet_cluster_join(system, "motet.tcp://motet@no-such-host.invalid:4711"));
    CHECK_ERROR(MOTET_E_INVALID, "address", motet_cluster_join(system, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "address", motet_cluster_down(system, NULL));
    CHECK_ERROR(MOTET_E_TIMEOUT, "", motet_cluster_wait_up(system, 20 * MOTET_MILLISECOND));
    CHECK_OK(motet_cluster_join(system, address));
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "", motet_cluster_join(system, address));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "4711", motet_cluster_leave(system, "motet.tcp://motet@127.0.0.1:4711"));
    CHECK_ERROR(MOTET_E_NOT_FOUND, "4711", motet_cluster_down(system, "motet.tcp://motet@127.0.0.1:4711"));
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "nonsense", motet_cluster_leave(system, "nonsense"));
    CHECK_ERROR(MOTET_E_BAD_ADDRESS, "nonsense", motet_cluster_down(system, "nonsense"));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_cluster_state(system, NULL));
    free(address);
    end_system(system);
}

static void without_a_cluster_there_is_no_membership(void) {
    motet_system_t *system = start_system("remote.enabled", "on", "cluster.enabled", "off", NULL);
    motet_cluster_state_t *state = NULL;
    CHECK_ERROR(MOTET_E_INVALID_STATE, "cluster.enabled",
                motet_cluster_join(system, "motet.tcp://motet@127.0.0.1:4711"));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "cluster.enabled", motet_cluster_leave(system, NULL));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "cluster.enabled", motet_cluster_state(system, &state));
    end_system(system);
}

/* Each refusal names the wrong value and the accepted values. */
static void bad_settings_are_refused_at_start(void) {
    static const struct {
        const char *settings[6]; /* key, value, ... */
        int32_t code;
        const char *named, *accepted;
    } bad[] = {
        {{"cluster.seed-nodes", "motet.tcp://Other@127.0.0.1:4711"}, MOTET_E_BAD_ADDRESS, "Other", "motet@host:port"},
        {{"cluster.seed-nodes", "motet.tcp://motet@localhost:4719", "remote.port", "4719"},
         MOTET_E_BAD_ADDRESS,
         "localhost:4719 is this node itself",
         "motet.tcp://motet@127.0.0.1:4719"},
        {{"cluster.downing.stable-after", "1s"}, MOTET_E_BAD_VALUE, "stable-after of 1000 ms", "at least 3000 ms"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        motet_config_t *config = motet_config_new();
        for (size_t at = 0; at < 6 && bad[i].settings[at] != NULL; at += 2) {
            CHECK_OK(motet_config_set(config, bad[i].settings[at], bad[i].settings[at + 1]));
        }
        motet_system_t *system = NULL;
        motet_error_t *error = motet_system_start(config, &system);
        CHECK_CODE(bad[i].code, motet_error_code(error));
        CHECK(strstr(motet_error_message(error), bad[i].named) != NULL);
        CHECK(strstr(motet_error_message(error), bad[i].accepted) != NULL);
        CHECK(system == NULL);
        motet_error_free(error);
        motet_config_free(config);
    }
    motet_config_t *config = motet_config_new();
    CHECK_ERROR(MOTET_E_BAD_VALUE, "motet.tcp://System@host:port", motet_config_set(config, "cluster.seed-nodes", "x"));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "without duplicates", motet_config_set(config, "cluster.roles", "a,a"));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "1.2.3", motet_config_set(config, "cluster.version", "newest"));
    motet_config_free(config);
}

static void check_unusable(motet_system_t *system, int32_t code) {
    motet_cluster_state_t *state = NULL;
    CHECK_ERROR(code, "", motet_cluster_join(system, "motet.tcp://motet@127.0.0.1:1"));
    CHECK_ERROR(code, "", motet_cluster_leave(system, NULL));
    CHECK_ERROR(code, "", motet_cluster_down(system, "motet.tcp://motet@127.0.0.1:1"));
    CHECK_ERROR(code, "", motet_cluster_wait_up(system, 0));
    CHECK_ERROR(code, "", motet_cluster_state(system, &state));
    CHECK_ERROR(code, "", motet_cluster_join_seeds(system, "motet.tcp://motet@127.0.0.1:1"));
    CHECK_ERROR(code, "", motet_cluster_prepare_for_full_shutdown(system));
}

static void closed_and_null_systems_are_told_apart(void) {
    motet_system_t *system = start_system(NULL);
    CHECK_OK(motet_system_close(system, PATIENCE_NS));
    check_unusable(system, MOTET_E_CLOSED);
    motet_system_free(system);
    check_unusable(system, MOTET_E_CLOSED);
    check_unusable(NULL, MOTET_E_INVALID);
}

static int32_t echo(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    return motet_message_type(message) >= MOTET_TYPE_FIRST_USER
               ? motet_context_reply(context, motet_message_type(message), motet_message_data(message),
                                     motet_message_size(message))
               : MOTET_E_UNHANDLED;
}

static motet_ref_t *spawn_singleton(motet_system_t *system, motet_receive_fn receive) {
    motet_props_t *props = motet_props_new(receive, NULL);
    CHECK_OK(motet_props_set(props, "singleton", "on"));
    CHECK_OK(motet_props_set(props, "singleton.role", "seed"));
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_spawn(system, props, "till", NULL, 0, &ref));
    motet_props_free(props);
    return ref;
}

/* A node without the role needs no handler for the singleton. */
static void a_singleton_is_reached_from_all_members(void) {
    motet_system_t *first = start_first("seed");
    motet_system_t *second = start_second(first, "backend");
    motet_ref_t *there = spawn_singleton(second, NULL);
    motet_ref_t *here = spawn_singleton(first, echo);
    const motet_ref_t *const refs[] = {here, there};
    for (int i = 0; i < 2; i++) {
        char *answer = ask(refs[i], motet_system_type(i == 0 ? first : second, "test.Word"), "hello");
        CHECK_TEXT("hello", answer);
        free(answer);
    }
    end_system(second);
    end_system(first);
    motet_ref_free(here);
    motet_ref_free(there);
}

static int32_t have_a_cart(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    if (motet_message_type(message) == MOTET_TYPE_PRE_START) {
        motet_props_t *props = motet_props_new(echo, NULL);
        CHECK_OK(motet_ref_spawn(motet_context_self(context), props, "cart", NULL, 0, NULL));
        motet_props_free(props);
    }
    return MOTET_OK;
}

static void a_child_in_a_partition_is_reached_by_key_and_path(void) {
    motet_system_t *system = start_first("seed");
    motet_props_t *props = motet_props_new(have_a_cart, NULL);
    CHECK_OK(motet_props_set(props, "partitions", "4"));
    CHECK_OK(motet_props_set(props, "partitions.key", "customer"));
    motet_ref_t *customers = NULL;
    CHECK_OK(motet_system_spawn(system, props, "customers", NULL, 0, &customers));
    motet_props_free(props);
    /* {key: 7, path: "cart", type: "test.Word", payload: the text "hi"} */
    char *answer = ask(customers, MOTET_TYPE_CHILD_ENVELOPE,
                       "\x84\xa3key\x07\xa4path\xa4"
                       "cart\xa4type\xa9test.Word\xa7payload\xc4\x03\xa2hi");
    CHECK_TEXT("\xa2hi", answer);
    free(answer);
    end_system(system);
    motet_ref_free(customers);
}

static void a_null_state_is_empty(void) {
    CHECK(motet_cluster_state_size(NULL) == 0 && motet_cluster_state_address(NULL, 0) == NULL);
    CHECK(motet_cluster_state_status(NULL, 0) == NULL && motet_cluster_state_leader(NULL) == NULL);
    motet_cluster_state_free(NULL);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(two_members_agree_on_the_state),
        TEST(the_quorum_lease_shows_which_node_may_act),
        TEST(a_quorum_lease_takes_a_cluster),
        TEST(events_start_with_the_state),
        TEST(callbacks_come_once_when_up_and_when_removed),
        TEST(the_state_can_be_told_as_events),
        TEST(a_downed_node_that_stays_gets_the_end_of_its_membership),
        TEST(report_snapshot_and_metrics_describe_the_cluster),
        TEST(member_data_reach_all_members),
        TEST(a_suspicion_has_a_reason),
        TEST(the_whole_cluster_prepares_its_end),
        TEST(seeds_can_be_given_by_code),
        TEST(another_configuration_is_refused),
        TEST(a_member_can_be_downed),
        TEST(a_closing_member_leaves),
        TEST(watchers_learn_of_an_actor_whose_node_left),
        TEST(joins_that_cannot_be_are_refused),
        TEST(without_a_cluster_there_is_no_membership),
        TEST(bad_settings_are_refused_at_start),
        TEST(closed_and_null_systems_are_told_apart),
        TEST(a_singleton_is_reached_from_all_members),
        TEST(a_child_in_a_partition_is_reached_by_key_and_path),
        TEST(a_null_state_is_empty),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
