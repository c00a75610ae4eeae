import dev.motet.*;

void main() {
    try (var system = ActorSystem.start(new Config().register(Account.class))) {
        system.host(Account.class, Account.Stored::new);
        system.waitClosed();
    }
}
