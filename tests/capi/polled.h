/* Shared by the tests of the polled dispatcher: a system with one, and steps that a binding would take. */
#ifndef TESTS_CAPI_POLLED_H
#define TESTS_CAPI_POLLED_H

#include "check.h"

typedef struct polled {
    motet_system_t *system;
    motet_dispatcher_t *dispatcher;
    motet_batch_t *batch;
    motet_type_t type;
} polled_t;

static inline polled_t begin(void) {
    polled_t polled = {start_system(NULL), NULL, motet_batch_new(), 0};
    CHECK_OK(motet_dispatcher_new(polled.system, &polled.dispatcher));
    polled.type = motet_system_type(polled.system, "test.Work");
    return polled;
}

static inline void end(polled_t *polled) {
    motet_batch_free(polled->batch);
    motet_dispatcher_close(polled->dispatcher);
    end_system(polled->system);
    motet_dispatcher_free(polled->dispatcher);
}

static inline motet_ref_t *spawn_polled(polled_t *polled, uint64_t actor, const char *name) {
    motet_props_t *props = motet_props_new_polled(polled->dispatcher, actor);
    motet_ref_t *ref = NULL;
    CHECK_OK(motet_system_spawn(polled->system, props, name, NULL, 0, &ref));
    motet_props_free(props);
    return ref;
}

/* Returns the delivery with this number in the batch. */
static inline const motet_delivery_t *delivery(const polled_t *polled, int64_t index) {
    CHECK(index < motet_batch_count(polled->batch));
    const uint8_t *record = motet_batch_records(polled->batch) + index * motet_batch_stride(polled->batch);
    CHECK((uintptr_t)record % 8 == 0);
    return (const motet_delivery_t *)(const void *)record;
}

/* Polls until there is a delivery. Returns the first one. */
static inline const motet_delivery_t *next(polled_t *polled) {
    int64_t deadline = now_ms() + PATIENCE_MS;
    while (motet_dispatcher_poll(polled->dispatcher, polled->batch, 1, PATIENCE_MS) == 0) {
        CHECK(now_ms() < deadline);
    }
    return delivery(polled, 0);
}

/* Polls until one batch has this many deliveries for one actor. Earlier batches may have fewer, depending on time. */
static inline void take_together(polled_t *polled, uint64_t actor, int64_t count) {
    int64_t deadline = now_ms() + PATIENCE_MS;
    while (motet_dispatcher_poll(polled->dispatcher, polled->batch, 100, PATIENCE_MS) != count) {
        CHECK(now_ms() < deadline);
        CHECK_CODE(MOTET_OK, motet_dispatcher_complete(polled->dispatcher, actor, 0, MOTET_OK, NULL));
    }
    CHECK_CODE(count, motet_batch_count(polled->batch));
}

/* Expects a delivery of this type, and completes it. */
static inline void expect(polled_t *polled, uint64_t actor, motet_type_t type) {
    const motet_delivery_t *got = next(polled);
    CHECK_CODE(MOTET_DELIVERY_MESSAGE, got->kind);
    CHECK_CODE(type, got->type);
    CHECK_CODE((int64_t)actor, got->actor);
    CHECK_CODE(MOTET_OK, motet_dispatcher_complete(polled->dispatcher, actor, 1, MOTET_OK, NULL));
}

#endif
