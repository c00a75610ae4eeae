#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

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
    auto sell = [](motet::Context &context, const Order &order) {
        std::string customer = context.system().baggage(context.trace(), "customer");
        context.reply(Receipt{order.what + " for " + customer});
    };
    shop.spawn(motet::actor(sell), "till");
    motet::Ref till = office.ref(shop.address() + "/user/till");

    motet::Span span = office.span("buy");
    span.set_baggage("customer", "Ada");
    std::cout << till.ask<Receipt>(Order{"bread"}, 60s, span.trace()).get().text << "\n";
}
