#include "account.hpp"

int main() {
    motet::System system;
    system.host<Account>();
    system.wait_closed();
}
