// The C++ program of workers_test.py: parent_cpp parent COMMAND
#include <motet/motet.hpp>

#include <iostream>
#include <string>

using namespace std::chrono_literals;

struct Request {
    std::string action;
    MOTET_FIELDS(action)
};
struct Reply {
    std::string text;
    MOTET_FIELDS(text)
};
MOTET_MESSAGE(Request, "test.Request");
MOTET_MESSAGE(Reply, "test.Reply");

int main(int argc, char **argv) {
    motet::System system;
    const motet::Ref worker = system.spawn(motet::Props::of_type("test.Worker").set("process.command", argv[argc - 1]));
    std::cout << worker.ask<Reply>(Request{}, 60s).get().text << "\n";
    system.close(60s);
}
