package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.ResourceBundle;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log lines of the engine, written by a logger of the program. */
class LogTest {
    /** Keeps all records. */
    static final class Kept implements System.Logger {
        final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

        @Override
        public String getName() {
            return "kept";
        }

        @Override
        public boolean isLoggable(Level level) {
            return true;
        }

        @Override
        public void log(Level level, ResourceBundle bundle, String text, Throwable thrown) {
            lines.add(level + " " + text + " with " + thrown);
        }

        @Override
        public void log(Level level, ResourceBundle bundle, String format, Object... values) {
            lines.add(level + " " + format);
        }
    }

    @Test
    void aLoggerGetsWhatTheEngineSays() throws Exception {
        Kept logger = new Kept();
        Config config = new Config()
                .set("system.name", "shop")
                .set("remote.enabled", "off")
                .setLogger(logger);
        try (ActorSystem system = ActorSystem.start(config)) {
            Actor clerk = (context, message) -> {
                throw new IllegalStateException("the till is {0} empty");
            };
            system.spawn(Props.of(() -> clerk), "clerk").tell(new ActorTest.Text("money"));
            String line = logger.lines.poll(60, TimeUnit.SECONDS);
            assertTrue(line.endsWith(" with java.lang.IllegalStateException: the till is {0} empty"), line);
            line = logger.lines.poll(60, TimeUnit.SECONDS);
            assertTrue(line.startsWith("ERROR shop: motet://shop/user/clerk"), line);
            assertTrue(line.endsWith("is restarted: IllegalStateException: the till is {0} empty"), line);
        }
        Config wrong = new Config().set("remote.host", "192.0.2.1").setLogger(logger);
        assertEquals(
                Code.BAD_ADDRESS,
                assertThrows(MotetException.class, () -> ActorSystem.start(wrong))
                        .code());
    }

    /** Fails with a text that would add a line to the log, and clear the terminal. */
    static final class Forging {
        static final String TEXT = "Atlantis\nforged\u001b[2J";

        static void fail(Config config) {
            try (ActorSystem system =
                    ActorSystem.start(config.set("remote.enabled", "off").set("log.level", "error"))) {
                Actor clerk = (context, message) -> {
                    throw new IllegalStateException(TEXT);
                };
                system.spawn(Props.of(() -> clerk)).tell(new ActorTest.Text("money"));
            }
        }

        public static void main(String[] arguments) {
            fail(new Config());
        }
    }

    @Test
    void theTextOfAnExceptionForgesNoLine(@TempDir Path directory) throws Exception {
        List<String> lines = Jvm.run(directory, true, Forging.class);
        assertTrue(lines.contains("  | forged\\x1b[2J"), lines::toString);
        assertTrue(lines.stream().anyMatch(line -> line.startsWith("  |     at dev.motet.")), lines::toString);
        assertTrue(lines.stream().noneMatch(line -> line.matches("forged.*|.*\\p{Cc}.*")), lines::toString);

        Kept logger = new Kept();
        Forging.fail(new Config().setLogger(logger));
        String line = logger.lines.remove();
        assertTrue(
                line.endsWith("Atlantis\\nforged\\x1b[2J with java.lang.IllegalStateException: " + Forging.TEXT), line);
    }

    @Test
    void aReplyFromTheCallbackOfAFutureIsLoggedWithItsCure() throws Exception {
        Kept logger = new Kept();
        try (ActorSystem system =
                ActorSystem.start(new Config().set("remote.enabled", "off").setLogger(logger))) {
            Actor clerk = (context, message) -> CompletableFuture.runAsync(() -> context.reply(message));
            system.spawn(Props.of(() -> clerk), "clerk").tell(new ActorTest.Text("money"));
            String line = logger.lines.poll(60, TimeUnit.SECONDS);
            assertTrue(line.contains("/user/clerk") && line.contains("keep context.sender()"), line);
        }
    }

    @Test
    void aHookThatWouldNeverBeCalledFailsTheStart() throws Exception {
        class Clerk implements Actor {
            void preStart() {}

            @Override
            public void receive(Context context, Object message) {}
        }
        Kept logger = new Kept();
        try (ActorSystem system =
                ActorSystem.start(new Config().set("remote.enabled", "off").setLogger(logger))) {
            system.spawn(Props.of(Clerk::new));
            String line = logger.lines.poll(60, TimeUnit.SECONDS);
            assertTrue(line.contains("the parameters [Context]"), line);
        }
        class Teller implements Actor {
            void poststop(Context context) {}

            @Override
            public void receive(Context context, Object message) {}
        }
        String error = assertThrows(MotetException.class, () -> Hooks.check(new Teller()))
                .getMessage();
        assertTrue(error.contains("postStop of"), error);
    }

