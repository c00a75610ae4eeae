#include <motet/method.h>

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int32_t withdraw(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    int64_t balance = motet_value_int(self, "balance"), amount = motet_value_int(in, "amount");
    if (amount > balance) {
        return motet_context_refuse(context, "NoFunds", "only %" PRId64 " left", balance);
    }
    return motet_value_set_int(self, "balance", balance - amount);
}

static const motet_member_t wallet[] = {
    {"balance: i64 = 100"},
    {"withdraw(amount: i64)", withdraw},
    {nullptr},
};

static int32_t place(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    motet_value_set_text(self, "status", "paying");
    const char *customer = motet_value_text(in, "customer");
    motet_request_t *payment = motet_request_new(motet_context_system(context), "wallets.withdraw", customer);
    motet_value_set_int(motet_request_arguments(payment), "amount", motet_value_int(in, "price"));
    motet_request_done(payment, "orders.paid");
    motet_request_failed(payment, "orders.cancel");
    return motet_context_post(context, payment);
}

static int32_t paid(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(self, "status", "paid");
}

static int32_t cancel(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(self, "status", "canceled");
}

static int32_t get_status(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_text(out, nullptr, motet_value_text(self, "status"));
}

static const motet_member_t order[] = {
    {"status: text = \"new\""}, {"place(customer: text, price: i64)", place}, {"paid()", paid},
    {"cancel()", cancel},       {"get_status() -> text", get_status},         {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static void host(motet_system_t *system, const char *name, const motet_member_t *members) {
    motet_props_t *props = nullptr;
    check(motet_system_declare_class(system, name, members, sizeof *members, &props));
    check(motet_system_host(system, name, props, nullptr));
    motet_props_free(props);
}

/* Prints the status of an order, as soon as that differs from an earlier one. */
static void print_status(motet_system_t *system, const char *key, const char *earlier) {
    for (int is_new = 0; !is_new; poll(nullptr, 0, 10)) {
        motet_request_t *request = motet_request_new(system, "orders.get_status", key);
        const motet_value_t *status = nullptr;
        check(motet_request_wait(request, &status));
        is_new = strcmp(motet_value_text(status, nullptr), earlier) != 0;
        if (is_new) {
            printf("The %s order is %s\n", key, motet_value_text(status, nullptr));
        }
        motet_request_free(request);
    }
}

int main() {
    motet_system_t *system = nullptr;
    check(motet_system_start(nullptr, &system));
    host(system, "wallets", wallet);
    host(system, "orders", order);
    const char *keys[] = {"first", "second"};
    for (int i = 0; i < 2; ++i) {
        motet_request_t *request = motet_request_new(system, "orders.place", keys[i]);
        motet_value_set_text(motet_request_arguments(request), "customer", "ada");
        motet_value_set_int(motet_request_arguments(request), "price", 70);
        check(motet_request_wait(request, nullptr));
        motet_request_free(request);
        print_status(system, keys[i], "paying");
    }
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);
}
