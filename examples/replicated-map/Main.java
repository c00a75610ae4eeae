import dev.motet.*;
import java.time.Duration;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @MessageType("shop.Price")
    record Price(long cents) {}

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Price.class);
        try (var first = ActorSystem.start(config)) {
            first.cluster().join(first.address());
            first.cluster().waitUp(TIMEOUT);
            try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
                second.cluster().waitUp(TIMEOUT);

                var prices = first.replicatedMap("prices");
                prices.put("bread", new Price(250)).join();
                var copy = second.replicatedMap("prices");
                System.out.println("bread "
                        + copy.get("bread", Price.class).join().orElseThrow().cents());

                prices.put("milk", new Price(110)).join();
                first.close(TIMEOUT);
                System.out.println("milk "
                        + copy.get("milk", Price.class).join().orElseThrow().cents());
            }
        }
    }
}
