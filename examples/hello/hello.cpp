#include <motet/motet.hpp>

#include <iostream>
#include <string>

using namespace std::chrono_literals;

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
    auto greet = [](motet::Context &context, const Greet &greet) {
        context.reply(Greeting{"Hello, " + greet.name + "!"});
    };
    motet::TypedRef<Greeter> greeter(system.spawn(motet::actor(greet), "greeter"));
    Greeting greeting = system.ask(greeter, Greet{"world"}, 5s).get();
    std::cout << greeting.text << "\n";
    system.close(5s);
}
