import dev.motet.*;
import java.time.Duration;
import java.util.List;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @MessageType("bank.Payment")
    record Payment(String customer, long amount) {}

    @MessageType("bank.Balance")
    record Balance(long amount) {}

    static class Account implements Actor {
        private long balance;

        @Override
        public void receive(Context context, Object payment) {
            balance += ((Payment) payment).amount();
            context.reply(new Balance(balance));
        }
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Payment.class, Balance.class);
        try (var first = ActorSystem.start(config)) {
            first.cluster().join(first.address());
            first.cluster().waitUp(TIMEOUT);
            try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
                second.cluster().waitUp(TIMEOUT);

                Partitions partitions = Partitions.of(50).key("customer").entities();
                Props props = Props.partitions(Props.of(Account::new), partitions);
                ActorRef here = first.spawn(props, "accounts");
                ActorRef there = second.spawn(props, "accounts");
                for (Payment payment : List.of(new Payment("Ada", 10), new Payment("Bob", 25))) {
                    Balance once = here.ask(payment, TIMEOUT, Balance.class).join();
                    Balance twice = there.ask(payment, TIMEOUT, Balance.class).join();
                    System.out.println(payment.customer() + " " + once.amount() + " " + twice.amount());
                }
            }
        }
    }
}
