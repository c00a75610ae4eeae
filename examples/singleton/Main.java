import dev.motet.*;
import java.time.Duration;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @MessageType("shop.Order")
    record Order(String what) {}

    @MessageType("shop.Receipt")
    record Receipt(String text) {}

    static ActorRef openTill(ActorSystem system, String node) {
        Actor sell = (context, order) ->
                context.reply(new Receipt(((Order) order).what() + ", sold by the " + node + " node"));
        return system.spawn(Props.singleton(Props.of(() -> sell), Singleton.of()), "till");
    }

    static void buy(ActorRef till, String what) {
        System.out.println(
                till.ask(new Order(what), TIMEOUT, Receipt.class).join().text());
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Order.class, Receipt.class);
        try (var first = ActorSystem.start(config)) {
            first.cluster().join(first.address());
            first.cluster().waitUp(TIMEOUT);
            try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
                second.cluster().waitUp(TIMEOUT);

                ActorRef here = openTill(first, "first");
                buy(here, "tea");
                ActorRef there = openTill(second, "second");
                buy(there, "bread");
                first.close(TIMEOUT);
                buy(there, "milk");
            }
        }
    }
}
