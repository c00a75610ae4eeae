#include "account.hpp"

#include <iostream>
#include <random>
#include <thread>

using namespace std::chrono_literals;

int main() {
    motet::System system(motet::Config().set("log.level", "warning"));
    motet::Ref ada = system.entity("accounts", "ada");
    std::random_device random;
    while (true) {
        std::string id = std::to_string(random()) + "-" + std::to_string(random());
        Receipt receipt = ada.post_for_reply<Receipt>(Deposit{10}, id, 10min).get();
        std::cout << "Ada has " << receipt.balance << " (" << receipt.served_by << ")" << std::endl;
        std::this_thread::sleep_for(1s);
    }
}
