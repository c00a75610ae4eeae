/* Streams: order, credit, and each way in which one ends. */
#include "calls.h"
#include "polled.h"

enum { WINDOW = 8, LARGE = 600 * 1024 };

static motet_stream_t *open_stream(route_t *route, int window, const char *silence) {
    motet_stream_t *stream = motet_stream_new();
    const int before = route->begun;
    char items[16];
    snprintf(items, sizeof items, "%d", window);
    CHECK_OK(motet_stream_set(stream, "window", items));
    CHECK_OK(motet_stream_set(stream, "silence", silence));
    CHECK_OK(motet_stream_open(stream, route->target, route->job, NULL, 0, 100 * PATIENCE_NS));
    AWAIT(route, route->begun > before);
    return stream;
}

/* An item begins with its number. */
static int32_t send_item(const route_t *route, int32_t number, size_t size) {
    static uint8_t payload[LARGE];
    memcpy(payload, &number, sizeof number);
    return motet_call_send_traced(route->calls[route->begun - 1], route->receiver, route->job, payload, size, NULL, 0);
}

static void expect_item(motet_stream_t *stream, int32_t number) {
    motet_future_t *next = NULL;
    CHECK_OK(motet_stream_next(stream, &next));
    CHECK_OK(motet_future_wait(next));
    CHECK(motet_message_size(motet_future_reply(next)) >= sizeof number);
    CHECK(memcmp(motet_message_data(motet_future_reply(next)), &number, sizeof number) == 0);
    motet_future_free(next);
}

/* Returns the error at the end, and frees the stream. */
static motet_error_t *read_end(motet_stream_t *stream) {
    motet_future_t *next = NULL;
    CHECK_OK(motet_stream_next(stream, &next));
    motet_error_t *error = motet_future_wait(next);
    CHECK(motet_future_reply(next) == NULL);
    motet_future_free(next);
    motet_stream_free(stream);
    return error;
}

static void items_arrive_in_order(route_t *route) {
    enum { ITEMS = 200 };
    motet_stream_t *stream = open_stream(route, WINDOW, "0ms");
    CHECK_CODE(1, motet_call_is_stream(route->calls[0]));
    int32_t read = 0;
    for (int32_t sent = 0; sent < ITEMS;) {
        const int32_t code = send_item(route, sent, sent % 50 == 49 ? LARGE : 20);
        if (code == MOTET_OK) {
            CHECK(++sent - read <= WINDOW);
            continue;
        }
        CHECK_CODE(MOTET_E_QUEUE_FULL, code);
        while (read < sent) {
            expect_item(stream, read++);
        }
        CHECK_CODE(MOTET_OK, wait_for_call(route->calls[0], MOTET_CALL_WRITABLE));
    }
    CHECK_CODE(MOTET_OK, motet_call_finish(route->calls[0]));
    CHECK_CODE(MOTET_E_INVALID_STATE, send_item(route, 0, 20));
    CHECK_CODE(MOTET_E_INVALID_STATE, wait_for_call(route->calls[0], MOTET_CALL_WRITABLE));
    while (read < ITEMS) {
        expect_item(stream, read++);
    }
    CHECK_OK(read_end(stream));
}

/* Streams that are not read: each takes its window in bytes, a small one at first. Together they fill the queue to the
 * node. */
static void unread_streams_are_bounded(route_t *route) {
    enum { STREAMS = 4, SIZE = 50 * 1024, FIRST = 2, FIT = FIRST + (1 << 20) / SIZE };
    motet_stream_t *streams[STREAMS];
    for (int i = 0; i < STREAMS; i++) {
        streams[i] = open_stream(route, MOTET_STREAM_MAX_WINDOW, "0ms");
        for (int32_t sent = 0; sent < FIT; sent++) {
            if (sent == FIRST) {
                CHECK_CODE(MOTET_E_QUEUE_FULL, send_item(route, 0, 20));
                expect_item(streams[i], 0);
            }
            while (send_item(route, sent, SIZE) != MOTET_OK) {
                CHECK_CODE(MOTET_OK, wait_for_call(route->calls[i], MOTET_CALL_WRITABLE));
            }
        }
        CHECK_CODE(MOTET_E_QUEUE_FULL, send_item(route, 0, 20));
    }
    for (int i = 0; i < STREAMS; i++) {
        CHECK_CODE(MOTET_OK, motet_call_finish(route->calls[i]));
    }
    for (int i = 0; i < STREAMS; i++) {
        for (int32_t read = 1; read < FIT; read++) {
            expect_item(streams[i], read);
        }
        CHECK_OK(read_end(streams[i]));
    }
}

