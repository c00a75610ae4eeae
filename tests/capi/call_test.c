/* Deadlines and cancellation as the receiver sees them, overload, and batches. */
#include "calls.h"
#include "polled.h"

#define MILLISECOND INT64_C(1000000)

static motet_future_t *send_job(const route_t *route, const motet_ref_t *target, int64_t timeout_ms) {
    motet_future_t *future = NULL;
    CHECK_OK(motet_ref_ask(target, route->job, NULL, 0, timeout_ms, NULL, 0, &future));
    return future;
}

static void cancel_reaches_the_receiver(route_t *route) {
    motet_future_t *future = send_job(route, route->target, 10 * PATIENCE_MS);
    AWAIT(route, route->begun == 1);
    const motet_ref_t *call = route->calls[0];
    CHECK_CODE(MOTET_OK, motet_call_status(call));
    CHECK_CODE(0, motet_call_is_stream(call));
    CHECK(motet_call_time_left(call) > PATIENCE_MS * MILLISECOND);
    CHECK(motet_call_time_left(call) <= 10 * PATIENCE_MS * MILLISECOND);
    motet_future_free(future);
    CHECK_CODE(MOTET_E_CANCELED, wait_for_call(call, MOTET_CALL_ENDED));
    CHECK_CODE(MOTET_E_CANCELED, motet_call_status(call));
    CHECK_CODE(0, motet_call_time_left(call));
}

static void deadline_reaches_the_receiver(route_t *route) {
    motet_future_t *future = send_job(route, route->target, 500);
    AWAIT(route, route->begun == 1);
    CHECK_CODE(MOTET_E_TIMEOUT, wait_for_call(route->calls[0], MOTET_CALL_ENDED));
    CHECK_ERROR(MOTET_E_TIMEOUT, "no answer within 500 ms", motet_future_wait(future));
    motet_future_free(future);
}

static void reply_ends_the_call(route_t *route) {
    motet_future_t *future = send_job(route, route->target, PATIENCE_MS);
    AWAIT(route, route->begun == 1);
    CHECK_CODE(MOTET_OK, tell(route->calls[0], route->job, NULL));
    CHECK_CODE(MOTET_OK, wait_for_call(route->calls[0], MOTET_CALL_ENDED));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_call_status(route->calls[0]));
    CHECK_CODE(-1, motet_call_time_left(route->calls[0]));
    CHECK_OK(motet_future_wait(future));
    motet_future_free(future);
}

static void ended_asks_are_not_begun(route_t *route) {
    free(ask(route->target, route->close, NULL));
    motet_future_t *canceled = send_job(route, route->target, PATIENCE_MS);
    motet_future_t *expired = send_job(route, route->target, 500);
    motet_future_t *open = send_job(route, route->target, PATIENCE_MS);
    AWAIT(route, route->arrived == 3);
    motet_future_free(canceled);
    motet_testkit_advance(route->kit, 1000 * MILLISECOND);
    free(ask(route->target, route->open, NULL));
    free(ask(route->target, route->open, NULL));
    CHECK_CODE(1, route->begun);
    CHECK_CODE(MOTET_OK, motet_call_status(route->calls[0]));
    CHECK_CODE(1, dead_letters(home_of_receiver(route), MOTET_E_CANCELED));
    CHECK_CODE(1, dead_letters(home_of_receiver(route), MOTET_E_TIMEOUT));
    motet_future_free(expired);
    motet_future_free(open);
}

/* A large message takes another lane than its cancel. */
static void cancel_may_overtake_its_ask(route_t *route) {
    enum { SIZE = 2 << 20 };
    uint8_t *payload = calloc(SIZE, 1);
    motet_future_t *future = NULL;
    CHECK_OK(motet_ref_ask(route->target, route->job, payload, SIZE, 10 * PATIENCE_MS, NULL, 0, &future));
    motet_future_free(future);
    free(payload);
    motet_testkit_advance(route->kit, 5000 * MILLISECOND);
    CHECK(route->begun == 0 || motet_call_status(route->calls[0]) == MOTET_E_CANCELED);
}

static void lost_caller_cancels(route_t *route) {
    motet_future_t *future = send_job(route, route->target, 100 * PATIENCE_MS);
    AWAIT(route, route->begun == 1);
    motet_testkit_advance(route->kit, 1000 * MILLISECOND);
    CHECK_CODE(MOTET_OK, motet_testkit_crash(route->kit, CALLER));
    CHECK_CODE(MOTET_E_CANCELED, wait_for_call(route->calls[0], MOTET_CALL_ENDED));
    motet_future_free(future);
}

