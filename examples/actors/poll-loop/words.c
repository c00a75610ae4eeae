/* Calls an entity from the program's own loop around poll(). docs/event-loops.md explains it. */
#define _POSIX_C_SOURCE 200809L
#include <motet/motet.h>

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MAX_OPEN 100

typedef struct app {
    motet_system_t *system;
    int asked, answered;
    char input[4096];
    size_t used;
} app_t;

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

/* It runs on a thread of Motet, and adds the words of a line to the stored total. */
static int32_t count(motet_context_t *, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    const char *text = motet_value_text(in, "line");
    int64_t words = 0;
    for (size_t i = 0; text[i] != '\0'; i++) {
        words += text[i] != ' ' && (i == 0 || text[i - 1] == ' ');
    }
    motet_value_set_int(self, "total", motet_value_int(self, "total") + words);
    return motet_value_set_int(out, nullptr, words);
}

static const motet_member_t counter[] = {
    {"total: i64"},
    {"count(line: text) -> i64", count},
    {nullptr},
};

/* It runs in the loop, so it can use the data of the program without a lock. */
static void on_words(motet_request_t *request, const motet_error_t *error, const motet_value_t *words, void *argument) {
    app_t *app = argument;
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
    } else {
        const char *line = motet_value_text(motet_request_arguments(request), "line");
        printf("%" PRId64 " words: %s\n", motet_value_int(words, nullptr), line);
    }
    app->answered++;
    motet_request_free(request);
}

/* Sends each complete line to the counter. Returns 0 at the end of the input, and for a line that is too long. */
static int read_lines(app_t *app) {
    ssize_t size = read(STDIN_FILENO, app->input + app->used, sizeof app->input - app->used);
    if (size <= 0) {
        return size < 0 && errno == EINTR;
    }
    app->used += (size_t)size;
    char *line = app->input, *end;
    while ((end = memchr(line, '\n', app->used)) != nullptr) {
        *end = '\0';
        motet_request_t *request = motet_request_new(app->system, "counters.count", "input");
        motet_value_set_text(motet_request_arguments(request), "line", line);
        if (motet_request_next(request, "main", on_words, app) == MOTET_OK) {
            app->asked++;
        } else {
            motet_request_free(request);
        }
        app->used -= (size_t)(end + 1 - line);
        line = end + 1;
    }
    memmove(app->input, line, app->used);
    return 1;
}

int main() {
    static app_t app;
    struct pollfd sources[] = {{STDIN_FILENO, POLLIN, 0}, {-1, POLLIN, 0}};
    motet_props_t *props = nullptr;
    check(motet_system_start(nullptr, &app.system));
    check(motet_event_loop_add(app.system, "main", &sources[1].fd));
    check(motet_system_declare_class(app.system, "counters", counter, sizeof *counter, &props));
    check(motet_system_host(app.system, "counters", props, nullptr));
    motet_props_free(props);

    int is_reading = 1;
    while (motet_event_loop_run(app.system, "main") >= 0 && (is_reading || app.answered < app.asked)) {
        sources[0].fd = is_reading && app.asked - app.answered < MAX_OPEN ? STDIN_FILENO : -1;
        if (poll(sources, 2, -1) > 0 && sources[0].revents != 0) {
            is_reading = read_lines(&app);
        }
    }
    check(motet_system_close(app.system, 10 * MOTET_SECOND));
    motet_system_free(app.system);
    return 0;
}
