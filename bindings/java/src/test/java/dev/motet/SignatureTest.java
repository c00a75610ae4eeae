package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.TestKit;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules for the interface and the class of an entity, and the messages that they declare. */
class SignatureTest {
    /** The compiler must reject exactly the lines with "wrong". */
    private static final String PROGRAM = """
            import dev.motet.*;

            class Program {
                @EntityName("unnamed") interface Account { long deposit(long amount); }
                @EntityName("named") interface Shop { void buy(@Field(name = "item") String item); }

                static class Bank extends Entity<Account> implements Account {
                    public long deposit(long amount) {
                        Shop shop = context().entity(Shop.class, "a");
                        context().post(shop, other -> other.buy("tea")).failed(self -> self.deposit(1));
                        context().post(shop, other -> other.deposit(1)); // wrong
                        context().post(shop, other -> other.buy("tea")).done(self -> self.buy("tea")); // wrong
                        context().remind("a", self -> self.buy("tea"), Schedule.onStart()); // wrong
                        context().actor().timer("a", java.time.Duration.ZERO, "tick");
                        context().timer("a", java.time.Duration.ZERO, "tick"); // wrong
                        context().actor().save(this); // wrong
                        Attempt.current().key(); // wrong
                        return amount;
                    }
                }

                void run(ActorSystem system) {
                    system.host(Account.class, Bank::new);
                    Account ada = system.entity(Account.class, "ada");
                    long balance = Invocation.of(ada, a -> a.deposit(1)).ask().join();
                    system.host(Shop.class, Bank::new); // wrong
                    ada.deposit("ten"); // wrong
                    ada.buy("tea"); // wrong
                    String text = Invocation.of(ada, a -> a.deposit(1)).call(); // wrong
                }
            }
            """;

