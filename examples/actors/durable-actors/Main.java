import dev.motet.*;

public class Main {
    @MessageType("bank.Deposit")
    record Deposit(long amount) {}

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
        for (int run = 0; run < 2; run++) {
            try (var system = ActorSystem.start(config)) {
                system.host("accounts", durable);
                ActorRef ada = system.entity("accounts", "Ada");
                Balance balance = ada.ask(new Deposit(10), Balance.class).join();
                System.out.println("Ada has " + balance.amount());
            }
        }
    }
}
