#include <motet/method.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static int32_t deposit(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    int64_t balance = motet_value_int(self, "balance") + motet_value_int(in, "amount");
    motet_value_set_int(self, "balance", balance);
    return motet_value_set_int(out, nullptr, balance);
}

static int32_t withdraw(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    int64_t balance = motet_value_int(self, "balance"), amount = motet_value_int(in, "amount");
    if (amount > balance) {
        return motet_context_refuse(context, "NoFunds", "only %" PRId64 " left", balance);
    }
    motet_value_set_int(self, "balance", balance - amount);
    return motet_value_set_int(out, nullptr, balance - amount);
}

static const motet_member_t account[] = {
    {"balance: i64 = 0"},
    {"deposit(amount: i64) -> i64", deposit},
    {"withdraw(amount: i64) -> i64", withdraw},
    {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static void call(motet_system_t *system, const char *method, int64_t amount, const char *idempotency_key) {
    motet_request_t *request = motet_request_new(system, method, "ada");
    motet_value_set_int(motet_request_arguments(request), "amount", amount);
    motet_request_set(request, "idempotency-key", idempotency_key);
    const motet_value_t *balance = nullptr;
    motet_error_t *error = motet_request_wait(request, &balance);
    if (motet_error_refusal(error, "NoFunds") != nullptr) {
        printf("refused: %s\n", motet_error_refusal(error, "NoFunds"));
        motet_error_free(error);
    } else {
        check(error);
        printf("Ada has %" PRId64 "\n", motet_value_int(balance, nullptr));
    }
    motet_request_free(request);
}

int main() {
    motet_system_t *system = nullptr;
    motet_props_t *props = nullptr;
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare_class(system, "accounts", account, sizeof *account, &props));
    check(motet_system_host(system, "accounts", props, nullptr));
    motet_props_free(props);
    call(system, "accounts.deposit", 100, nullptr);
    call(system, "accounts.withdraw", 500, nullptr);
    for (int i = 0; i < 2; ++i) { /* a retry with the same key counts once */
        call(system, "accounts.withdraw", 30, "rent");
    }
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);
}
