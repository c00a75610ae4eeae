/* Calls count(text) of the entity paragraphs/NUMBER for each line of its input. It ends if a call fails. */
#define _POSIX_C_SOURCE 200809L
#include <motet/motet.h>

#include <stdio.h>
#include <stdlib.h>

/* Python hosts the paragraphs. A caller needs only the signature. */
static const motet_member_t paragraph[] = {{.declaration = "count(text: text)"}, {}};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static void count(motet_system_t *system, long number, const char *text) {
    char key[24];
    snprintf(key, sizeof key, "%ld", number);
    motet_request_t *request = motet_request_new(system, "paragraphs.count", key);
    motet_value_set_text(motet_request_arguments(request), "text", text);

    /* The only code for tracing in the demo: the trace follows the messages by itself. */
    motet_span_t *span = nullptr;
    check(motet_span_start(system, "read", nullptr, 0, &span));
    motet_trace_enter(motet_span_trace(span));
    check(motet_request_wait(request, nullptr));
    motet_trace_enter(nullptr);
    motet_span_end(span, MOTET_OK, nullptr);
    motet_request_free(request);
}

int main() {
    motet_system_t *system = nullptr;
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare_class(system, "paragraphs", paragraph, sizeof *paragraph, nullptr));

    char *line = nullptr;
    size_t capacity = 0;
    for (long number = 1; getline(&line, &capacity, stdin) > 0; number++) {
        count(system, number, line);
    }
    free(line);

    check(motet_system_wait(system, -1));
    motet_system_free(system);
    return 0;
}
