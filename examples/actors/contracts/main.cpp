#include <motet/motet.hpp>

#include <fstream>
#include <print>

struct Order {
    std::string account_id;
    std::int32_t count = 1;  // new in this release
    MOTET_FIELDS(account_id, count)
    MOTET_DEFAULTS(count)
};
MOTET_MESSAGE(Order, "shop.Order");

int main() {
    motet::System system(motet::Config().set("remote.enabled", "off").set("log.level", "error"));
    if (!(std::ofstream("new.json") << system.schemas() << std::flush)) {
        return 1;
    }
    std::println("wrote new.json");
}
