import dev.motet.*;

@MessageType("shop.Order")
record Order(String accountId, @Field(orElse = "1") int count) {} // count is new in this release

void main() throws IOException {
    Config config = new Config()
            .set("remote.enabled", "off")
            .set("log.level", "error")
            .register(Order.class);
    try (var system = ActorSystem.start(config)) {
        Files.writeString(Path.of("new.json"), system.schemas());
        IO.println("wrote new.json");
    }
}
