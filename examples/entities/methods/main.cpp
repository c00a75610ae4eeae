#include <motet/motet.hpp>

#include <print>

MOTET_REFUSAL(NoFunds);

struct Account : motet::Entity {
    std::int64_t balance = 0;
    MOTET_FIELDS(balance)

    std::int64_t deposit(std::int64_t amount) { return balance += amount; }

    std::int64_t withdraw(std::int64_t amount) {
        if (amount > balance) {
            throw NoFunds("only " + std::to_string(balance) + " left");
        }
        return balance -= amount;
    }

    MOTET_METHODS(Account, "accounts", (deposit, amount), (withdraw, amount))
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Account>();
    auto ada = system.entity<Account>("ada");

    std::println("Ada has {}", ada.call<&Account::deposit>(100).ask().get());
    try {
        ada.call<&Account::withdraw>(500).ask().get();
    } catch (const NoFunds &refusal) {
        std::println("refused: {}", refusal.text());
    }
    for (int i = 0; i < 2; ++i) {  // a retry with the same key counts once
        std::println("Ada has {}", ada.call<&Account::withdraw>(30).ask({.idempotency_key = "rent"}).get());
    }
}
