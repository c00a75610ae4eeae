import dev.motet.*;

void main() {
    Config config = new Config().set("log.level", "error").set("cluster.url", "memory");
    try (var system = ActorSystem.start(config)) {
        system.cluster().waitUp();

        system.metrics()
                .lines()
                .filter(line -> line.startsWith("motet_cluster_members{status=\"up\"}"))
                .forEach(IO::println);
    }
}
