import dev.motet.*;
import java.util.logging.*;

final Logger logger = Logger.getLogger("shop");

void main() {
    System.setProperty("java.util.logging.SimpleFormatter.format", "%5$s%n"); // only the message
    var handler = new StreamHandler(System.out, new SimpleFormatter());
    logger.addHandler(handler);
    logger.setUseParentHandlers(false);

    Config config = new Config().set("system.name", "shop").set("remote.enabled", "off");
    ActorSystem.start(config.setLogger(System.getLogger("shop"))).close();
    handler.flush();
}
