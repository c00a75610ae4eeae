/* Direct messages to entities and singletons, and direct asks. The test is the language, and its nodes are simulated.
 */
#define _POSIX_C_SOURCE 200809L
#include <motet/binding/support.h>
#include <motet/testkit.h>

#include "polled.h"

enum { MAKER = 7, DELEGATED = 1 };
static const int64_t MILLISECOND = 1000000;

static motet_testkit_t *kit_;

/* An actor that the engine has created. */
typedef struct made {
    uint64_t number;
    motet_ref_t *self;
} made_t;

static uint32_t state_of(const motet_ref_t *actor) {
    return atomic_load((const _Atomic uint32_t *)(uintptr_t)motet_direct_state(actor));
}

static void pass_ms(int64_t time) { CHECK_CODE(MOTET_OK, motet_testkit_advance(kit_, time * MILLISECOND)); }

static polled_t start_member(int32_t node) {
    motet_config_t *config = motet_config_new();
    polled_t polled = {NULL, NULL, motet_batch_new(), 0};
    CHECK_OK(motet_config_set(config, "log.level", "off"));
    CHECK_OK(motet_config_set(config, "cluster.downing.strategy", "manual"));
    CHECK_OK(motet_config_set(config, "cluster.seed-nodes", "motet.tcp://motet@10.0.0.1:2551"));
    CHECK_OK(motet_testkit_start(kit_, node, config, &polled.system));
    motet_config_free(config);
    CHECK_OK(motet_dispatcher_new(polled.system, &polled.dispatcher));
    polled.type = motet_system_type(polled.system, "test.Work");
    pass_ms(20000);
    return polled;
}

static polled_t begin_cluster(void) {
    kit_ = motet_testkit_new(1);
    return start_member(1);
}

static void end_cluster(polled_t *polled) {
    end(polled);
    motet_testkit_free(kit_);
}

/* properties: key, value, ..., NULL. */
static motet_ref_t *spawn_with(polled_t *polled, const char *const *properties) {
    motet_props_t *props = motet_props_new_polled(polled->dispatcher, MAKER);
    motet_ref_t *ref = NULL;
    for (; *properties != NULL; properties += 2) {
        CHECK_OK(motet_props_set(props, properties[0], properties[1]));
    }
    CHECK_OK(motet_system_spawn(polled->system, props, "orders", NULL, 0, &ref));
    motet_props_free(props);
    pass_ms(5000);
    return ref;
}

static motet_ref_t *entity_of(polled_t *polled, const char *key) {
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_entity(polled->system, "orders", (const uint8_t *)key, strlen(key), &ref));
    return ref;
}

/* Returns the entity of the key "a". */
static motet_ref_t *host_entities(polled_t *polled, const char *passivate_after) {
    motet_props_t *props = motet_props_new_polled(polled->dispatcher, MAKER);
    CHECK_OK(motet_props_set(props, "entities.partitions", "1"));
    CHECK_OK(motet_props_set(props, "entities.passivate-after", passivate_after));
    CHECK_OK(motet_system_host(polled->system, "orders", props, NULL));
    motet_props_free(props);
    pass_ms(5000);
    return entity_of(polled, "a");
}

static motet_ref_t *spawn_singleton(polled_t *polled) {
    return spawn_with(polled, (const char *[]){"singleton", "on", NULL});
}

/* Returns the next delivery, without passing time; NULL if there is none. */
static const motet_delivery_t *ready(polled_t *polled) {
    (void)motet_testkit_run(kit_, 1000000);
    return motet_dispatcher_poll(polled->dispatcher, polled->batch, 1, 0) > 0 ? delivery(polled, 0) : NULL;
}

static const motet_delivery_t *take(polled_t *polled, int32_t kind) {
    const motet_delivery_t *got = ready(polled);
    CHECK(got != NULL);
    CHECK_CODE(kind, got->kind);
    return got;
}

static int32_t complete(polled_t *polled, uint64_t actor, int64_t handled) {
    return motet_dispatcher_complete(polled->dispatcher, actor, handled, MOTET_OK, NULL);
}

