#include <motet/motet.hpp>

#include <print>
#include <thread>

using namespace std::chrono_literals;

int main() {
    motet::Config config;
    config.set("cluster.url", "sqlite:cluster.db").set("log.level", "error").set("cluster.load.interval", "100ms");
    motet::System first(config), second(config);

    using namespace motet::load;
    if (second.ref("/system/load").tell(SetLoad{"gpu", 80}) != motet::Code::ok) {
        return 1;
    }
    Loads loads;
    while (!loads.values.contains(second.address())) {
        std::this_thread::sleep_for(100ms);
        loads = first.ref("/system/load").ask<Loads>(GetLoads{"gpu"}).get();
    }
    std::println("gpu of the second node: {}", loads.values.at(second.address()));
}
