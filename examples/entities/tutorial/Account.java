import dev.motet.*;

@EntityName("accounts")
public interface Account {
    Receipt deposit(long amount);

    Receipt withdraw(long amount) throws NoFunds;

    record Receipt(long balance, String servedBy) {}

    class NoFunds extends Refusal {
        NoFunds(String message) {
            super(message);
        }
    }

    class Stored extends Entity<Account> implements Account {
        long balance;

        public Receipt deposit(long amount) {
            balance += amount;
            return receipt();
        }

        public Receipt withdraw(long amount) {
            if (amount > balance) throw new NoFunds("only " + balance + " left");
            balance -= amount;
            return receipt();
        }

        private Receipt receipt() {
            return new Receipt(
                    balance, "Java, process " + ProcessHandle.current().pid());
        }
    }
}
