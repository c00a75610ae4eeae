import dev.motet.*;

public class Main {
    static void showReadiness(ActorSystem system) {
        try {
            system.checkReady();
            System.out.println("ready");
        } catch (MotetException error) {
            System.out.println("not ready: " + error.getMessage());
        }
    }

    public static void main(String[] arguments) {
        try (var system =
                ActorSystem.start(new Config().set("cluster.enabled", "off").set("log.level", "error"))) {
            system.reportHealth("catalog", "is being loaded");
            showReadiness(system);
            system.reportHealth("catalog", null);
            showReadiness(system);
        }
    }
}
