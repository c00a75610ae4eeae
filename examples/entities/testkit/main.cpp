#include <motet/motet.hpp>
#include <motet/testkit.hpp>

#include <cassert>
#include <print>

using namespace std::chrono_literals;

struct Seat : motet::Entity {
    bool held = false;
    MOTET_FIELDS(held)

    void hold() {
        held = true;
        context().remind("release", context().self<Seat>().call<&Seat::release>(), motet::after(5min));
    }

    void release() { held = false; }

    bool is_held() const { return held; }

    MOTET_METHODS(Seat, "seats", (hold), (release), (is_held))
};

void a_hold_ends_after_a_crash(motet::TestKit &kit) {
    motet::Config config;
    config.set("cluster.url", "sqlite:test.db").set("log.level", "off");
    motet::System first = kit.start(config, 1), second = kit.start(config, 2);
    first.host<Seat>();
    auto seat = second.entity<Seat>("12a");
    seat.call<&Seat::hold>().ask().get();

    kit.crash(1);
    second.host<Seat>();
    kit.advance(290s);
    assert(seat.call<&Seat::is_held>().ask().get());
    kit.advance(20s);
    assert(!seat.call<&Seat::is_held>().ask().get());
}

int main() {
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
        motet::TestKit kit(seed);
        a_hold_ends_after_a_crash(kit);
    }
    std::println("10 seeds passed");
}
