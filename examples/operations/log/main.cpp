#include <motet/motet.hpp>

#include <iostream>

int main() {
    motet::Log log([](const motet::LogLine &line) { std::cout << line.system << ": " << line.text << "\n"; });
    motet::System system(motet::Config().set("system.name", "shop").set("remote.enabled", "off").set_log(log));
    system.close();
}
