import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Fallback;
import dev.motet.Field;
import dev.motet.MessageType;
import dev.motet.Props;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The Java program of rolling_test.py, which describes it: shop RELEASE SEED. */
public class Shop {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();
    private static volatile boolean ended;

    enum FirstColor {
        RED,
        @Fallback
        OTHER
    }

    enum Color {
        RED,
        BLUE,
        @Fallback
        OTHER
    }

    @MessageType("shop.Order")
    record First(String accountId, FirstColor color, long cents) {
        @Override
        public String toString() {
            return accountId + " " + color + " " + cents;
        }
    }

    @MessageType("shop.Order")
    record Second(
            String accountId,
            Color color,
            @Field(was = "amountCents") long cents,
            @Field(orElse = "1") int quantity) {
        @Override
        public String toString() {
            return accountId + " " + color + " " + cents * quantity;
        }
    }

    @MessageType("shop.Order")
    record Third(
            String accountId,
            Color color,
            @Field(was = "cents") long amountCents,
            @Field(orElse = "1") int quantity) {
        @Override
        public String toString() {
            return accountId + " " + color + " " + amountCents * quantity;
        }
    }

    @MessageType("shop.Order")
    record Fourth(
            long accountId,
            Color color,
            @Field(was = "cents") long amountCents,
            @Field(orElse = "1") int quantity) {}

    @MessageType("shop.Receipt")
    record Receipt(String text) {}

    private static int buy(ActorRef shops, Object order) {
        int count = 0;
        for (; !ended; count++) {
            String text = shops.ask(order, PATIENCE, Receipt.class).join().text();
            if (SEEN.add(text)) {
                System.out.println("receipt " + text);
            }
        }
        return count;
    }

    public static void main(String[] arguments) throws IOException {
        int release = Integer.parseInt(arguments[0]);
        Object order = List.of(
                        new First("a1", FirstColor.RED, 500),
                        new Second("a1", Color.BLUE, 500, 1),
                        new Third("a1", Color.BLUE, 500, 2),
                        new Fourth(1, Color.BLUE, 500, 2))
                .get(release - 1);
        try (Config config = new Config().loadEnvironment().register(order.getClass(), Receipt.class);
                ActorSystem system = ActorSystem.start(config)) {
            system.spawn(
                    Props.of(() -> (context, message) -> context.reply(new Receipt(
                            "java " + release + " " + message.toString().toLowerCase(Locale.ROOT)))),
                    "shop");
            system.cluster().join(arguments[1]);
            system.cluster().waitUp(PATIENCE);
            ActorRef shops = system.ref(arguments[1] + "/user/shops");
            System.in.read();
            List<CompletableFuture<Integer>> buyers = Stream.generate(() ->
                            CompletableFuture.supplyAsync(() -> buy(shops, order), work -> new Thread(work).start()))
                    .limit(4)
                    .toList();
            buyers.forEach(buyer -> buyer.exceptionally(failure -> {
                failure.printStackTrace();
                Runtime.getRuntime().halt(1);
                return 0;
            }));
            System.in.readAllBytes();
            ended = true;
            System.out.println(
                    "asks " + buyers.stream().mapToInt(CompletableFuture::join).sum());
        }
    }
}
