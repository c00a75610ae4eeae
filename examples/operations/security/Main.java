import dev.motet.*;

@EntityName("accounts")
interface Account {
    void deposit(long amount);

    long getBalance();
}

@EntityOptions(openToClients = "getBalance")
static class AccountEntity extends Entity<Account> implements Account {
    long balance = 100;

    public void deposit(long amount) {
        balance += amount;
    }

    public long getBalance() {
        return balance;
    }
}

void main() {
    Config config = new Config().set("log.level", "error").set("cluster.url", "sqlite:bank.db");
    try (var member = ActorSystem.start(config)) {
        member.host(Account.class, AccountEntity::new);
        try (var client = ActorSystem.start(config.set("cluster.client.enabled", "on"))) {
            Account ada = client.entity(Account.class, "ada");
            IO.println("Ada has " + ada.getBalance());
            try {
                ada.deposit(1000);
            } catch (MotetException error) {
                IO.println("deposit: " + error.code());
            }
        }
    }
}
