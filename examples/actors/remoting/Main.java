import dev.motet.*;

@MessageType("shop.Order")
record Order(String what) {}

@MessageType("shop.Receipt")
record Receipt(String text) {}

void sell(Context context, Object order) {
    context.reply(new Receipt(((Order) order).what() + ", sold"));
}

void main() {
    Config config = new Config().set("log.level", "error").register(Order.class, Receipt.class);
    try (var shop = ActorSystem.start(config);
            var office = ActorSystem.start(config)) {
        shop.spawn(Props.of(() -> this::sell), "till");
        ActorRef till = office.ref(shop.address() + "/user/till");
        IO.println(till.ask(new Order("bread"), Receipt.class).join().text());
    }
}
