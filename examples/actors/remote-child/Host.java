// A node that lets other nodes create actors of the type "shop.Shelf". It prints its address.
import dev.motet.*;

record Delivery(long stock) {}

@MessageType("shop.Take")
record Take(long amount) {}

@MessageType("shop.Stock")
record Stock(long amount) {}

static class Shelf implements Actor {
    private long stock;

    Shelf(Delivery delivery) {
        stock = delivery.stock();
    }

    @Override
    public void receive(Context context, Object message) {
        switch (message) {
            case Take(var amount) when amount > stock -> throw new IllegalStateException("only " + stock + " left");
            case Take(var amount) -> context.reply(new Stock(stock -= amount));
            default -> context.unhandled();
        }
    }
}

void main() {
    Config config = new Config().set("remote.creation.allow", "shop.*").loadEnvironment();
    try (ActorSystem system = ActorSystem.start(config.register(Take.class, Stock.class))) {
        system.registerActor("shop.Shelf", Delivery.class, Shelf::new);
        IO.println(system.address());
        system.waitClosed();
    }
}
