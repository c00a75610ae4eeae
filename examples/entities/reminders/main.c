#include <motet/method.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int32_t reserve(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_set_text(self, "status", "reserved");
    motet_request_t *expiry = motet_request_new(motet_context_system(context), "seats.release", nullptr);
    motet_context_remind(context, "expiry", "after 1s", expiry);
    return motet_value_set_text(out, nullptr, "reserved");
}

static int32_t release(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(self, "status", "free");
}

static int32_t get_status(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(out, nullptr, motet_value_text(self, "status"));
}

static const motet_member_t seat[] = {
    {"status: text = \"free\""},
    {"reserve() -> text", reserve},
    {"release()", release},
    {"get_status() -> text", get_status},
    {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static motet_system_t *start() {
    motet_system_t *system = nullptr;
    motet_props_t *props = nullptr;
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare_class(system, "seats", seat, sizeof *seat, &props));
    check(motet_system_host(system, "seats", props, nullptr));
    motet_props_free(props);
    return system;
}

/* Prints the status of a seat, as soon as that differs from an earlier one. */
static void print_status(motet_system_t *system, const char *key, const char *earlier) {
    for (int is_new = 0; !is_new; poll(nullptr, 0, 10)) {
        motet_request_t *request = motet_request_new(system, "seats.get_status", key);
        const motet_value_t *status = nullptr;
        check(motet_request_wait(request, &status));
        is_new = strcmp(motet_value_text(status, nullptr), earlier) != 0;
        if (is_new) {
            printf("The seat is %s\n", motet_value_text(status, nullptr));
        }
        motet_request_free(request);
    }
}

int main() {
    motet_system_t *system = start();
    motet_request_t *request = motet_request_new(system, "seats.reserve", "12A");
    const motet_value_t *status = nullptr;
    check(motet_request_wait(request, &status));
    printf("The seat is %s\n", motet_value_text(status, nullptr));
    motet_request_free(request);
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);

    motet_system_t *restarted = start();
    print_status(restarted, "12A", "reserved");
    check(motet_system_close(restarted, 10 * MOTET_SECOND));
    motet_system_free(restarted);
}
