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

static void copy_lines(motet_request_t *read, const motet_error_t *error, const motet_value_t *rows, void *out) {
    for (size_t i = 0; i < motet_value_count(rows); ++i) {
        motet_value_set(motet_value_add(out, nullptr), nullptr, motet_value_part(motet_value_at(rows, i), "value"));
    }
    motet_request_free(read);
}

static int32_t recent(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_request_t *last = motet_request_rows(context, "lines");
    motet_value_set_int(motet_request_arguments(last), "limit", -motet_value_int(in, "count"));
    return motet_context_call(context, last, copy_lines, out);
}

static const motet_member_t chat[] = {
    {"record Line(author: text, text: text)"},
    {"lines: row-list of Line"},
    {"say(author: text, text: text) -> i64", say},
    {"recent(count: i32) -> list of Line", recent},
    {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static int64_t speak(motet_system_t *system, const char *author, const char *text) {
    motet_request_t *request = motet_request_new(system, "chats.say", "lobby");
    motet_value_set_text(motet_request_arguments(request), "author", author);
    motet_value_set_text(motet_request_arguments(request), "text", text);
    const motet_value_t *result = nullptr;
    check(motet_request_wait(request, &result));
    int64_t number = motet_value_int(result, nullptr);
    motet_request_free(request);
    return number;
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
    printf("line %" PRId64 "\n", speak(system, "ada", "Lunch?"));

    motet_request_t *request = motet_request_new(system, "chats.recent", "lobby");
    motet_value_set_int(motet_request_arguments(request), "count", 2);
    const motet_value_t *lines = nullptr;
    check(motet_request_wait(request, &lines));
    for (size_t i = 0; i < motet_value_count(lines); ++i) {
        const motet_value_t *line = motet_value_at(lines, i);
        printf("%s: %s\n", motet_value_text(line, "author"), motet_value_text(line, "text"));
    }
    motet_request_free(request);
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);
}
