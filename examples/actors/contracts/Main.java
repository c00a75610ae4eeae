import dev.motet.*;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

public class Main {
    @MessageType("shop.Order")
    record Order(String accountId, @Field(orElse = "1") int count) {} // count is new in this release

    public static void main(String[] arguments) throws IOException {
        Config config = new Config()
                .set("remote.enabled", "off")
                .set("log.level", "error")
                .register(Order.class);
        try (var system = ActorSystem.start(config)) {
            Files.writeString(Path.of("new.json"), system.schemas());
            System.out.println("wrote new.json");
        }
    }
}
