#include <motet/motet.hpp>

#include <print>
#include <sstream>

int main() {
    motet::System system(motet::Config().set("log.level", "error").set("cluster.url", "memory"));
    system.cluster().wait_up();

    std::istringstream metrics(system.metrics());
    for (std::string line; std::getline(metrics, line);) {
        if (line.starts_with("motet_cluster_members{status=\"up\"}")) {
            std::println("{}", line);
        }
    }
}
