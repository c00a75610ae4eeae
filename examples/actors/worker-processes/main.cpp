#include <motet/motet.hpp>

#include <iostream>

struct Line {
    std::string text;
    MOTET_FIELDS(text)
};
MOTET_MESSAGE(Line, "text.Line");

int main(int count, char **arguments) {
    motet::System system(motet::Config().set("log.level", "error"));
    if (count > 1) {  // in the worker
        auto shout = [](motet::Context &context, const Line &line) { context.reply(Line{line.text + "!"}); };
        system.register_actor("text.Shouter", motet::actor(shout));
        system.wait_closed();
        return 0;
    }
    auto props = motet::worker_process(motet::Props::of_type("text.Shouter"), {arguments[0], "worker"});
    motet::Ref shouter = system.spawn(props, "shouter");
    std::cout << shouter.ask<Line>(Line{"hello"}).get().text << "\n";
}
