#define _POSIX_C_SOURCE 200809L
#include "program.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UP_TIMEOUT_NS (30 * MOTET_SECOND)
#define CLOSE_TIMEOUT_NS (10 * MOTET_SECOND)

void program_check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        motet_error_free(error);
        exit(1);
    }
}

motet_config_t *program_config(int argc, char **argv) {
    motet_config_t *config = motet_config_new();
    for (int i = 1; i < argc; i++) {
        char *equals = strchr(argv[i], '=');
        if (strncmp(argv[i], "--", 2) != 0 || equals == nullptr) {
            fprintf(stderr, "expected --key=value, got %s\n", argv[i]);
            exit(2);
        }
        *equals = '\0';
        program_check(motet_config_set(config, argv[i] + 2, equals + 1));
    }
    return config;
}

static sigset_t ending_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    return signals;
}

motet_system_t *program_start(const motet_config_t *config) {
    sigset_t signals = ending_signals();
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    motet_system_t *system = nullptr;
    program_check(motet_system_start(config, &system));
    return system;
}

void program_ready(motet_system_t *system) {
    program_check(motet_cluster_wait_up(system, UP_TIMEOUT_NS));
    char address[256];
    motet_system_address(system, address, sizeof address);
    printf("ready %s\n", address);
    fflush(stdout);
}

void program_wait(motet_system_t *system) {
    sigset_t signals = ending_signals();
    int received = 0;
    sigwait(&signals, &received);
    program_check(motet_system_close(system, CLOSE_TIMEOUT_NS));
    motet_system_free(system);
}
