/* Requests of the engine for addresses, as deliveries to a program in another language. They use the clock of a test
 * kit. */
#include "check.h"

#include <motet/discovery.h>
#include <motet/testkit.h>

/* Starts a node of a kit with one more setting. */
static motet_system_t *start_node(motet_testkit_t *kit, int32_t node, const char *key, const char *value) {
    const char *const settings[][2] = {{"log.level", "off"}, {"remote.enabled", "on"}, {key, value}};
    motet_config_t *config = motet_config_new();
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        CHECK_OK(motet_config_set(config, settings[i][0], settings[i][1]));
    }
    motet_system_t *system = NULL;
    CHECK_OK(motet_testkit_start(kit, node, config, &system));
    motet_config_free(config);
    return system;
}

/* Lets time pass until a condition holds. */
#define PASS_UNTIL(kit, condition)                                                                                     \
    for (int64_t end_ = motet_testkit_now(kit) + 600 * MOTET_SECOND; !(condition);) {                                  \
        CHECK(motet_testkit_now(kit) < end_);                                                                          \
        CHECK_CODE(MOTET_OK, motet_testkit_advance(kit, MOTET_SECOND / 10));                                           \
    }

/* Answers the requests of a system. */
typedef struct taker {
    motet_dispatcher_t *dispatcher;
    motet_batch_t *batch;
} taker_t;

static taker_t take_from(motet_system_t *system) {
    taker_t taker = {.batch = motet_batch_new()};
    CHECK_OK(motet_dispatcher_new(system, &taker.dispatcher));
    return taker;
}

static void end_taker(taker_t *taker) {
    motet_batch_free(taker->batch);
    motet_dispatcher_free(taker->dispatcher);
}

static const motet_delivery_t *next(motet_testkit_t *kit, taker_t *taker) {
    PASS_UNTIL(kit, motet_dispatcher_poll(taker->dispatcher, taker->batch, 1, 0) == 1);
    return (const motet_delivery_t *)(const void *)motet_batch_records(taker->batch);
}

static void a_request_is_answered_once(void) {
    motet_testkit_t *kit = motet_testkit_new(1);
    motet_system_t *system = start_node(kit, 1, "cluster.discovery.method", "custom");
    taker_t taker = take_from(system);
    CHECK_OK(motet_discovery_set_polled(taker.dispatcher));
    const uint64_t request = next(kit, &taker)->correlation;
    CHECK_CODE(MOTET_E_INVALID, motet_dispatcher_answer(taker.dispatcher, request, 7, NULL));
    CHECK_CODE(MOTET_OK, motet_dispatcher_answer(taker.dispatcher, request, MOTET_OK, NULL));
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_dispatcher_answer(taker.dispatcher, request, MOTET_OK, NULL));
    end_taker(&taker);
    motet_system_free(system);
    motet_testkit_free(kit);
}

static void an_unanswered_request_is_repeated_a_few_times(void) {
    motet_testkit_t *kit = motet_testkit_new(1);
    motet_system_t *system = start_node(kit, 1, "cluster.discovery.method", "custom");
    motet_system_t *other = start_node(kit, 2, "cluster.seed-nodes", "motet.tcp://motet@10.0.0.1:2551");
    taker_t taker = take_from(system);
    CHECK_OK(motet_discovery_set_polled(taker.dispatcher));
    CHECK_CODE(MOTET_OK, motet_testkit_advance(kit, 9 * MOTET_SECOND));
    CHECK_CODE(1, motet_dispatcher_poll(taker.dispatcher, taker.batch, 100, 0));
    CHECK_CODE(MOTET_OK, motet_testkit_advance(kit, 3600 * MOTET_SECOND));
    CHECK_CODE(15, motet_dispatcher_poll(taker.dispatcher, taker.batch, 100, 0));
    const motet_delivery_t *asked = (const motet_delivery_t *)(const void *)motet_batch_records(taker.batch);
    CHECK_CODE(MOTET_DELIVERY_DISCOVERY, asked->kind);
    const char *found = "motet.tcp://motet@10.0.0.1:2551,motet.tcp://motet@10.0.0.2:2551";
    CHECK_CODE(MOTET_OK, motet_dispatcher_answer(taker.dispatcher, asked->correlation, MOTET_OK, found));
    CHECK_OK(motet_cluster_wait_up(system, PATIENCE_NS));
    end_taker(&taker);
    motet_system_free(system);
    motet_system_free(other);
    motet_testkit_free(kit);
}

static void what_cannot_be_is_refused(void) {
    CHECK_ERROR(MOTET_E_INVALID, "dispatcher", motet_discovery_set_polled(NULL));
    CHECK_CODE(MOTET_E_INVALID, motet_dispatcher_answer(NULL, 1, MOTET_OK, NULL));
    motet_system_t *system = start_system(NULL);
    taker_t taker = take_from(system);
    CHECK_ERROR(MOTET_E_INVALID_STATE, "cluster", motet_discovery_set_polled(taker.dispatcher));
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_dispatcher_answer(taker.dispatcher, 1, MOTET_OK, NULL));
    end_system(system);
    CHECK_ERROR(MOTET_E_CLOSED, "", motet_discovery_set_polled(taker.dispatcher));
    end_taker(&taker);
    CHECK_CODE(MOTET_E_CLOSED, motet_dispatcher_answer(taker.dispatcher, 1, MOTET_OK, NULL));
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(a_request_is_answered_once),
        TEST(an_unanswered_request_is_repeated_a_few_times),
        TEST(what_cannot_be_is_refused),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
