#include <motet/motet.hpp>

#include <iostream>

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.shutdown().add("service-stop", "store orders", [] { std::cout << "the orders are stored\n"; });
    std::cout << "running\n";
    system.close();
    std::cout << "closed\n";
}
