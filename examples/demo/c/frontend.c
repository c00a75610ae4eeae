/* The frontend of the cluster example. It sends each line of a text as a job to the registered backends, and collects
 * the results. If a backend is lost, its unfinished jobs go to others, and each result counts once. At the end, one
 * more job passes through a backend of every language.
 *
 *   frontend --input FILE --output FILE --events FILE [--expect-backends N] [--window W] [--rate R]
 *            [--await-removal 1] [--repeat 1] [--key=value ...]
 *
 *   --input            the text; each line is a job
 *   --output           results as JSON lines {id, language, backend, text}
 *   --events           events as JSON lines {time, event, ...}
 *   --expect-backends  the number of registered backends with which it begins (default 1)
 *   --window           the largest number of unfinished jobs per backend (default 16)
 *   --rate             the largest number of jobs per second; 0: no limit (default 0)
 *   --await-removal    1: ends only after a stopped backend was removed from the cluster
 *   --repeat           1: with a rate, begins the text again after its last line, until SIGTERM
 *
 * Settings of the node as in docs/configuration.md; also from MOTET_* in the environment.
 */
#include "frontend.h"
#include "membership.h"
#include "program.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static FILE *open_for_writing(const char *path) {
    FILE *file = fopen(path, "w");
    if (file == NULL) {
        program_fail(strerror(errno), path);
    }
    return file;
}

static int64_t number_of(const program_option_t *option, int64_t least) {
    char *end = NULL;
    long number = strtol(option->value, &end, 10);
    if (*option->value == '\0' || *end != '\0' || number < least) {
        fprintf(stderr, "--%s: expected a whole number from %lld on, got \"%s\"\n", option->name, (long long)least,
                option->value);
        exit(2);
    }
    return number;
}

int main(int argc, char **argv) {
    program_option_t options[] = {{"input", NULL},  {"output", NULL}, {"events", NULL},       {"expect-backends", "1"},
                                  {"window", "16"}, {"rate", "0"},    {"await-removal", "0"}, {"repeat", "0"}};
    motet_config_t *config = program_config(argc, argv, options, sizeof options / sizeof *options);
    for (int i = 0; i < 3; i++) {
        if (options[i].value == NULL) {
            program_fail("missing option", options[i].name);
        }
    }
    static frontend_t frontend;
    frontend.expected = number_of(&options[3], 1);
    frontend.pool.window = number_of(&options[4], 1);
    frontend.rate = number_of(&options[5], 0);
    frontend.await_removal = number_of(&options[6], 0) == 1;
    frontend.repeat = number_of(&options[7], 0) == 1;
    if (!pool_load(&frontend.pool, options[0].value)) {
        program_fail(strerror(errno), options[0].value);
    }
    if (frontend.pool.job_count == 0) {
        program_fail("no lines to work on", options[0].value);
    }
    frontend.output = open_for_writing(options[1].value);
    frontend.events = open_for_writing(options[2].value);

    motet_system_t *system = program_start(config);
    motet_config_free(config);
    membership_print(system);
    motet_ref_t *self = frontend_spawn(system, &frontend);
    program_ready(system);
    program_wait(system);
    motet_ref_free(self);
    pool_free(&frontend.pool);
    motet_span_end(frontend.relay, MOTET_E_CLOSED, "the program ended first");
    fclose(frontend.output);
    fclose(frontend.events);
    return frontend.relayed || frontend.repeat ? 0 : 1;
}
