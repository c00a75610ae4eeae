/* The C program of workers_test.py: parent_c parent COMMAND. It prints the bytes of the reply. */
#include "program.h"

#include <stdio.h>

int main(int argc, char **argv) {
    static const uint8_t payload[] = {0x81, 0xa6, 'a', 'c', 't', 'i', 'o', 'n', 0xa0}; /* {"action": ""} */
    motet_system_t *system = program_start(NULL);
    motet_props_t *props = motet_props_of_type("test.Worker", NULL, 0);
    program_check(motet_props_set(props, "process.command", argv[argc - 1]));
    motet_ref_t *worker = NULL;
    program_check(motet_system_spawn(system, props, "worker", NULL, 0, &worker));

    motet_future_t *future = NULL;
    const motet_type_t request = motet_system_type(system, "test.Request");
    program_check(motet_ref_ask(worker, request, payload, sizeof payload, 60000, NULL, 0, &future));
    program_check(motet_future_wait(future));
    const motet_message_t *reply = motet_future_reply(future);
    fwrite(motet_message_data(reply), 1, motet_message_size(reply), stdout);

    motet_future_free(future);
    motet_ref_free(worker);
    motet_props_free(props);
    program_check(motet_system_close(system, 60000));
    motet_system_free(system);
    return 0;
}
