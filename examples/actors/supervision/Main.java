import dev.motet.*;

@MessageType("shop.Order")
record Order(long count) {}

@MessageType("shop.Total")
record Total(long count) {}

static class Till implements Actor {
    private long sold;

    @Override
    public void receive(Context context, Object message) {
        Order order = (Order) message;
        if (order.count() < 1) {
            throw new IllegalArgumentException("nothing was ordered");
        }
        sold += order.count();
        context.reply(new Total(sold));
    }
}

void main() {
    Config config = new Config().set("log.level", "off").register(Order.class, Total.class);
    try (var system = ActorSystem.start(config)) {
        Props props = Props.of(Till::new).supervised(Supervision.of().maxRetries(3));
        ActorRef till = system.spawn(props, "till");
        for (int count : List.of(2, 3, 0, 1)) {
            try {
                Total total = till.ask(new Order(count), Total.class).join();
                IO.println(total.count() + " sold");
            } catch (CompletionException failed) {
                IO.println(((MotetException) failed.getCause()).code());
            }
        }
    }
}
