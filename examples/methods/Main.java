import dev.motet.*;

public class Main {
    static class NoFunds extends Refusal {
        NoFunds(String message) {
            super(message);
        }
    }

    @EntityName("accounts")
    interface Account {
        long deposit(long amount);

        long withdraw(long amount) throws NoFunds;

        long getBalance();

        void transfer(String to, long amount) throws NoFunds;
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

        public long getBalance() {
            return balance;
        }

        public void transfer(String to, long amount) {
            withdraw(amount);
            Account receiver = context().entity(Account.class, to);
            context().post(receiver, other -> other.deposit(amount)).failed(self -> self.deposit(amount));
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
            system.host(Account.class, AccountEntity::new);
            Account ada = system.entity(Account.class, "ada");
            Account bob = system.entity(Account.class, "bob");
            System.out.println("Ada has " + ada.deposit(100));
            try {
                ada.withdraw(500);
            } catch (NoFunds refusal) {
                System.out.println("refused: " + refusal.getMessage());
            }
            ada.transfer("bob", 30);
            while (bob.getBalance() == 0) Thread.sleep(10); // the post arrives after the transfer is stored
            System.out.println("Ada has " + ada.getBalance() + ", and Bob has " + bob.getBalance());
        }
    }
}
