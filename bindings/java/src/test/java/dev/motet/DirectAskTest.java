package dev.motet;

import static dev.motet.ActorTest.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Probe;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Asks whose message and reply stay objects. */
class DirectAskTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration NEVER = Duration.ofDays(1);
    private static final Actor ECHO = (context, message) -> context.reply(message);

    @MessageType("ask.Job")
    record Job(int number) {}

    @MessageType("ask.Result")
    record Result(List<String> lines, @Nullable ActorRef ref) {}

    private final ActorSystem system = ActorSystem.start(config());
    private final BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
    private final CountDownLatch gate = new CountDownLatch(1);

    private static Config config() {
        return new Config().set("log.level", "off").set("remote.enabled", "off").register(Job.class, Result.class);
    }

    @AfterEach
    void close() {
        gate.countDown();
        system.close();
    }

    private ActorRef spawn(Actor actor) {
        return system.spawn(Props.of(() -> actor));
    }

    private Object next() throws InterruptedException {
        return seen.poll(60, TimeUnit.SECONDS);
    }

    private static Object reply(CompletableFuture<Object> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    /** Keeps the sender, and waits for the gate. */
    private void block(Context context, Object message) throws InterruptedException {
        seen.add(context.sender());
        gate.await();
    }

    @Test
    void messageAndReplyStayObjects() {
        try (ActorSystem member = ActorSystem.start(config().set("remote.enabled", "on"))) {
            member.cluster().join(member.address());
            Job job = new Job(1);
            Props echo = Props.of(() -> ECHO);
            for (Props props : List.of(
                    echo,
                    echo.blocking(),
                    Props.partitions(echo, Partitions.of(2).key("number").entities()))) {
                ActorRef actor = member.spawn(props);
                Soon.await(() -> actor.ask(job, LONG).join() == job, "a direct reply");
            }
        }
    }

    @Test
    void aReplyIsAValue() throws Exception {
        for (String line : List.of("small", "x".repeat(2000))) {
            ActorRef actor = spawn((context, message) -> {
                List<String> lines = new ArrayList<>(List.of(line));
                context.reply(new Result(lines, null));
                lines.clear();
                seen.add("cleared");
            });
            CompletableFuture<Object> future = actor.ask(new Job(1), LONG);
            next();
            assertEquals(new Result(List.of(line), null), reply(future));
        }
    }

    @Test
    void anEndedAskKeepsItsOwnPathAndRefusesReplies() throws Exception {
        ActorRef actor = spawn((context, message) -> {
            context.reply(message);
            seen.add(context.sender());
        });
        reply(actor.ask(new Job(1), LONG));
        reply(actor.ask(new Job(2), LONG));
        ActorRef first = (ActorRef) next();
        ActorRef second = (ActorRef) next();
        assertEquals(Code.STOPPED, first.tell(new Job(3)));
        assertNotEquals(first, second);
        assertTrue(second.path().contains("/temp/"), second::path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"later", "forward", "sender", "stash", "field", "path"})
    void anotherWayCanReply(String way) throws Exception {
        ActorRef helper = spawn((context, message) -> {
            gate.await();
            (message instanceof Result result ? result.ref() : context.sender()).tell(new Job(1));
        });
        AtomicInteger count = new AtomicInteger();
        ActorRef actor = spawn((context, message) -> {
            if (count.getAndIncrement() > 0) {
                context.reply(message);
                return;
            }
            switch (way) {
                case "later" -> seen.add(context.sender());
                case "forward" -> context.forward(helper);
                case "sender" -> helper.tell(message, context.sender());
                case "field" -> helper.tell(new Result(List.of(), context.sender()));
                case "path" -> seen.add(system.ref(context.sender().path()));
                default -> {
                    context.stash();
                    context.unstashAll();
                }
            }
        });
        CompletableFuture<Object> future = actor.ask(new Job(1), LONG);
        assertEquals(new Job(2), reply(actor.ask(new Job(2), LONG)));
        if (!way.equals("later")) { // The actor is no longer the only one that can reply.
            actor.gracefulStop(LONG).join();
        }
        gate.countDown();
        if (seen.poll() instanceof ActorRef sender) {
            sender.tell(new Job(1));
        }
        assertEquals(new Job(1), reply(future));
    }

    @Test
    void anUnansweredAskFailsWithItsInstance() {
        ActorRef actor = spawn((context, message) -> {
            if (message.equals(new Job(0))) {
                throw new IllegalStateException("restart");
            }
        });
        CompletableFuture<Object> beforeRestart = actor.ask(new Job(1), LONG);
        actor.tell(new Job(0));
        assertEquals(Code.FAILED, failure(beforeRestart).code());
        CompletableFuture<Object> beforeStop = actor.ask(new Job(1), LONG);
        actor.tell(new PoisonPill());
        CompletableFuture<Object> afterStop = actor.ask(new Job(1), LONG);
        assertEquals(
                List.of(Code.STOPPED, Code.STOPPED),
                List.of(failure(beforeStop).code(), failure(afterStop).code()));
    }

    @Test
    void anAskTimesOutInAHandlerAndInAMailbox() throws Exception {
        ActorRef actor = spawn(this::block);
        for (int millis : new int[] {100, 31, 5}) {
            MotetException timeout = failure(actor.ask(new Job(1), Duration.ofMillis(millis)));
            assertTrue(
                    timeout.getMessage()
                            .matches(".*ask of ask.Job to .*/user/.*: no answer within " + millis
                                    + " ms(; its message is at .*)?"),
                    timeout::getMessage);
        }
        assertEquals(Code.STOPPED, ((ActorRef) next()).tell(new Job(1)));
    }

    @Test
    void theTickEndsWithTheLastPendingAsk() {
        PendingAsks pending = new PendingAsks(() -> seen.add("woken"));
        ActorRef actor = spawn(ECHO);
        actor.ask(new Job(1), LONG).join(); // It has started then.
        for (int round = 0; round < 2; round++) {
            assertEquals(-1, pending.tick());
            DirectAsk ask =
                    new DirectAsk(system.runner().asks(), actor, actor.receiver(new Job(1)), Job.class, null, null, 50);
            pending.add(ask);
            assertEquals("woken", seen.poll());
            Soon.await(() -> pending.tick() < 0, "the last tick");
            assertFalse(ask.isOpen());
        }
    }

    @Test
    void aFullMailboxFailsAnAsk() throws Exception {
        try (ActorSystem small = ActorSystem.start(config().set("actor.mailbox-capacity", "1"))) {
            ActorRef actor = small.spawn(Props.of(() -> this::block));
            actor.ask(new Job(1), LONG);
            next();
            actor.ask(new Job(2), LONG);
            CompletableFuture<Object> refused = actor.ask(new Job(3), LONG);
            gate.countDown();
            assertEquals(Code.MAILBOX_FULL, failure(refused).code());
        }
    }

    @Test
    void closingFailsAsksBehindAHandlerThatNeverReturns() throws Exception {
        ActorSystem stuck = ActorSystem.start(config());
        ActorRef actor = stuck.spawn(Props.of(() -> this::block));
        List<CompletableFuture<Object>> open = List.of(actor.ask(new Job(1), NEVER), actor.ask(new Job(2), NEVER));
        ActorRef sender = (ActorRef) next();
        assertThrows(MotetException.Timeout.class, () -> stuck.close(Duration.ofMillis(1)));
        open.forEach(future -> assertEquals(Code.CLOSED, failure(future).code()));
        assertEquals(Code.CLOSED, failure(actor.ask(new Job(3), NEVER)).code());
        assertNotEquals(Code.OK, sender.tell(new Job(1)));
        assertTrue(sender.path().contains("/temp/"), sender::path);
    }

    @Test
    void aReplyDoesNotWaitForTheEndOfItsHandler() throws Exception {
        ActorRef actor = spawn((context, message) -> {
            context.reply(message);
            gate.await();
        });
        assertEquals(new Job(1), reply(actor.ask(new Job(1), NEVER)));
    }

    @Test
    void callbacksThatBlockStopNoActorAndNoOtherFuture() throws Exception {
        Semaphore chained = new Semaphore(0);
        ActorRef actor = spawn((context, message) -> {
            chained.acquire();
            context.reply(message);
            seen.add(message);
        });
        Semaphore blocked = new Semaphore(0);
        for (int number = 0;
                number < Pool.MOST + 8;
                number++) { // One after the other, so each begins on a thread for handlers.
            actor.ask(new Job(number), NEVER).thenRun(() -> {
                blocked.release();
                Wait.until(() -> gate.getCount() == 0, NEVER);
            });
            chained.release();
            assertEquals(new Job(number), next());
            assertTrue(blocked.tryAcquire(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void aCallbackNeverRunsInsideTheHandlerThatReplies() throws Exception {
        ThreadLocal<Boolean> inside = ThreadLocal.withInitial(() -> false);
        try (ActorSystem inline = ActorSystem.start(config(), Runnable::run)) {
            for (ActorSystem each : List.of(system, inline)) {
                CountDownLatch chained = new CountDownLatch(1);
                ActorRef actor = each.spawn(Props.of(() -> (context, message) -> {
                            chained.await();
                            inside.set(true);
                            context.reply(message);
                            inside.set(false);
                        })
                        .blocking());
                actor.ask(new Job(1), LONG).thenRun(() -> seen.add(inside.get()));
                chained.countDown();
                assertEquals(false, next());
            }
        }
    }

    @Test
    void aCallbackHasTheTraceAndNoSender() throws Exception {
        Probe probe = new Probe(system);
        ActorRef actor = spawn((context, message) -> {
            gate.await();
            context.reply(message);
        });
        try (Span span = system.span("ask")) {
            actor.ask(new Job(1), LONG).thenAccept(probe.ref()::tell);
            gate.countDown();
            assertEquals(new Probe.Received(new Job(1), null, span.traceparent()), probe.next());
        }
    }

    @Test
    void aReplyThatRacesWithThePromotionCountsOnce() throws Exception {
        ActorRef actor = spawn((context, message) -> {
            ActorRef sender = context.sender();
            Threads.BLOCKING.execute(() -> seen.add(sender.tell(message)));
            if (((Job) message).number() % 2 == 0) {
                sender.hashCode();
            }
            seen.add(sender.tell(message));
        });
        for (int number = 0; number < 1000; number++) {
            assertEquals(new Job(number), reply(actor.ask(new Job(number), LONG)));
            assertEquals(Set.of(Code.OK, Code.STOPPED), Set.of(next(), next()));
        }
    }

    @Test
    void manyAsksCanBeOpen() {
        ActorRef actor = spawn((context, message) -> {
            gate.await();
            context.reply(message);
        });
        List<CompletableFuture<Object>> open = IntStream.range(0, 64_000)
                .mapToObj(number -> actor.ask(new Job(number), LONG))
                .toList();
        gate.countDown();
        IntStream.range(0, open.size())
                .forEach(
                        number -> assertEquals(new Job(number), open.get(number).join()));
    }

    @Test
    void aTestKitTimesOutInItsOwnTime() throws Exception {
        TestKit.run(1, kit -> {
            Job job = new Job(1);
            CompletableFuture<Object> future = ActorSystem.start(config())
                    .spawn(Props.of(() -> (context, message) -> seen.add(message)))
                    .ask(job, LONG);
            kit.advance(LONG.minusMillis(1));
            assertSame(job, seen.poll());
            assertFalse(future.isDone());
            kit.advance(Duration.ofMillis(2));
            assertTrue(future.isCompletedExceptionally());
        });
    }
}