/* Answers REVOKE and TURN as a language without waiting direct messages does. Returns the next other delivery. */
static const motet_delivery_t *skip_turns(polled_t *polled) {
    const motet_delivery_t *got = NULL;
    while ((got = ready(polled)) != NULL && (got->kind == MOTET_DELIVERY_REVOKE || got->kind == MOTET_DELIVERY_TURN)) {
        const bool is_turn = got->kind == MOTET_DELIVERY_TURN;
        (void)complete(polled, is_turn ? got->actor : got->correlation, is_turn ? 1 : 0);
    }
    return got;
}

/* The payload {"k": "a", "n": number}. */
enum { WORK_SIZE = 8 };
static const uint8_t *work(uint8_t number) {
    static uint8_t data[WORK_SIZE] = {0x82, 0xa1, 'k', 0xa1, 'a', 0xa1, 'n', 0};
    data[WORK_SIZE - 1] = number;
    return data;
}

static void send_work(polled_t *polled, const motet_ref_t *target, uint8_t number) {
    CHECK_CODE(MOTET_OK, motet_ref_tell(target, NULL, polled->type, work(number), WORK_SIZE));
}

static void expect_work(polled_t *polled, uint8_t number) {
    const motet_delivery_t *got = skip_turns(polled);
    CHECK(got != NULL && got->type == polled->type);
    CHECK_CODE(number, motet_batch_arena(polled->batch)[got->data_offset + WORK_SIZE - 1]);
    (void)complete(polled, got->actor, 1);
}

static made_t expect_start(polled_t *polled) {
    const motet_delivery_t *got = take(polled, MOTET_DELIVERY_MESSAGE);
    CHECK_CODE(MOTET_TYPE_PRE_START, got->type);
    const made_t made = {got->actor, motet_ref_retain((const motet_ref_t *)(uintptr_t)got->self)};
    CHECK_CODE(MOTET_OK, complete(polled, made.number, 1));
    return made;
}

static uint64_t receiver(polled_t *polled, const motet_ref_t *target, const char *key) {
    (void)motet_testkit_run(kit_, 1000000);
    return motet_direct_receiver(polled->dispatcher, target, (const uint8_t *)key, strlen(key));
}

/* Takes the turn of an actor, as for its first direct message. */
static void borrow(polled_t *polled, made_t actor) {
    CHECK_CODE(100000, motet_direct_open(actor.self));
    CHECK(take(polled, MOTET_DELIVERY_TURN)->actor == actor.number);
    CHECK_CODE(DELEGATED, complete(polled, actor.number, 1));
}

/* Returns the entity of the key "a", whose turn the language has. */
static made_t start_entity(polled_t *polled, const motet_ref_t *orders) {
    send_work(polled, orders, 0);
    const made_t entity = expect_start(polled);
    expect_work(polled, 0);
    borrow(polled, entity);
    return entity;
}

static void an_entity_is_found_only_by_its_key(void) {
    polled_t polled = begin_cluster();
    motet_ref_t *orders = host_entities(&polled, "0s");
    CHECK(motet_direct_is_proxy(orders));
    CHECK_CODE(0, receiver(&polled, orders, "a"));

    const made_t entity = start_entity(&polled, orders);
    CHECK(receiver(&polled, orders, "a") == entity.number);
    motet_ref_t *second = entity_of(&polled, "b");
    CHECK_CODE(0, receiver(&polled, second, ""));
    CHECK_CODE(0, receiver(&polled, orders, "b"));
    CHECK(receiver(&polled, orders, "") == entity.number && receiver(&polled, second, "a") == entity.number);
    motet_ref_t *again = motet_direct_entity(second, (const uint8_t *)"a", 1);
    CHECK(motet_ref_equal(again, orders));
    CHECK(motet_direct_entity(second, (const uint8_t *)"", 0) == NULL);
    CHECK(motet_direct_entity(entity.self, (const uint8_t *)"a", 1) == NULL);
    motet_ref_free(again);
    CHECK(motet_ref_equal(orders, entity.self) && motet_ref_equal(entity.self, orders));
    CHECK(!motet_ref_equal(second, entity.self) && motet_ref_hash(orders) == motet_ref_hash(entity.self));
    CHECK_CODE(MOTET_E_INVALID, motet_ref_watch(entity.self, second));
    motet_ref_free(second);

    motet_ref_t *parent = NULL;
    CHECK_OK(motet_ref_parent(entity.self, &parent));
    char name[16];
    CHECK_CODE(8, motet_ref_name(parent, name, sizeof name)); /* instance */
    char path[128], shown[128];
    CHECK(motet_ref_path(parent, path, sizeof path) > 0 && motet_public_path(path, shown, sizeof shown) > 0);
    CHECK(strstr(path, "$proxy") != NULL && strstr(shown, "$proxy") == NULL);
    CHECK_CODE(MOTET_E_INVALID, motet_public_path(NULL, shown, sizeof shown));
    motet_ref_free(parent);
    CHECK((state_of(entity.self) & MOTET_DIRECT_FENCED) != 0);
    CHECK_CODE(0, motet_direct_actor(polled.dispatcher, entity.self));
    CHECK_CODE(0, receiver(&polled, entity.self, "a"));
    CHECK(!motet_direct_is_proxy(entity.self));

    motet_dispatcher_t *other = NULL;
    CHECK_OK(motet_dispatcher_new(polled.system, &other));
    CHECK_CODE(0, motet_direct_receiver(other, orders, (const uint8_t *)"a", 1));
    CHECK_CODE(0, motet_direct_records_spans(other));
    motet_dispatcher_free(other);
    end_cluster(&polled);
    motet_ref_free(entity.self);
    motet_ref_free(orders);
}