static void leaving_reader_ends_the_producer(route_t *route) {
    motet_stream_t *stream = open_stream(route, WINDOW, "0ms");
    for (int32_t i = 0; i < WINDOW; i++) {
        CHECK_CODE(MOTET_OK, send_item(route, i, 20));
    }
    motet_stream_free(stream);
    CHECK_CODE(MOTET_E_CANCELED, wait_for_call(route->calls[0], MOTET_CALL_WRITABLE));
    CHECK_CODE(MOTET_E_CANCELED, send_item(route, 0, 20));
    free(ask(route->target, route->open, NULL));
    CHECK_CODE(0, dead_letters(route->nodes[CALLER], MOTET_E_STOPPED));
}

static void reply_is_the_last_item(route_t *route) {
    motet_stream_t *stream = open_stream(route, 1, "0ms");
    const int32_t last = 1;
    CHECK_CODE(MOTET_OK, send_item(route, 0, LARGE));
    CHECK_CODE(MOTET_OK, motet_ref_tell(route->calls[0], NULL, route->job, (const uint8_t *)&last, sizeof last));
    expect_item(stream, 0);
    expect_item(stream, 1);
    CHECK_OK(read_end(stream));
}

static void failure_comes_after_the_items(route_t *route) {
    motet_stream_t *stream = open_stream(route, WINDOW, "0ms");
    CHECK_CODE(MOTET_OK, send_item(route, 0, LARGE));
    CHECK_CODE(MOTET_OK, tell(route->receiver, MOTET_TYPE_POISON_PILL, NULL));
    CHECK_CODE(MOTET_OK, wait_for_call(route->calls[0], MOTET_CALL_ENDED));
    expect_item(stream, 0);
    CHECK_ERROR(MOTET_E_STOPPED, "has stopped", read_end(stream));
}

static void second_producer_fails_the_stream(route_t *route) {
    motet_stream_t *stream = open_stream(route, WINDOW, "0ms");
    motet_ref_t *other = spawn(home_of_receiver(route), "other", keep_call, route);
    CHECK_CODE(MOTET_OK, send_item(route, 0, 20));
    (void)motet_call_send(route->calls[0], other, route->job, NULL, 0);
    expect_item(stream, 0);
    CHECK_ERROR(MOTET_E_MALFORMED, "two producers", read_end(stream));
    motet_ref_free(other);
}

static void ask_of_a_producer_fails(route_t *route) {
    motet_future_t *future = NULL;
    CHECK_OK(motet_ref_ask(route->target, route->job, NULL, 0, PATIENCE_NS, &future));
    AWAIT(route, route->begun == 1);
    CHECK_CODE(MOTET_E_INVALID_STATE, send_item(route, 0, 20));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "replies with a stream", motet_future_wait(future));
    motet_future_free(future);
}

static void only_silence_of_the_producer_counts(route_t *route) {
    motet_stream_t *stream = open_stream(route, WINDOW, "500ms");
    CHECK_CODE(MOTET_OK, send_item(route, 0, 20));
    motet_testkit_advance(route->kit, INT64_C(10000000000));
    CHECK_CODE(MOTET_OK, motet_call_status(route->calls[0]));
    expect_item(stream, 0);
    CHECK_ERROR(MOTET_E_TIMEOUT, "no item of the stream for 500 ms", read_end(stream));
    CHECK_CODE(MOTET_E_TIMEOUT, wait_for_call(route->calls[0], MOTET_CALL_ENDED));
}

static void lost_producer_ends_the_reader(route_t *route) {
    motet_stream_t *stream = open_stream(route, WINDOW, "0ms");
    CHECK_CODE(MOTET_OK, send_item(route, 0, 20));
    expect_item(stream, 0);
    motet_testkit_advance(route->kit, INT64_C(1000000000));
    CHECK_CODE(MOTET_OK, motet_testkit_crash(route->kit, RECEIVER));
    CHECK_ERROR(MOTET_E_UNREACHABLE, "10.0.0.2", read_end(stream));
}

