/* Methods that wait: for several requests, for a reader, and for the program itself. */
#define _POSIX_C_SOURCE 200809L
#include "world.h"

#include <malloc.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"
#define METHOD(name)                                                                                                   \
    static int32_t name(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out)

static const char *const SETTINGS[] = {"cluster.url", "memory", "remote.enabled", "on", "log.level", "off", NULL};

/* What the class has seen. */
static struct seen {
    motet_context_t *_Atomic deferred[4];
    atomic_int waiting, abandoned, released, results, errors, defaults, instances, destroyed, members;
} seen;

static void await_count(const world_t *world, const atomic_int *count, int wanted) {
    for (int waited_ms = 0; *count < wanted; waited_ms++) {
        CHECK(waited_ms < PATIENCE_MS);
        world->kit ? (void)motet_testkit_advance(world->kit, MOTET_MILLISECOND) : (void)poll(NULL, 0, 1);
    }
    CHECK_CODE(wanted, *count);
}

static void count_up(void *counter) { ++*(atomic_int *)counter; }

static motet_request_t *request_of(motet_system_t *system, const char *method, const char *key, int64_t amount) {
    motet_request_t *request = motet_request_new(system, method, key);
    motet_value_set_int(motet_request_arguments(request), "amount", amount);
    return request;
}

static void add_to(motet_value_t *value, const char *name, int64_t amount) {
    motet_value_set_int(value, name, motet_value_int(value, name) + amount);
}

/* ---- The class */

static void on_abandoned(motet_context_t *context, int32_t code, void *argument) {
    CHECK(code != MOTET_OK);
    ++seen.abandoned;
}

METHOD(hold) {
    add_to(self, "total", 1);
    const int32_t code = motet_context_defer(context, on_abandoned, &seen.released, count_up);
    seen.deferred[motet_value_int(in, "amount")] = context;
    ++seen.waiting;
    return code;
}

METHOD(add) {
    add_to(self, "total", motet_value_int(in, "amount"));
    motet_value_set_int(out, NULL, motet_value_int(self, "total"));
    return motet_value_int(in, "amount") < 0 ? motet_context_refuse(context, "NoFunds", "none") : MOTET_OK;
}

static void sum_up(motet_request_t *request, const motet_error_t *error, const motet_value_t *value, void *context) {
    ++*(error != NULL ? &seen.errors : &seen.results);
    add_to(motet_context_out(context), NULL, motet_value_int(value, NULL));
    motet_request_free(request);
}

/* Waits for two held calls at once, and for a third that adds the amount. */
METHOD(gather) {
    motet_system_t *system = motet_context_system(context);
    motet_context_call(context, request_of(system, "desks.hold", "x", 0), sum_up, context);
    motet_context_call(context, request_of(system, "desks.hold", "y", 1), sum_up, context);
    return motet_context_call(context, request_of(system, "desks.add", "z", motet_value_int(in, "amount")), sum_up,
                              context);
}

METHOD(call_itself) {
    motet_request_t *request = request_of(motet_context_system(context), "desks.add", motet_context_key(context), 1);
    return motet_context_call(context, request, sum_up, context);
}

/* The key "a" calls "b", which calls "a". */
METHOD(call_around) {
    const char *other = strcmp(motet_context_key(context), "a") == 0 ? "b" : "a";
    motet_request_t *request = request_of(motet_context_system(context), "desks.call_around", other, 0);
    return motet_context_call(context, request, sum_up, context);
}

METHOD(block) {
    motet_request_t *request = request_of(motet_context_system(context), "desks.unknown", "z", 1);
    motet_error_free(motet_request_wait(request, NULL));
    motet_request_free(request);
    return motet_value_set_int(self, "total", 1);
}

METHOD(forget_item) { return motet_value_set_int(out, NULL, 1); }

static void count_on(motet_context_t *context, int32_t code, void *argument) {
    if (code != MOTET_OK) {
        ++seen.abandoned;
        return;
    }
    motet_value_set_int(motet_context_out(context), NULL, (intptr_t)argument);
    motet_context_yield(context, count_on, (char *)argument + 1);
}

METHOD(count) { return motet_value_set_int(out, NULL, 0), motet_context_yield(context, count_on, (void *)1); }
METHOD(next_code) { return motet_value_set_int(out, NULL, 100 + ++seen.defaults); }
METHOD(get_code) { return motet_value_set_int(out, NULL, motet_value_int(self, "code")); }

METHOD(describe) {
    CHECK(motet_context_user_data(context) == &seen.members);
    return motet_value_set_text(out, NULL, motet_context_state(context));
}

static int32_t create(motet_context_t *context, void *argument, void **state) {
    ++seen.instances;
    *state = strdup(motet_context_key(context));
    return MOTET_OK;
}

