import dev.motet.*;

void showReadiness(ActorSystem system) {
    try {
        system.checkReady();
        IO.println("ready");
    } catch (MotetException error) {
        IO.println("not ready: " + error.getMessage());
    }
}

void main() {
    try (var system =
            ActorSystem.start(new Config().set("cluster.enabled", "off").set("log.level", "error"))) {
        system.reportHealth("catalog", "is being loaded");
        showReadiness(system);
        system.reportHealth("catalog", null);
        showReadiness(system);
    }
}
