#include <motet/motet.hpp>

#include <iostream>

using namespace std::chrono_literals;

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.shutdown().add("service-stop", "store orders", [] { std::cout << "the orders are stored\n"; });
    std::cout << "running\n";
    system.close(60s);
    std::cout << "closed\n";
}
