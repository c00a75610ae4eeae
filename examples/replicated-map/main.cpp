#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

struct Price {
    std::int64_t cents = 0;
    MOTET_FIELDS(cents)
};
MOTET_MESSAGE(Price, "shop.Price");

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);

    auto prices = first.replicated_map("prices");
    prices.put("bread", Price{250}).get();
    auto copy = second.replicated_map("prices");
    std::cout << "bread " << copy.get<Price>("bread").get().value().cents << "\n";

    prices.put("milk", Price{110}).get();
    first.close(60s);
    std::cout << "milk " << copy.get<Price>("milk").get().value().cents << "\n";
}