static void inner_ask_inherits(route_t *route) {
    motet_future_t *outer = send_job(route, route->target, PATIENCE_MS);
    AWAIT(route, route->begun == 1);
    CHECK(motet_call_enter(route->calls[0]) == NULL);
    motet_future_t *inner = send_job(route, route->receiver, 100 * PATIENCE_MS);
    AWAIT(route, route->begun == 2);
    CHECK(motet_call_time_left(route->calls[1]) < 2 * PATIENCE_MS * MILLISECOND);
    motet_future_free(outer);
    CHECK_ERROR(MOTET_E_CANCELED, "canceled", motet_future_wait(inner));
    CHECK_CODE(MOTET_E_CANCELED, motet_call_status(route->calls[1]));
    motet_future_t *late = send_job(route, route->receiver, PATIENCE_MS);
    CHECK_ERROR(MOTET_E_CANCELED, "canceled", motet_future_wait(late));
    CHECK(motet_call_enter(NULL) == route->calls[0]);
    free(ask(route->target, route->open, NULL));
    CHECK_CODE(2, route->begun);
    motet_future_free(inner);
    motet_future_free(late);
}

/* Expects that an ask times out with a text that has these parts, and the address of a node between them. */
static void expect_timeout(motet_future_t *future, const char *before, motet_system_t *node, const char *after) {
    char address[128], text[512];
    motet_system_address(node, address, sizeof address);
    snprintf(text, sizeof text, "no answer within 2000 ms; its message %s%s%s", before, address, after);
    CHECK_ERROR(MOTET_E_TIMEOUT, text, motet_future_wait(future));
    motet_future_free(future);
}

static void timeout_says_where_the_message_is(route_t *route) {
    expect_timeout(send_job(route, route->target, 2000), "is at ", home_of_receiver(route),
                   "/user/receiver, which has begun it and still owes the reply");
    free(ask(route->target, route->close, NULL));
    expect_timeout(send_job(route, route->target, 2000), "is at ", home_of_receiver(route),
                   "/user/receiver, which has stashed it");
}

static void timeout_names_a_silent_node(route_t *route) {
    motet_future_t *future = send_job(route, route->target, 2000);
    CHECK_CODE(MOTET_OK, motet_testkit_advance(route->kit, 1000 * MILLISECOND));
    CHECK_CODE(MOTET_OK, motet_testkit_block(route->kit, CALLER, RECEIVER));
    expect_timeout(future, "was sent to ", route->nodes[RECEIVER], ", which has not reported where it is");
}

static void timeout_names_the_routee(route_t *route) {
    const char *const logics[] = {"round-robin-pool", "balancing-pool"};
    for (size_t i = 0; i < 2; i++) {
        motet_props_t *props = motet_props_new(keep_call, route);
        motet_ref_t *pool = NULL;
        CHECK_OK(motet_props_set(props, "router", logics[i]));
        CHECK_OK(motet_props_set(props, "router.instances", "1"));
        CHECK_OK(motet_system_spawn(home_of_receiver(route), props, logics[i], NULL, 0, &pool));
        motet_props_free(props);
        motet_ref_t *target = seen_by(route->nodes[CALLER], pool);
        expect_timeout(send_job(route, target, 2000), "is at ", home_of_receiver(route),
                       i == 0 ? "/user/round-robin-pool/" : "/user/balancing-pool/");
        motet_ref_free(target);
        motet_ref_free(pool);
    }
}

static void timeouts_explain_themselves(void) {
    simulated_on_each_path(timeout_says_where_the_message_is);
    simulated_on_each_path(timeout_names_the_routee);
    run_on(timeout_names_a_silent_node, REMOTE, motet_testkit_new(1));
    run_on(timeout_names_a_silent_node, FORWARDED, motet_testkit_new(1));
}

static void calls_on_each_path(void) {
    on_each_path(cancel_reaches_the_receiver);
    on_each_path(reply_ends_the_call);
    on_each_path(inner_ask_inherits);
    simulated_on_each_path(deadline_reaches_the_receiver);
    simulated_on_each_path(ended_asks_are_not_begun);
    simulated_on_each_path(cancel_may_overtake_its_ask);
    run_on(lost_caller_cancels, REMOTE, motet_testkit_new(1));
    run_on(lost_caller_cancels, FORWARDED, motet_testkit_new(1));
}

static atomic_int restarts_, failures_;

