import dev.motet.*;

static class NoFunds extends Refusal {
    NoFunds(String message) {
        super(message);
    }
}

@EntityName("accounts")
interface Account {
    long deposit(long amount);

    long withdraw(long amount) throws NoFunds;
}

static class AccountEntity extends Entity<Account> implements Account {
    long balance;

    public long deposit(long amount) {
        return balance += amount;
    }

    public long withdraw(long amount) {
        if (amount > balance) throw new NoFunds("only " + balance + " left");
        return balance -= amount;
    }
}

void main() {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        system.host(Account.class, AccountEntity::new);
        Account ada = system.entity(Account.class, "ada");
        IO.println("Ada has " + ada.deposit(100));
        try {
            ada.withdraw(500);
        } catch (NoFunds refusal) {
            IO.println("refused: " + refusal.getMessage());
        }
        var rent = Invocation.of(ada, a -> a.withdraw(30)).withIdempotencyKey("rent");
        for (int i = 0; i < 2; i++) { // a retry with the same key counts once
            IO.println("Ada has " + rent.call());
        }
    }
}
