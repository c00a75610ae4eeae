import dev.motet.*;
import dev.motet.partition.PartitionShare;
import dev.motet.partition.SetPartitionShare;

@MessageType("demo.Locate")
record Locate(long key) {}

@MessageType("demo.Location")
record Location(String node) {}

ActorRef spawnLocators(ActorSystem system, String node) {
    Actor locate = (context, _) -> context.reply(new Location(node));
    return system.spawn(
            Props.partitions(Props.of(() -> locate), Partitions.of(20).key("key")), "locators");
}

void main() throws InterruptedException {
    Config config = new Config()
            .set("cluster.url", "sqlite:cluster.db")
            .set("log.level", "error")
            .register(Locate.class, Location.class);
    try (var first = ActorSystem.start(config);
            var second = ActorSystem.start(config)) {
        ActorRef here = spawnLocators(first, "first");
        spawnLocators(second, "second");

        here.ask(new SetPartitionShare(0, ""), PartitionShare.class).join();
        for (int key = 0; key < 20; key++) {
            while (!here.ask(new Locate(key), Location.class).join().node().equals("second")) {
                Thread.sleep(100);
            }
        }
        IO.println("all keys are on the second node");
    }
}
