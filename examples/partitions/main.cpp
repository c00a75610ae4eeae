#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

struct Payment {
    std::string customer;
    std::int64_t amount = 0;
    MOTET_FIELDS(customer, amount)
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
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);

    auto props = motet::partitions(motet::actor<Account>(), 50, {.key = "customer", .entities = true});
    motet::Ref here = first.spawn(props, "accounts");
    motet::Ref there = second.spawn(props, "accounts");
    for (const Payment &payment : {Payment{"Ada", 10}, Payment{"Bob", 25}}) {
        Balance once = first.ask<Balance>(here, payment, 60s).get();
        Balance twice = second.ask<Balance>(there, payment, 60s).get();
        std::cout << payment.customer << " " << once.amount << " " << twice.amount << "\n";
    }
}
