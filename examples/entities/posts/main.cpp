#include <motet/motet.hpp>

#include <print>

MOTET_REFUSAL(NoFunds);

struct Wallet : motet::Entity {
    std::int64_t balance = 100;
    MOTET_FIELDS(balance)

    void withdraw(std::int64_t amount) {
        if (amount > balance) {
            throw NoFunds("only " + std::to_string(balance) + " left");
        }
        balance -= amount;
    }

    MOTET_METHODS(Wallet, "wallets", (withdraw, amount))
};

struct Order : motet::Entity {
    std::string status = "new";
    MOTET_FIELDS(status)

    void place(const std::string &customer, std::int64_t price) {
        status = "paying";
        const auto self = context().self<Order>();
        context().post(context().entity<Wallet>(customer).call<&Wallet::withdraw>(price),
                       {.done = self.call<&Order::paid>(), .failed = self.call<&Order::cancel>()});
    }

    void paid() { status = "paid"; }
    void cancel() { status = "canceled"; }
    std::string get_status() const { return status; }

    MOTET_METHODS(Order, "orders", (place, customer, price), (paid), (cancel), (get_status))
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Wallet>();
    system.host<Order>();
    for (const std::string key : {"first", "second"}) {
        auto order = system.entity<Order>(key);
        order.call<&Order::place>("ada", 70).ask().get();
        std::string status = "paying";
        while (status == "paying") {
            status = order.call<&Order::get_status>().ask().get();
        }
        std::println("The {} order is {}", key, status);
    }
}