static int32_t fail_as_reply(motet_context_t *context, int32_t code, const char *text, const motet_message_t *reply,
                             void *state) {
    (void)reply, (void)state;
    failures_++;
    return motet_context_fail(context, code, text);
}

static int32_t ask_further(motet_context_t *context, const motet_message_t *message, void *state) {
    const route_t *route = state;
    restarts_ += motet_message_type(message) == MOTET_TYPE_PRE_RESTART;
    if (motet_message_type(message) != route->job) {
        return MOTET_OK;
    }
    const int64_t timeout_ms = motet_message_size(message) == 0 ? 100 * PATIENCE_MS : 10;
    return motet_context_then(context, send_job(route, route->target, timeout_ms), fail_as_reply, NULL, NULL);
}

static void cancel_is_not_a_failure(route_t *route) {
    motet_ref_t *middle = spawn(route->nodes[CALLER], "middle", ask_further, route);
    motet_future_t *canceled = send_job(route, middle, PATIENCE_MS);
    motet_future_t *expired = send_job(route, middle, 500);
    AWAIT(route, route->begun == 2);
    motet_future_free(canceled);
    AWAIT(route, failures_ == 2);
    motet_testkit_advance(route->kit, 1000 * MILLISECOND);
    CHECK_CODE(0, restarts_);
    motet_future_free(expired);
    CHECK_OK(motet_ref_ask(middle, route->job, (const uint8_t *)"?", 1, PATIENCE_MS, NULL, 0, &expired));
    AWAIT(route, restarts_ == 1); /* a timeout of its own is one */
    motet_future_free(expired);
    motet_ref_free(middle);
}

static void handler_inherits_and_does_not_fail(void) { run_on(cancel_is_not_a_failure, REMOTE, motet_testkit_new(1)); }

static void only_asks_have_calls(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_polled(&polled, 1, "actor");
    motet_future_t *future = NULL;
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_call_status(actor));
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_call_finish(actor));
    CHECK_CODE(MOTET_OK, motet_call_begin(actor, actor, polled.type));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "not the sender of an ask", motet_call_wait(actor, MOTET_CALL_ENDED, &future));
    CHECK_ERROR(MOTET_E_INVALID, "MOTET_CALL_ENDED", motet_call_wait(actor, 3, &future));
    motet_ref_free(actor);
    end(&polled);
}

/* The handler takes 10 ms, an ask comes every 5 ms, and each has 200 ms. */
static void overloaded_actor_answers_in_time(void) {
    enum { ASKS = 2000 };
    motet_testkit_t *kit = motet_testkit_new(1);
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "log.level", "off"));
    polled_t polled = {.batch = motet_batch_new()};
    CHECK_OK(motet_testkit_start(kit, 1, config, &polled.system));
    CHECK_OK(motet_dispatcher_new(polled.system, &polled.dispatcher));
    polled.type = motet_system_type(polled.system, "test.Work");
    motet_ref_t *actor = spawn_polled(&polled, 1, "model");
    static motet_future_t *futures[ASKS];
    for (int sent = 0; sent < ASKS;) {
        const bool has_work = motet_dispatcher_poll(polled.dispatcher, polled.batch, 1, 0) > 0;
        const motet_delivery_t *job = has_work ? delivery(&polled, 0) : NULL;
        const motet_ref_t *call = job ? (const motet_ref_t *)(uintptr_t)job->sender : NULL;
        if (call != NULL && motet_call_begin(actor, call, polled.type) != MOTET_OK) {
            CHECK_CODE(MOTET_OK, motet_dispatcher_unhandled(polled.dispatcher, 1, 0, NULL));
        } else {
            for (int i = 0; i < 2; i++) {
                CHECK_OK(motet_ref_ask(actor, polled.type, NULL, 0, 203, NULL, 0, &futures[sent++]));
                motet_testkit_advance(kit, 5 * MILLISECOND);
            }
            (void)tell(call, polled.type, NULL);
        }
        motet_batch_complete(polled.batch);
    }
    int answered = 0;
    for (int i = 0; i < ASKS; i++) {
        answered += motet_future_reply(futures[i]) != NULL;
        motet_future_free(futures[i]);
    }
    printf("%d of %d that the actor can handle were answered in time\n", answered, ASKS / 2);
    CHECK(answered >= ASKS / 2 * 9 / 10);
    motet_ref_free(actor);
    motet_config_free(config);
    end(&polled);
    motet_testkit_free(kit);
}

