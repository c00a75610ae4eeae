#include <motet/motet.hpp>

#include <print>

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.shutdown().add("service-stop", "store orders", [] { std::println("the orders are stored"); });
    std::println("running");
    system.close();
    std::println("closed");
}
