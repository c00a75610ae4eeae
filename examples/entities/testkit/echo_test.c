/* Tests an actor with a probe, in a test kit. The second expectation fails on purpose, to show its error. */
#include <motet/motet.h>
#include <motet/testkit.h>

#include <stdio.h>
#include <stdlib.h>

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

/* What is to be tested: answers with the same bytes. */
static int32_t echo(motet_context_t *context, const motet_message_t *message, void *) {
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK;
    }
    return motet_context_reply(context, motet_message_type(message), motet_message_data(message),
                               motet_message_size(message));
}

int main() {
    motet_config_t *config = motet_config_new();
    check(motet_config_set(config, "remote.enabled", "off"));
    motet_testkit_t *kit = motet_testkit_new(42);
    motet_system_t *system = nullptr;
    check(motet_testkit_start(kit, 1, config, &system));
    motet_config_free(config);

    motet_type_t word = motet_system_type(system, "test.Word");
    motet_props_t *props = motet_props_new(echo, nullptr);
    motet_ref_t *actor = nullptr;
    check(motet_system_spawn(system, props, "echo", nullptr, 0, &actor));
    motet_props_free(props);

    motet_probe_t *probe = nullptr;
    check(motet_probe_new(system, "probe", &probe));
    motet_ref_tell(actor, motet_probe_ref(probe), word, (const uint8_t *)"la", 2);
    check(motet_probe_expect_data(probe, word, (const uint8_t *)"la", 2, 0));
    printf("the echo works\n");

    motet_error_t *error = motet_probe_expect(probe, word, MOTET_SECOND);
    printf("%s\n", motet_error_message(error));
    motet_error_free(error);

    motet_probe_free(probe);
    motet_ref_free(actor);
    check(motet_system_close(system, MOTET_SECOND));
    motet_system_free(system);
    motet_testkit_free(kit);
    return 0;
}
