import dev.motet.*;

public class Bank {
    public static void main(String[] arguments) {
        try (var system = ActorSystem.start(new Config().register(Account.class))) {
            system.host(Account.class, Account.Stored::new);
            system.waitClosed();
        }
    }
}
