import dev.motet.*;

record Payment(Instant at, BigDecimal amount, List<String> items) {}

@EntityName("orders")
interface Order {
    void pay(Payment payment);

    Optional<Payment> getPayment();
}

static class OrderEntity extends Entity<Order> implements Order {
    Optional<Payment> payment = Optional.empty();

    public void pay(Payment payment) {
        this.payment = Optional.of(payment);
    }

    public Optional<Payment> getPayment() {
        return payment;
    }
}

void main() {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        system.host(Order.class, OrderEntity::new);
        Order order = system.entity(Order.class, "17");
        order.pay(new Payment(Instant.now(), new BigDecimal("3.60"), List.of("bread", "milk")));
        Payment payment = order.getPayment().orElseThrow();
        IO.println(payment.amount() + " for " + payment.items().size() + " items");
    }
}
