// A cook, whose node also lets others create printers on it. The argument is the seed node.
import dev.motet.*;

@MessageType("cafe.Ticket")
record Ticket(String what, long till) {}

@MessageType("cafe.Dish")
record Dish(String what, String cook, long till) {}

@MessageType("cafe.Receipt")
record Receipt(long number) {}

void cook(Context context, Object message) {
    if (message instanceof Ticket(String what, long till)) context.reply(new Dish(what, "Java", till));
    else context.unhandled();
}

static class Printer implements Actor {
    private long printed;

    public void receive(Context context, Object message) {
        if (!(message instanceof Dish)) context.unhandled();
        else if (printed == 2) throw new IllegalStateException("out of paper");
        else context.reply(new Receipt(++printed));
    }
}

void main(String[] arguments) {
    try (var system = ActorSystem.start(new Config().register(Ticket.class, Dish.class, Receipt.class))) {
        system.spawn(Props.of(() -> this::cook), "cook");
        system.registerActor("cafe.Printer", null, _ -> new Printer());
        system.cluster().joinSeeds(List.of(arguments[0]));
        system.waitClosed();
    }
}
