#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

struct Payment {
    std::int64_t amount = 0;
    MOTET_FIELDS(amount)
};
struct Balance {
    std::int64_t amount = 0;
    MOTET_FIELDS(amount)
};
MOTET_MESSAGE(Payment, "bank.Payment");
MOTET_MESSAGE(Balance, "bank.Balance");

struct Account {
    using Messages = motet::Messages<Payment>;
    std::int64_t balance = 0;

    void receive(motet::Context &context, const Payment &payment) {
        balance += payment.amount;
        context.reply(Balance{balance});
    }
};

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System first(config);
    first.host("accounts", motet::actor<Account>());
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    for (const auto &[customer, amount] : {std::pair{"Ada", 10}, std::pair{"Bob", 25}}) {
        Balance once = first.entity("accounts", customer).ask<Balance>(Payment{amount}, 60s).get();
        Balance twice = second.entity("accounts", customer).ask<Balance>(Payment{amount}, 60s).get();
        std::cout << customer << " " << once.amount << " " << twice.amount << "\n";
    }
}
