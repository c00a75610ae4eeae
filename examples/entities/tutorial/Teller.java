import dev.motet.*;
import java.util.UUID;

public class Teller {
    public static void main(String[] arguments) throws InterruptedException {
        Config config = new Config().register(Account.class);
        try (var system = ActorSystem.start(config.set("log.level", "warning"))) {
            Account ada = system.entity(Account.class, "ada");
            while (true) {
                String key = UUID.randomUUID().toString();
                var receipt = Invocation.of(ada, a -> a.deposit(10))
                        .withIdempotencyKey(key)
                        .call();
                System.out.println("Ada has " + receipt.balance() + " (" + receipt.servedBy() + ")");
                Thread.sleep(1000);
            }
        } catch (MotetException.Closed closed) {
            // Ctrl-C closes the node.
        }
    }
}
