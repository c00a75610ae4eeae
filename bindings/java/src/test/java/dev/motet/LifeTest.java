package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The lifecycle of actors and systems: hooks, restarts, stopping, watching, timers, closing, garbage collection. */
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
        public void postStop(Context context) {
            tell("post-stop");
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
            if (told.equals("stop")) {
                context.stop();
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
    void whatWasNotBegunBeforeAStopIsADeadLetter() {
        system.events().subscribe(probe.ref(), "dead-letters");
        Semaphore begun = new Semaphore(0);
        Semaphore end = new Semaphore(0);
        ActorRef slow = system.spawn(Props.of(() -> (context, message) -> {
            begun.release();
            end.acquire();
        }));
        slow.tell(text("first"));
        begun.acquireUninterruptibly();
        for (int i = 0; i < 9; i++) {
            slow.tell(text("handed out with others"));
        }
        end.release();
        begun.acquireUninterruptibly();
        slow.stop();
        end.release(10);
        for (int i = 0; i < 8; i++) {
            probe.expect(DeadLetter.class);
        }
    }

    @Test
    void supervisionDecidesAndTheWatcherIsTold() {
        ActorRef living =
                system.spawn(Props.of(Living::new).supervised(Supervision.of().directive(Directive.STOP)));
        CountDownLatch watching = new CountDownLatch(1);
        ActorRef watcher = system.spawn(Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                context.watch(living);
                watching.countDown();
            }

            @Override
            public void receive(Context context, Object message) {
                probe.ref().tell(text(((Terminated) message).ref().equals(living) ? "terminated" : message.toString()));
            }
        }));
        Soon.await(() -> watching.getCount() == 0, "watching");
        living.tell(text("fail"));
        for (String expected : List.of("1 pre-start", "1 fail", "1 post-stop")) {
            probe.expect(text(expected));
        }
        Probe.Received received = probe.next();
        assertEquals(text("terminated"), received.message());
        assertEquals(watcher, received.sender());
        assertNotEquals(Code.OK, living.tell(text("too late")));
    }

    @Test
    void supervisionCanDecideByTheCode() {
        ActorRef silent = system.spawn(Props.of(() -> (context, message) -> {}));
        ActorRef counter = system.spawn(Props.of(() -> new Actor() {
                    private int count;

                    @Override
                    public void receive(Context context, Object message) {
                        context.reply(text("" + ++count));
                        if (message.equals(text("ask"))) {
                            silent.ask(message, Duration.ofMillis(1)).join();
                        } else if (message.equals(text("fail"))) {
                            throw new IllegalStateException();
                        }
                    }
                })
                .supervised(Supervision.of().on(Code.TIMEOUT, Directive.RESUME)));
        for (String told : List.of("ask", "ask", "fail", "ask")) {
            counter.tell(text(told), probe.ref());
        }
        for (String expected : List.of("1", "2", "3", "1")) {
            probe.expect(text(expected));
        }
    }

    @Test
    void aWatcherThatDoesNotHandleTerminatedIsStopped() {
        ActorRef living = system.spawn(Props.of(Living::new));
        probe.expect(text("1 pre-start"));
        system.spawn(Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                context.watch(living);
                living.stop();
            }

            @Override
            public void receive(Context context, Object message) {
                context.unhandled();
            }

            @Override
            public void preRestart(Context context, Failure reason) {
                probe.ref().tell(text("restart"));
            }

            @Override
            public void postStop(Context context) {
                probe.ref().tell(text("watcher stopped"));
            }
        }));
        probe.expect(text("1 post-stop"));
        probe.expect(text("watcher stopped"));
    }

    @Test
    void whatComesBehindAStopIsNotHandled() {
        ActorRef living = system.spawn(Props.of(Living::new));
        probe.expect(text("1 pre-start"));
        List.of("a", "stop", "b", "c").forEach(told -> living.tell(text(told)));
        for (String expected : List.of("1 a", "1 stop", "1 post-stop")) {
            probe.expect(text(expected));
        }
        system.close();
        probe.expectNone(Duration.ZERO);
    }

    @Test
    void pillsAndKillsAct() {
        ActorRef living = system.spawn(Props.of(Living::new));
        probe.expect(text("1 pre-start"));
        living.tell(text("a"));
        living.tell(new PoisonPill());
        probe.expect(text("1 a"));
        probe.expect(text("1 post-stop"));
        system.spawn(Props.of(Living::new)).tell(new Kill());
        probe.expect(text("2 pre-start"));
        probe.expect(text("2 post-stop"));
    }

    @Test
    void childrenEndBeforeTheirParent() {
        AtomicReference<ActorRef> parentOfChild = new AtomicReference<>();
        ActorRef parent = system.spawn(
                Props.of(() -> new Actor() {
                    @Override
                    public void preStart(Context context) {
                        context.spawn(
                                Props.of(() -> new Actor() {
                                    @Override
                                    public void preStart(Context child) {
                                        parentOfChild.set(child.parent());
                                    }

                                    @Override
                                    public void receive(Context child, Object message) {}

                                    @Override
                                    public void postStop(Context child) {
                                        probe.ref().tell(text("child"));
                                    }
                                }),
                                "child");
                    }

                    @Override
                    public void receive(Context context, Object message) {}

                    @Override
                    public void postStop(Context context) {
                        probe.ref().tell(text("parent"));
                    }
                }),
                "parent");
        Soon.await(() -> parentOfChild.get() != null, "the child");
        assertEquals(
                parent.path().replaceAll("#.*", ""), parentOfChild.get().path().replaceAll("#.*", ""));
        parent.stop();
        probe.expect(text("child"));
        probe.expect(text("parent"));
    }

    @Test
    void timersTickUntilTheyAreCancelled() {
        system.spawn(Props.of(() -> new Actor() {
            private int ticks;

            @Override
            public void preStart(Context context) {
                context.startTimer("once", "once", Duration.ofMillis(1));
                context.startTimer("never", "never", Duration.ofMillis(1));
                context.cancelTimer("never");
                context.startTimer("replaced", "never", Duration.ofMillis(1));
                context.startTimer("replaced", "replaced", Duration.ofMillis(30));
                CodecTest.assertTells(
                        () -> context.startTimer("bad", "", Duration.ofMillis(-1)), Code.INVALID, "-1000000 ns");
                CodecTest.assertTells(
                        () -> context.startPeriodicTimer("bad", "", Duration.ZERO), Code.INVALID, "above 0");
            }

            @Override
            public void receive(Context context, Object message) {
                probe.ref().tell(text(message.toString()));
                if (message.equals("replaced")) {
                    context.startPeriodicTimer("again", "again", Duration.ofMillis(2));
                } else if (message.equals("again") && ++ticks == 3) {
                    context.cancelTimer("again");
                    context.startTimer("end", "end", Duration.ofMillis(30));
                }
            }
        }));
        for (String expected : List.of("once", "replaced", "again", "again", "again", "end")) {
            probe.expect(text(expected));
        }
    }

    @Test
    void anActorBecomesAnotherUntilItIsRestarted() {
        Actor closed = (context, message) -> {
            if (message.equals(text("fail"))) {
                throw new IllegalStateException("nothing");
            } else if (message.equals(text("turn"))) {
                context.unbecome();
            } else {
                context.reply(text("closed"));
            }
        };
        ActorRef door = system.spawn(Props.of(() -> (context, message) -> {
            if (message.equals(text("turn"))) {
                context.become(closed);
            } else {
                context.reply(text("open"));
            }
        }));
        for (String[] step :
                new String[][] {{"turn", "closed"}, {"turn", "open"}, {"turn", "closed"}, {"fail", "open"}}) {
            door.tell(text(step[0]));
            door.tell(text("which"), probe.ref());
            probe.expect(text(step[1]));
        }
        system.spawn(Props.of(() -> (context, message) -> {
                    for (int i = 0; i < 1000; i++) {
                        context.become(closed);
                    }
                    CodecTest.assertTells(() -> context.become(closed), Code.INVALID_STATE, "1000");
                    for (int i = 0; i < 1000; i++) {
                        context.unbecome();
                    }
                    CodecTest.assertTells(context::unbecome, Code.INVALID_STATE, "without a become");
                    context.reply(text("done"));
                }))
                .tell(text("go"), probe.ref());
        probe.expect(text("done"));
    }

    @Test
    void anIdleActorIsToldSo() {
        system.spawn(Props.of(() -> new Actor() {
            private int ticks;

            @Override
            public void preStart(Context context) {
                context.setReceiveTimeout(Duration.ofMillis(1));
                context.startTimerAtFixedRate("often", "tick", Duration.ofNanos(100_000));
            }

            @Override
            public void receive(Context context, Object message) {
                if (message instanceof ReceiveTimeout idle) {
                    context.setReceiveTimeout(Duration.ZERO);
                    probe.ref().tell(text(idle.timeout().toString()));
                    ticks = 0;
                } else if (++ticks == 1000) {
                    probe.ref().tell(text("ticks"));
                }
            }
        }));
        probe.expect(text("PT0.001S"));
        probe.expect(text("ticks"));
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
    void whatIsStashedComesNextAndKeepsItsSender() {
        ActorRef shop = system.spawn(Props.of(() -> new Actor() {
                    private boolean open;

                    @Override
                    public void receive(Context context, Object message) {
                        if (message.equals(text("open"))) {
                            open = true;
                            assertEquals(2, context.unstashAll());
                        } else if (open) {
                            context.reply(message);
                        } else {
                            context.stash();
                        }
                    }
                })
                .withMailbox(Mailbox.of().stashCapacity(2)));
        for (String word : List.of("first", "second", "open", "third")) {
            shop.tell(text(word), probe.ref());
        }
        for (String word : List.of("first", "second", "third")) {
            assertEquals(text(word), probe.next().message());
        }
    }

    @Test
    void aFullStashFailsTheActor() {
        ActorRef hoarder = system.spawn(Props.of(() -> (context, message) -> context.stash())
                .withMailbox(Mailbox.of().stashCapacity(1)));
        hoarder.tell(text("first"));
        Throwable failure = ActorTest.failure(hoarder.ask(text("second"), LONG));
        assertTrue(failure.getMessage().contains("mailbox"), failure.getMessage());
    }

    @Test
    void theMessageOfATimerMayBeForwarded() {
        ActorRef waiting = system.spawn(Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                context.startTimer("due", text("due"), Duration.ofMillis(1));
            }

            @Override
            public void receive(Context context, Object message) {
                context.forward(probe.ref());
            }
        }));
        Probe.Received received = probe.next();
        assertEquals(text("due"), received.message());
        assertEquals(waiting, received.sender());
    }

    @Test
    void anAskEndsWithTheSystemThoughItsExecutorHasEndedBefore() throws InterruptedException {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        ActorSystem other =
                ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"), executor);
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
        assertFalse(system.awaitClosed(Duration.ofMillis(1)));
        system.close();
        system.close();
        assertInstanceOf(MotetException.Closed.class, ActorTest.failure(open));
        assertTrue(system.awaitClosed(Duration.ofMillis(1)));
        assertNotEquals(Code.OK, silent.tell(text("late")));
        assertThrows(MotetException.Closed.class, () -> system.spawn(Props.of(Living::new)));
        assertInstanceOf(MotetException.Closed.class, ActorTest.failure(silent.ask(text("late"), LONG)));
    }

    @Test
    void aHandlerMayCloseItsSystem() {
        system.spawn(Props.of(() -> (context, message) -> context.system().close()))
                .tell(text("close"));
        assertTrue(system.awaitClosed(LONG));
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
                            open.get(open.size() - 1)
                                    .handle((answer, error) -> null)
                                    .join();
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
