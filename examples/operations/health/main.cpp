#include <motet/motet.hpp>

#include <print>

void show_readiness(const motet::System &system) {
    try {
        system.check_ready();
        std::println("ready");
    } catch (const motet::Error &error) {
        std::println("not ready: {}", error.what());
    }
}

int main() {
    motet::System system(motet::Config().set("cluster.enabled", "off").set("log.level", "error"));
    system.report_health("catalog", "is being loaded");
    show_readiness(system);
    system.report_health("catalog", "");
    show_readiness(system);
}
