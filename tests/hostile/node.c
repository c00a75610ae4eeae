/* A node for the tests with hostile peers. Its actors /user/echo and /user/target reply to asks. It also asks actors of
 * other nodes. A hostile.Fetch gets a reply of 1 MiB. /user/relay waits 3 s for the actor whose path is in its message,
 * and prints the error.
 *
 *   hostile_node [KEY VALUE]...
 *
 * The key "schema" declares a message type. It prints its address. For each line of its standard input, it asks the
 * actor with that path, and prints "answered" or the error. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <motet/motet.h>

static motet_type_t question_;
static motet_type_t fetch_;
static uint8_t zeros_[1 << 20];

static void must(motet_error_t *error) {
    if (error != NULL) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static int32_t echo(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    if (motet_message_type(message) == question_) {
        motet_context_reply(context, question_, motet_message_data(message), motet_message_size(message));
    } else if (motet_message_type(message) == fetch_) {
        motet_context_reply(context, question_, zeros_, sizeof zeros_);
    }
    return MOTET_OK;
}

/* The question is its own full path. */
static int32_t relay(motet_context_t *context, const motet_message_t *message, void *system) {
    char path[256];
    motet_ref_t *ref = NULL;
    motet_future_t *future = NULL;
    if (motet_message_type(message) == question_) {
        snprintf(path, sizeof path, "%.*s", (int)motet_message_size(message),
                 (const char *)motet_message_data(message));
        must(motet_system_ref(system, path, &ref));
        motet_ref_path(motet_context_self(context), path, sizeof path);
        must(motet_ref_ask(ref, question_, (const uint8_t *)path, strlen(path) + 1, 3 * MOTET_SECOND, &future));
        motet_error_t *error = motet_future_wait(future);
        puts(error == NULL ? "answered" : motet_error_message(error));
        motet_error_free(error);
        motet_future_free(future);
        motet_ref_free(ref);
    }
    return MOTET_OK;
}

/* The question is so large that the limits in bytes apply to it. */
static void ask(motet_system_t *system, const char *path) {
    motet_ref_t *ref = NULL;
    motet_future_t *future = NULL;
    must(motet_system_ref(system, path, &ref));
    motet_error_t *error = motet_ref_ask(ref, question_, zeros_, 2000, 10 * MOTET_SECOND, &future);
    if (error == NULL) {
        error = motet_future_wait(future);
    }
    puts(error == NULL ? "answered" : motet_error_message(error));
    motet_error_free(error);
    motet_future_free(future);
    motet_ref_free(ref);
}

int main(int argc, char **argv) {
    motet_config_t *config = motet_config_new();
    motet_system_t *system = NULL;
    for (int i = 1; i + 1 < argc; i += 2) {
        must(strcmp(argv[i], "schema") == 0 ? motet_config_declare(config, argv[i + 1])
                                            : motet_config_set(config, argv[i], argv[i + 1]));
    }
    must(motet_system_start(config, &system));
    motet_config_free(config);
    question_ = motet_system_type(system, "hostile.Question");
    fetch_ = motet_system_type(system, "hostile.Fetch");
    motet_props_t *props = motet_props_new(echo, NULL);
    must(motet_system_spawn(system, props, "echo", NULL, 0, NULL));
    must(motet_system_spawn(system, props, "target", NULL, 0, NULL));
    must(motet_system_register_actor(system, "hostile.Worker", props));
    motet_props_free(props);
    props = motet_props_new(relay, system);
    must(motet_props_set(props, "dispatcher", "blocking"));
    must(motet_system_spawn(system, props, "relay", NULL, 0, NULL));
    motet_props_free(props);
    char line[512];
    setvbuf(stdout, NULL, _IOLBF, 0);
    motet_system_address(system, line, sizeof line);
    puts(line);
    while (fgets(line, sizeof line, stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        ask(system, line);
    }
    motet_error_t *lost = motet_system_close(system, 20 * MOTET_SECOND);
    if (motet_error_code(lost) == MOTET_E_UNREACHABLE) { /* the peers of these tests acknowledge no reply */
        fprintf(stderr, "%s\n", motet_error_message(lost));
        motet_error_free(lost);
    } else {
        must(lost);
    }
    motet_system_free(system);
    return 0;
}
