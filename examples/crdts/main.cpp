#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

int main() {
    motet::Config config;
    config.set("log.level", "error");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);

    auto here = first.replicated_map("shop");
    auto there = second.replicated_map("shop");
    here.counter("cart/cents").add(250).get();
    there.counter("cart/cents").add(110).get();
    here.set("cart/items").add("bread").get();
    there.set("cart/items").add("milk").get();

    using motet::map::Consistency;
    std::cout << there.counter("cart/cents").get(Consistency::all).get() << " cents\n";
    std::cout << there.set("cart/items").get(Consistency::all).get().size() << " items\n";
}
