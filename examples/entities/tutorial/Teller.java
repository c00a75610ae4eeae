import dev.motet.*;

void main() throws InterruptedException {
    Config config = new Config().register(Account.class);
    try (var system = ActorSystem.start(config.set("log.level", "warning"))) {
        Account ada = system.entity(Account.class, "ada");
        while (true) {
            String key = UUID.randomUUID().toString();
            var receipt = Invocation.of(ada, a -> a.deposit(10))
                    .withIdempotencyKey(key)
                    .call();
            IO.println("Ada has " + receipt.balance() + " (" + receipt.servedBy() + ")");
            Thread.sleep(1000);
        }
    } catch (MotetException.Closed _) {
        // Ctrl-C closes the node.
    }
}
