#include <motet/testkit.hpp>

#include <print>

using namespace std::chrono_literals;

struct Order {
    std::string drink;
    MOTET_FIELDS(drink)
};
struct Served {
    std::string drink;
    MOTET_FIELDS(drink)
};
MOTET_MESSAGE(Order, "bar.Order");
MOTET_MESSAGE(Served, "bar.Served");

// The actor under test: it serves after five minutes.
struct Barkeeper {
    using Messages = motet::Messages<Order, Served>;
    motet::Ref guest;

    void receive(motet::Context &context, const Order &order) {
        guest = context.sender();
        context.timer(1, 5min, Served{order.drink});
    }
    void receive(motet::Context &, const Served &served) { guest.tell(served); }
};

int main() {
    motet::Config config;
    config.set("log.level", "off");
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
        motet::TestKit kit(seed);
        motet::System bar = kit.start(config, 1), street = kit.start(config, 2);
        motet::Ref barkeeper = street.ref(bar.spawn(motet::actor<Barkeeper>(), "barkeeper").path());
        motet::Probe guest(street, "guest");
        guest.tell(barkeeper, Order{"coffee"});
        guest.expect_none(299s);
        guest.expect(Served{"coffee"});
        guest.watch(barkeeper);
        guest.expect_none(60s);
        kit.crash(1);
        guest.expect_terminated(barkeeper, 30s);
    }
    std::println("10 seeds passed");
}