    /** Returns the numbers of the lines with errors. */
    private static List<Integer> compile(Path folder, String program) throws Exception {
        Path source = Files.writeString(folder.resolve("Program.java"), program);
        String library = Path.of(Entity.class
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
    void theCompilerRejectsWrongCallsAndParametersNeedNames(@TempDir Path folder) throws Exception {
        List<String> lines = PROGRAM.lines().toList();
        List<Integer> wrong = IntStream.rangeClosed(1, lines.size())
                .filter(line -> lines.get(line - 1).endsWith("wrong"))
                .boxed()
                .toList();
        assertEquals(10, wrong.size());
        assertEquals(wrong, compile(folder, PROGRAM));
        assertEquals(List.of(), compile(folder, PROGRAM.replaceAll(".*// wrong", "")));
        try (var loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            new Config().register(loader.loadClass("Program$Shop"));
            assertRefused(loader.loadClass("Program$Account"), "Account.deposit", "javac -parameters");
        }
    }

    private static void assertRefused(Class<?> type, String... words) {
        assertTells(() -> new Config().register(type), Code.INVALID, words);
    }

    @EntityName("a")
    interface Overloaded {
        void add(int amount);

        void add(String text);
    }

    @EntityName("a")
    interface WithFile {
        void read(File file);
    }

    static class Numbered extends Refusal {
        private static final long serialVersionUID = 1;

        Numbered(int number) {
            super("number " + number);
        }
    }

    static class NoFunds extends Refusal {
        private static final long serialVersionUID = 1;
    }

    @Test
    void whatCannotBeSentIsRefusedWhenItIsRegistered() {
        assertRefused(Overloaded.class, "the methods add and add");
        assertRefused(WithFile.class, "WithFile.read.file", "java.io.File");
        assertRefused(Numbered.class, "a caller cannot create", "Numbered");
        assertTells(() -> new Config().register(EntityTest.Wallet.class, NoFunds.class), Code.INVALID, "rename one");
    }

    @EntityName("shops")
    interface Shop {
        @Nullable
        String findItem(@Field(was = "number") int itemId, @Field(orElse = "\"en\"") String language);

        default Stream<String> list() {
            return Stream.of("tea");
        }
    }

    @EntityOptions(durable = false, partitions = 1)
    static class Kiosk extends Entity<Shop> implements Shop {
        int sold;

        public String findItem(int itemId, String language) {
            return itemId == 0 ? null : itemId + language;
        }
    }

    static class WithFinal extends Kiosk {
        final String secret = "";
    }

    static class WithConnection extends Kiosk {
        File file;
    }

    static class WithNull extends Kiosk {
        String owner;
    }

    static class WithSorted extends Kiosk {
        Map<String, Long> prices = new TreeMap<>();
    }

    static class WithWrongHook extends Kiosk {
        void preStart(Context context) {}
    }

    static class WithNullRows extends Kiosk {
        RowList<Long> sales;
    }

    static class WithRows extends Kiosk {
        final RowMap<Long> sales = new RowMap<>();
    }

    @EntityOptions(durable = true)
    static class StoredKiosk extends Kiosk {}

    @java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME)
    @interface Inject {}

    static class WithInjected extends Kiosk {
        @Inject
        String secret = "";
    }

    static class Kiosk$$SpringCGLIB$$0 extends Kiosk {}

    static class WithoutMethods extends Entity<Shop> {}

    @Test
    void aClassIsCheckedBeforeItRuns() throws Exception {
        Map<String, Supplier<Entity<Shop>>> mistakes = Map.of(
                "the final field secret", WithFinal::new,
                "make it transient", WithConnection::new,
                "shops.owner: null is not allowed", WithNull::new,
                "prices: this is a sorted collection", WithSorted::new,
                "would never be called", WithWrongHook::new,
                "needs the initial value new RowList<>()", WithNullRows::new,
                "has rows in its field sales, so it must be durable", WithRows::new,
                "@Inject on the field secret", WithInjected::new,
                "is a proxy", Kiosk$$SpringCGLIB$$0::new,
                "must implement", WithoutMethods::new);
        TestKit.run(1, kit -> {
            ActorSystem system = ActorSystem.start(ContractTest.local());
            mistakes.forEach((words, factory) ->
                    assertTells(() -> system.spawn(Shop.class, factory, "shop"), Code.INVALID, words));
        });
    }

    @Test
    void methodsAreMessagesWithSchemas() throws Exception {
        TestKit.run(1, kit -> {
            ActorSystem system = ActorSystem.start(new Config().set("log.level", "off"));
            Shop shop = system.entity(Shop.class, "a");
            assertEquals(-1, system.schemas().indexOf("sold"));
            Props props = Props.of(Shop.class, Kiosk::new);
            assertTells(() -> system.host("kiosks", props), Code.INVALID, "is hosted as \"shops\"");
            system.host(Shop.class, StoredKiosk::new);
            String schemas = system.schemas().replaceAll("\\s", "");
            for (String part : List.of(
                    "\"reply\":\"shops.finditem.reply\"",
                    "\"method\":\"Shop.findItem\"",
                    "\"stream\":true",
                    "\"sold\"")) {
                assertTrue(schemas.contains(part), schemas);
            }
            Message call = new Message("shops.finditem", Map.of("number", 7));
            assertEquals(
                    new Message("shops.finditem.reply", Map.of("value", "7en")),
                    ActorRef.of(shop).ask(call).join());
            assertNull(shop.findItem(0, "de"));
            assertEquals(List.of("tea"), shop.list().toList());
            assertEquals(shop, system.entity(Shop.class, "a"));
            assertNotEquals(shop, system.entity(Shop.class, "b"));
        });
    }

    @Test
    void anInvocationIsExactlyOneCall() throws Exception {
        TestKit.run(1, kit -> {
            Shop shop = ActorSystem.start(ContractTest.local()).spawn(Shop.class, Kiosk::new, "shop");
            assertTells(() -> Invocation.of(new Kiosk(), Shop::list), Code.INVALID, "a reference with methods");
            assertTells(() -> Invocation.of(shop, s -> 1), Code.INVALID, "makes 0 calls");
            assertTells(
                    () -> Invocation.of(shop, s -> s.findItem(1, s.findItem(2, ""))), Code.INVALID, "makes 2 calls");
            assertTells(() -> Invocation.of(shop, s -> s.findItem(1, "").length()), Code.INVALID, "uses the result");
            assertTells(() -> Invocation.of(shop, s -> s.findItem(1, "") + "!"), Code.INVALID, "something else");
            assertTells(
                    () -> Invocation.of(shop, s -> s.findItem(1, "")).withIdempotencyKey(""), Code.INVALID, "empty");
            Invocation<String> hasty =
                    Invocation.of(shop, s -> s.findItem(1, "")).withTimeout(Duration.ZERO);
            assertTells(hasty::call, Code.INVALID, "call of shops.finditem", "1 ms or more");
            assertTells(Invocation.of(shop, Shop::list)::ask, Code.INVALID, "returns a stream");
            assertTells(
                    Invocation.of(shop, s -> s.findItem(1, "")).withIdempotencyKey("k")::tell,
                    Code.INVALID,
                    "idempotency key");
        });
    }
}
