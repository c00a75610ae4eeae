#include <motet/motet.hpp>

#include <print>
#include <stdexcept>

struct Order {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};
struct Total {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};
MOTET_MESSAGE(Order, "shop.Order");
MOTET_MESSAGE(Total, "shop.Total");

struct Till {
    using Messages = motet::Messages<Order>;
    std::int64_t sold = 0;

    void receive(motet::Context &context, const Order &order) {
        if (order.count < 1) {
            throw std::invalid_argument("nothing was ordered");
        }
        sold += order.count;
        context.reply(Total{sold});
    }
};

int main() {
    motet::System system(motet::Config().set("log.level", "off"));
    motet::Ref till = system.spawn(motet::supervised(motet::actor<Till>(), {.max_retries = 3}), "till");
    for (int count : {2, 3, 0, 1}) {
        try {
            std::println("{} sold", till.ask<Total>(Order{count}).get().count);
        } catch (const motet::Error &error) {
            std::println("{}", error.name());
        }
    }
}
