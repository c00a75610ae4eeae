#include <motet/motet.hpp>

#include <print>

using namespace std::chrono_literals;

struct Account : motet::Entity {
    std::int64_t balance = 0;
    MOTET_FIELDS(balance)

    void deposit(std::int64_t amount) { balance += amount; }

    MOTET_METHODS(Account, "accounts", (deposit, amount))
    MOTET_OPTIONS(Account, .attempts = 3, .publish_state = true, .open_to_clients = {"deposit"})
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Account>({.passivate_after = 1min});
    for (const std::string key : {"acme/ada", "acme/bob", "other/eve"}) {
        system.entity<Account>(key).call<&Account::deposit>(10).ask().get();
    }

    motet::store::ListKeys request;
    request.prefix = "acme/";
    const auto page = system.stored_keys("accounts", request).get();
    for (const std::string &key : page.keys) {
        std::println("{}", key);
    }
}
