// The slow stage finds the price of each order, and passes it on to the entity of its customer.
import dev.motet.*;

@MessageType("shop.Order")
record Order(long number, String customer) {}

@MessageType("shop.Priced")
record Priced(long number, long cents) {}

void price(Context context, Object message) throws InterruptedException {
    if (!(message instanceof Order(long number, String name))) {
        context.unhandled();
        return;
    }
    Thread.sleep(1); // stands for a slow lookup
    var priced = new Priced(number, 100 + number % 900);

    ActorRef customer = context.system().entity("customers", name);
    Code code;
    while ((code = customer.tell(priced)) == Code.MAILBOX_FULL || code == Code.QUEUE_FULL) {
        if ((code = customer.waitWritable(priced)) != Code.OK) break;
    }
    if (code != Code.OK) throw new IllegalStateException(name + " does not take the order: " + code);
}

void main() {
    try (var system = ActorSystem.start(new Config().register(Order.class, Priced.class))) {
        ActorRef pricer = system.spawn(Props.of(() -> this::price), "pricer");
        system.service("pricers").add(pricer).join();
        IO.println("ready");
        system.waitClosed();
    }
}
