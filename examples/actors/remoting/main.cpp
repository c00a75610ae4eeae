#include <motet/motet.hpp>

#include <print>

struct Order {
    std::string what;
    MOTET_FIELDS(what)
};
struct Receipt {
    std::string text;
    MOTET_FIELDS(text)
};
MOTET_MESSAGE(Order, "shop.Order");
MOTET_MESSAGE(Receipt, "shop.Receipt");

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System shop(config), office(config);
    auto sell = [](motet::Context &context, const Order &order) { context.reply(Receipt{order.what + ", sold"}); };
    shop.spawn(motet::actor(sell), "till");
    motet::Ref till = office.ref(shop.address() + "/user/till");
    std::println("{}", till.ask<Receipt>(Order{"bread"}).get().text);
}
