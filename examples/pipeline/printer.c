/* The sink prints one line for each receipt. It is a singleton, so receipts wait while its only node restarts. */
#include <motet/motet.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static int32_t print(motet_context_t *context, const motet_message_t *message, void *) {
    if (motet_message_type(message) != motet_system_type(motet_context_system(context), "shop.Receipt")) {
        return MOTET_E_UNHANDLED;
    }
    const motet_value_t *receipt = motet_context_in(context);
    if (receipt != nullptr) { /* otherwise it does not fit the declaration, and is a dead letter */
        printf("%" PRId64 " %s %" PRId64 " %" PRId64 "\n", motet_value_int(receipt, "number"),
               motet_value_text(receipt, "customer"), motet_value_int(receipt, "orders"),
               motet_value_int(receipt, "total"));
        fflush(stdout);
    }
    return MOTET_OK;
}

int main() {
    motet_config_t *config = motet_config_new();
    check(motet_config_set(config, "shutdown.on-sigterm", "on"));
    check(motet_config_declare(config, "shop.Receipt(number: i64, customer: text, orders: i64, total: i64)"));
    motet_system_t *system = nullptr;
    check(motet_system_start(config, &system));
    motet_config_free(config);

    motet_props_t *props = motet_props_new(print, nullptr);
    check(motet_props_set(props, "singleton", "on"));
    check(motet_system_spawn(system, props, "printer", nullptr, 0, nullptr));
    motet_props_free(props);

    check(motet_system_wait(system, -1)); /* fails if the close has lost a message */
    motet_system_free(system);
    return 0;
}
