#include <motet/method.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int32_t send_mail(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    char receipt[300];
    snprintf(receipt, sizeof receipt, "sent to %s", motet_value_text(in, "to"));
    return motet_value_set_text(out, nullptr, receipt);
}

static const motet_member_t mailer[] = {
    {"tasks"},
    {"send(to: text) -> text", send_mail},
    {nullptr},
};

static int32_t sign_up(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_set_text(self, "status", "mailing");
    motet_request_t *mail = motet_request_new(motet_context_system(context), "mailers.send", nullptr);
    motet_value_set_text(motet_request_arguments(mail), "to", motet_context_key(context));
    motet_request_done(mail, "signups.mailed");
    motet_request_failed(mail, "signups.gave_up");
    return motet_context_start_task(context, "welcome", mail);
}

static int32_t mailed(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(self, "status", motet_value_text(in, "outcome"));
}

static int32_t gave_up(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(self, "status", "failed");
}

static int32_t get_status(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(out, nullptr, motet_value_text(self, "status"));
}

static const motet_member_t signup[] = {
    {"status: text = \"new\""},           {"register()", sign_up},
    {"mailed(outcome: text)", mailed},    {"gave_up()", gave_up},
    {"get_status() -> text", get_status}, {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

/* Prints the status of a signup, as soon as that differs from an earlier one. */
static void print_status(motet_system_t *system, const char *key, const char *earlier) {
    for (int is_new = 0; !is_new; poll(nullptr, 0, 10)) {
        motet_request_t *request = motet_request_new(system, "signups.get_status", key);
        const motet_value_t *status = nullptr;
        check(motet_request_wait(request, &status));
        is_new = strcmp(motet_value_text(status, nullptr), earlier) != 0;
        if (is_new) {
            puts(motet_value_text(status, nullptr));
        }
        motet_request_free(request);
    }
}

int main() {
    motet_system_t *system = nullptr;
    motet_props_t *signups = nullptr, *mailers = nullptr;
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare_class(system, "mailers", mailer, sizeof *mailer, &mailers));
    check(motet_system_declare_class(system, "signups", signup, sizeof *signup, &signups));
    check(motet_system_host(system, "signups", signups, nullptr));
    motet_request_t *request = motet_request_new(system, "signups.register", "ada");
    check(motet_request_wait(request, nullptr));
    motet_request_free(request);
    print_status(system, "ada", "new"); /* the task waits, because no node serves it yet */

    check(motet_props_set(mailers, "tasks", "10"));
    check(motet_system_spawn(system, mailers, "mailers", nullptr, 0, nullptr));
    print_status(system, "ada", "mailing");
    motet_props_free(signups);
    motet_props_free(mailers);
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);
}