static void a_message_passes_idle_proxies_before_tell_returns(void) {
    polled_t polled = begin_cluster();
    motet_ref_t *orders = host_entities(&polled, "0s");
    const made_t entity = start_entity(&polled, orders);
    const uint32_t before = state_of(entity.self);
    send_work(&polled, orders, 1);
    const uint32_t after = state_of(entity.self);
    CHECK((after & MOTET_DIRECT_MAIL) != 0);

    const motet_delivery_t *got = skip_turns(&polled);
    CHECK(got != NULL && (int32_t)(got->arrival - before) > 0 && (int32_t)(got->arrival - after) <= 0);
    end_cluster(&polled);
    motet_ref_free(entity.self);
    motet_ref_free(orders);
}

static void no_direct_message_passes_one_that_waits_at_a_proxy(void) {
    polled_t polled = begin_cluster();
    motet_ref_t *orders = host_entities(&polled, "0s");
    const made_t entity = start_entity(&polled, orders);
    const char *const proxies[] = {"/user/orders/$proxy-0", "/user/orders/$proxy-0/instance"};
    for (size_t i = 0; i < 2; i++) {
        motet_ref_t *proxy = NULL;
        CHECK_OK(motet_system_ref(polled.system, proxies[i], &proxy));
        CHECK_CODE(MOTET_OK, tell(proxy, MOTET_TYPE_IDENTIFY, NULL)); /* it is scheduled now */
        send_work(&polled, orders, 1);
        CHECK_CODE(0, motet_direct_receiver(polled.dispatcher, orders, (const uint8_t *)"a", 1));
        send_work(&polled, orders, 2);
        expect_work(&polled, 1);
        expect_work(&polled, 2);
        CHECK(receiver(&polled, orders, "a") == entity.number);
        motet_ref_free(proxy);
    }
    end_cluster(&polled);
    motet_ref_free(entity.self);
    motet_ref_free(orders);
}

static void an_entity_is_not_idle_while_it_handles_direct_messages(void) {
    polled_t polled = begin_cluster();
    motet_ref_t *orders = host_entities(&polled, "1s");
    const made_t entity = start_entity(&polled, orders);
    pass_ms(10000); /* the language keeps the turn for so long */
    CHECK(skip_turns(&polled) == NULL);
    CHECK(receiver(&polled, orders, "a") == entity.number);

    for (int i = 0; i < 20; i++) { /* each search counts as a message */
        pass_ms(400);
        CHECK(receiver(&polled, orders, "a") == entity.number);
    }
    pass_ms(2000);
    CHECK_CODE(0, receiver(&polled, orders, "a"));
    CHECK_CODE(MOTET_TYPE_POST_STOP, skip_turns(&polled)->type);
    end_cluster(&polled);
    motet_ref_free(entity.self);
    motet_ref_free(orders);
}

