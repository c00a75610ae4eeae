#include <motet/motet.hpp>

#include <iostream>
#include <thread>

using namespace std::chrono_literals;

int main() {
    motet::Config config;
    config.set("log.level", "error").set("cluster.load.interval", "100ms");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);

    using namespace motet::load;
    if (second.ref("/system/load").tell(SetLoad{"gpu", 80}) != motet::Code::ok) {
        return 1;
    }
    Loads loads;
    while (!loads.values.contains(second.address())) {
        std::this_thread::sleep_for(100ms);
        loads = first.ref("/system/load").ask<Loads>(GetLoads{"gpu"}, 60s).get();
    }
    std::cout << "gpu of the second node: " << loads.values.at(second.address()) << "\n";
}
