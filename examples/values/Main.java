import dev.motet.*;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

public class Main {
    @MessageType("shop.Payment")
    record Payment(Instant at, BigDecimal amount, List<String> items) {}

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Payment.class);
        try (var shop = ActorSystem.start(config);
                var office = ActorSystem.start(config)) {
            shop.spawn(Props.of(() -> (context, payment) -> context.reply(payment)), "echo");
            ActorRef echo = office.ref(shop.address() + "/user/echo");

            Payment sent = new Payment(Instant.now(), new BigDecimal("3.60"), List.of("bread", "milk"));
            Payment back = echo.ask(sent, Duration.ofSeconds(60), Payment.class).join();
            System.out.println(back.amount() + " for " + back.items().size() + " items");
        }
    }
}
