#include <motet/motet.hpp>

#include <iostream>
#include <map>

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

// All accounts of one partition.
struct Accounts {
    using Messages = motet::Messages<Payment>;
    std::map<std::string, std::int64_t> balances;

    void receive(motet::Context &context, const Payment &payment) {
        context.reply(Balance{balances[payment.customer] += payment.amount});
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

    auto props = motet::partitions(motet::actor<Accounts>(), 50, {.key = "customer"});
    motet::Ref here = first.spawn(props, "accounts");
    motet::Ref there = second.spawn(props, "accounts");
    for (const Payment &payment : {Payment{"Ada", 10}, Payment{"Bob", 25}}) {
        Balance once = here.ask<Balance>(payment, 60s).get();
        Balance twice = there.ask<Balance>(payment, 60s).get();
        std::cout << payment.customer << " " << once.amount << " " << twice.amount << "\n";
    }
}
