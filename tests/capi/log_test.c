/* The log lines of the engine, read by the program. */
#include "check.h"

#include <pthread.h>

static motet_system_t *start_logged(motet_log_t *log, const char *name) {
    motet_config_t *config = motet_config_new();
    CHECK_OK(motet_config_set(config, "remote.enabled", "off"));
    CHECK_OK(motet_config_set(config, "system.name", name));
    CHECK_OK(motet_config_set(config, "log.failure-count", "50"));
    CHECK_OK(motet_config_set_log(config, log));
    motet_system_t *system = NULL;
    CHECK_OK(motet_system_start(config, &system));
    motet_config_free(config);
    return system;
}

static int32_t fail(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)state;
    return motet_message_type(message) < MOTET_TYPE_FIRST_USER
               ? MOTET_OK
               : motet_context_fail(context, MOTET_E_FAILED, "the till\nis empty");
}

/* Reads lines until the log is closed. Returns how many. */
static void *take_all(void *argument) {
    intptr_t taken = 0;
    motet_log_line_t *line = NULL;
    motet_error_t *error = NULL;
    while ((error = motet_log_take(argument, -1, &line)) == NULL) {
        ++taken;
        motet_log_line_free(line);
    }
    CHECK_CODE(MOTET_E_CLOSED, motet_error_code(error));
    CHECK(line == NULL);
    motet_error_free(error);
    return (void *)taken;
}

static void what_a_system_says_reaches_the_program(void) {
    motet_log_t *log = motet_log_new();
    motet_log_line_t *line = NULL;
    CHECK_ERROR(MOTET_E_TIMEOUT, "10 ms", motet_log_take(log, 10 * MOTET_MILLISECOND, &line));
    motet_system_t *system = start_logged(log, "shop");
    motet_ref_t *ref = spawn(system, "clerk", fail, NULL);
    CHECK_CODE(MOTET_OK, tell(ref, MOTET_TYPE_FIRST_USER, NULL));
    CHECK_OK(motet_log_take(log, PATIENCE_NS, &line));
    CHECK_CODE(MOTET_LOG_ERROR, motet_log_line_level(line));
    CHECK_TEXT("shop", motet_log_line_system(line));
    CHECK_TEXT("actor", motet_log_line_category(line));
    CHECK(strstr(motet_log_line_text(line), "/user/clerk") != NULL);
    CHECK(strstr(motet_log_line_text(line), "the till\\nis empty") != NULL);
    const int64_t year_2026 = INT64_C(1767225600) * 1000000000;
    CHECK(motet_log_line_time(line) > year_2026);
    motet_log_line_free(line);
    motet_ref_free(ref);
    end_system(system);
    motet_log_close(log);
    take_all(log); /* returns at once */
    motet_log_free(log);
}

static void systems_share_a_log_that_a_thread_reads_to_its_end(void) {
    motet_log_t *log = motet_log_new();
    pthread_t reader;
    CHECK(pthread_create(&reader, NULL, take_all, log) == 0);
    for (int i = 0; i < 2; i++) {
        motet_system_t *system = start_logged(log, i == 0 ? "shop" : "stock");
        motet_ref_t *ref = spawn(system, "clerk", fail, NULL);
        for (int fails = 0; fails < 50; fails++) {
            CHECK_CODE(MOTET_OK, tell(ref, MOTET_TYPE_FIRST_USER, NULL));
        }
        char *answer = NULL;
        CHECK_SOON((answer = ask(ref, MOTET_TYPE_IDENTIFY, "")) != NULL);
        free(answer);
        for (int traces = 0; traces < 60; traces++) {
            CHECK_CODE(traces < 50, motet_log_admit_stack_trace(system, "the till is empty"));
        }
        motet_ref_free(ref);
        end_system(system);
    }
    motet_log_close(log);
    void *taken = NULL;
    CHECK(pthread_join(reader, &taken) == 0);
    CHECK((intptr_t)taken >= 100);
    motet_log_free(log);
}

static void the_program_adds_lines_and_waits_for_them(void) {
    motet_log_t *log = motet_log_new();
    motet_log_line_t *line = NULL;
    motet_log_add(log, MOTET_LOG_ERROR + 1, "shop", "actor", "has no level", 6);
    motet_log_add(log, MOTET_LOG_INFO, "shop", "actor", "two\nlines\x1b[2J\r\n\tat\tthree\n", 7);
    CHECK_OK(motet_log_take(log, 0, &line));
    const char *const entry = "two\n  | lines\\x1b[2J\\r\n  |     at\\tthree";
    CHECK_TEXT(entry, motet_log_line_text(line));
    CHECK_CODE(7, motet_log_line_tag(line));
    CHECK_CODE(MOTET_E_TIMEOUT, motet_log_flush(log));
    motet_log_line_free(line);
    CHECK_CODE(MOTET_OK, motet_log_flush(log));

    motet_log_add(log, MOTET_LOG_INFO, "shop", "actor", entry, 0); /* as a binding passes a line on */
    CHECK_OK(motet_log_take(log, 0, &line));
    CHECK_TEXT(entry, motet_log_line_text(line));
    motet_log_line_free(line);
    motet_log_free(log);
}

static void null_is_refused(void) {
    motet_log_t *log = motet_log_new();
    motet_log_line_t *line = NULL;
    motet_config_t *config = motet_config_new();
    CHECK_ERROR(MOTET_E_INVALID, "config", motet_config_set_log(NULL, log));
    CHECK_OK(motet_config_set_log(config, NULL));
    CHECK_ERROR(MOTET_E_INVALID, "log", motet_log_take(NULL, 0, &line));
    CHECK_ERROR(MOTET_E_INVALID, "out", motet_log_take(log, 0, NULL));
    CHECK_CODE(MOTET_E_INVALID, motet_log_line_level(NULL));
    CHECK_TEXT("", motet_log_line_text(NULL));
    CHECK_TEXT("", motet_log_line_system(NULL));
    CHECK_TEXT("", motet_log_line_category(NULL));
    CHECK(motet_log_line_time(NULL) == 0);
    motet_log_line_free(NULL);
    motet_log_close(NULL);
    motet_log_free(NULL);
    motet_log_free(log);
    motet_config_free(config);
}

int main(int argc, char **argv) {
    const test_t tests[] = {
        TEST(what_a_system_says_reaches_the_program),
        TEST(systems_share_a_log_that_a_thread_reads_to_its_end),
        TEST(the_program_adds_lines_and_waits_for_them),
        TEST(null_is_refused),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