static void destroy(void *state) {
    free(state);
    ++seen.destroyed;
}

static const motet_member_t DESK[] = {
    {"total: i64"},
    {"code: i64", next_code},
    {"notes: row-list of i64"},
    {"hold(amount: i64) -> i64", hold},
    {"add(amount: i64) -> i64", add},
    {"gather(amount: i64) -> i64", gather},
    {"call_itself(amount: i64) -> i64", call_itself},
    {"call_around(amount: i64) -> i64", call_around},
    {"count(amount: i64) -> stream of i64", count},
    {"block(amount: i64)", block},
    {"forget_item(amount: i64) -> stream of i64", forget_item},
    {"get_code(amount: i64) -> i64", get_code},
    {"describe(amount: i64) -> text", describe, &seen.members, count_up},
    {NULL},
};

static void host(const world_t *world, const char *dispatcher) {
    memset(&seen, 0, sizeof seen);
    motet_props_t *props = NULL;
    CHECK_OK(motet_system_declare_class(world->system, "desks", DESK, sizeof *DESK, &props));
    motet_props_state(props, create, destroy, NULL, NULL);
    CHECK_OK(motet_props_set(props, "dispatcher", dispatcher));
    CHECK_OK(motet_system_host(world->system, "desks", props, NULL));
    motet_props_free(props);
}

/* ---- The caller */

static motet_error_t *error_of(motet_request_t *request) {
    motet_error_t *error = motet_request_wait(request, NULL);
    motet_request_free(request);
    return error;
}

static int64_t number_of(const world_t *world, const char *method, const char *key, int64_t amount) {
    motet_request_t *request = request_of(world->system, method, key, amount);
    const motet_value_t *result = NULL;
    CHECK_OK(motet_request_wait(request, &result));
    const int64_t number = motet_value_int(result, NULL);
    motet_request_free(request);
    return number;
}

/* Sends a call of the key "a" without waiting for it. */
static motet_future_t *begin(const world_t *world, const char *method, int8_t amount) {
    const uint8_t payload[] = {0x81, 0xa6, 'a', 'm', 'o', 'u', 'n', 't', (uint8_t)amount};
    motet_ref_t *desk = NULL;
    motet_future_t *future = NULL;
    CHECK_OK(motet_system_ref(world->system, "desks/a", &desk));
    CHECK_OK(
        motet_ref_ask(desk, motet_system_type(world->system, method), payload, sizeof payload, PATIENCE_NS, &future));
    motet_ref_free(desk);
    return future;
}

static motet_error_t *end(motet_future_t *future) {
    motet_error_t *error = motet_future_wait(future);
    motet_future_free(future);
    return error;
}

static motet_context_t *deferred(const world_t *world, int index, int waiting) {
    await_count(world, &seen.waiting, waiting);
    return seen.deferred[index];
}

static void finish_with(motet_context_t *context, int64_t result) {
    motet_value_set_int(motet_context_out(context), NULL, result);
    motet_context_finish(context);
}

static void deferring(const world_t *world) {
    host(world, "default");
    motet_future_t *held = begin(world, "desks.hold", 0);
    motet_context_t *context = deferred(world, 0, 1);
    motet_value_t *row = motet_context_new_row(context, "notes");
    int64_t number = 0;
    motet_value_set_int(row, NULL, 7);
    CHECK_CODE(MOTET_OK, motet_context_append(context, row, &number));
    CHECK_CODE(1, number);
    CHECK_CODE(MOTET_OK, motet_context_post(context, request_of(world->system, "desks.add", NULL, 100)));
    add_to(motet_context_fields(context), "total", 10);
    finish_with(context, 5);
    CHECK_OK(end(held));
    while (number_of(world, "desks.add", "a", 0) == 11) {
    }

    held = begin(world, "desks.hold", 0);
    motet_context_refuse(deferred(world, 0, 2), "NoFunds", "after a wait");
    CHECK_ERROR(MOTET_E_REFUSAL, "NoFunds: after a wait", end(held));
    await_count(world, &seen.abandoned, 1);
    finish_with(seen.deferred[0], 5);

    held = begin(world, "desks.hold", 0);
    CHECK_CODE(MOTET_E_INVALID_STATE, motet_context_timer(deferred(world, 0, 3), 1, 1, world->word, NULL, 0));
    finish_with(seen.deferred[0], 5);
    CHECK_ERROR(MOTET_E_FAILED, "the actor beneath", end(held));
    CHECK_CODE(111, number_of(world, "desks.add", "a", 0));
    await_count(world, &seen.released, 3);
}

static void a_deferred_call_keeps_its_step(void) { in_both_worlds(deferring, SETTINGS); }

