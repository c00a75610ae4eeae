import dev.motet.*;
import java.util.logging.*;

public class Main {
    static final Logger LOGGER = Logger.getLogger("shop");

    public static void main(String[] arguments) {
        System.setProperty("java.util.logging.SimpleFormatter.format", "%5$s%n"); // only the message
        var handler = new StreamHandler(System.out, new SimpleFormatter());
        LOGGER.addHandler(handler);
        LOGGER.setUseParentHandlers(false);

        Config config = new Config().set("system.name", "shop").set("remote.enabled", "off");
        ActorSystem.start(config.setLogger(System.getLogger("shop"))).close();
        handler.flush();
    }
}
