import dev.motet.*;
import dev.motet.store.PostFailed;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

public class Main {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    enum Status {
        RESERVING,
        CHARGING,
        RELEASING,
        PAID,
        CANCELED
    }

    // What callers send to an order, and its state, which is also its reply.
    @MessageType("shop.Place")
    record Place(String item, int count, String card, long cents) {}

    @MessageType("shop.AwaitEnd")
    record AwaitEnd() {}

    @MessageType("shop.Order")
    record Order(Place place, Status status, String note) {}

    // The messages of the stock of one item, and its state.
    @MessageType("shop.Restock")
    record Restock(int count) {}

    @MessageType("shop.Reserve")
    record Reserve(int count) {}

    @MessageType("shop.Reserved")
    record Reserved() {}

    @MessageType("shop.SoldOut")
    record SoldOut() {}

    @MessageType("shop.Release")
    record Release(int count) {}

    @MessageType("shop.Released")
    record Released() {}

    @MessageType("shop.Count")
    record Count() {}

    @MessageType("shop.Stock")
    record Stock(int count) {}

    // The messages of the payment of one order, and its state.
    @MessageType("shop.Charge")
    record Charge(String card, long cents) {}

    @MessageType("shop.Abandon")
    record Abandon() {}

    @MessageType("shop.Payment")
    record Payment(boolean paid, String note) {}

    /** Stands in for a payment service. Like a real one, it charges only once for each idempotency key. */
    static class Provider {
        static final Map<String, Long> charges = new ConcurrentHashMap<>();

        static boolean charge(String key, String card, long cents) throws IOException {
            if (card.equals("unreachable")) throw new IOException("the provider is down");
            if (card.equals("empty")) return false;
            // The worst kind of failure: the money is taken, but the answer gets lost.
            if (charges.putIfAbsent(key, cents) == null) throw new IOException("connection reset");
            return true;
        }
    }

    // Each run of this handler stores the new status together with the post that follows from it. So no crash can
    // leave an order halfway, and the order needs no timers or retries of its own.
    static void order(Context context, Object message) {
        Order order = context.state(Order.class).orElse(null);
        if (message instanceof Place place) {
            // Motet forgets the id of a post after a week. The state protects against an even later repetition.
            if (order == null) {
                order = new Order(place, Status.RESERVING, "");
                context.save(order);
                context.post(context.system().entity("stock", place.item()), new Reserve(place.count()));
            }
            context.reply(order);
        } else if (order == null) {
            context.reply(new Failure("there is no such order"));
        } else if (message instanceof AwaitEnd) {
            // Waiting here would block the very replies that end the order, so the question is put aside.
            if (order.status() == Status.PAID || order.status() == Status.CANCELED) context.reply(order);
            else context.stash();
        } else {
            advance(context, order, message);
        }
    }

    // The replies of stock and payment arrive as posts, so each of them counts exactly once.
    static void advance(Context context, Order order, Object message) {
        Place place = order.place();
        ActorRef stock = context.system().entity("stock", place.item());
        ActorRef payment = context.system().entity("payments", context.self().name());
        if (message instanceof SoldOut) {
            context.save(new Order(place, Status.CANCELED, "sold out"));
        } else if (message instanceof Reserved) {
            context.save(new Order(place, Status.CHARGING, ""));
            context.post(payment, new Charge(place.card(), place.cents()));
        } else if (message instanceof Payment && order.status() != Status.CHARGING) {
            return; // a parked charge that was retried replies too, and the goods must not go back twice
        } else if (message instanceof Payment result && result.paid()) {
            context.save(new Order(place, Status.PAID, result.note()));
        } else if (message instanceof Payment result) {
            context.save(new Order(place, Status.RELEASING, result.note()));
            context.post(stock, new Release(place.count()));
        } else if (message instanceof PostFailed failed && failed.message() instanceof Charge) {
            // The parked charge stays in the store, where an operator could retry it. So the payment must be closed
            // before the goods go back. It replies that it is not paid, which leads to the branch above.
            context.post(payment, new Abandon());
        } else if (message instanceof Released) {
            context.save(new Order(place, Status.CANCELED, order.note()));
        } else {
            context.unhandled();
            return;
        }
        context.unstashAll();
    }