static void leaving(const world_t *world) {
    host(world, "default");
    motet_future_t *held = begin(world, "desks.hold", 0);
    motet_context_t *context = deferred(world, 0, 1);
    motet_future_free(held);
    await_count(world, &seen.abandoned, 1);
    CHECK_CODE(2, number_of(world, "desks.add", "a", 2));

    add_to(motet_context_fields(context), "total", 10);
    CHECK(motet_context_post(context, request_of(world->system, "desks.add", NULL, 100)) != MOTET_OK);
    CHECK(motet_context_delete_state(context) != MOTET_OK);
    CHECK_CODE(0, seen.released);
    finish_with(context, 5);
    CHECK_CODE(2, number_of(world, "desks.add", "a", 0));
    CHECK(seen.abandoned == 1 && seen.released == 1);
}

static void an_abandoned_call_learns_it_once_and_has_no_effect(void) { in_both_worlds(leaving, SETTINGS); }

static void gathering(const world_t *world) {
    host(world, "default");
    motet_future_t *gathered = begin(world, "desks.gather", 1);
    finish_with(deferred(world, 1, 2), 20);
    await_count(world, &seen.results, 2);
    finish_with(seen.deferred[0], 40);
    CHECK_OK(motet_future_wait(gathered));
    const motet_message_t *reply = motet_future_reply(gathered);
    CHECK_CODE(61, motet_message_data(reply)[motet_message_size(reply) - 1]);
    motet_future_free(gathered);

    CHECK_ERROR(MOTET_E_FAILED, "its own entity", error_of(request_of(world->system, "desks.call_itself", "a", 0)));
}

static void a_method_waits_for_several_calls_at_once(void) { in_both_worlds(gathering, SETTINGS); }

static void failing_early(const world_t *world) {
    host(world, "default");
    for (const char *key = "xyz"; *key != 0; key++) { /* so that all three calls begin at once */
        number_of(world, "desks.add", (char[]){*key, 0}, 0);
    }
    CHECK_ERROR(MOTET_E_REFUSAL, "NoFunds", end(begin(world, "desks.gather", -1)));
    await_count(world, &seen.errors, 3);
    motet_testkit_advance(world->kit, MOTET_SECOND);
    CHECK_CODE(seen.waiting, seen.abandoned);
    for (int i = 0; i < 2; i++) {
        seen.deferred[i] ? motet_context_finish(seen.deferred[i]) : (void)0;
    }
    CHECK_CODE(seen.waiting, seen.released);
}

static void the_first_failure_ends_the_other_waits(void) { in_kit(failing_early, SETTINGS); }

static void a_long_stream_needs_no_more_memory_and_ends_with_its_reader(void) {
    const world_t world = {.system = start_system("cluster.url", "memory", "remote.enabled", "on", NULL)};
    host(&world, "default");
    motet_request_t *numbers = request_of(world.system, "desks.count", "a", 0);
    size_t early = 0;
    for (int i = 0; i < 50000; i++) {
        const motet_value_t *item = NULL;
        CHECK_OK(motet_request_wait(numbers, &item));
        CHECK_CODE(i, motet_value_int(item, NULL));
        early = i == 5000 ? mallinfo2().uordblks : early;
    }
    CHECK(mallinfo2().uordblks < early + 1000000);
    motet_request_free(numbers);
    await_count(&world, &seen.abandoned, 1);
    end_system(world.system);
    CHECK_CODE(1, seen.abandoned);
}

static void ignoring(const world_t *world) {
    host(world, "default");
    CHECK_ERROR(MOTET_E_FAILED, "desks.unknown", error_of(request_of(world->system, "desks.block", "a", 0)));
    CHECK_ERROR(MOTET_E_FAILED, "not yielded", error_of(request_of(world->system, "desks.forget_item", "a", 0)));
    CHECK_CODE(0, number_of(world, "desks.add", "a", 0));
}

static void a_blocking_wait_and_an_item_that_is_not_yielded_fail_the_method(void) {
    in_both_worlds(ignoring, SETTINGS);
}

static void computing(const world_t *world) {
    host(world, "default");
    const int64_t code = number_of(world, "desks.get_code", "a", 0);
    CHECK(code > 100 && code != number_of(world, "desks.get_code", "b", 0));
    CHECK_ERROR(MOTET_E_FAILED, "its own entity", error_of(request_of(world->system, "desks.call_itself", "a", 0)));
    CHECK_CODE(code, number_of(world, "desks.get_code", "a", 0));
}

static void a_computed_default_is_stored_once_for_each_key(void) { in_both_worlds(computing, SETTINGS); }

static void on_result(motet_request_t *request, const motet_error_t *error, const motet_value_t *value,
                      void *argument) {
    ++*(error != NULL ? &seen.errors : &seen.results);
    motet_request_free(request);
}

