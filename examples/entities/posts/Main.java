import dev.motet.*;

static class NoFunds extends Refusal {
    NoFunds(String message) {
        super(message);
    }
}

@EntityName("wallets")
interface Wallet {
    void withdraw(long amount) throws NoFunds;
}

static class WalletEntity extends Entity<Wallet> implements Wallet {
    long balance = 100;

    public void withdraw(long amount) {
        if (amount > balance) throw new NoFunds("only " + balance + " left");
        balance -= amount;
    }
}

@EntityName("orders")
interface Order {
    void place(String customer, long price);

    void paid();

    void cancel();

    String getStatus();
}

static class OrderEntity extends Entity<Order> implements Order {
    String status = "new";

    public void place(String customer, long price) {
        status = "paying";
        Wallet wallet = context().entity(Wallet.class, customer);
        context().post(wallet, w -> w.withdraw(price)).done(Order::paid).failed(Order::cancel);
    }

    public void paid() {
        status = "paid";
    }

    public void cancel() {
        status = "canceled";
    }

    public String getStatus() {
        return status;
    }
}

void main() throws InterruptedException {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        system.host(Wallet.class, WalletEntity::new);
        system.host(Order.class, OrderEntity::new);
        for (String key : List.of("first", "second")) {
            Order order = system.entity(Order.class, key);
            order.place("ada", 70);
            while (order.getStatus().equals("paying")) Thread.sleep(10);
            IO.println("The " + key + " order is " + order.getStatus());
        }
    }
}
