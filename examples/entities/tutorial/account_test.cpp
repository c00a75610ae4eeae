#include "account.hpp"

#include <motet/testkit.hpp>

#include <cstdlib>
#include <print>

void expect_balance(const motet::RefTo<Account> &ada, const std::string &key, std::int64_t expected) {
    Receipt receipt = ada.call<&Account::deposit>(10).ask({.idempotency_key = key}).get();
    if (receipt.balance != expected) {
        std::println(stderr, "Ada has {}, not {}", receipt.balance, expected);
        std::exit(1);
    }
}

void expect_refusal(const motet::RefTo<Account> &ada) {
    try {
        ada.call<&Account::withdraw>(1000).ask({.idempotency_key = "too much"}).get();
    } catch (const NoFunds &) {
        return;
    }
    std::println(stderr, "Ada could withdraw more than she has");
    std::exit(1);
}

void deposits_survive_a_crash(motet::TestKit &kit) {
    motet::Config config;
    config.set("cluster.url", "sqlite:test.db").set("log.level", "off");
    motet::System bank = kit.start(config, 1), teller = kit.start(config, 2);
    bank.host<Account>();
    auto ada = teller.entity<Account>("ada");
    kit.store_faults(0.1);
    expect_balance(ada, "first", 10);
    expect_balance(ada, "second", 20);

    kit.crash(1);
    motet::System next_bank = kit.start(config, 1);
    next_bank.host<Account>();
    expect_balance(ada, "second", 20);  // the same key, so it must not count again
    expect_refusal(ada);
    expect_balance(ada, "third", 30);
}

int main() {
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
        std::println("seed {}", seed);
        motet::TestKit kit(seed);
        deposits_survive_a_crash(kit);
    }
    std::println("PASS");
}
