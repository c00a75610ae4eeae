/* What the engine makes of a meter, and the snapshot of the console. The test is the language: it writes the words. */
#define _POSIX_C_SOURCE 200809L
#include "polled.h"

enum { ACTOR = 7 };

static bool snapshot_has(motet_system_t *system, const char *text) {
    static char snapshot[1 << 17];
    CHECK(motet_console_snapshot(system, NULL, snapshot, sizeof snapshot) > 0);
    return strstr(snapshot, text) != NULL;
}

static void a_handler_in_a_meter_is_counted_and_named(void) {
    polled_t polled = {start_system("actor.slow-handler-after", "1s", NULL), NULL, motet_batch_new(), 0};
    CHECK_OK(motet_dispatcher_new(polled.system, &polled.dispatcher));
    motet_ref_t *actor = spawn_polled(&polled, ACTOR, "worker-1");
    expect(&polled, ACTOR, MOTET_TYPE_PRE_START);
    const uint64_t meter = motet_meter_open(polled.dispatcher);
    _Atomic uint64_t *words = (_Atomic uint64_t *)(uintptr_t)meter;
    _Atomic uint64_t *row = words + MOTET_METER_ROWS + MOTET_METER_ROW * motet_meter_group(actor);
    CHECK(meter != 0 && motet_meter_group(actor) > 0);

    row[MOTET_METER_MESSAGES] += 41;
    motet_meter_record(meter, actor, 100);
    CHECK(row[MOTET_METER_NEXT_TIMED] > 41);
    const uint64_t sequence = UINT64_C(1) << 32 | MOTET_TYPE_IDENTIFY;
    words[MOTET_METER_SEQUENCE] = sequence;
    words[MOTET_METER_ACTOR] = ACTOR;
    motet_meter_backlog(actor, 640);
    CHECK_SOON(words[MOTET_METER_WANTS_STACK] == sequence);
    motet_meter_describe(meter, sequence + 1, "of another handler");
    CHECK(words[MOTET_METER_WANTS_STACK] == sequence);
    motet_meter_describe(meter, sequence, "in pay");
    CHECK_SOON(snapshot_has(polled.system, "\"stack\":\"in pay\""));
    CHECK(snapshot_has(polled.system, "/user/worker-1 has handled motet.Identify for"));
    CHECK(snapshot_has(polled.system, "and 640 messages wait"));

    motet_meter_backlog(actor, 0);
    motet_meter_close(meter);
    CHECK_SOON(snapshot_has(polled.system, "\"problems\":[]"));
    motet_meter_heap(polled.dispatcher, 95 << 20, 100 << 20);
    CHECK_SOON(snapshot_has(polled.system, "\"kind\":\"memory\""));
    CHECK(snapshot_has(polled.system, "\"messages\":41,\"name\":\"/user/worker-*\""));

    const uint64_t late = motet_meter_open(polled.dispatcher);
    motet_ref_free(actor);
    end(&polled);
    ((_Atomic uint64_t *)(uintptr_t)late)[MOTET_METER_ACTOR] = ACTOR; /* it outlives the system */
    motet_meter_close(late);
}

static void null_is_refused(void) {
    CHECK(motet_meter_open(NULL) == 0);
    CHECK_CODE(0, motet_meter_group(NULL));
    motet_meter_record(0, NULL, 1);
    motet_meter_describe(0, 1, NULL);
    motet_meter_backlog(NULL, 1);
    motet_meter_close(0);
    CHECK_CODE(MOTET_E_INVALID, motet_console_snapshot(NULL, NULL, NULL, 0));
}

int main(int argc, char **argv) {
    const test_t tests[] = {
        TEST(a_handler_in_a_meter_is_counted_and_named),
        TEST(null_is_refused),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
