import com.typesafe.config.ConfigFactory;
import java.util.List;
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

    public record Total(long value) implements Cbor {}

    // Passivation is off, as in Motet: it would cost Pekko time for each message.
    private static final String SETTINGS = """
            pekko.loglevel = ERROR
            pekko.actor.provider = cluster
            pekko.actor.serialization-bindings { "WithSharding$Cbor" = jackson-cbor }
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
            pekko.cluster.min-nr-of-members = %d
            pekko.cluster.sharding.passivation.strategy = none
            """;

    private static final List<Item> ITEMS = IntStream.range(0, 5)
            .mapToObj(i -> new Item("sku-" + i, i + 1, 9.5))
            .toList();

    static final class Account extends UntypedAbstractActor {
        @Override
        public void onReceive(Object message) {
            Order order = (Order) message;
            getSender().tell(new Total(order.number() + order.items().get(4).count()), getSelf());
        }
    }

    private static double orders(ActorRef target, long customers, double seconds) {
        return Rounds.asks(
                seconds,
                number -> Patterns.ask(target, new Order("c" + number % customers, number, ITEMS), Rounds.TIMEOUT),
                number -> new Total(number + 5));
    }

    private static void run(String[] arguments) throws Exception {
        ActorSystem system =
                ActorSystem.create("bench", ConfigFactory.parseString(SETTINGS.formatted(arguments.length + 1)));
        Props props = Props.create(Account.class, Account::new);
        ActorRef account = system.actorOf(props);
        ShardRegion.MessageExtractor byCustomer = new ShardRegion.HashCodeMessageExtractor(100) {
            @Override
            public String entityId(Object message) {
                return ((Order) message).customer();
            }
        };
        ActorRef accounts = ClusterSharding.get(system)
                .start("accounts", props, ClusterShardingSettings.create(system), byCustomer);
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
        Rounds.answer((scenario, seconds) -> switch (scenario) {
            case "local.ask" -> orders(account, 1, seconds);
            case "entities", "entities.remote" -> orders(accounts, Rounds.CUSTOMERS, seconds);
            case "entities.new" -> orders(accounts, Long.MAX_VALUE, seconds);
            default -> throw new IllegalArgumentException("unknown scenario " + scenario);
        });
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
