#include <motet/motet.hpp>

#include <print>
#include <thread>

using namespace std::chrono_literals;

struct Seat : motet::Entity {
    std::string status = "free";
    MOTET_FIELDS(status)

    std::string reserve() {
        status = "reserved";
        context().remind("expiry", context().self<Seat>().call<&Seat::release>(), motet::after(1s));
        return status;
    }

    void release() { status = "free"; }
    std::string get_status() const { return status; }

    MOTET_METHODS(Seat, "seats", (reserve), (release), (get_status))
};

int main() {
    motet::Config config;
    config.set("log.level", "error");
    {
        motet::System system(config);
        system.host<Seat>();
        std::println("The seat is {}", system.entity<Seat>("12A").call<&Seat::reserve>().ask().get());
    }

    motet::System restarted(config);
    restarted.host<Seat>();
    auto seat = restarted.entity<Seat>("12A");
    while (seat.call<&Seat::get_status>().ask().get() == "reserved") {
        std::this_thread::sleep_for(100ms);
    }
    std::println("The seat is {}", seat.call<&Seat::get_status>().ask().get());
}
