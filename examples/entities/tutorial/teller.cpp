#include "account.hpp"

#include <print>
#include <random>
#include <thread>

using namespace std::chrono_literals;

int main() {
    motet::System system(motet::Config().set("log.level", "warning"));
    auto ada = system.entity<Account>("ada");
    std::random_device random;
    while (true) {
        std::string key = std::to_string(random()) + "-" + std::to_string(random());
        Receipt receipt = ada.call<&Account::deposit>(10).ask({.idempotency_key = key}).get();
        std::println("Ada has {} ({})", receipt.balance, receipt.served_by);
        std::fflush(stdout);
        std::this_thread::sleep_for(1s);
    }
}
