import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.MessageType;
import dev.motet.Props;
import dev.motet.Ref;
import dev.motet.Request;
import java.time.Duration;

public class Hello {
    interface Greeter {}

    @MessageType("hello.Greet")
    record Greet(String name) implements Request<Greeter, Greeting> {}

    @MessageType("hello.Greeting")
    record Greeting(String text) {}

    static void greet(Context context, Object message) {
        if (message instanceof Greet greet) {
            context.reply(greet, new Greeting("Hello, " + greet.name() + "!"));
        } else {
            context.unhandled();
        }
    }

    public static void main(String[] arguments) {
        try (ActorSystem system = ActorSystem.start(new Config().register(Greet.class))) {
            Ref<Greeter> greeter =
                    system.spawn(Props.of(() -> Hello::greet), "greeter").as(Greeter.class);
            Greeting greeting =
                    greeter.ask(new Greet("world"), Duration.ofSeconds(5)).join();
            System.out.println(greeting.text());
        }
    }
}