static void a_close_calls_what_is_pending_and_releases_all(void) {
    const world_t world = {.system =
                               start_system("cluster.url", "memory", "remote.enabled", "on", "log.level", "off", NULL)};
    struct pollfd work = {-1, POLLIN, 0};
    CHECK_OK(motet_event_loop_add(world.system, "main", &work.fd));
    host(&world, "main");
    atomic_int requests = 0;
    motet_request_t *held = request_of(world.system, "desks.hold", "a", 0);
    motet_request_keep(held, &requests, count_up);
    CHECK_CODE(MOTET_OK, motet_request_next(held, "main", on_result, NULL));
    while (seen.waiting == 0) {
        CHECK(poll(&work, 1, PATIENCE_MS) == 1 && motet_event_loop_run(world.system, "main") >= 0);
    }
    CHECK_ERROR(MOTET_E_INVALID_STATE, "loop", error_of(request_of(world.system, "desks.add", "b", 1)));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "loop", motet_system_wait(world.system, -1));

    motet_error_free(motet_system_close(world.system, 100 * MOTET_MILLISECOND));
    motet_system_free(world.system);
    await_count(&world, &seen.abandoned, 1);
    CHECK(seen.errors == 1 && requests == 1 && seen.released == 0);
    finish_with(seen.deferred[0], 1);
    await_count(&world, &seen.members, 1);
    CHECK(seen.released == 1 && seen.destroyed == seen.instances);
}

static void an_instance_has_a_state_of_its_own(void) {
    const world_t world = {.system = start_system("cluster.url", "memory", "remote.enabled", "on", NULL)};
    host(&world, "default");
    for (int i = 0; i < 4; i++) {
        motet_request_t *request = request_of(world.system, "desks.describe", &"ab"[i % 2], 0);
        const motet_value_t *key = NULL;
        CHECK_OK(motet_request_wait(request, &key));
        CHECK_TEXT(&"ab"[i % 2], motet_value_text(key, NULL));
        motet_request_free(request);
    }
    CHECK(seen.instances == 2 && seen.destroyed == 0 && seen.members == 0);
    end_system(world.system);
    CHECK(seen.destroyed == 2 && seen.members == 1);
}

static bool is_stuck_after(const world_t *world, int64_t seconds) {
    static char metrics[1 << 17];
    (void)motet_testkit_advance(world->kit, seconds * MOTET_SECOND);
    CHECK(motet_system_metrics(world->system, metrics, sizeof metrics) < (int64_t)sizeof metrics);
    return strstr(metrics, "motet_problems{kind=\"stuck\"} 1") != NULL;
}

static void in_a_cycle(const world_t *world) {
    host(world, "default");
    CHECK_CODE(0, number_of(world, "desks.add", "b", 0));
    motet_request_t *request = request_of(world->system, "desks.call_around", "a", 0);
    motet_request_set(request, "timeout", "8s");
    motet_error_t *error = error_of(request);
    CHECK(error != NULL && strstr(motet_error_message(error), "a cycle of asks: desks/a on ") != NULL);
    CHECK_ERROR(MOTET_E_TIMEOUT, " waits for desks/b on ", error);
}

static void methods_that_wait_for_each_other_name_their_cycle(void) { in_kit(in_a_cycle, SETTINGS); }

static void stuck(const world_t *world) {
    host(world, "default");
    motet_future_t *held = begin(world, "desks.hold", 0);
    motet_context_t *context = deferred(world, 0, 1);
    CHECK(!is_stuck_after(world, 8));
    CHECK(is_stuck_after(world, 5));
    motet_request_t *behind = request_of(world->system, "desks.add", "a", 0);
    motet_request_set(behind, "timeout", "1s");
    CHECK_ERROR(MOTET_E_TIMEOUT, "which has handled desks.hold for ", error_of(behind));
    finish_with(context, 5);
    CHECK_OK(end(held));
    CHECK(!is_stuck_after(world, 2));
}

static void a_method_that_waits_for_long_is_stuck(void) { in_kit(stuck, SETTINGS); }

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(a_deferred_call_keeps_its_step),
        TEST(an_abandoned_call_learns_it_once_and_has_no_effect),
        TEST(a_method_waits_for_several_calls_at_once),
        TEST(the_first_failure_ends_the_other_waits),
        TEST(a_long_stream_needs_no_more_memory_and_ends_with_its_reader),
        TEST(a_blocking_wait_and_an_item_that_is_not_yielded_fail_the_method),
        TEST(a_computed_default_is_stored_once_for_each_key),
        TEST(a_close_calls_what_is_pending_and_releases_all),
        TEST(an_instance_has_a_state_of_its_own),
        TEST(methods_that_wait_for_each_other_name_their_cycle),
        TEST(a_method_that_waits_for_long_is_stuck),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
