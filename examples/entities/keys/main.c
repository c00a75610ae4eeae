#include <motet/motet.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int32_t deposit(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
    return motet_value_set_int(self, "balance", motet_value_int(self, "balance") + motet_value_int(in, "amount"));
}

static const motet_member_t account[] = {
    {"option publish_state = on"},
    {"option open_to_clients = deposit"},
    {"balance: i64"},
    {"deposit(amount: i64)", deposit},
    {nullptr},
};

static void check(motet_error_t *error) {
    if (error != nullptr) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

static void print_keys(motet_system_t *system) {
    motet_ref_t *any = nullptr;
    motet_bytes_t *ask = nullptr, *page = nullptr;
    motet_future_t *future = nullptr;
    const char *json = "{\"prefix\": \"acme/\"}";
    check(motet_json_to_msgpack((const uint8_t *)json, strlen(json), &ask));
    check(motet_system_entity(system, "accounts", (const uint8_t *)"any", 3, &any));
    check(motet_ref_ask(any, MOTET_TYPE_LIST_KEYS, motet_bytes_data(ask), motet_bytes_size(ask), 30 * MOTET_SECOND,
                        &future));
    check(motet_future_wait(future));
    const motet_message_t *reply = motet_future_reply(future);
    check(motet_json_from_msgpack(motet_message_data(reply), motet_message_size(reply), &page));
    printf("%.*s\n", (int)motet_bytes_size(page), (const char *)motet_bytes_data(page));
    motet_bytes_free(page);
    motet_bytes_free(ask);
    motet_future_free(future);
    motet_ref_free(any);
}

int main() {
    motet_system_t *system = nullptr;
    motet_props_t *props = nullptr;
    check(motet_system_start(nullptr, &system));
    check(motet_system_declare_class(system, "accounts", account, sizeof *account, &props));
    check(motet_props_set(props, "entities.passivate-after", "1m"));
    check(motet_system_host(system, "accounts", props, nullptr));
    motet_props_free(props);

    const char *keys[] = {"acme/ada", "acme/bob", "other/eve"};
    for (int i = 0; i < 3; ++i) {
        motet_request_t *request = motet_request_new(system, "accounts.deposit", keys[i]);
        const motet_value_t *nothing = nullptr;
        motet_value_set_int(motet_request_arguments(request), "amount", 10);
        check(motet_request_wait(request, &nothing));
        motet_request_free(request);
    }
    print_keys(system);
    check(motet_system_close(system, 10 * MOTET_SECOND));
    motet_system_free(system);
}
