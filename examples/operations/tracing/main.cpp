#include <motet/motet.hpp>

#include <print>

struct Till : motet::Entity {
    std::string sell(const std::string &what) const {
        return what + " for " + context().system().baggage(context().actor().trace(), "customer");
    }

    MOTET_METHODS(Till, "tills", (sell, what))
};

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System shop(config), office(config);
    shop.host<Till>();
    auto till = office.entity<Till>("front");

    motet::Span span = office.span("buy");
    span.set_baggage("customer", "Ada");
    std::println("{}", till.call<&Till::sell>("bread").ask({.trace = span.trace()}).get());
}