    static void stock(Context context, Object message) {
        int count = context.state(Stock.class).map(Stock::count).orElse(0);
        if (message instanceof Restock restock) {
            context.save(new Stock(count + restock.count()));
        } else if (message instanceof Reserve reserve && reserve.count() > count) {
            context.reply(new SoldOut()); // a refusal is a reply, because an exception would be retried
        } else if (message instanceof Reserve reserve) {
            context.save(new Stock(count - reserve.count()));
            context.reply(new Reserved());
        } else if (message instanceof Release release) {
            context.save(new Stock(count + release.count()));
            context.reply(new Released());
        } else if (message instanceof Count) {
            context.reply(new Stock(count));
        } else {
            context.unhandled();
        }
    }

    static void payment(Context context, Object message) throws IOException {
        Payment payment = context.state(Payment.class).orElse(null);
        if (payment != null) {
            context.reply(payment); // it is settled, and not even a retried charge may change that
            return;
        }
        if (message instanceof Charge charge) {
            // If this throws, Motet repeats the post. Its id is the same each time, so the card is charged once.
            boolean paid = Provider.charge(context.messageId(), charge.card(), charge.cents());
            payment = new Payment(paid, paid ? "charged" : "declined");
        } else if (message instanceof Abandon) {
            // A failed attempt may still have taken the money. A real shop would void the charge here.
            payment = new Payment(false, "given up");
        } else {
            context.unhandled();
            return;
        }
        context.save(payment);
        context.reply(payment);
    }

    static void place(ActorSystem system, String id, String card) {
        // The caller's idempotency key also names the order, so a repetition reaches the same entity.
        ActorRef order = system.entity("orders", id);
        order.postForReply(new Place("tea", 2, card, 900), id, TIMEOUT, Order.class)
                .join();
        // That reply only says that the order is accepted. Its outcome is several steps away.
        Order end = order.ask(new AwaitEnd(), TIMEOUT, Order.class).join();
        Stock tea = system.entity("stock", "tea")
                .ask(new Count(), TIMEOUT, Stock.class)
                .join();
        System.out.println(id + ": " + end.status() + " (" + end.note() + "), " + tea.count() + " left in stock");
    }

    public static void main(String[] arguments) {
        Config config = new Config()
                .set("cluster.url", "sqlite:shop.db") // further processes with this URL would share the work
                .set("log.level", "off") // the provider fails on purpose, and each failure would be logged
                .register(Place.class, AwaitEnd.class, Order.class, Charge.class, Abandon.class, Payment.class)
                .register(Restock.class, Reserve.class, Reserved.class, SoldOut.class)
                .register(Release.class, Released.class, Count.class, Stock.class);
        try (var system = ActorSystem.start(config)) {
            system.host("orders", Props.durable(Props.of(() -> Main::order), Durable.of()));
            system.host("stock", Props.durable(Props.of(() -> Main::stock), Durable.of()));
            // Three attempts keep the example short. By default, Motet tries for about 11 minutes.
            Props payments = Props.of(() -> Main::payment).blocking();
            system.host("payments", Props.durable(payments, Durable.of().attempts(3)));

            // Thanks to the id, a second run of the program does not count this delivery again.
            system.entity("stock", "tea")
                    .post(new Restock(10), "delivery-1", TIMEOUT)
                    .join();
            place(system, "order-1", "good");
            place(system, "order-2", "empty");
            place(system, "order-3", "unreachable");
            place(system, "order-1", "good"); // as if the caller had missed the first answer
            System.out.println("charges at the provider in this run: " + Provider.charges.size());
        }
    }
}