static void streams_on_each_path(void) {
    on_each_path(items_arrive_in_order);
    on_each_path(unread_streams_are_bounded);
    on_each_path(leaving_reader_ends_the_producer);
    on_each_path(reply_is_the_last_item);
    on_each_path(failure_comes_after_the_items);
    on_each_path(second_producer_fails_the_stream);
    on_each_path(ask_of_a_producer_fails);
    simulated_on_each_path(only_silence_of_the_producer_counts);
    run_on(lost_producer_ends_the_reader, REMOTE, motet_testkit_new(1));
    run_on(lost_producer_ends_the_reader, FORWARDED, motet_testkit_new(1));
}

static void misuse(route_t *route) {
    motet_stream_t *stream = motet_stream_new();
    motet_future_t *early = NULL;
    CHECK_ERROR(MOTET_E_INVALID_STATE, "not open", motet_stream_next(stream, &early));
    CHECK_ERROR(MOTET_E_UNKNOWN_SETTING, "window or silence", motet_stream_set(stream, "size", "1"));
    CHECK_ERROR(MOTET_E_BAD_VALUE, "a duration", motet_stream_set(stream, "silence", "500"));
    CHECK_OK(motet_stream_set(stream, "window", "0"));
    CHECK_ERROR(MOTET_E_INVALID, "window of 1 to 65536",
                motet_stream_open(stream, route->target, route->job, NULL, 0, 1));
    motet_stream_free(stream);
    stream = open_stream(route, WINDOW, "0ms");
    CHECK_ERROR(MOTET_E_INVALID_STATE, "open already", motet_stream_set(stream, "window", "1"));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "open already",
                motet_stream_open(stream, route->target, route->job, NULL, 0, 1));
    motet_future_t *first = NULL, *second = NULL;
    CHECK_OK(motet_stream_next(stream, &first));
    CHECK_ERROR(MOTET_E_INVALID_STATE, "one item at a time", motet_stream_next(stream, &second));
    motet_future_free(first);
    CHECK_ERROR(MOTET_E_CANCELED, "canceled", read_end(stream));
}

static void misuse_is_refused(void) { run_on(misuse, LOCAL, NULL); }

static void expect_delivery(polled_t *polled, int32_t kind, int32_t type, uint64_t correlation) {
    const motet_delivery_t *got = next(polled);
    CHECK_CODE(1, motet_batch_count(polled->batch));
    CHECK_CODE(kind, got->kind);
    CHECK_CODE(type, got->type);
    CHECK_CODE((int64_t)correlation, got->correlation);
}

static void polled_dispatcher_reads_and_writes(void) {
    polled_t polled = begin();
    motet_ref_t *actor = spawn_polled(&polled, 1, "producer");
    expect(&polled, 1, MOTET_TYPE_PRE_START);
    CHECK_CODE(MOTET_OK, motet_dispatcher_stream(polled.dispatcher, actor, 7, polled.type, NULL, 0, PATIENCE_MS, 1, 0,
                                                 NULL, NULL, 0));
    CHECK_CODE(MOTET_DELIVERY_IS_ASK | MOTET_DELIVERY_IS_STREAM, next(&polled)->flags);
    motet_ref_t *call = motet_ref_retain((const motet_ref_t *)(uintptr_t)delivery(&polled, 0)->sender);
    motet_batch_complete(polled.batch);
    CHECK_CODE(MOTET_OK, motet_call_send(call, actor, polled.type, NULL, 0));
    CHECK_CODE(MOTET_E_QUEUE_FULL, motet_call_send(call, actor, polled.type, NULL, 0));
    CHECK_CODE(MOTET_OK, motet_dispatcher_wait(polled.dispatcher, call, 8, MOTET_CALL_WRITABLE));
    expect_delivery(&polled, MOTET_DELIVERY_ITEM, polled.type, 7);
    motet_dispatcher_read(polled.dispatcher, 7, 1);
    expect_delivery(&polled, MOTET_DELIVERY_REPLY, 0, 8);
    motet_dispatcher_cancel(polled.dispatcher, 7);
    expect_delivery(&polled, MOTET_DELIVERY_FAILURE, MOTET_E_CANCELED, 7);
    CHECK_CODE(MOTET_E_CANCELED, motet_call_finish(call));
    motet_ref_free(call);
    motet_ref_free(actor);
    end(&polled);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(streams_on_each_path),
        TEST(misuse_is_refused),
        TEST(polled_dispatcher_reads_and_writes),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
