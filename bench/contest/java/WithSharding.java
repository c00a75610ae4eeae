import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.UntypedAbstractActor;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;

/** The asks of Everyday.java with Pekko's cluster sharding. */
public final class WithSharding {
    public interface Cbor {}

    public record Item(String sku, long count, double price) {}

    public record Order(String customer, long number, List<Item> items) implements Cbor {}

    public record Event(String customer, long number, double amount, Map<String, String> tags, byte[] data)
            implements Cbor {}

    public record Total(long value) implements Cbor {}

    // Passivation is off, as in Motet: it would cost Pekko time for each message.
    private static final String SETTINGS = """
            pekko.loglevel = ERROR
            pekko.actor.provider = cluster
            pekko.actor.serialization-bindings { "WithSharding$Cbor" = jackson-cbor }
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
            pekko.cluster.min-nr-of-members = %d
            pekko.cluster.roles = [%s]
            pekko.cluster.role.host.min-nr-of-members = 1
            pekko.cluster.sharding.passivation.strategy = none
            """;

    private static final List<Item> ITEMS = IntStream.range(0, 5)
            .mapToObj(i -> new Item("sku-" + i, i + 1, 9.5))
            .toList();

    static final class Account extends UntypedAbstractActor {
        @Override
        public void onReceive(Object message) {
            if (message instanceof Order order) {
                getSender().tell(new Total(order.number() + order.items().get(4).count()), getSelf());
            } else if (message instanceof Event event) {
                getSender()
                        .tell(
                                new Total(event.number()
                                        + event.tags().get("device").length()),
                                getSelf());
            }
        }
    }

    private static double asks(ActorRef target, String scenario, double seconds) {
        LongUnaryOperator keys = Rounds.keys(scenario);
        boolean events = scenario.endsWith(".event");
        LongFunction<CompletionStage<?>> ask = number -> {
            String customer = "c" + keys.applyAsLong(number);
            Object message = events
                    ? new Event(customer, number, 9.5, Rounds.TAGS, Rounds.DATA)
                    : new Order(customer, number, ITEMS);
            return Patterns.ask(target, message, Rounds.TIMEOUT);
        };
        LongFunction<Object> expected = number -> new Total(number + 5);
        return scenario.equals("entities.p99")
                ? Rounds.atFixedRate(seconds, ask, expected)
                : Rounds.asks(seconds, ask, expected);
    }

    private static void run(String[] arguments) throws Exception {
        String settings = SETTINGS.formatted(arguments.length + 1, System.getenv("ONLY_ASKS") == null ? "host" : "");
        ActorSystem system = ActorSystem.create("bench", ConfigFactory.parseString(settings));
        Props props = Props.create(Account.class, Account::new);
        ActorRef account = system.actorOf(props);
        ShardRegion.MessageExtractor byCustomer = new ShardRegion.HashCodeMessageExtractor(100) {
            @Override
            public String entityId(Object message) {
                return message instanceof Order order ? order.customer() : ((Event) message).customer();
            }
        };
        ActorRef accounts = ClusterSharding.get(system)
                .start("accounts", props, ClusterShardingSettings.create(system).withRole("host"), byCustomer);
        Cluster cluster = Cluster.get(system);
        boolean serves = arguments.length > 0 && arguments[0].equals("serve");
        cluster.join(
                arguments.length == 0 || serves ? cluster.selfAddress() : AddressFromURIString.parse(arguments[0]));
        if (serves) {
            System.out.println(cluster.selfAddress());
        }
        Patterns.ask(accounts, new Order("first", 0, ITEMS), Rounds.TIMEOUT)
                .toCompletableFuture()
                .join();
        Rounds.answer(
                (scenario, seconds) -> asks(scenario.startsWith("local") ? account : accounts, scenario, seconds));
    }

    public static void main(String[] arguments) {
        try {
            run(arguments);
        } catch (Exception failure) {
            failure.printStackTrace();
        }
        Runtime.getRuntime().halt(0); // Pekko's threads would keep the process alive.
    }
}