static void the_successor_of_an_entity_gets_its_direct_messages_in_order(void) {
    polled_t polled = begin_cluster();
    motet_ref_t *orders = host_entities(&polled, "1s");
    const made_t entity = start_entity(&polled, orders);
    const int32_t state = (int32_t)state_of(entity.self);
    CHECK_CODE(MOTET_OK, motet_direct_stash(entity.self, NULL, polled.type, work(1), WORK_SIZE, NULL, 0));
    const motet_delivery_t *got = NULL;
    while ((got = skip_turns(&polled)) == NULL) {
        pass_ms(100);
    }
    CHECK_CODE(MOTET_TYPE_POST_STOP, got->type);
    send_work(&polled, orders, 4);
    motet_ref_t *asker = NULL;
    CHECK_OK(motet_direct_ask(polled.dispatcher, orders, 9, polled.type, 60000, 0, NULL, &asker));
    CHECK_CODE(MOTET_OK, motet_direct_return(entity.self, state, NULL, polled.type, work(2), WORK_SIZE, NULL, 0));
    CHECK_CODE(MOTET_OK, motet_direct_return(entity.self, state, asker, polled.type, work(3), WORK_SIZE, NULL, 0));
    CHECK_CODE(MOTET_OK, complete(&polled, entity.number, 1));

    const made_t successor = expect_start(&polled);
    for (uint8_t number = 1; number <= 4; number++) {
        expect_work(&polled, number);
    }
    CHECK(ready(&polled) == NULL);
    CHECK_CODE(MOTET_OK, motet_ref_stop(successor.self, NULL, 0)); /* it is the only one that could reply */
    (void)complete(&polled, take(&polled, MOTET_DELIVERY_MESSAGE)->actor, 1);
    CHECK_CODE(MOTET_E_STOPPED, take(&polled, MOTET_DELIVERY_FAILURE)->type);
    end_cluster(&polled);
    motet_ref_free(asker);
    motet_ref_free(successor.self);
    motet_ref_free(entity.self);
    motet_ref_free(orders);
}

static void a_singleton_that_must_hurry_passes_on_both_queues_in_order(void) {
    polled_t first = begin_cluster();
    polled_t second = start_member(2);
    motet_ref_t *here = spawn_singleton(&first);
    motet_ref_t *there = spawn_singleton(&second);
    CHECK(motet_direct_is_proxy(here));
    const made_t singleton = expect_start(&first);
    borrow(&first, singleton);
    CHECK(receiver(&first, here, "") == singleton.number);
    CHECK_CODE(0, receiver(&second, there, ""));

    int32_t states[3]; /* of the direct messages 1, 3 and 5 */
    for (int i = 0; i < 3; i++) {
        states[i] = (int32_t)state_of(singleton.self);
        send_work(&first, here, (uint8_t)(2 * i + 2));
    }
    CHECK_OK(motet_shutdown_begin(first.system, MOTET_SHUTDOWN_PROCESS_EXIT, NULL, 30 * MOTET_SECOND));
    while ((state_of(singleton.self) & MOTET_DIRECT_INTERRUPTED) == 0) {
        pass_ms(10);
    }
    CHECK_CODE(MOTET_TYPE_POST_STOP, skip_turns(&first)->type);
    for (int i = 0; i < 3; i++) {
        CHECK_CODE(MOTET_OK, motet_direct_return(singleton.self, states[i], NULL, first.type,
                                                 work((uint8_t)(2 * i + 1)), WORK_SIZE, NULL, 0));
    }
    CHECK_CODE(MOTET_OK, complete(&first, singleton.number, 1));
    pass_ms(10000);

    const made_t successor = expect_start(&second);
    for (uint8_t number = 1; number <= 6; number++) {
        expect_work(&second, number);
    }
    end(&first);
    end_cluster(&second);
    motet_ref_free(successor.self);
    motet_ref_free(singleton.self);
    motet_ref_free(there);
    motet_ref_free(here);
}

static void direct_messages_wait_while_the_node_may_not_act(void) {
    polled_t first = begin_cluster();
    polled_t second = start_member(2);
    polled_t third = start_member(3);
    motet_ref_t *orders = host_entities(&first, "0s");
    const made_t entity = start_entity(&first, orders);
    CHECK_CODE(1, motet_direct_holds_lease(entity.self));

    CHECK_CODE(MOTET_OK, motet_testkit_partition(kit_, (const int32_t[]){1}, 1));
    pass_ms(15000);
    CHECK_CODE(0, motet_direct_holds_lease(entity.self));
    CHECK_CODE(0, receiver(&first, orders, "a"));
    CHECK(take(&first, MOTET_DELIVERY_CANCEL)->correlation == entity.number);
    CHECK_CODE(1, motet_batch_count(first.batch));
    CHECK_CODE(MOTET_OK, complete(&first, entity.number, 0));
    for (int i = 0; i < 10; i++) {
        CHECK(ready(&first) == NULL);
        pass_ms(100);
    }

    motet_testkit_heal_all(kit_);
    pass_ms(15000);
    CHECK(take(&first, MOTET_DELIVERY_TURN)->actor == entity.number);
    CHECK_CODE(1, motet_direct_holds_lease(entity.self));
    CHECK_CODE(DELEGATED, complete(&first, entity.number, 1));
    end(&third);
    end(&second);
    end_cluster(&first);
    motet_ref_free(entity.self);
    motet_ref_free(orders);
}

