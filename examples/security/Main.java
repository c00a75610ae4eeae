import dev.motet.*;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    public static void main(String[] arguments) throws IOException {
        if (!Files.exists(Path.of("node.key"))) {
            Keys.create(Path.of("node.key"));
            String key = Files.readString(Path.of("node.key.pub")).strip();
            Path list = Files.writeString(Path.of("authorized-keys"), key + " 127.0.0.1\n");
            Files.setPosixFilePermissions(list, PosixFilePermissions.fromString("rw-------"));
        }

        Config config = new Config()
                .set("log.level", "error")
                .set("remote.curve.key-file", "node.key")
                .set("remote.curve.authorized-keys-file", "authorized-keys");
        try (var first = ActorSystem.start(config)) {
            first.cluster().join(first.address());
            first.cluster().waitUp(TIMEOUT);
            try (var second = ActorSystem.start(config.set("cluster.seed-nodes", first.address()))) {
                second.cluster().waitUp(TIMEOUT);
                System.out.println(second.cluster().state().members().size() + " members");
            }
        }
    }
}
