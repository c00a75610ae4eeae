import dev.motet.*;
import dev.motet.load.GetLoads;
import dev.motet.load.Loads;
import dev.motet.load.SetLoad;

void main() throws InterruptedException {
    Config config = new Config()
            .set("cluster.url", "sqlite:cluster.db")
            .set("log.level", "error")
            .set("cluster.load.interval", "100ms");
    try (var first = ActorSystem.start(config);
            var second = ActorSystem.start(config)) {
        Code code = second.ref("/system/load").tell(new SetLoad("gpu", 80));
        if (code != Code.OK) {
            throw new IllegalStateException("not sent: " + code);
        }
        ActorRef load = first.ref("/system/load");
        Map<String, Long> loads = Map.of();
        while (!loads.containsKey(second.address())) {
            Thread.sleep(100);
            loads = load.ask(new GetLoads("gpu"), Loads.class).join().values();
        }
        IO.println("gpu of the second node: " + loads.get(second.address()));
    }
}
