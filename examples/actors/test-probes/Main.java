import dev.motet.*;
import dev.motet.testkit.*;

@MessageType("bar.Order")
public record Order(String drink) {}

@MessageType("bar.Served")
public record Served(String drink) {}

/** The actor under test: it serves after five minutes. */
static class Barkeeper implements Actor {
    private ActorRef guest;

    @Override
    public void receive(Context context, Object message) {
        if (message instanceof Order(String drink)) {
            guest = context.sender();
            context.timer("served", Duration.ofMinutes(5), new Served(drink));
        } else {
            context.tell(guest, message);
        }
    }
}

ActorSystem start() {
    return ActorSystem.start(new Config().set("log.level", "off").register(Order.class, Served.class));
}

void main() throws Exception {
    for (int seed = 0; seed < 10; seed++) {
        TestKit.run(seed, kit -> {
            try (ActorSystem bar = start();
                    ActorSystem street = start()) {
                ActorRef barkeeper = street.ref(
                        bar.spawn(Props.of(Barkeeper::new), "barkeeper").path());
                Probe guest = new Probe(street, "guest");
                guest.tell(barkeeper, new Order("coffee"));
                guest.expectNone(Duration.ofSeconds(299));
                guest.expect(new Served("coffee"));
                guest.watch(barkeeper);
                guest.expectNone(Duration.ofMinutes(1));
                kit.crash(1);
                guest.expectTerminated(barkeeper);
            }
        });
    }
    IO.println("10 seeds passed");
}
