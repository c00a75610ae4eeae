#include <motet/motet.hpp>

#include <print>

int main() {
    motet::Config config;
    config.set("log.level", "error").set("cluster.roles", "backend");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up();
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up();

    for (const auto &member : second.cluster().state().members) {
        std::println("{} {}", member.status, member.roles.at(0));
    }
}
