import dev.motet.*;
import java.time.Duration;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @MessageType("bank.Deposit")
    record Deposit(String customer, long amount) {}

    @MessageType("bank.Balance")
    record Balance(long amount) {}

    static void account(Context context, Object deposit) {
        Balance before = context.state(Balance.class).orElse(new Balance(0));
        Balance balance = new Balance(before.amount() + ((Deposit) deposit).amount());
        context.save(balance);
        context.reply(balance); // leaves when the balance is stored
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Deposit.class, Balance.class);
        Props durable = Props.durable(Props.of(() -> Main::account), Durable.of());
        Props props =
                Props.partitions(durable, Partitions.of(10).key("customer").entities());
        for (int run = 0; run < 2; run++) {
            try (var system = ActorSystem.start(config)) {
                system.cluster().join(system.address());
                ActorRef accounts = system.spawn(props, "accounts");
                Balance balance = accounts.ask(new Deposit("Ada", 10), TIMEOUT, Balance.class)
                        .join();
                System.out.println("Ada has " + balance.amount());
            }
        }
    }
}
