#include <motet/motet.hpp>

#include <iostream>
#include <string>

struct Greeter {};
struct Greeting {
    std::string text;
    MOTET_FIELDS(text)
};
struct Greet {
    using Protocol = Greeter;
    using Reply = Greeting;
    std::string name;
    MOTET_FIELDS(name)
};
MOTET_MESSAGE(Greet, "hello.Greet");
MOTET_MESSAGE(Greeting, "hello.Greeting");

int main() {
    motet::System system;
    auto greet = [](motet::Context &, const Greet &greet) { return Greeting{"Hello, " + greet.name + "!"}; };
    motet::TypedRef<Greeter> greeter(system.spawn(motet::actor(greet), "greeter"));
    Greeting greeting = greeter.ask(Greet{"world"}).get();
    std::cout << greeting.text << "\n";
}
