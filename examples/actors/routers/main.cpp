#include <motet/motet.hpp>

#include <map>
#include <print>

struct Order {
    std::string customer;
    std::int64_t count = 0;
    MOTET_FIELDS(customer, count)
};
struct Total {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};
MOTET_MESSAGE(Order, "shop.Order");
MOTET_MESSAGE(Total, "shop.Total");

struct Till {
    using Messages = motet::Messages<Order>;
    std::map<std::string, std::int64_t> sold;

    void receive(motet::Context &context, const Order &order) {
        sold[order.customer] += order.count;
        context.reply(Total{sold[order.customer]});
    }
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    motet::routing::ConsistentHashing logic{"customer"};
    motet::Ref tills = system.spawn(motet::pool(motet::actor<Till>(), logic, 3), "tills");
    for (const Order &order : {Order{"Ada", 1}, Order{"Bob", 2}, Order{"Ada", 3}}) {
        std::println("{} {}", order.customer, tills.ask<Total>(order).get().count);
    }
}
