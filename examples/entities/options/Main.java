import dev.motet.*;
import dev.motet.store.*;

@EntityName("accounts")
interface Account {
    void deposit(long amount);
}

@EntityOptions(publishState = true, attempts = 3, openToClients = "deposit")
static class AccountEntity extends Entity<Account> implements Account {
    long balance;

    public void deposit(long amount) {
        balance += amount;
    }
}

void main() {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        HostOptions options = HostOptions.of().passivateAfter(Duration.ofMinutes(1));
        system.host(Account.class, AccountEntity::new, options);
        for (String key : List.of("acme/ada", "acme/bob", "other/eve")) {
            system.entity(Account.class, key).deposit(10);
        }

        ListKeys request = new ListKeys("acme/", "", 1000);
        KeyPage page = system.storedKeys("accounts", request).join();
        page.keys().forEach(IO::println);
    }
}
