#include <motet/method.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static int32_t say(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_t *line = motet_context_new_row(context, "lines");
    motet_value_set_text(line, "author", motet_value_text(in, "author"));
    motet_value_set_text(line, "text", motet_value_text(in, "text"));
    motet_context_append(context, line, nullptr);
    return motet_value_set_int(out, nullptr, motet_context_last_row(context, "lines"));
}

static const motet_member_t chat[] = {
    {"option followed = lines"},
    {"record Line(author: text, text: text)"},
    {"lines: row-list of Line"},
    {"say(author: text, text: text) -> i64", say},
    {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static void speak(motet_system_t *system, const char *author, const char *text) {
    motet_request_t *request = motet_request_new(system, "chats.say", "lobby");
    motet_value_set_text(motet_request_arguments(request), "author", author);
    motet_value_set_text(motet_request_arguments(request), "text", text);
    check(motet_request_wait(request, nullptr));
    motet_request_free(request);
}

int main() {
    motet_system_t *system = nullptr;
    motet_props_t *props = nullptr;
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare_class(system, "chats", chat, sizeof *chat, &props));
    check(motet_system_host(system, "chats", props, nullptr));
    motet_props_free(props);
    speak(system, "ada", "Hello");
    speak(system, "bob", "Hi");

    motet_request_t *lines = motet_request_follow(system, "chats.lines", "lobby");
    motet_value_set_int(motet_request_arguments(lines), "after", 1);
    for (;;) {
        const motet_value_t *row = nullptr;
        check(motet_request_wait(lines, &row));
        const motet_value_t *line = motet_value_part(row, "value");
        int64_t id = motet_value_int(row, "id");
        printf("%" PRId64 " %s: %s\n", id, motet_value_text(line, "author"), motet_value_text(line, "text"));
        if (id == 3) {
            break;
        }
        speak(system, "ada", "Lunch?");
    }
    motet_request_free(lines);
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);
}
