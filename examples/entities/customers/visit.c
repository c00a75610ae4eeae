#include <motet/method.h>
#include <stdio.h>

int main(int count, char **names) {
    motet_member_t customer[] = {{.declaration = "visit() -> int"}, {}};
    motet_system_t *system = nullptr;
    const motet_value_t *visits = nullptr;
    motet_error_t *error = motet_system_start(nullptr, &system);
    error = error ? error : motet_system_declare_class(system, "customers", customer, sizeof *customer, nullptr);
    error = error ? error : motet_request_wait(motet_request_new(system, "customers.visit", names[1]), &visits);
    error ? puts(motet_error_message(error)) : printf("visit %d\n", (int)motet_value_int(visits, nullptr));
    return motet_system_close(system, 10 * MOTET_SECOND) || error;
}
