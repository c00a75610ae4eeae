import com.typesafe.config.ConfigFactory;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;

/** The saves of DurableSaves.java with Pekko's durable state. Its actors need no sharding, and its states no codec. */
public final class WithDurableState {
    record Save(ActorRef<Long> replyTo) {}

    private static final String SETTINGS = """
            pekko.loglevel = ERROR
            pekko.persistence.state.plugin = jdbc-durable-state-store
            slick {
              profile = "slick.jdbc.PostgresProfile$"
              db { url = "jdbc:postgresql://%s:%d%s", user = "%s", password = "%s", driver = org.postgresql.Driver }
            }
            jdbc-journal.slick = ${slick}
            jdbc-durable-state-store.slick = ${slick}
            """;

    static final class Account extends DurableStateBehavior<Save, byte[]> {
        Account(int key) {
            super(PersistenceId.ofUniqueId(Integer.toString(key)));
        }

        @Override
        public byte[] emptyState() {
            return new byte[Rounds.STATE_BYTES];
        }

        @Override
        public CommandHandler<Save, byte[]> commandHandler() {
            return (state, save) -> {
                long saves = ByteBuffer.wrap(state).getLong() + 1;
                return Effect()
                        .persist(ByteBuffer.wrap(state.clone()).putLong(saves).array())
                        .thenReply(save.replyTo(), saved -> saves);
            };
        }
    }

    private static void run(URI url) throws Exception {
        String[] user = url.getUserInfo().split(":");
        String settings = SETTINGS.formatted(url.getHost(), url.getPort(), url.getPath(), user[0], user[1]);
        ActorSystem system = ActorSystem.create("bench", ConfigFactory.load(ConfigFactory.parseString(settings)));
        SchemaUtils.createIfNotExists(system).toCompletableFuture().join();
        Scheduler scheduler = Adapter.toTyped(system).scheduler();
        List<ActorRef<Save>> accounts = IntStream.range(0, Rounds.DURABLE_ACTORS)
                .mapToObj(key -> Adapter.spawnAnonymous(system, new Account(key)))
                .toList();
        Rounds.answer((scenario, seconds) -> Rounds.saves(
                seconds,
                key -> AskPattern.<Save, Long>ask(accounts.get(key), Save::new, Rounds.TIMEOUT, scheduler),
                Long::valueOf));
    }

    public static void main(String[] arguments) {
        try {
            run(URI.create(arguments[0]));
        } catch (Exception failure) {
            failure.printStackTrace();
        }
        Runtime.getRuntime().halt(0); // Pekko's threads would keep the process alive.
    }
}
