#include <motet/motet.hpp>

#include <print>
#include <thread>

using namespace std::chrono_literals;

struct Locate {
    std::int64_t key = 0;
    MOTET_FIELDS(key)
};
struct Location {
    std::string node;
    MOTET_FIELDS(node)
};
MOTET_MESSAGE(Locate, "demo.Locate");
MOTET_MESSAGE(Location, "demo.Location");

motet::Ref spawn_locators(motet::System &system, const std::string &node) {
    auto locate = [node](motet::Context &context, const Locate &) { context.reply(Location{node}); };
    return system.spawn(motet::partitions(motet::actor(locate), 20, {.key = "key"}), "locators");
}

int main() {
    motet::Config config;
    config.set("cluster.url", "sqlite:cluster.db").set("log.level", "error");
    motet::System first(config);
    motet::Ref here = spawn_locators(first, "first");
    motet::System second(config);
    spawn_locators(second, "second");

    here.ask<motet::partition::PartitionShare>(motet::partition::SetPartitionShare{0, ""}).get();
    for (int key = 0; key < 20; ++key) {
        while (here.ask<Location>(Locate{key}).get().node != "second") {
            std::this_thread::sleep_for(100ms);
        }
    }
    std::println("all keys are on the second node");
}
