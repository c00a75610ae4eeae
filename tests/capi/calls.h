/* Shared by the tests of calls and streams: a caller and a receiver, with each kind of path between them. */
#ifndef TESTS_CAPI_CALLS_H
#define TESTS_CAPI_CALLS_H

#include "check.h"

#include <motet/testkit.h>

typedef enum path { LOCAL, REMOTE, FORWARDED, PATHS } path_t;
enum { CALLER = 1, RECEIVER, FORWARDER, NODES = FORWARDER };

/* The receiver keeps the sender of each Job, and does not reply. Between a Close and an Open it stashes. */
typedef struct route {
    motet_testkit_t *kit; /* NULL: threads and the real transport */
    path_t path;
    motet_system_t *nodes[NODES + 1];
    motet_type_t job, open, close;
    motet_ref_t *receiver, *next; /* next: the receiver as the forwarder reaches it */
    motet_ref_t *target;          /* to which the caller sends */
    bool is_closed;
    atomic_int arrived, begun;
    motet_ref_t *calls[8];
} route_t;

static inline int32_t keep_call(motet_context_t *context, const motet_message_t *message, void *state) {
    route_t *route = state;
    const motet_type_t type = motet_message_type(message);
    if (type == route->open || type == route->close) {
        route->is_closed = type == route->close;
        motet_context_unstash_all(context);
        return motet_context_reply(context, type, NULL, 0);
    }
    if (type == route->job && route->is_closed) {
        CHECK_CODE(MOTET_OK, motet_context_stash(context));
        route->arrived++;
    } else if (type == route->job) {
        route->calls[route->begun] = motet_ref_retain(motet_message_sender(message));
        route->begun++;
    }
    return MOTET_OK;
}

static inline int32_t forward_call(motet_context_t *context, const motet_message_t *message, void *state) {
    return motet_message_type(message) < MOTET_TYPE_FIRST_USER
               ? MOTET_OK
               : motet_context_forward(context, ((route_t *)state)->next);
}

static inline motet_ref_t *seen_by(motet_system_t *system, const motet_ref_t *ref) {
    char path[512];
    CHECK(motet_ref_path(ref, path, sizeof path) > 0);
    motet_ref_t *seen = NULL;
    CHECK_OK(motet_system_ref(system, path, &seen));
    return seen;
}

static inline motet_system_t *home_of_receiver(const route_t *route) {
    return route->nodes[route->path == LOCAL ? CALLER : RECEIVER];
}

static inline void run_on(void (*test)(route_t *route), path_t path, motet_testkit_t *kit) {
    route_t route = {.kit = kit, .path = path};
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "cluster.enabled", "off"));
    CHECK_OK(motet_config_set(config, "log.level", "off"));
    CHECK_OK(motet_config_set(config, "remote.queue-size", "1MiB"));
    for (int32_t node = CALLER; node <= CALLER + (int32_t)path; node++) {
        CHECK_OK(kit ? motet_testkit_start(kit, node, config, &route.nodes[node])
                     : motet_system_start(config, &route.nodes[node]));
    }
    motet_config_free(config);
    route.job = motet_system_type(route.nodes[CALLER], "test.Job");
    route.open = motet_system_type(route.nodes[CALLER], "test.Open");
    route.close = motet_system_type(route.nodes[CALLER], "test.Close");
    route.receiver = spawn(home_of_receiver(&route), "receiver", keep_call, &route);
    route.next = path == FORWARDED ? seen_by(route.nodes[FORWARDER], route.receiver) : NULL;
    motet_ref_t *first = path == FORWARDED ? spawn(route.nodes[FORWARDER], "forwarder", forward_call, &route)
                                           : motet_ref_retain(route.receiver);
    route.target = seen_by(route.nodes[CALLER], first);
    free(ask(route.target, route.open, NULL));
    test(&route);
    for (int32_t node = CALLER; node <= NODES; node++) {
        if (route.nodes[node] != NULL) {
            end_system(route.nodes[node]);
        }
    }
    for (int i = 0; i < route.begun; i++) {
        motet_ref_free(route.calls[i]);
    }
    motet_ref_free(first);
    motet_ref_free(route.next);
    motet_ref_free(route.target);
    motet_ref_free(route.receiver);
    motet_testkit_free(kit);
}

static inline void simulated_on_each_path(void (*test)(route_t *route)) {
    for (path_t path = LOCAL; path < PATHS; path++) {
        for (uint64_t seed = 1; seed <= 3; seed++) {
            run_on(test, path, motet_testkit_new(seed));
        }
    }
}

static inline void on_each_path(void (*test)(route_t *route)) {
    simulated_on_each_path(test);
    for (path_t path = LOCAL; path < PATHS; path++) {
        run_on(test, path, NULL);
    }
}

/* Waits until a condition holds, in simulated or real time. */
#define AWAIT(route, condition)                                                                                        \
    for (int waited_ = 0; !(condition); waited_++) {                                                                   \
        CHECK(waited_ < PATIENCE_MS && #condition);                                                                    \
        (route)->kit ? (void)motet_testkit_advance((route)->kit, 1000000) : pause_ms(1);                               \
    }

/* Returns the code with which a wait for a call ends. */
static inline int32_t wait_for_call(const motet_ref_t *call, int32_t until) {
    motet_future_t *future = NULL;
    CHECK_OK(motet_call_wait(call, until, &future));
    motet_error_free(motet_future_wait(future));
    int32_t code = MOTET_OK;
    CHECK_CODE(1, motet_future_poll(future, &code));
    CHECK(motet_future_reply(future) == NULL);
    motet_future_free(future);
    return code;
}

static inline int64_t dead_letters(motet_system_t *system, int32_t cause) {
    motet_dead_letters_t *letters = NULL;
    CHECK_OK(motet_system_dead_letters(system, &letters));
    const uint64_t total = motet_dead_letters_total(letters, cause);
    motet_dead_letters_free(letters);
    return (int64_t)total;
}

#endif
