import dev.motet.*;
import java.time.Duration;

public class Main {
    public static void main(String[] arguments) {
        try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
            system.cluster().join(system.address());
            system.cluster().waitUp(Duration.ofSeconds(60));

            system.metrics()
                    .lines()
                    .filter(line -> line.startsWith("motet_cluster_members{status=\"up\"}"))
                    .forEach(System.out::println);
        }
    }
}
