#include <motet/motet.h>

#include <stdio.h>
#include <stdlib.h>

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static int32_t greet(motet_context_t *context, const motet_message_t *message, void *) {
    motet_system_t *system = motet_context_system(context);
    if (motet_message_type(message) != motet_system_type(system, "hello.Greet")) {
        return MOTET_E_UNHANDLED;
    }
    char text[256];
    snprintf(text, sizeof text, "Hello, %s!", motet_value_text(motet_context_in(context), "name"));
    motet_value_t *greeting = motet_value_new(system, "hello.Greeting", nullptr);
    motet_value_set_text(greeting, "text", text);
    int32_t code = motet_context_reply_value(context, greeting);
    motet_error_free(motet_value_free(greeting));
    return code;
}

int main() {
    motet_system_t *system = nullptr;
    motet_ref_t *greeter = nullptr;
    motet_future_t *future = nullptr;
    motet_props_t *props = motet_props_new(greet, nullptr);
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare(system, "hello.Greet(name: text) -> hello.Greeting"));
    check(motet_system_declare(system, "hello.Greeting(text: text)"));
    check(motet_system_spawn(system, props, "greeter", nullptr, 0, &greeter));

    motet_value_t *request = motet_value_new(system, "hello.Greet", nullptr);
    motet_value_set_text(request, "name", "world");
    check(motet_ref_ask_value(greeter, request, 5 * MOTET_SECOND, &future));
    check(motet_value_free(request));
    check(motet_future_wait(future));

    motet_value_t *reply = motet_value_new(system, "hello.Greeting", motet_future_reply(future));
    printf("%s\n", motet_value_text(reply, "text"));
    check(motet_value_free(reply));

    motet_future_free(future);
    motet_ref_free(greeter);
    motet_props_free(props);
    check(motet_system_close(system, 5 * MOTET_SECOND));
    motet_system_free(system);
    return 0;
}
