#include <motet/motet.hpp>

#include <print>

int main() {
    motet::Log log([](const motet::LogLine &line) { std::println("{}: {}", line.system, line.text); });
    motet::System system(motet::Config().set("system.name", "shop").set("remote.enabled", "off").set_log(log));
    system.close();
}
