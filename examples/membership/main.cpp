#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

int main() {
    motet::Config config;
    config.set("log.level", "error").set("cluster.roles", "backend");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);

    for (const auto &member : second.cluster().state().members) {
        std::cout << member.status << " " << member.roles.at(0) << "\n";
    }
}