static void polled_actor_gets_a_batch(void) {
    polled_t polled = begin();
    motet_props_t *props = motet_props_new_polled(polled.dispatcher, 1);
    CHECK_OK(motet_props_set(props, "batch-size", "3"));
    motet_ref_t *actor = NULL;
    CHECK_OK(motet_system_spawn(polled.system, props, "model", NULL, 0, &actor));
    motet_props_free(props);
    expect(&polled, 1, MOTET_TYPE_PRE_START);
    motet_future_t *futures[5];
    for (uint8_t i = 0; i < 5; i++) {
        CHECK_OK(motet_ref_ask(actor, polled.type, &i, 1, PATIENCE_MS, NULL, 0, &futures[i]));
    }
    const motet_type_t other = motet_system_type(polled.system, "test.Other");
    CHECK_CODE(MOTET_OK, tell(actor, other, NULL));
    motet_future_free(futures[1]);
    next(&polled);
    CHECK_CODE(3, motet_batch_count(polled.batch));
    CHECK_CODE(2, motet_batch_arena(polled.batch)[delivery(&polled, 1)->data_offset]);
    CHECK_CODE(MOTET_DELIVERY_IS_ASK, delivery(&polled, 1)->flags);
    motet_future_free(futures[2]); /* after the poll */
    CHECK_CODE(MOTET_E_CANCELED,
               motet_call_begin(actor, (const motet_ref_t *)(uintptr_t)delivery(&polled, 1)->sender, polled.type));
    CHECK_CODE(MOTET_OK, motet_dispatcher_unhandled(polled.dispatcher, 1, 1, NULL));
    motet_batch_complete(polled.batch);
    CHECK_CODE(2, dead_letters(polled.system, MOTET_E_CANCELED));
    next(&polled);
    CHECK_CODE(1, motet_batch_count(polled.batch));
    motet_batch_complete(polled.batch);
    expect(&polled, 1, other);
    motet_future_free(futures[0]);
    motet_future_free(futures[3]);
    motet_future_free(futures[4]);
    motet_ref_free(actor);
    end(&polled);
}

static int32_t collect(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    return motet_message_size(message) == 0 ? motet_context_fail(context, MOTET_E_TYPE_MISMATCH, "it is empty")
                                            : motet_context_reply(context, motet_message_type(message), NULL, 0);
}

static int32_t take_batch(motet_context_t *context, const motet_message_t *message, void *state) {
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK;
    }
    int64_t *largest = state;
    const int64_t size = 1 + motet_context_batch(context, collect, NULL);
    *largest = size > *largest ? size : *largest;
    return collect(context, message, NULL);
}

static void take_batches(route_t *route, const char *router) {
    enum { JOBS = 20, BAD = 2 };
    int64_t largest = 0;
    motet_props_t *props = motet_props_new(take_batch, &largest);
    CHECK_OK(motet_props_set(props, "batch-size", "4"));
    if (router != NULL) {
        CHECK_OK(motet_props_set(props, "router", router));
        CHECK_OK(motet_props_set(props, "router.instances", "2"));
    }
    motet_ref_t *actor = NULL;
    CHECK_OK(motet_system_spawn(route->nodes[CALLER], props, NULL, NULL, 0, &actor));
    motet_props_free(props);
    motet_future_t *futures[JOBS];
    for (int i = 0; i < JOBS; i++) {
        CHECK_OK(motet_ref_ask(actor, route->job, (const uint8_t *)"?", i == BAD ? 0 : 1, PATIENCE_MS, NULL, 0,
                               &futures[i]));
    }
    for (int i = 0; i < JOBS; i++) {
        if (i == BAD) {
            CHECK_ERROR(MOTET_E_TYPE_MISMATCH, "it is empty", motet_future_wait(futures[i]));
        } else {
            CHECK_OK(motet_future_wait(futures[i]));
        }
        motet_future_free(futures[i]);
    }
    CHECK_CODE(4, largest);
    motet_ref_free(actor);
}

static void take_batches_everywhere(route_t *route) {
    take_batches(route, NULL);
    take_batches(route, "round-robin-pool");
    take_batches(route, "balancing-pool");
}

static void handler_takes_a_batch(void) { run_on(take_batches_everywhere, LOCAL, motet_testkit_new(1)); }

/* The ask with the byte 1 makes its batch fail, after the ask with the byte 0 has had its reply. */
typedef struct {
    motet_ref_t *asks[4];
    uint8_t bytes[4];
    int count;
    char sizes[16];
} faulty_t;

static int32_t keep_member(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)context;
    faulty_t *faulty = state;
    faulty->asks[faulty->count] = motet_ref_retain(motet_message_sender(message));
    faulty->bytes[faulty->count++] = motet_message_data(message)[0];
    return MOTET_OK;
}

