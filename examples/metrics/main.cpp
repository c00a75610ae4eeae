#include <motet/motet.hpp>

#include <iostream>
#include <sstream>

using namespace std::chrono_literals;

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.cluster().join(system.address());
    system.cluster().wait_up(60s);

    std::istringstream metrics(system.metrics());
    for (std::string line; std::getline(metrics, line);) {
        if (line.starts_with("motet_cluster_members{status=\"up\"}")) {
            std::cout << line << "\n";
        }
    }
}
