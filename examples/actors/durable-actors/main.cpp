#include <motet/motet.hpp>

#include <iostream>

struct Deposit {
    std::int64_t amount = 0;
    MOTET_FIELDS(amount)
};
struct Balance {
    std::int64_t amount = 0;
    MOTET_FIELDS(amount)
};
MOTET_MESSAGE(Deposit, "bank.Deposit");
MOTET_MESSAGE(Balance, "bank.Balance");

motet::Props account() {
    return motet::actor([](motet::Context &context, const Deposit &deposit) {
        Balance balance = context.state<Balance>().value_or(Balance{});
        balance.amount += deposit.amount;
        context.save(balance);
        context.reply(balance);  // leaves when the balance is stored
    });
}

int main() {
    motet::Config config;
    config.set("log.level", "error");
    for (int run = 0; run < 2; ++run) {
        motet::System system(config);
        system.host("accounts", motet::durable(account()));
        motet::Ref ada = system.entity("accounts", "Ada");
        std::cout << "Ada has " << ada.ask<Balance>(Deposit{10}).get().amount << "\n";
    }
}
