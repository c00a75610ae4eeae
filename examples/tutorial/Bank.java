import dev.motet.*;

public class Bank {
    public static void main(String[] arguments) {
        Config config = new Config().register(Account.TYPES);
        try (var system = ActorSystem.start(config)) {
            system.host("accounts", Props.durable(Props.of(Account::new), Durable.of()));
            system.waitClosed();
        }
    }
}
