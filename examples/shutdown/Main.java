import dev.motet.*;
import java.time.Duration;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error");
        try (var system = ActorSystem.start(config)) {
            Shutdown.Task store = () -> System.out.println("the orders are stored");
            system.shutdown().add("service-stop", "store orders", store);
            System.out.println("running");
            system.close(TIMEOUT);
            System.out.println("closed");
        }
    }
}