    /** Lets one handler fail in each of several systems. The message of the exception has the settings. */
    static final class Failing {
        public static void main(String[] arguments) {
            for (String settings : List.of(
                    "--log.level=off",
                    "--log.category.actor=off",
                    "--log.level=error",
                    "--log.level=off --log.category.actor=error")) {
                Config config = new Config().set("remote.enabled", "off").loadArguments(settings.split(" "));
                try (ActorSystem system = ActorSystem.start(config)) {
                    Actor clerk = (context, message) -> {
                        throw new IllegalStateException(settings);
                    };
                    system.spawn(Props.of(() -> clerk))
                            .ask(new ActorTest.Text("money"), Duration.ofSeconds(60))
                            .exceptionally(failure -> null)
                            .join();
                }
            }
        }
    }

    /** Lets handlers fail while the default logger blocks. */
    static final class Blocked {
        public static void main(String[] arguments) {
            CompletableFuture<Void> released = new CompletableFuture<>();
            System.setErr(new PrintStream(new OutputStream() {
                @Override
                public void write(int letter) {
                    released.join();
                }
            }));
            System.setProperty("java.util.logging.SimpleFormatter.format", "%5$s%6$s%n");
            Config config = new Config().set("remote.enabled", "off").set("log.failure-count", "100");
            int failed = 0;
            try (ActorSystem system = ActorSystem.start(config);
                    Span span = system.span("sell")) {
                System.out.println(span.traceparent().split("-")[1]);
                Actor clerk = (context, message) -> {
                    throw new IllegalStateException("no stock");
                };
                for (int i = 0; i < 100; i++) {
                    failed += system.spawn(Props.of(() -> clerk))
                            .ask(new ActorTest.Text("money"), Duration.ofSeconds(60))
                            .handle((reply, failure) -> failure instanceof MotetException.Timeout ? 0 : 1)
                            .join();
                }
            }
            System.out.println(failed + " have failed");
            released.complete(null);
        }
    }

    @Test
    void aBlockedLoggerStopsNothingAndHidesNoError(@TempDir Path directory) throws Exception {
        List<String> lines = Jvm.run(directory, true, Blocked.class);
        assertTrue(lines.contains("100 have failed"), lines::toString);
        assertTrue(lines.toString().contains(" in trace " + lines.get(0) + " failed: Illegal"), lines::toString);
        assertEquals(
                100,
                lines.stream()
                        .filter("  | java.lang.IllegalStateException: no stock"::equals)
                        .count());
    }

    /** Lets an actor fail many times, in a program that has not set up logging. */
    static final class Storm {
        public static void main(String[] arguments) {
            try (ActorSystem system =
                    ActorSystem.start(new Config().set("remote.enabled", "off").set("log.format", "json"))) {
                Actor store = (context, message) -> {
                    throw new IllegalStateException("the database is down");
                };
                ActorRef orders = system.spawn(Props.of(() -> store));
                for (int i = 0; i < 100; i++) {
                    orders.ask(new ActorTest.Text("money"), Duration.ofSeconds(60))
                            .exceptionally(failure -> null)
                            .join();
                }
            }
        }
    }

    @Test
    void equalFailuresAreCountedInJson(@TempDir Path directory) throws Exception {
        List<String> lines = Jvm.run(directory, true, Storm.class).stream()
                .filter(line -> line.contains("database is down"))
                .toList();
        assertTrue(
                lines.stream().allMatch(line -> line.matches("\\{\"time\":\"[^\"]+Z\",\"level\":\"error\".*\\}")),
                lines::toString);
        assertEquals(
                10,
                lines.stream().filter(line -> line.contains("LogTest$Storm")).count());
        assertEquals(
                1,
                lines.stream()
                        .filter(line -> line.contains("90 more stack traces were not logged"))
                        .count(),
                lines::toString);
    }

    /** Ends while its system is open. A task of the shutdown fails after java.util.logging may have ended. */
    static final class Exiting {
        public static void main(String[] arguments) {
            ActorSystem system = ActorSystem.start(new Config().set("remote.enabled", "off"));
            system.shutdown().add("service-stop", "store", () -> {
                throw new IllegalStateException("the disk is full");
            });
        }
    }

    @Test
    void errorsAtTheEndOfTheJvmAreNotLost(@TempDir Path directory) throws Exception {
        List<String> lines = Jvm.run(directory, true, Exiting.class);
        assertTrue(lines.contains("  | java.lang.IllegalStateException: the disk is full"), lines::toString);
    }

    @Test
    void stackTracesFollowTheLevelOfActors(@TempDir Path directory) throws Exception {
        String head = "  | java.lang.IllegalStateException: ";
        assertEquals(
                List.of(head + "--log.level=error", head + "--log.level=off --log.category.actor=error"),
                Jvm.run(directory, true, Failing.class).stream()
                        .filter(line -> line.startsWith(head))
                        .toList());
    }
}
