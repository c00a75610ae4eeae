#include <motet/motet.hpp>

#include <iostream>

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

    std::int64_t get_balance() const { return balance; }

    void transfer(const std::string &to, std::int64_t amount) {
        withdraw(amount);
        context().post(context().entity<Account>(to).call<&Account::deposit>(amount),
                       {.failed = context().self<Account>().call<&Account::deposit>(amount)});
    }

    MOTET_METHODS(Account, "accounts", (deposit, amount), (withdraw, amount), (get_balance), (transfer, to, amount))
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Account>();
    auto ada = system.entity<Account>("ada"), bob = system.entity<Account>("bob");

    std::cout << "Ada has " << ada.call<&Account::deposit>(100).ask(std::chrono::minutes(1)).get() << "\n";
    try {
        ada.call<&Account::withdraw>(500).ask().get();
    } catch (const NoFunds &refusal) {
        std::cout << "refused: " << refusal.text() << "\n";
    }

    ada.call<&Account::transfer>("bob", 30).ask().get();
    std::int64_t received = 0;
    while (received == 0) {  // the post arrives a moment later
        received = bob.call<&Account::get_balance>().ask().get();
    }
    std::cout << "Ada has " << ada.call<&Account::get_balance>().ask().get() << ", and Bob has " << received << "\n";
}
