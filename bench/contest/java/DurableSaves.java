import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.Durable;
import dev.motet.Entities;
import dev.motet.MessageType;
import dev.motet.Props;

/** Durable entities in the store whose URL is the argument. */
public final class DurableSaves {
    @MessageType("bench.State")
    public record State(long saves, byte[] data) {}

    @MessageType("bench.Save")
    public record Save(int key) {}

    @MessageType("bench.Count")
    public record Count(long count) {}

    private static void save(Context context, Object message) {
        State state = context.state(State.class).orElseGet(() -> new State(0, new byte[Rounds.STATE_BYTES]));
        context.save(new State(state.saves() + 1, state.data()));
        context.reply(new Count(state.saves() + 1));
    }

    public static void main(String[] arguments) throws Exception {
        Config config = new Config().loadEnvironment().set("log.level", "error").set("store.url", arguments[0]);
        try (ActorSystem system = ActorSystem.start(config.register(State.class, Save.class, Count.class))) {
            Props account = Props.durable(Props.of(() -> DurableSaves::save), Durable.of());
            system.host("accounts", account, Entities.of().partitions(100));
            system.entity("accounts", Rounds.DURABLE_ACTORS)
                    .ask(new Save(Rounds.DURABLE_ACTORS), Rounds.TIMEOUT)
                    .join();
            Rounds.answer((scenario, seconds) -> Rounds.saves(
                    seconds, key -> system.entity("accounts", key).ask(new Save(key), Rounds.TIMEOUT), Count::new));
        }
    }
}
