import dev.motet.*;

@MessageType("shop.Order")
record Order(String customer, long count) {}

@MessageType("shop.Total")
record Total(long count) {}

static class Till implements Actor {
    private final Map<String, Long> sold = new HashMap<>();

    @Override
    public void receive(Context context, Object message) {
        Order order = (Order) message;
        context.reply(new Total(sold.merge(order.customer(), order.count(), Long::sum)));
    }
}

void main() {
    Config config = new Config().set("log.level", "error").register(Order.class, Total.class);
    try (var system = ActorSystem.start(config)) {
        var logic = new Routing.ConsistentHashing("customer");
        ActorRef tills = system.spawn(Props.pool(Props.of(Till::new), logic, 3), "tills");
        for (Order order : List.of(new Order("Ada", 1), new Order("Bob", 2), new Order("Ada", 3))) {
            Total total = tills.ask(order, Total.class).join();
            IO.println(order.customer() + " " + total.count());
        }
    }
}
