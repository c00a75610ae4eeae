import dev.motet.*;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionException;

public class Teller {
    static final Duration TIMEOUT = Duration.ofMinutes(10);

    public static void main(String[] arguments) throws InterruptedException {
        Config config = new Config().register(Account.TYPES);
        try (var system = ActorSystem.start(config.set("log.level", "warning"))) {
            ActorRef ada = system.entity("accounts", "ada");
            while (true) {
                String id = UUID.randomUUID().toString();
                var receipt = ada.postForReply(new Account.Deposit(10), id, TIMEOUT, Account.Receipt.class)
                        .join();
                System.out.println("Ada has " + receipt.balance() + " (" + receipt.servedBy() + ")");
                Thread.sleep(1000);
            }
        } catch (CompletionException error) {
            if (!(error.getCause() instanceof MotetException.Closed)) throw error; // Ctrl-C closes the node
        }
    }
}
