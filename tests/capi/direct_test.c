/* What the engine does for the direct messages of a binding. The test is the language: it reads the state, and has the
 * turn. */
#define _POSIX_C_SOURCE 200809L
#include "polled.h"

enum { ACTOR = 7, DELEGATED = 1 };

static uint32_t state_of(const motet_ref_t *actor) {
    return atomic_load((const _Atomic uint32_t *)(uintptr_t)motet_direct_state(actor));
}

static bool comes_before(uint32_t state, const motet_delivery_t *other) {
    return other->arrival != 0 && (int32_t)(other->arrival - state) > 0;
}

static int32_t complete(polled_t *polled, int64_t handled) {
    return motet_dispatcher_complete(polled->dispatcher, ACTOR, handled, MOTET_OK, NULL);
}

/* Expects a TURN after which the language keeps the turn. */
static void expect_delegation(polled_t *polled) {
    const motet_delivery_t *got = next(polled);
    CHECK(got->kind == MOTET_DELIVERY_TURN && got->actor == ACTOR && got->arrival == 0);
    CHECK_CODE(DELEGATED, complete(polled, 1));
}

/* Completes a delivery. If the actor was woken meanwhile, the delegation comes with one more turn. */
static void complete_until_delegated(polled_t *polled) {
    if (complete(polled, 1) != DELEGATED) {
        expect_delegation(polled);
    }
}

/* Expects a REVOKE, and returns the turn. */
static void expect_recall(polled_t *polled) {
    const motet_delivery_t *got = next(polled);
    CHECK(got->kind == MOTET_DELIVERY_REVOKE && got->correlation == ACTOR);
    CHECK_CODE(0, motet_dispatcher_poll(polled->dispatcher, polled->batch, 1, 0));
    CHECK_CODE(MOTET_OK, complete(polled, 0));
}

/* Returns a running actor whose turn the language has. */
static motet_ref_t *spawn_delegated(polled_t *polled) {
    motet_ref_t *actor = spawn_polled(polled, ACTOR, "worker");
    expect(polled, ACTOR, MOTET_TYPE_PRE_START);
    CHECK_CODE(ACTOR, motet_direct_actor(polled->dispatcher, actor));
    CHECK_CODE(0, state_of(actor) & MOTET_DIRECT_OPEN);
    CHECK_CODE(100000, motet_direct_open(actor));
    expect_delegation(polled);
    CHECK_CODE(MOTET_DIRECT_OPEN, state_of(actor) % 32);
    return actor;
}

static void only_plain_actors_of_the_dispatcher_accept_direct_messages(void) {
    polled_t polled = {start_system("actor.mailbox.old.overflow", "drop-oldest", "actor.mailbox-size", "2GiB",
                                    "actor.mailbox.old.size", "1MiB", NULL),
                       NULL, motet_batch_new(), 0};
    motet_dispatcher_t *other = NULL;
    CHECK_OK(motet_dispatcher_new(polled.system, &polled.dispatcher));
    CHECK_OK(motet_dispatcher_new(polled.system, &other));
    motet_ref_t *plain = spawn_polled(&polled, 1, "plain");
    CHECK_CODE(1, motet_direct_actor(polled.dispatcher, plain));
    CHECK_CODE(0, motet_direct_actor(other, plain));
    CHECK_CODE(1 << 30, motet_direct_mailbox_size(plain));

    motet_props_t *props = motet_props_new_polled(polled.dispatcher, 2);
    motet_ref_t *special = NULL;
    CHECK_OK(motet_props_set(props, "mailbox", "old"));
    CHECK_OK(motet_system_spawn(polled.system, props, "special", NULL, 0, &special));
    CHECK_CODE(0, motet_direct_actor(polled.dispatcher, special));
    CHECK_CODE(0, motet_direct_state(special));
    CHECK_CODE(MOTET_E_INVALID, motet_direct_open(special));
    CHECK_CODE(MOTET_E_INVALID, motet_direct_mailbox_size(special));
    CHECK_CODE(MOTET_E_INVALID, motet_direct_reserve(special));
    CHECK_CODE(MOTET_OK, motet_direct_reserve(plain));
    motet_direct_release(plain);

    motet_props_free(props);
    motet_dispatcher_free(other);
    end(&polled);
    motet_ref_free(special);
    motet_ref_free(plain);
}

