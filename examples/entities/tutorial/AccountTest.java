import dev.motet.*;
import dev.motet.testkit.TestKit;

ActorSystem startNode() {
    Config config = new Config().set("cluster.url", "sqlite:test.db").set("log.level", "off");
    return ActorSystem.start(config.register(Account.class));
}

void expectBalance(Account ada, String key, long expected) {
    var receipt =
            Invocation.of(ada, a -> a.deposit(10)).withIdempotencyKey(key).call();
    if (receipt.balance() != expected) {
        throw new AssertionError("Ada has " + receipt.balance() + ", not " + expected);
    }
}

void expectNoFunds(Account ada) {
    try {
        Invocation.of(ada, a -> a.withdraw(1000))
                .withIdempotencyKey("too much")
                .call();
        throw new AssertionError("Ada has withdrawn more than she has");
    } catch (Account.NoFunds _) {
        // The next deposit shows that the balance has not changed.
    }
}

void depositsSurviveACrash(TestKit kit) {
    try (var bank = startNode();
            var teller = startNode()) { // nodes 1 and 2
        bank.host(Account.class, Account.Stored::new);
        Account ada = teller.entity(Account.class, "ada");
        kit.storeFaults(0.1);
        expectBalance(ada, "first", 10);
        expectNoFunds(ada);
        expectBalance(ada, "second", 20);

        kit.crash(1);
        try (var nextBank = startNode()) {
            nextBank.host(Account.class, Account.Stored::new);
            expectBalance(ada, "second", 20); // the same key, so it must not count again
            expectBalance(ada, "third", 30);
        }
    }
}

void main() throws Exception {
    for (int seed = 0; seed < 10; seed++) {
        IO.println("seed " + seed);
        TestKit.run(seed, this::depositsSurviveACrash);
    }
    IO.println("PASS");
}
