package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.cluster.MemberRemoved;
import dev.motet.testkit.Probe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs that end while their system still runs. */
class ExitTest {
    @TempDir
    Path directory;

    private static ActorRef busy() {
        ActorSystem system = ActorTest.newSystem();
        ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
        ActorRef player = system.spawn(Props.of(() -> (context, message) -> context.tell(echo, message)));
        for (int i = 0; i < 100; i++) {
            echo.tell(new ActorTest.Number(i), player); // They play on for ever.
        }
        echo.ask(new ActorTest.Number(0), Duration.ofSeconds(60)).join();
        return echo;
    }

    /** Returns from main without closing. */
    public static final class Returns {
        private Returns() {}

        public static void main(String[] arguments) {
            busy();
            System.out.println("returns");
        }
    }

    /** Exits inside a handler. */
    public static final class Exits {
        private Exits() {}

        public static void main(String[] arguments) throws InterruptedException {
            busy();
            ActorTest.newSystem()
                    .spawn(Props.of(() -> (context, message) -> System.exit(0)))
                    .tell(new ActorTest.Number(1));
            Thread.sleep(60_000);
            System.out.println("did not exit");
        }
    }

    /** A service whose system closes while one handler never returns. */
    public static final class Stuck {
        private Stuck() {}

        public static void main(String[] arguments) {
            ActorSystem system = ActorTest.newSystem();
            system.spawn(Props.of(() -> (context, message) -> {
                        context.reply(message);
                        new Semaphore(0).acquireUninterruptibly();
                    }))
                    .ask(new ActorTest.Number(1), Duration.ofSeconds(60))
                    .join();
            try {
                system.close(Duration.ofMillis(100));
            } catch (MotetException.Timeout cutOff) {
                System.out.println("cut off");
            }
            try {
                system.waitClosed();
            } catch (MotetException lost) {
                System.out.println(lost.code());
            }
        }
    }

    /** A member that returns from main without closing. */
    public static final class Joins {
        private Joins() {}

        public static void main(String[] arguments) {
            join();
        }

        static ActorSystem join() {
            ActorSystem system = ActorSystem.start(member().set("cluster.seed-nodes", System.getProperty("seed")));
            system.cluster().waitUp(Duration.ofSeconds(60));
            return system;
        }
    }

    /** A service whose cluster declares its node down. */
    public static final class Service {
        private Service() {}

        public static void main(String[] arguments) {
            ActorSystem system = Joins.join();
            system.cluster().down(system.address());
            system.waitClosed();
        }
    }

    /** A framework with a shutdown hook, in which it finishes a request and then closes the system. */
    public static final class Framework {
        private Framework() {}

        public static void main(String[] arguments) {
            ActorSystem system = ActorSystem.start(member().setCloseAtExit(false));
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                try {
                    system.waitClosed(Duration.ofMillis(500));
                } catch (MotetException.Timeout stillOpen) {
                    System.out.println("closed by itself: false");
                }
                echo.ask(new ActorTest.Number(1), Duration.ofSeconds(60)).join();
                system.close();
                System.out.println(system.shutdown().reason());
            }));
        }
    }

    @Test
    void aFrameworkMayCloseTheSystemInItsOwnHook() throws Exception {
        assertEquals(
                List.of("closed by itself: false", "ACTOR_SYSTEM_TERMINATE"),
                Jvm.run(directory, true, Framework.class));
    }

    private static Config member() {
        return new Config().set("log.level", "off").set("remote.host", "127.0.0.1");
    }

    /** What a program that is a member prints; the status of the member before it was removed must be as told. */
    private List<String> run(boolean well, Class<?> program, String lastStatus) throws Exception {
        try (ActorSystem seed = ActorSystem.start(member())) {
            seed.cluster().join(seed.address());
            seed.cluster().waitUp(Duration.ofSeconds(60));
            Probe events = new Probe(seed);
            seed.cluster().subscribe(events.ref());
            List<String> lines = Jvm.run(directory, well, program, "-Dseed=" + seed.address());
            assertEquals(lastStatus, events.find(MemberRemoved.class).member().previousStatus());
            return lines;
        }
    }

    @Test
    void aMemberThatReturnsWithoutClosingLeavesItsCluster() throws Exception {
        assertEquals(List.of(), run(true, Joins.class, "exiting"));
    }

    @Test
    void aServiceThatWasDeclaredDownFails() throws Exception {
        List<String> lines = run(false, Service.class, "down");
        assertTrue(lines.get(0).contains("declared this node down"), lines::toString);
    }

    @Test
    void aProgramMayReturnWithoutClosing() throws Exception {
        assertEquals(List.of("returns"), Jvm.run(directory, true, Returns.class));
    }

    @Test
    void aProgramWithAStuckHandlerEnds() throws Exception {
        assertEquals(List.of("cut off", "STOPPED"), Jvm.run(directory, true, Stuck.class));
    }

    @Test
    void aHandlerMayExit() throws Exception {
        assertEquals(List.of(), Jvm.run(directory, true, Exits.class));
    }
}