static void a_message_of_the_engine_recalls_the_turn_and_has_its_place(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    const uint32_t before = state_of(actor);
    CHECK_CODE(MOTET_OK, tell(actor, polled.type, "between"));
    const uint32_t after = state_of(actor);
    CHECK((after & MOTET_DIRECT_MAIL) != 0);
    expect_recall(&polled);

    const motet_delivery_t *got = next(&polled);
    CHECK_CODE(polled.type, got->type);
    CHECK(comes_before(before, got) && !comes_before(after, got));
    CHECK_CODE(DELEGATED, complete(&polled, 1));
    CHECK_CODE(0, state_of(actor) & MOTET_DIRECT_MAIL);
    end(&polled);
    motet_ref_free(actor);
}

static void a_poison_pill_waits_for_earlier_direct_messages(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    const uint32_t before = state_of(actor);
    CHECK_CODE(MOTET_OK, tell(actor, MOTET_TYPE_POISON_PILL, NULL));
    expect_recall(&polled);
    for (int64_t handled = 0; handled <= 1; handled++) { /* it waits until its TURN has been handled */
        const motet_delivery_t *got = next(&polled);
        CHECK(got->kind == MOTET_DELIVERY_TURN && comes_before(before, got) && !comes_before(state_of(actor), got));
        CHECK_CODE(MOTET_OK, complete(&polled, handled));
    }
    expect(&polled, ACTOR, MOTET_TYPE_POST_STOP);
    end(&polled);
    motet_ref_free(actor);
}

static void a_stop_interrupts_the_delegation(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    CHECK_CODE(MOTET_OK, motet_ref_stop(actor, NULL, 0));
    CHECK((state_of(actor) & MOTET_DIRECT_INTERRUPTED) != 0);
    CHECK_CODE(MOTET_OK, complete(&polled, 0));
    expect(&polled, ACTOR, MOTET_TYPE_POST_STOP);
    CHECK_CODE(MOTET_E_NOT_FOUND, complete(&polled, 0));
    end(&polled);
    motet_ref_free(actor);
}

static void a_failed_direct_message_goes_to_the_supervisor(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    const uint8_t *data = (const uint8_t *)"the message";
    CHECK_CODE(MOTET_E_INVALID,
               motet_direct_fail(polled.dispatcher, ACTOR, 0, MOTET_OK, "", NULL, polled.type, data, 11, NULL, 0));
    CHECK_CODE(MOTET_OK, motet_direct_fail(polled.dispatcher, ACTOR, 0, MOTET_E_FAILED, "broken", NULL, polled.type,
                                           data, 11, NULL, 0));
    const motet_delivery_t *got = next(&polled);
    CHECK_CODE(MOTET_TYPE_PRE_RESTART, got->type);
    CHECK(memcmp(motet_batch_arena(polled.batch) + got->data_offset + got->data_size - 11, data, 11) == 0);
    CHECK_CODE(MOTET_OK, complete(&polled, 1));
    CHECK_CODE(MOTET_E_NOT_FOUND, motet_direct_fail(polled.dispatcher, ACTOR, 0, MOTET_E_FAILED, NULL, NULL,
                                                    polled.type, data, 11, NULL, 0));
    CHECK_CODE(MOTET_TYPE_POST_RESTART, next(&polled)->type);
    complete_until_delegated(&polled);
    end(&polled);
    motet_ref_free(actor);
}

static void a_full_direct_mailbox_refuses_all_messages_until_there_is_room(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    CHECK_CODE(MOTET_E_INVALID,
               motet_direct_dead_letter(actor, MOTET_E_GATED, NULL, NULL, polled.type, NULL, 0, NULL, 0));
    CHECK_CODE(MOTET_E_MAILBOX_FULL,
               motet_direct_dead_letter(actor, MOTET_E_MAILBOX_FULL, NULL, NULL, polled.type, NULL, 0, NULL, 0));
    CHECK_CODE(MOTET_DELIVERY_REVOKE, next(&polled)->kind);
    CHECK((state_of(actor) & MOTET_DIRECT_FULL) != 0);
    CHECK_CODE(MOTET_E_MAILBOX_FULL, tell(actor, polled.type, NULL));
    CHECK_CODE(MOTET_E_TIMEOUT, motet_ref_wait_writable(actor, 1, 0));
    CHECK_CODE(MOTET_E_TIMEOUT, motet_dispatcher_writable(polled.dispatcher, actor, 7, polled.type, NULL, 0, 0));
    CHECK_CODE(1, motet_dispatcher_writable(polled.dispatcher, actor, 7, polled.type, NULL, 0, PATIENCE_MS));
    motet_future_t *room = NULL;
    CHECK_OK(motet_ref_writable(actor, polled.type, NULL, 0, PATIENCE_MS * MOTET_MILLISECOND, &room));
    CHECK_ERROR(MOTET_E_TIMEOUT, "not complete", motet_future_wait_for(room, MOTET_MILLISECOND));
    motet_direct_make_room(actor);
    CHECK_OK(motet_future_wait(room));
    motet_future_free(room);
    CHECK_CODE(MOTET_DELIVERY_REPLY, next(&polled)->kind);
    CHECK_CODE(MOTET_OK, motet_ref_wait_writable(actor, 1, 0));
    CHECK_CODE(MOTET_OK, tell(actor, polled.type, NULL));
    end(&polled);
    motet_ref_free(actor);
}

