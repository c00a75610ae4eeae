#include <motet/motet.hpp>

#include <iostream>

struct Price {
    std::int64_t cents = 0;
    MOTET_FIELDS(cents)
};
MOTET_MESSAGE(Price, "shop.Price");

int main() {
    motet::Config config;
    config.set("cluster.url", "sqlite:cluster.db").set("log.level", "error");
    motet::System first(config), second(config);
    first.cluster().wait_up();
    second.cluster().wait_up();

    auto prices = first.replicated_map("prices");
    prices.put("bread", Price{250}).get();
    auto copy = second.replicated_map("prices");
    std::cout << "bread " << copy.get<Price>("bread").get().value().cents << "\n";

    prices.put("milk", Price{110}).get();
    first.close();
    std::cout << "milk " << copy.get<Price>("milk").get().value().cents << "\n";
}
