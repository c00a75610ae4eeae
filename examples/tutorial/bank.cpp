#include "account.hpp"

int main() {
    motet::System system;
    system.host("accounts", motet::durable(account()));
    system.wait_closed();
}
