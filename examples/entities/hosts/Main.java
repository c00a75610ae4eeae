import dev.motet.*;

@EntityName("accounts")
interface Account {
    long deposit(long amount);
}

static class AccountEntity extends Entity<Account> implements Account {
    long balance;

    public long deposit(long amount) {
        return balance += amount;
    }
}

void main() {
    Config config = new Config().set("cluster.url", "sqlite:bank.db").set("log.level", "error");
    try (var staying = ActorSystem.start(config)) {
        Account ada = staying.entity(Account.class, "ada");
        try (var leaving = ActorSystem.start(config)) {
            leaving.host(Account.class, AccountEntity::new);
            IO.println("Ada has " + ada.deposit(10)); // on the node that will leave
            staying.host(Account.class, AccountEntity::new);
        }
        IO.println("Ada has " + ada.deposit(10)); // on the node that has stayed
    }
}
