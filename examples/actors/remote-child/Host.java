import dev.motet.Actor;
import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.MessageType;

/** A node that lets other nodes create actors of the type "shop.Shelf". It prints its address. */
public class Host {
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
            if (!(message instanceof Take take)) {
                context.unhandled();
            } else if (take.amount() > stock) {
                throw new IllegalStateException("only " + stock + " left");
            } else {
                stock -= take.amount();
                context.reply(new Stock(stock));
            }
        }
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("remote.creation.allow", "shop.*").loadEnvironment();
        try (ActorSystem system = ActorSystem.start(config.register(Take.class, Stock.class))) {
            system.registerActor("shop.Shelf", Delivery.class, Shelf::new);
            System.out.println(system.address());
            system.waitClosed();
        }
    }
}
