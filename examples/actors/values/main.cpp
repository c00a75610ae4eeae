#include <motet/motet.hpp>

#include <print>

struct Payment {
    std::chrono::system_clock::time_point at;
    std::string amount;
    std::vector<std::string> items;
    MOTET_FIELDS(at, amount, items)
};

struct Order : motet::Entity {
    std::optional<Payment> payment;
    MOTET_FIELDS(payment)

    void pay(const Payment &received) { payment = received; }

    std::optional<Payment> get_payment() const { return payment; }

    MOTET_METHODS(Order, "orders", (pay, payment), (get_payment))
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Order>();
    auto order = system.entity<Order>("17");
    order.call<&Order::pay>(Payment{std::chrono::system_clock::now(), "3.60", {"bread", "milk"}}).ask().get();
    Payment payment = order.call<&Order::get_payment>().ask().get().value();
    std::println("{} for {} items", payment.amount, payment.items.size());
}
