/* The C program of sizes_test.py. */
#include "program.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_NS (2 * MOTET_MINUTE)

static int32_t echo(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    const motet_type_t type = motet_message_type(message);
    if (type < MOTET_TYPE_FIRST_USER) {
        return MOTET_E_UNHANDLED;
    }
    return motet_context_reply(context, type, motet_message_data(message), motet_message_size(message));
}

/* Asks with each size, and frees the target. */
static void ask(motet_system_t *system, const char *path, motet_ref_t *target, char **sizes) {
    static const uint8_t head[] = {0x82, 0xa3, 'k', 'e', 'y', 1, 0xa4, 'd', 'a', 't', 'a', 0xc6};
    for (; *sizes; sizes++) {
        const size_t size = strtoul(*sizes, NULL, 10), whole = sizeof head + 4 + size;
        uint8_t *payload = calloc(whole, 1);
        memcpy(payload, head, sizeof head);
        for (size_t i = 0; i < 4; i++) {
            payload[sizeof head + i] = (uint8_t)(size >> (24 - 8 * i));
        }
        for (size_t i = whole - size; i < whole; i += 251) {
            payload[i] = (uint8_t)i;
        }
        motet_future_t *future = NULL;
        program_check(
            motet_ref_ask(target, motet_system_type(system, "test.Blob"), payload, whole, PATIENCE_NS, &future));
        program_check(motet_future_wait(future));
        const motet_message_t *reply = motet_future_reply(future);
        if (motet_message_size(reply) == whole && memcmp(motet_message_data(reply), payload, whole) == 0) {
            printf("%s %s\n", path, *sizes);
        }
        motet_future_free(future);
        free(payload);
    }
    motet_ref_free(target);
}

static motet_ref_t *spawn(motet_system_t *system, motet_props_t *props, const char *name) {
    motet_ref_t *ref = NULL;
    program_check(motet_system_spawn(system, props, name, NULL, 0, &ref));
    return ref;
}

static void ask_on_all_paths(motet_system_t *here, motet_system_t *there, motet_props_t *props, char **argv) {
    char address[256], path[300];
    motet_system_address(there, address, sizeof address);
    program_check(motet_cluster_join(there, address));
    program_check(motet_cluster_wait_up(there, PATIENCE_NS));
    program_check(motet_cluster_join(here, address));
    program_check(motet_cluster_wait_up(here, PATIENCE_NS));
    ask(here, "local", spawn(here, props, "echo"), argv + 1);

    motet_ref_t *remote = NULL;
    motet_ref_free(spawn(there, props, "echo"));
    snprintf(path, sizeof path, "%s/user/echo", address);
    program_check(motet_system_ref(here, path, &remote));
    ask(here, "remote", remote, argv + 1);

    motet_ref_t *entity = NULL;
    program_check(motet_system_host(there, "entities", props, NULL));
    program_check(motet_system_entity(here, "entities", (const uint8_t *)"1", 1, &entity));
    ask(here, "entity", entity, argv + 1);
}

int main(int argc, char **argv) {
    (void)argc;
    motet_system_t *here = program_start(NULL);
    motet_props_t *props = motet_props_new(echo, NULL);
    motet_system_t *there = program_start(NULL);
    ask_on_all_paths(here, there, props, argv);
    program_check(motet_system_close(here, PATIENCE_NS));
    program_check(motet_system_close(there, PATIENCE_NS));
    motet_system_free(there);
    motet_props_free(props);
    motet_system_free(here);
    return 0;
}
