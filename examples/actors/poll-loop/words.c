/* Runs an actor in the program's own loop around poll(). docs/event-loops.md explains it. */
#define _POSIX_C_SOURCE 200809L
#include <motet/motet.h>

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define JOURNAL 1 /* the number of the actor that runs in the loop */
#define MAX_OPEN 100
#define MAX_IDLE_MS 60000

typedef struct app {
    motet_system_t *system;
    motet_dispatcher_t *dispatcher;
    motet_batch_t *batch;
    motet_ref_t *counter, *journal;
    motet_type_t line, words;
    uint64_t asked, answered;
    int long_lines;
    char input[4096];
    size_t used;
} app_t;

static void check(motet_error_t *error) {
    if (error != NULL) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static int64_t now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* An actor on a thread of the engine: replies with the number of words, and passes long lines to the journal. */
static int32_t count_words(motet_context_t *context, const motet_message_t *message, void *state) {
    const app_t *app = state;
    if (motet_message_type(message) != app->line) {
        return MOTET_E_UNHANDLED;
    }
    const uint8_t *text = motet_message_data(message);
    int words = 0;
    for (size_t i = 0; i < motet_message_size(message); i++) {
        words += text[i] != ' ' && (i == 0 || text[i - 1] == ' ');
    }
    if (words > 3) {
        motet_context_tell(context, app->journal, app->line, text, motet_message_size(message));
    }
    char reply[16];
    int size = snprintf(reply, sizeof reply, "%d", words);
    return motet_context_reply(context, app->words, (const uint8_t *)reply, (size_t)size);
}

static void start(app_t *app) {
    check(motet_system_start(NULL, &app->system));
    check(motet_dispatcher_new(app->system, &app->dispatcher));
    app->batch = motet_batch_new();
    app->line = motet_system_type(app->system, "text.Line+utf8");
    app->words = motet_system_type(app->system, "text.Words+utf8");
    motet_props_t *journal = motet_props_new_polled(app->dispatcher, JOURNAL);
    motet_props_t *counter = motet_props_new(count_words, app);
    check(motet_system_spawn(app->system, journal, "journal", NULL, 0, &app->journal));
    check(motet_system_spawn(app->system, counter, "counter", NULL, 0, &app->counter));
    motet_props_free(journal);
    motet_props_free(counter);
}

/* Asks the counter about each complete line. Returns 0 at the end of the input, and for a line that is too long. */
static int read_lines(app_t *app) {
    ssize_t size = read(STDIN_FILENO, app->input + app->used, sizeof app->input - app->used);
    if (size <= 0) {
        return size < 0 && errno == EINTR;
    }
    app->used += (size_t)size;
    char *line = app->input, *end;
    while ((end = memchr(line, '\n', app->used)) != NULL) {
        int32_t code = motet_dispatcher_ask(app->dispatcher, app->counter, app->asked + 1, app->line,
                                            (const uint8_t *)line, (size_t)(end - line), 5000, NULL, NULL, 0);
        if (code == MOTET_OK) {
            app->asked++;
        } else {
            fprintf(stderr, "ask: %s\n", motet_code_text(code));
        }
        app->used -= (size_t)(end + 1 - line);
        line = end + 1;
    }
    memmove(app->input, line, app->used);
    return 1;
}

static void handle(app_t *app, const motet_delivery_t *delivery) {
    const char *data = (const char *)motet_batch_arena(app->batch) + delivery->data_offset;
    int size = (int)delivery->data_size;
    if (delivery->kind == MOTET_DELIVERY_REPLY) {
        printf("line %" PRIu64 ": %.*s words\n", delivery->correlation, size, data);
        app->answered++;
    } else if (delivery->kind == MOTET_DELIVERY_FAILURE) {
        printf("line %" PRIu64 ": %.*s\n", delivery->correlation, size, data);
        app->answered++;
    } else if (delivery->kind == MOTET_DELIVERY_MESSAGE && delivery->actor == JOURNAL) {
        if (delivery->type == app->line) {
            app->long_lines++;
        } else if (delivery->type == MOTET_TYPE_POST_STOP) {
            printf("%d long lines\n", app->long_lines);
        }
    }
}

/* Handles all that is ready, without waiting. Returns 0 when the system has closed. */
static int run_actors(app_t *app) {
    int64_t count = motet_dispatcher_poll(app->dispatcher, app->batch, 64, 0);
    for (int64_t i = 0; i < count; i++) {
        const uint8_t *record = motet_batch_records(app->batch) + i * motet_batch_stride(app->batch);
        handle(app, (const void *)record);
    }
    if (count > 0) {
        motet_batch_complete(app->batch);
    }
    return count >= 0;
}

int main(void) {
    static app_t app;
    start(&app);
    int reading = 1, closing = 0;
    int64_t deadline = now_ms() + MAX_IDLE_MS;
    struct pollfd sources[] = {{STDIN_FILENO, POLLIN, 0}, {motet_dispatcher_fd(app.dispatcher), POLLIN, 0}};
    for (;;) {
        uint64_t open = app.asked - app.answered;
        if (!reading && open == 0 && !closing) {
            closing = 1;
            check(motet_shutdown_begin(app.system, MOTET_SHUTDOWN_ACTOR_SYSTEM_TERMINATE, NULL, 5000));
        }
        sources[0].fd = reading && open < MAX_OPEN ? STDIN_FILENO : -1;
        int64_t left = deadline - now_ms();
        int ready = poll(sources, 2, !reading ? -1 : left > 0 ? (int)left : 0);
        if (ready == 0) {
            reading = 0; /* no input for a minute */
        } else if (ready > 0 && sources[0].revents != 0) {
            reading = read_lines(&app);
            deadline = now_ms() + MAX_IDLE_MS;
        }
        if (ready > 0 && sources[1].revents != 0 && !run_actors(&app)) {
            break;
        }
    }
    check(motet_system_wait(app.system, -1));
    motet_batch_free(app.batch);
    motet_ref_free(app.counter);
    motet_ref_free(app.journal);
    motet_dispatcher_free(app.dispatcher);
    motet_system_free(app.system);
    return 0;
}