static void timers_and_the_stash_work_during_a_delegation(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    CHECK_CODE(MOTET_OK, motet_direct_stash(actor, NULL, polled.type, NULL, 0, NULL, 0));
    CHECK_CODE(1, motet_dispatcher_unstash_all(polled.dispatcher, ACTOR));
    CHECK_CODE(MOTET_OK, complete(&polled, 0));
    const motet_delivery_t *got = next(&polled);
    CHECK(got->type == polled.type && got->arrival == 0);
    complete_until_delegated(&polled);

    CHECK_OK(motet_dispatcher_receive_timeout(polled.dispatcher, ACTOR, 1));
    expect_recall(&polled);
    CHECK_CODE(MOTET_DELIVERY_TURN, next(&polled)->kind);
    CHECK_CODE(MOTET_OK, complete(&polled, 1));
    CHECK_CODE(MOTET_TYPE_RECEIVE_TIMEOUT, next(&polled)->type);
    end(&polled);
    motet_ref_free(actor);
}

static void a_language_that_stands_still_during_a_delegation_is_stalled(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_delegated(&polled);
    CHECK_SOON(motet_system_stall_time(polled.system, "polled") > 0);
    CHECK_CODE(MOTET_DELIVERY_REVOKE, next(&polled)->kind);
    CHECK_CODE(0, motet_system_stall_time(polled.system, "polled"));
    end(&polled);
    motet_ref_free(actor);
}

static int32_t echo(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    return motet_message_type(message) < MOTET_TYPE_FIRST_USER
               ? MOTET_OK
               : motet_context_reply(context, motet_message_type(message), NULL, 0);
}

static void the_thread_that_asks_takes_the_reply_itself(void) {
    polled_t polled = begin();
    motet_ref_t *answers = spawn(polled.system, "echo", echo, NULL);
    for (uint64_t number = 1; number <= 1000; number++) {
        CHECK_CODE(MOTET_OK, motet_dispatcher_ask(polled.dispatcher, answers, number, polled.type, NULL, 0, PATIENCE_MS,
                                                  NULL, NULL, 0));
        CHECK_CODE(1, motet_dispatcher_await(polled.dispatcher, polled.batch, number, PATIENCE_MS));
        CHECK(delivery(&polled, 0)->kind == MOTET_DELIVERY_REPLY && delivery(&polled, 0)->correlation == number);
    }
    CHECK_CODE(0, motet_dispatcher_poll(polled.dispatcher, polled.batch, 1, 0));

    motet_ref_t *silent = spawn_polled(&polled, ACTOR, "silent");
    CHECK_CODE(MOTET_OK,
               motet_dispatcher_ask(polled.dispatcher, silent, 1, polled.type, NULL, 0, PATIENCE_MS, NULL, NULL, 0));
    CHECK_CODE(0, motet_dispatcher_await(polled.dispatcher, polled.batch, 1, 1));
    CHECK_CODE(MOTET_OK, motet_ref_stop(silent, NULL, 0));
    expect(&polled, ACTOR, MOTET_TYPE_POST_STOP);
    CHECK_CODE(MOTET_DELIVERY_FAILURE, next(&polled)->kind);
    CHECK_CODE(0, motet_dispatcher_await(polled.dispatcher, polled.batch, 1, INT64_MAX / 2000000)); /* does not wait */
    end(&polled);
    motet_ref_free(silent);
    motet_ref_free(answers);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(only_plain_actors_of_the_dispatcher_accept_direct_messages),
        TEST(a_message_of_the_engine_recalls_the_turn_and_has_its_place),
        TEST(a_poison_pill_waits_for_earlier_direct_messages),
        TEST(a_stop_interrupts_the_delegation),
        TEST(a_failed_direct_message_goes_to_the_supervisor),
        TEST(a_full_direct_mailbox_refuses_all_messages_until_there_is_room),
        TEST(timers_and_the_stash_work_during_a_delegation),
        TEST(a_language_that_stands_still_during_a_delegation_is_stalled),
        TEST(the_thread_that_asks_takes_the_reply_itself),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
