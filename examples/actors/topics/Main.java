import dev.motet.*;
import java.util.concurrent.CompletableFuture;

public class Main {
    @MessageType("shop.Order")
    record Order(String what) {}

    static CompletableFuture<Order> subscribe(ActorSystem system) {
        var received = new CompletableFuture<Order>();
        Actor read = (context, order) -> received.complete((Order) order);
        system.topic("orders").subscribe(system.spawn(Props.of(() -> read))).join();
        return received;
    }

    public static void main(String[] arguments) {
        Config config = new Config()
                .set("cluster.url", "sqlite:cluster.db")
                .set("log.level", "error")
                .register(Order.class);
        try (var first = ActorSystem.start(config);
                var second = ActorSystem.start(config)) {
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
