import dev.motet.*;

public class Main {
    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error");
        try (var system = ActorSystem.start(config)) {
            Shutdown.Task store = () -> System.out.println("the orders are stored");
            system.shutdown().add("service-stop", "store orders", store);
            System.out.println("running");
        }
        System.out.println("closed");
    }
}
