import dev.motet.*;

static final ConcurrentHashMap<String, Long> charges = new ConcurrentHashMap<>();

static class SoldOut extends Refusal {}

static class Declined extends Refusal {}

@EntityName("stock")
interface Stock {
    int adjust(int change) throws SoldOut;
}

static class StockEntity extends Entity<Stock> implements Stock {
    int left = 10;

    public int adjust(int change) {
        if (left + change < 0) throw new SoldOut();
        return left += change;
    }
}

@EntityName("payments")
interface Payments {
    void charge(String card, long cents) throws Declined;
}

/** Stands in for a payment provider. Like a real one, it charges only once for each idempotency key. */
static class Provider implements Payments {
    public void charge(String card, long cents) {
        if (card.equals("empty")) throw new Declined();
        if (card.equals("unreachable")) throw new IllegalStateException("the provider is down");
        // The worst kind of failure: the money is taken, but the answer gets lost.
        String key = Attempt.current().taskId();
        if (charges.putIfAbsent(key, cents) == null) throw new IllegalStateException("no answer");
    }
}

record Cart(String item, int count, String card, long cents) {}

@EntityName("orders")
interface Order {
    void place(Cart cart);

    void pay(Cart cart);

    void release(Cart cart, Failure outcome);

    void end(String result);
}

@EntityOptions(followed = "history")
static class OrderEntity extends Entity<Order> implements Order {
    final RowList<String> history = new RowList<>();

    public void place(Cart cart) {
        if (history.lastNumber() > 0) return; // the request was repeated
        history.append("placed");
        var reserve = context().post(context().entity(Stock.class, cart.item), stock -> stock.adjust(-cart.count));
        reserve.done(self -> self.pay(cart)).failed(self -> self.end("sold out"));
    }

    public void pay(Cart cart) {
        history.append("reserved");
        Task charge = Task.of(Payments.class, payments -> payments.charge(cart.card, cart.cents))
                .withAttempts(3);
        context().startTask("charge", charge, self -> self.end("paid"), self -> self.release(cart, outcome()));
    }

    public void release(Cart cart, Failure outcome) {
        history.append(outcome.isRefusal(Declined.class) ? "declined" : "given up");
        var release = context().post(context().entity(Stock.class, cart.item), stock -> stock.adjust(cart.count));
        release.done(self -> self.end("canceled"));
    }

    public void end(String result) {
        history.append(result);
        history.append("end"); // tells followers that nothing more will come
    }
}

void buy(ActorSystem system, String id, int count, String card) {
    Order order = system.entity(Order.class, id);
    order.place(new Cart("tea", count, card, 450 * count));
    try (var rows = Feed.follow(order, "history", String.class, 0).stream()) {
        var history = rows.map(FollowedRow::value).takeWhile(event -> !event.equals("end"));
        IO.println(id + ": " + String.join(", ", history.toList()));
    }
}

void main() {
    try (var system = ActorSystem.start(new Config().set("log.level", "off"))) { // the provider fails on purpose
        system.host(Order.class, OrderEntity::new);
        system.host(Stock.class, StockEntity::new);
        system.serve(Payments.class, Provider::new, 10);
        buy(system, "order-1", 2, "good");
        buy(system, "order-2", 2, "empty");
        buy(system, "order-3", 2, "unreachable");
        buy(system, "order-4", 9, "good");
        buy(system, "order-1", 2, "good"); // as if the caller had missed the first answer
        IO.println("stock " + system.entity(Stock.class, "tea").adjust(0) + ", charges " + charges.size());
    }
}
