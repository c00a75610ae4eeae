import dev.motet.*;

void main() {
    Config config = new Config().set("log.level", "error");
    try (var system = ActorSystem.start(config)) {
        Shutdown.Task store = () -> IO.println("the orders are stored");
        system.shutdown().add("service-stop", "store orders", store);
        IO.println("running");
    }
    IO.println("closed");
}
