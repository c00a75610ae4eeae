#include <motet/motet.hpp>

#include <print>

struct Account : motet::Entity {
    std::int64_t balance = 0;
    MOTET_FIELDS(balance)

    std::int64_t deposit(std::int64_t amount) { return balance += amount; }

    MOTET_METHODS(Account, "accounts", (deposit, amount))
};

int main() {
    motet::Config config;
    config.set("cluster.url", "sqlite:bank.db").set("log.level", "error");
    motet::System staying(config);
    auto ada = staying.entity<Account>("ada");
    {
        motet::System leaving(config);
        leaving.host<Account>();
        std::println("Ada has {}", ada.call<&Account::deposit>(10).ask().get());  // on the node that will leave
        staying.host<Account>();
    }
    std::println("Ada has {}", ada.call<&Account::deposit>(10).ask().get());  // on the node that has stayed
}