static void expect_failure(polled_t *polled, uint64_t ask, int32_t code, const char *text) {
    const motet_delivery_t *got = NULL;
    while ((got = skip_turns(polled)) != NULL && got->kind == MOTET_DELIVERY_MESSAGE) {
        (void)complete(polled, got->actor, 1);
    }
    CHECK_CODE((int64_t)ask, got != NULL && got->kind == MOTET_DELIVERY_FAILURE ? (int64_t)got->correlation : -1);
    CHECK_CODE(code, got->type);
    char *description = strndup((const char *)motet_batch_arena(polled->batch) + got->data_offset, got->data_size);
    CHECK(strstr(description, text) != NULL);
    free(description);
}

static void an_ask_that_was_handed_over_ends_like_any_other(void) {
    polled_t polled = begin_cluster();
    motet_ref_t *plain = spawn_polled(&polled, MAKER, "plain");
    const made_t actor = expect_start(&polled);
    borrow(&polled, actor);
    motet_ref_t *asks[5];
    CHECK_ERROR(MOTET_E_INVALID, "above 0",
                motet_direct_ask(polled.dispatcher, plain, 9, polled.type, 0, 0, NULL, asks));
    for (uint64_t i = 0; i < 5; i++) {
        CHECK_OK(motet_direct_ask(polled.dispatcher, plain, i, polled.type, 5000, i == 0 ? 4000 : 0, NULL, &asks[i]));
    }

    pass_ms(990);
    CHECK(ready(&polled) == NULL);
    pass_ms(20);
    expect_failure(&polled, 0, MOTET_E_TIMEOUT, "/user/plain: no answer within 5000 ms");

    CHECK_CODE(MOTET_OK, tell(asks[1], polled.type, NULL));
    CHECK_CODE(1, take(&polled, MOTET_DELIVERY_REPLY)->correlation);

    CHECK_CODE(MOTET_OK, motet_direct_return(plain, 0, asks[2], polled.type, NULL, 0, NULL, 0));
    expect_failure(&polled, 2, MOTET_E_STOPPED, "/user/plain");

    CHECK_CODE(MOTET_OK, motet_direct_fail(polled.dispatcher, MAKER, 0, MOTET_E_FAILED, "broken", asks[3], polled.type,
                                           NULL, 0, NULL, 0));
    expect_failure(&polled, 3, MOTET_E_FAILED, "broken");
    for (int i = 0; i < 10; i++) { /* the rest of the restart */
        if (skip_turns(&polled) != NULL) {
            (void)complete(&polled, MAKER, 1);
        }
        pass_ms(100);
    }

    motet_direct_unanswered(plain, asks[4]);
    CHECK_CODE(MOTET_OK, motet_ref_stop(plain, NULL, 0));
    expect_failure(&polled, 4, MOTET_E_STOPPED, "has stopped before it had answered");
    end_cluster(&polled);
    for (size_t i = 0; i < 5; i++) {
        motet_ref_free(asks[i]);
    }
    motet_ref_free(actor.self);
    motet_ref_free(plain);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(an_entity_is_found_only_by_its_key),
        TEST(a_message_passes_idle_proxies_before_tell_returns),
        TEST(no_direct_message_passes_one_that_waits_at_a_proxy),
        TEST(an_entity_is_not_idle_while_it_handles_direct_messages),
        TEST(the_successor_of_an_entity_gets_its_direct_messages_in_order),
        TEST(a_singleton_that_must_hurry_passes_on_both_queues_in_order),
        TEST(direct_messages_wait_while_the_node_may_not_act),
        TEST(an_ask_that_was_handed_over_ends_like_any_other),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
