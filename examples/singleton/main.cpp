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

motet::Ref open_till(motet::System &system, const std::string &node) {
    auto sell = [node](motet::Context &context, const Order &order) {
        context.reply(Receipt{order.what + ", sold by the " + node + " node"});
    };
    return system.spawn(motet::singleton(motet::actor(sell)), "till");
}

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);

    motet::Ref here = open_till(first, "first");
    std::cout << here.ask<Receipt>(Order{"tea"}, 60s).get().text << "\n";
    motet::Ref there = open_till(second, "second");
    std::cout << there.ask<Receipt>(Order{"bread"}, 60s).get().text << "\n";
    first.close(60s);
    std::cout << there.ask<Receipt>(Order{"milk"}, 60s).get().text << "\n";
}
