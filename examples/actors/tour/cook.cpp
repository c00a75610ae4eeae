// A cook, as in Cook.java. The argument is the seed node.
#include <motet/motet.hpp>

struct Ticket {
    std::string what;
    std::int64_t till = 0;
    MOTET_FIELDS(what, till)
};
struct Dish {
    std::string what, cook;
    std::int64_t till = 0;
    MOTET_FIELDS(what, cook, till)
};
MOTET_MESSAGE(Ticket, "cafe.Ticket");
MOTET_MESSAGE(Dish, "cafe.Dish");

int main(int, char **arguments) {
    motet::System system(motet::Config().set("shutdown.on-sigterm", "on"));
    auto cook = [](motet::Context &, const Ticket &ticket) { return Dish{ticket.what, "C++", ticket.till}; };
    system.spawn(motet::actor(cook), "cook");
    system.cluster().join_seeds({arguments[1]});  // only now, so that no router is here before the cook
    system.wait_closed();
}
