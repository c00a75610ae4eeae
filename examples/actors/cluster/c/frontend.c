/* The frontend of the cluster example. It forwards each job to one of the backends that have registered, in turns.
 *
 *   frontend [--key=value ...]     settings as in docs/configuration.md; also from MOTET_* in the environment
 */
#include "program.h"

#define MAX_BACKENDS 256

typedef struct frontend {
    motet_ref_t *backends[MAX_BACKENDS];
    size_t count, jobs;
} frontend_t;

static void forget(frontend_t *frontend, const motet_ref_t *backend) {
    for (size_t i = 0; i < frontend->count; i++) {
        if (motet_ref_equal(frontend->backends[i], backend)) {
            motet_ref_free(frontend->backends[i]);
            frontend->backends[i] = frontend->backends[--frontend->count];
            return;
        }
    }
}

static int32_t receive(motet_context_t *context, const motet_message_t *message, void *state) {
    frontend_t *frontend = state;
    motet_system_t *system = motet_context_system(context);
    motet_type_t type = motet_message_type(message);
    const motet_ref_t *sender = motet_message_sender(message);

    if (type == motet_system_type(system, "text.Job")) {
        if (frontend->count == 0) {
            return motet_context_fail(context, MOTET_E_UNHANDLED, "no backend has registered; try again later");
        }
        /* The backend replies to the sender of the job. If it is gone, that sender gets an error. */
        motet_context_forward(context, frontend->backends[frontend->jobs++ % frontend->count]);
    } else if (type == motet_system_type(system, "text.Register") && sender != nullptr) {
        forget(frontend, sender); /* a backend can register twice */
        if (frontend->count == MAX_BACKENDS) {
            return motet_context_fail(context, MOTET_E_UNHANDLED, "this frontend has too many backends");
        }
        frontend->backends[frontend->count++] = motet_ref_retain(sender);
        motet_ref_watch(motet_context_self(context), sender);
    } else if (type == MOTET_TYPE_TERMINATED) {
        forget(frontend, sender);
    } else {
        return MOTET_E_UNHANDLED;
    }
    return MOTET_OK;
}

int main(int argc, char **argv) {
    static frontend_t frontend;
    motet_config_t *config = program_config(argc, argv);
    program_check(motet_config_set(config, "cluster.roles", "frontend"));
    motet_system_t *system = program_start(config);
    motet_config_free(config);

    motet_props_t *props = motet_props_new(receive, &frontend);
    motet_ref_t *self = nullptr;
    program_check(motet_system_spawn(system, props, "frontend", nullptr, 0, &self));
    motet_props_free(props);
    motet_ref_free(self);
    program_ready(system);
    program_wait(system);
    return 0;
}
