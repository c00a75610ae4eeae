#include <motet/motet.hpp>

#include <array>
#include <future>
#include <print>

int main() {
    std::array<std::promise<void>, 3> shown;
    motet::System system(motet::Config().set("remote.enabled", "off").set("log.level", "error"));
    auto visits = system.replicated_map("shop").counter("visits");
    motet::Subscription changes = visits.changes([&](const auto &count) {
        std::println("{} visits", count.value());
        shown.at(count.value()).set_value();
    });
    for (int count = 0; count < 2; ++count) {
        shown[count].get_future().wait();
        visits.add(1).get();
    }
    shown[2].get_future().wait();
}
