import dev.motet.*;

void main() {
    Config config = new Config().set("log.level", "error").set("cluster.roles", "backend");
    try (var first = ActorSystem.start(config)) {
        first.cluster().join(first.address());
        first.cluster().waitUp();
        try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
            second.cluster().waitUp();

            for (var member : second.cluster().state().members()) {
                IO.println(member.status() + " " + String.join(" ", member.roles()));
            }
        }
    }
}
