#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

struct Payment {
    std::chrono::system_clock::time_point at;
    std::string amount;
    std::vector<std::string> items;
    MOTET_FIELDS(at, amount, items)
};
MOTET_MESSAGE(Payment, "shop.Payment");

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System shop(config), office(config);
    shop.spawn(motet::actor([](motet::Context &context, const Payment &payment) { context.reply(payment); }), "echo");
    motet::Ref echo = office.ref(shop.address() + "/user/echo");

    Payment sent{std::chrono::system_clock::now(), "3.60", {"bread", "milk"}};
    Payment back = echo.ask<Payment>(sent, 60s).get();
    std::cout << back.amount << " for " << back.items.size() << " items\n";
}
