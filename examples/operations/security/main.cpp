#include <motet/motet.hpp>

#include <print>

struct Account : motet::Entity {
    std::int64_t balance = 100;
    MOTET_FIELDS(balance)

    void deposit(std::int64_t amount) { balance += amount; }
    std::int64_t get_balance() const { return balance; }

    MOTET_METHODS(Account, "accounts", (deposit, amount), (get_balance))
    MOTET_OPTIONS(Account, .open_to_clients = {"get_balance"})
};

int main() {
    motet::Config config;
    config.set("log.level", "error").set("cluster.url", "sqlite:bank.db");
    motet::System member(config);
    member.host<Account>();

    motet::System client(config.set("cluster.client.enabled", "on"));
    auto ada = client.entity<Account>("ada");
    std::println("Ada has {}", ada.call<&Account::get_balance>().ask().get());
    try {
        ada.call<&Account::deposit>(1000).ask().get();
    } catch (const motet::Error &error) {
        std::println("deposit: {}", error.name());
    }
}
