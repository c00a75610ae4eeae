#include <motet/motet.hpp>

#include <filesystem>
#include <fstream>
#include <iostream>

using namespace std::chrono_literals;
namespace fs = std::filesystem;

int main() {
    if (!fs::exists("node.key")) {
        motet::create_keys("node.key");
        std::string key;
        std::ifstream("node.key.pub") >> key;
        std::ofstream("authorized-keys") << key << " 127.0.0.1\n";
        fs::permissions("authorized-keys", fs::perms::owner_read | fs::perms::owner_write);
    }

    motet::Config config;
    config.set("log.level", "error");
    config.set("remote.curve.key-file", "node.key").set("remote.curve.authorized-keys-file", "authorized-keys");
    motet::System first(config);
    first.cluster().join(first.address());
    first.cluster().wait_up(60s);
    motet::System second(config.set("cluster.seed-nodes", first.address()));
    second.cluster().wait_up(60s);
    std::cout << second.cluster().state().members.size() << " members\n";
}
