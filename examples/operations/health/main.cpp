#include <motet/motet.hpp>

#include <iostream>

void show_readiness(const motet::System &system) {
    try {
        system.check_ready();
        std::cout << "ready\n";
    } catch (const motet::Error &error) {
        std::cout << "not ready: " << error.what() << "\n";
    }
}

int main() {
    motet::System system(motet::Config().set("cluster.enabled", "off").set("log.level", "error"));
    system.report_health("catalog", "is being loaded");
    show_readiness(system);
    system.report_health("catalog", "");
    show_readiness(system);
}
