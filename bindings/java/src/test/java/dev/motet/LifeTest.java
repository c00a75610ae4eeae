package dev.motet;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Probe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The lifecycle of actors and systems: what is specific to Java. ActorRunnerTest has the shared rules. */
class LifeTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private ActorSystem system;
    private Probe probe;

    @BeforeEach
    void start() {
        system = ActorTest.newSystem();
        probe = new Probe(system);
    }

    @AfterEach
    void close() {
        system.close();
    }

    private static ActorTest.Text text(String text) {
        return new ActorTest.Text(text);
    }

    /** Reports its messages and lifecycle to the probe. Fails on "fail". */
    private final class Living implements Actor {
        private final int instance = instances.incrementAndGet();

        private void tell(String what) {
            probe.ref().tell(text(instance + " " + what));
        }

        @Override
        public void preStart(Context context) {
            tell("pre-start");
        }

        @Override
        public void preRestart(Context context, Failure reason) {
            tell("pre-restart " + reason.error());
        }

        @Override
        public void postRestart(Context context, Failure reason) {
            tell("post-restart " + reason.error());
        }

        @Override
        public void receive(Context context, Object message) {
            String told = ((ActorTest.Text) message).text();
            tell(told);
            if (told.equals("fail")) {
                throw new IllegalArgumentException("Größe 7 is wrong");
            }
        }
    }

    private final AtomicInteger instances = new AtomicInteger();

    @Test
    void aFailedActorIsRestartedAsAFreshInstance() {
        ActorRef living = system.spawn(Props.of(Living::new));
        List.of("a", "fail", "b").forEach(told -> living.tell(text(told)));
        for (String expected : List.of(
                "1 pre-start",
                "1 a",
                "1 fail",
                "1 pre-restart IllegalArgumentException: Größe 7 is wrong",
                "2 post-restart IllegalArgumentException: Größe 7 is wrong",
                "2 b")) {
            probe.expect(text(expected));
        }
    }

    @Test
    void aTimerTakesAnyObjectButNoInvalidTime() {
        system.spawn(Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                CodecTest.assertTells(
                        () -> context.timer("bad", Duration.ofMillis(-1), ""), Code.INVALID, "-1000000 ns");
                CodecTest.assertTells(
                        () -> context.periodicTimer("bad", Duration.ZERO, Duration.ZERO, ""), Code.INVALID, "above 0");
                context.timer("one key", Duration.ofMillis(1), "first");
                context.timer("another", Duration.ofMillis(30), "second");
            }

            @Override
            public void receive(Context context, Object message) {
                probe.ref().tell(text((String) message));
            }
        }));
        probe.expect(text("first"));
        probe.expect(text("second"));
    }

    @Test
    void aContextIsOnlyForItsHandler() {
        AtomicReference<Context> kept = new AtomicReference<>();
        system.spawn(Props.of(() -> (context, message) -> {
                    kept.set(context);
                    probe.ref().tell(message);
                }))
                .tell(text("x"));
        probe.expect(text("x"));
        Soon.await(
                () -> {
                    try {
                        kept.get().sender();
                        return false;
                    } catch (IllegalStateException expected) {
                        return true;
                    }
                },
                "the end of the handler");
    }

    @Test
    void aContextIsOnlyForTheThreadOfItsHandler() {
        system.spawn(Props.of(() -> (context, message) -> {
                    CompletableFuture<Code> elsewhere = CompletableFuture.supplyAsync(() -> context.reply(message));
                    probe.ref()
                            .tell(text(elsewhere
                                    .handle((code, error) -> String.valueOf(error))
                                    .join()));
                }))
                .tell(text("x"), probe.ref());
        String told = probe.expect(ActorTest.Text.class).text();
        assertTrue(told.contains("IllegalStateException") && told.contains("on its thread"), told);
    }

    @Test
    void anAskEndsWithTheSystemThoughItsExecutorHasEndedBefore() throws InterruptedException {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        Config config = new Config().set("remote.enabled", "off").set("log.level", "off");
        ActorSystem other = ActorSystem.start(config.set("actor.grace-period", "0s"), executor);
        other.register(ActorTest.Text.class);
        CountDownLatch handled = new CountDownLatch(1);
        ActorRef silent = other.spawn(Props.of(() -> (context, message) -> handled.countDown()));
        CompletableFuture<Object> open = silent.ask(text("never answered"), LONG);
        assertTrue(handled.await(LONG.toMillis(), TimeUnit.MILLISECONDS));
        executor.shutdown();
        other.close();
        assertInstanceOf(MotetException.Closed.class, ActorTest.failure(open));
    }

    @Test
    void closingEndsEverything() {
        ActorRef silent = system.spawn(Props.of(() -> (context, message) -> {}));
        system.spawn(Props.of(Living::new));
        probe.expect(text("1 pre-start"));
        CompletableFuture<Object> open = silent.ask(text("never answered"), LONG);
        assertThrows(MotetException.Timeout.class, () -> system.waitClosed(Duration.ofMillis(1)));
        system.close();
        system.close();
        assertInstanceOf(MotetException.Closed.class, ActorTest.failure(open));
        system.waitClosed(Duration.ofMillis(1));
        assertNotEquals(Code.OK, silent.tell(text("late")));
        assertThrows(MotetException.Closed.class, () -> system.spawn(Props.of(Living::new)));
        assertInstanceOf(MotetException.Closed.class, ActorTest.failure(silent.ask(text("late"), LONG)));
    }

    @Test
    void aHandlerMayCloseItsSystem() {
        system.spawn(Props.of(() -> (context, message) -> context.system().close()))
                .tell(text("close"));
        system.waitClosed(LONG);
    }

    @Test
    void closingWhileThreadsWorkAlwaysEnds() throws Exception {
        for (int round = 0; round < 20; round++) {
            ActorSystem busy = ActorTest.newSystem();
            ActorRef echo = busy.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            List<Thread> threads = new ArrayList<>();
            CountDownLatch working = new CountDownLatch(2);
            for (int i = 0; i < 2; i++) {
                Thread thread = new Thread(() -> {
                    List<CompletableFuture<Object>> open = new ArrayList<>();
                    while (echo.tell(text("busy")) != Code.CLOSED && echo.tell(text("busy")) != Code.STOPPED) {
                        open.add(echo.ask(text("question"), LONG));
                        if (open.size() % 100 == 0) { // So the close has few messages to handle.
                            open.getLast().handle((answer, error) -> null).join();
                        }
                        working.countDown();
                    }
                    open.forEach(
                            future -> future.handle((answer, error) -> null).join());
                });
                threads.add(thread);
                thread.start();
            }
            assertTrue(working.await(60, TimeUnit.SECONDS));
            busy.close();
            for (Thread thread : threads) {
                thread.join(60_000);
                assertFalse(thread.isAlive(), "an ask was never completed");
            }
        }
    }

    @Test
    void collectedReferencesAreFreed() {
        List<ActorRef> refs = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            refs.add(system.ref("/user/nobody-" + i));
        }
        assertTrue(Handles.held() >= refs.size());
        refs.clear();
        Soon.await(
                () -> {
                    System.gc();
                    return Handles.held() < 5_000;
                },
                "freeing");
    }
}