static int32_t take_faulty_batch(motet_context_t *context, const motet_message_t *message, void *state) {
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK;
    }
    faulty_t *faulty = state;
    faulty->count = 0;
    keep_member(context, message, state);
    motet_context_batch(context, keep_member, state);
    faulty->sizes[strlen(faulty->sizes)] = (char)('0' + faulty->count);
    int has_failed = 0;
    for (int i = 0; i < faulty->count; i++) {
        has_failed |= faulty->bytes[i] == 1;
        if (!has_failed) {
            CHECK_CODE(MOTET_OK, motet_ref_tell(faulty->asks[i], NULL, motet_message_type(message), NULL, 0, NULL, 0));
        }
        motet_ref_free(faulty->asks[i]);
    }
    return has_failed ? motet_context_fail(context, MOTET_E_FAILED, "a bad member") : MOTET_OK;
}

static void repeat_failed_batch(route_t *route) {
    faulty_t faulty = {0};
    motet_props_t *props = motet_props_new(take_faulty_batch, &faulty);
    CHECK_OK(motet_props_set(props, "batch-size", "4"));
    CHECK_OK(motet_props_set(props, "supervision.directive", "resume"));
    motet_ref_t *actor = NULL;
    CHECK_OK(motet_system_spawn(route->nodes[CALLER], props, NULL, NULL, 0, &actor));
    motet_props_free(props);
    motet_future_t *futures[6];
    for (uint8_t i = 0; i < 6; i++) {
        CHECK_OK(motet_ref_ask(actor, route->job, &i, 1, PATIENCE_MS, NULL, 0, &futures[i]));
    }
    for (int i = 0; i < 6; i++) {
        if (i == 1) {
            CHECK_ERROR(MOTET_E_FAILED, "a bad member", motet_future_wait(futures[i]));
        } else {
            CHECK_OK(motet_future_wait(futures[i]));
        }
        motet_future_free(futures[i]);
    }
    CHECK(strcmp(faulty.sizes, "41112") == 0);
    motet_ref_free(actor);
}

static void failed_batch_is_repeated(void) { run_on(repeat_failed_batch, LOCAL, motet_testkit_new(1)); }

static void failed_polled_batch_is_repeated(void) {
    polled_t polled = begin();
    motet_props_t *props = motet_props_new_polled(polled.dispatcher, 1);
    CHECK_OK(motet_props_set(props, "batch-size", "3"));
    CHECK_OK(motet_props_set(props, "supervision.directive", "resume"));
    motet_ref_t *actor = NULL;
    CHECK_OK(motet_system_spawn(polled.system, props, "model", NULL, 0, &actor));
    motet_props_free(props);
    expect(&polled, 1, MOTET_TYPE_PRE_START);
    motet_future_t *futures[3];
    for (uint8_t i = 0; i < 3; i++) {
        CHECK_OK(motet_ref_ask(actor, polled.type, &i, 1, PATIENCE_MS, NULL, 0, &futures[i]));
    }
    next(&polled);
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_dispatcher_fail_batch(polled.dispatcher, 1, 3));
    CHECK_CODE(MOTET_OK, motet_dispatcher_fail_batch(polled.dispatcher, 1, 1)); /* another handler had the first */
    CHECK_CODE(MOTET_OK, motet_dispatcher_complete(polled.dispatcher, 1, 2, MOTET_E_FAILED, "the batch"));
    for (int i = 1; i < 3; i++) {
        next(&polled);
        CHECK_CODE(1, motet_batch_count(polled.batch));
        CHECK_CODE(i, motet_batch_arena(polled.batch)[delivery(&polled, 0)->data_offset]);
        CHECK_CODE(MOTET_OK, motet_dispatcher_complete(polled.dispatcher, 1, 0, MOTET_E_FAILED, "alone"));
        CHECK_ERROR(MOTET_E_FAILED, "alone", motet_future_wait(futures[i]));
    }
    for (int i = 0; i < 3; i++) {
        motet_future_free(futures[i]);
    }
    motet_ref_free(actor);
    end(&polled);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(calls_on_each_path),          TEST(handler_inherits_and_does_not_fail),
        TEST(only_asks_have_calls),        TEST(overloaded_actor_answers_in_time),
        TEST(polled_actor_gets_a_batch),   TEST(handler_takes_a_batch),
        TEST(failed_batch_is_repeated),    TEST(failed_polled_batch_is_repeated),
        TEST(timeouts_explain_themselves),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
