import dev.motet.*;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @MessageType("shop.Order")
    record Order(String what) {}

    static CompletableFuture<Order> subscribe(ActorSystem system) {
        var received = new CompletableFuture<Order>();
        Actor read = (context, order) -> received.complete((Order) order);
        system.topic("orders").subscribe(system.spawn(Props.of(() -> read))).join();
        return received;
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Order.class);
        try (var first = ActorSystem.start(config)) {
            first.cluster().join(first.address());
            first.cluster().waitUp(TIMEOUT);
            try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
                second.cluster().waitUp(TIMEOUT);

                var packed = subscribe(first);
                var billed = subscribe(second);
                Code code = first.topic("orders").publish(new Order("bread"));
                if (code != Code.OK) {
                    throw new IllegalStateException("not published: " + code);
                }
                System.out.println("the first node packs " + packed.join().what());
                System.out.println("the second node bills " + billed.join().what());
            }
        }
    }
}
