package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.motet.testkit.Probe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** References with a protocol. */
class RefTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    /** The compiler must reject exactly the lines with "wrong". */
    private static final String PROGRAM = """
            import dev.motet.*;
            import java.time.Duration;

            class Program {
                interface Service {}
                interface Greeter extends Service {}
                interface Counter {}
                record Greeting(String text) {}
                record Count(long value) {}
                record Greet(String name) implements Request<Greeter, Greeting> {}
                record Wave() implements Command<Greeter> {}
                record Ping() implements Request<Service, Count> {}
                record Add() implements Command<Counter> {}
                record Get() implements Request<Counter, Count> {}

                void run(ActorRef untyped, Ref<Service> service, Context context, Duration timeout) {
                    Ref<Greeter> greeter = untyped.as(Greeter.class);
                    Ref<? extends Service> some = greeter;
                    String text = greeter.ask(new Greet("a"), timeout).join().text();
                    long value = greeter.ask(new Ping(), timeout).join().value();
                    greeter.tell(new Wave());
                    greeter.tell(new Greet("a"), untyped);
                    some.tell(new Ping());
                    greeter.untyped().tell(new Add());
                    context.reply(new Greet("a"), new Greeting("b"));
                    greeter.tell(new Add()); // wrong
                    greeter.tell(new Add(), untyped); // wrong
                    greeter.tell("text"); // wrong
                    greeter.ask(new Get(), timeout); // wrong
                    greeter.ask(new Wave(), timeout); // wrong
                    service.tell(new Wave()); // wrong
                    Count count = greeter.ask(new Greet("a"), timeout).join(); // wrong
                    Ref<Counter> counter = greeter; // wrong
                    context.reply(new Greet("a"), new Count(1)); // wrong
                }
            }
            """;

    /** Returns the numbers of the lines with errors. */
    private static List<Integer> compile(Path folder, String program) throws Exception {
        Path source = Files.writeString(folder.resolve("Program.java"), program);
        String library = Path.of(Ref.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI())
                .toString();
        Process javac = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "javac").toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        "-XDrawDiagnostics",
                        "-Xlint:unchecked",
                        "-Werror",
                        "-cp",
                        library,
                        source.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(javac.getInputStream().readAllBytes());
        List<Integer> lines = Pattern.compile("Program.java:(\\d+):\\d+: compiler.err")
                .matcher(output)
                .results()
                .map(match -> Integer.valueOf(match.group(1)))
                .distinct()
                .toList();
        assertEquals(lines.isEmpty(), javac.waitFor() == 0, output);
        return lines;
    }

    @Test
    void theCompilerRejectsWrongMessagesAndReplies(@TempDir Path folder) throws Exception {
        List<String> lines = PROGRAM.lines().toList();
        List<Integer> wrong = IntStream.rangeClosed(1, lines.size())
                .filter(line -> lines.get(line - 1).endsWith("wrong"))
                .boxed()
                .toList();
        assertEquals(9, wrong.size());
        assertEquals(wrong, compile(folder, PROGRAM));
        assertEquals(List.of(), compile(folder, PROGRAM.replaceAll(".*// wrong", "")));
    }

    interface Shop {}

    sealed interface ShopMessage<R> extends Request<Shop, R> {}

    @MessageType("ref.Buy")
    record Buy(String item) implements ShopMessage<Outcome> {}

    @MessageType("ref.Locate")
    record Locate() implements ShopMessage<Location> {}

    sealed interface Outcome {}

    @MessageType("ref.Bought")
    record Bought(long price) implements Outcome {}

    @MessageType("ref.SoldOut")
    record SoldOut() implements Outcome {}

    @MessageType("ref.Location")
    record Location(Ref<Shop> shop) {}

    /** Replies without records, as a program in another language does. */
    private static void sell(Context context, Object message) {
        context.reply(
                message instanceof Locate
                        ? new Message("ref.Location", Map.of("shop", context.self()))
                        : message.equals(new Buy("tea"))
                                ? new Message("ref.Bought", Map.of("price", 3))
                                : message.equals(new Buy("milk"))
                                        ? new Message("ref.SoldOut", null)
                                        : new Message("ref.Other", null));
    }

    @Test
    void aRequestRegistersItsReplies() {
        try (ActorSystem system = ActorSystem.start(ContractTest.local().register(ShopMessage.class))) {
            Ref<Shop> shop = system.spawn(Props.of(() -> RefTest::sell)).as(Shop.class);
            Probe probe = new Probe(system);
            shop.tell(new Buy("milk"), probe.ref());
            probe.expect(new SoldOut());
            assertEquals(new Bought(3), shop.ask(new Buy("tea"), LONG).join());
            assertEquals(
                    Code.TYPE_MISMATCH,
                    ActorTest.failure(shop.ask(new Buy("salt"), LONG)).code());
            Location location = shop.ask(new Locate(), LONG).join();
            assertEquals(shop, location.shop());
            assertEquals(
                    Map.of("shop", shop.untyped()),
                    Decoder.decode(Encoder.encode(location), Object.class, system::ref));
            probe.ref().tell(location);
            assertSame(location, probe.expect(Location.class));
        }
    }

    @MessageType("ref.Name")
    record Name() implements Request<Shop, String> {}

    @MessageType("ref.Again")
    record Again() implements Request<Shop, Again> {}

    @Test
    void aReplyMustBeAMessage() {
        assertTells(
                () -> new Config().register(Name.class),
                Code.INVALID,
                "the reply to \"ref.Name\"",
                "String has no message type");
        assertEquals(1, new Config().register(Again.class).declarations().size());
    }
}
