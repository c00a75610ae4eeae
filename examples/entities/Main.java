import dev.motet.*;
import java.time.Duration;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @MessageType("bank.Payment")
    record Payment(long amount) {}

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

    static long pay(ActorSystem system, String customer, long amount) {
        ActorRef account = system.entity("accounts", customer);
        return account.ask(new Payment(amount), TIMEOUT, Balance.class).join().amount();
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Payment.class, Balance.class);
        try (var first = ActorSystem.start(config)) {
            first.host("accounts", Props.of(Account::new));
            try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
                System.out.println("Ada " + pay(first, "Ada", 10) + " " + pay(second, "Ada", 10));
                System.out.println("Bob " + pay(first, "Bob", 25) + " " + pay(second, "Bob", 25));
            }
        }
    }
}
