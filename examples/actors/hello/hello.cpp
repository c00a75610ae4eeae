#include <motet/motet.hpp>

#include <print>
#include <string>

struct Greeter : motet::Entity {
    std::string greet(const std::string &name) { return "Hello, " + name + "!"; }
    MOTET_METHODS(Greeter, "greeter", (greet, name))
    MOTET_OPTIONS(Greeter, .durable = false)
};

int main() {
    motet::System system;
    auto greeter = system.spawn(motet::actor<Greeter>(), "greeter");
    std::println("{}", greeter.call<&Greeter::greet>("world").ask().get());
}
