import dev.motet.*;

public class Main {
    @MessageType("shop.Order")
    record Order(String what) {}

    @MessageType("shop.Receipt")
    record Receipt(String text) {}

    static void sell(Context context, Object order) {
        context.reply(new Receipt(((Order) order).what() + ", sold"));
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Order.class, Receipt.class);
        try (var shop = ActorSystem.start(config);
                var office = ActorSystem.start(config)) {
            shop.spawn(Props.of(() -> Main::sell), "till");
            ActorRef till = office.ref(shop.address() + "/user/till");
            System.out.println(
                    till.ask(new Order("bread"), Receipt.class).join().text());
        }
    }
}
