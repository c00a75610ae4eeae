package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.cluster.ClusterEvent;
import dev.motet.partition.ChildEnvelope;
import dev.motet.remoting.RemotingEvent;
import dev.motet.router.GetRoutees;
import dev.motet.testkit.Probe;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Messages between actors of one system. */
class ActorTest {
    @MessageType("test.Text")
    record Text(String text) {}

    @MessageType("test.Number")
    record Number(int value) {}

    @MessageType("test.Refs")
    record Refs(ActorRef one, List<Map<String, ActorRef>> more, Object any) {}

    @MessageType("test.Unregistered")
    record Unregistered(int value) {}

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Actor ECHO = (context, message) -> context.reply(message);

    private ActorSystem system;
    private Probe probe;

    @BeforeEach
    void start() {
        system = newSystem();
        probe = new Probe(system);
    }

    @AfterEach
    void close() {
        system.close();
    }

    static ActorSystem newSystem() {
        return ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))
                .register(Text.class, Number.class, Refs.class);
    }

    private ActorRef spawn(Actor behavior) {
        return system.spawn(Props.of(() -> behavior));
    }

    @Test
    void aToldMessageArrivesWithItsSender() {
        ActorRef echo = spawn(ECHO);
        assertEquals(Code.OK, echo.tell(new Text("Straße 🎵"), probe.ref()));
        Probe.Received received = probe.next();
        assertEquals(new Text("Straße 🎵"), received.message());
        assertEquals(echo, received.sender());
    }

    @Test
    void anAskIsAnswered() throws Exception {
        ActorRef echo = spawn(ECHO);
        assertEquals(new Number(7), echo.ask(new Number(7), LONG).get(60, TimeUnit.SECONDS));
        assertEquals(new Number(8), echo.ask(new Number(8), LONG, Number.class).get(60, TimeUnit.SECONDS));
    }

    @Test
    void anAnswerOfAnotherTypeIsNamed() {
        ActorRef echo = spawn(ECHO);
        MotetException told = failure(echo.ask(new Number(7), LONG, Text.class));
        assertTrue(
                told.getMessage().contains("Number[value=7]")
                        && told.getMessage().contains("Text"),
                told::getMessage);
    }

    @Test
    void anAskThatIsNotAnsweredFailsAndNamesTargetAndType() {
        ActorRef silent = spawn((context, message) -> {});
        MotetException told = failure(silent.ask(new Number(7), Duration.ofMillis(20)));
        assertInstanceOf(MotetException.Timeout.class, told);
        assertTrue(told.getMessage().contains(silent.path().replaceAll("#.*", "")), told::getMessage);
        assertTrue(told.getMessage().contains("test.Number"), told::getMessage);
        assertInstanceOf(MotetException.Invalid.class, failure(silent.ask(new Number(7), Duration.ZERO)));
    }

    @Test
    void aGracefulStopEndsWhenTheActorHasStopped() throws Exception {
        ActorRef door = system.spawn(
                Props.of(() -> new Actor() {
                    @Override
                    public void receive(Context context, Object message) {
                        if (message.equals(new Number(2))) {
                            context.stop();
                        }
                    }

                    @Override
                    public void postStop(Context context) {
                        probe.ref().tell(new Text("end"));
                    }
                }),
                "door");
        MotetException told = failure(door.gracefulStop(Duration.ofMillis(20), new Number(1)));
        assertInstanceOf(MotetException.Timeout.class, told);
        assertTrue(told.getMessage().contains("/user/door had not stopped"), told::getMessage);
        door.gracefulStop(LONG, new Number(2)).get(60, TimeUnit.SECONDS);
        assertEquals(Code.STOPPED, door.tell(new Number(1)));
        probe.expect(new Text("end"));
        door.gracefulStop(LONG).get(60, TimeUnit.SECONDS); // There is no actor.
        assertInstanceOf(
                MotetException.Invalid.class, failure(system.ref("/user/*").gracefulStop(LONG)));
    }

    @Test
    void anAnswerMayBeAFailure() {
        ActorRef refusing = spawn((context, message) -> context.reply(new Failure("not today")));
        MotetException told = failure(refusing.ask(new Number(7), LONG));
        assertInstanceOf(MotetException.Failed.class, told);
        assertTrue(told.getMessage().contains("not today"), told::getMessage);
    }

    @MessageType("test.Picky")
    record Picky(String text) {
        Picky {
            if (text.isEmpty()) {
                throw new AssertionError("a text is missing");
            }
        }
    }

    @Test
    void anAnswerThatCannotBeMadeFailsTheAsk() {
        system.register(Picky.class);
        ActorRef careless = spawn((context, message) -> context.reply(new Message("test.Picky", Map.of("text", ""))));
        CompletableFuture<Object> answer = careless.ask(new Number(7), LONG);
        Throwable told = assertThrows(ExecutionException.class, () -> answer.get(60, TimeUnit.SECONDS))
                .getCause();
        assertEquals(
                "a text is missing",
                assertInstanceOf(AssertionError.class, told).getMessage());
    }

    private static final class Unsayable extends RuntimeException {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            throw new IllegalStateException("there is no message");
        }
    }

    @Test
    void aFailureNeedsNoMessage() {
        ActorRef failing = spawn((context, message) -> {
            if (message.equals(new Number(7))) {
                throw new Unsayable();
            }
            context.reply(message);
        });
        MotetException told = failure(failing.ask(new Number(7), LONG));
        assertTrue(
                told.getMessage().contains("Unsayable, whose message cannot be had: IllegalStateException"),
                told::getMessage);
        assertEquals(new Number(8), failing.ask(new Number(8), LONG).join());
    }

    @Test
    void whoAskedIsToldHowTheHandlerFailed() {
        ActorRef failing = spawn((context, message) -> {
            throw new IllegalStateException("Größe 7 is wrong");
        });
        MotetException told = failure(failing.ask(new Number(7), LONG));
        assertInstanceOf(MotetException.Failed.class, told);
        assertTrue(told.getMessage().contains("IllegalStateException: Größe 7 is wrong"), told::getMessage);
    }

    @Test
    void referencesTravelAtAnyDepth() {
        ActorRef echo = spawn(ECHO);
        Refs refs = new Refs(echo, List.of(Map.of("probe", probe.ref())), List.of("x", Map.of("echo", echo)));
        echo.tell(refs, probe.ref());
        Refs back = probe.expect(Refs.class);
        assertEquals(refs, back);
        assertEquals(refs.hashCode(), back.hashCode());
        assertEquals(echo.path(), back.one().path());
        assertNotEquals(echo, probe.ref());
        back.one().tell(new Text("through the copy"), probe.ref());
        probe.expect(new Text("through the copy"));
    }

    @Test
    void aTypeWithoutRecordArrivesByName() {
        ActorRef echo = spawn(ECHO);
        echo.tell(new Message("other.Thing", Map.of("a", List.of(1, 2.5, "x"))), probe.ref());
        probe.expect(new Message("other.Thing", Map.of("a", List.of(1L, 2.5, "x"))));
        echo.tell(new Message("test.Number", Map.of("value", 3)), probe.ref());
        probe.expect(new Number(3));
    }

    @Test
    void whatIsNoMessageIsRefusedAndNamed() {
        CodecTest.assertTells(() -> probe.ref().tell("text"), Code.INVALID, "java.lang.String");
        CodecTest.assertTells(() -> probe.ref().tell(null), Code.INVALID, "null");
        record Bare(int x) {}
        CodecTest.assertTells(() -> probe.ref().tell(new Bare(1)), Code.INVALID, "Bare", "@MessageType");
        CodecTest.assertTells(() -> system.register("motet.Own", Bare.class), Code.INVALID, "motet.Own");
        CodecTest.assertTells(() -> system.register("test.Text", Bare.class), Code.INVALID, "test.Text", "Bare");
        system.register("test.Bare", Bare.class);
        probe.ref().tell(new Bare(1));
        probe.expect(new Bare(1));
    }

    @Test
    void actorsFindTheirChildrenAndHearEventsOfTheProgram() {
        ActorRef parent = spawn((context, message) -> {
            List<ActorRef> none = context.children();
            context.spawn(Props.of(() -> (inner, event) -> probe.ref().tell(event, inner.sender())), "ear");
            if (none.isEmpty()
                    && context.children().equals(List.of(context.child("ear")))
                    && context.child("eye") == null) {
                system.events().subscribe(context.child("ear"), Text.class);
            }
            context.reply(new Number(system.events().publish(new Text("bell"))));
        });
        parent.tell(new Number(0), probe.ref());
        for (int i = 0; i < 2; i++) {
            Probe.Received received = probe.next();
            assertEquals(parent, received.sender());
            assertTrue(Set.of(new Number(1), new Text("bell")).contains(received.message()));
        }
        system.events().unsubscribe(system.ref(parent.path().replaceAll("#.*", "") + "/ear"), Number.class);
        CodecTest.assertTells(() -> system.events().publish(new PoisonPill()), Code.INVALID, "motet.PoisonPill");
    }

    @Test
    void anUnhandledMessageBecomesADeadLetter() {
        system.events().subscribe(probe.ref(), "dead-letters");
        ActorRef picky = spawn((context, message) -> context.unhandled());
        picky.tell(new Text("what?"), probe.ref());
        DeadLetter letter = probe.expect(DeadLetter.class);
        assertEquals(Code.UNHANDLED, letter.cause());
        assertEquals("test.Text", letter.type());
        assertTrue(letter.target().startsWith(picky.path().replaceAll("#.*", "")), letter::target);
        picky.tell(new GetRoutees(), probe.ref()); // Only routers understand it.
        assertEquals("motet.GetRoutees", probe.expect(DeadLetter.class).type());
    }

    @Test
    void subscribeTakesClassesOfEngineEvents() {
        for (Class<?> base : List.of(ClusterEvent.class, RemotingEvent.class)) {
            system.events().subscribe(probe.ref(), base);
            for (Class<?> event : base.getPermittedSubclasses()) {
                system.events().subscribe(probe.ref(), event);
            }
        }
        system.events().subscribe(probe.ref(), MailboxHighWatermark.class);
        system.events().subscribe(probe.ref(), DeadLetter.class);
        spawn((context, message) -> context.unhandled()).tell(new Text("what?"));
        assertEquals(Code.UNHANDLED, probe.expect(DeadLetter.class).cause());
        system.events().unsubscribe(probe.ref(), DeadLetter.class);
        CodecTest.assertTells(
                () -> system.events().subscribe(probe.ref(), Terminated.class), Code.INVALID, "motet.Terminated");
    }

    @Test
    void anAnswerThatNobodyWaitsForIsADeadLetter() {
        system.events().subscribe(probe.ref(), "dead-letters");
        ActorRef twice = spawn((context, message) -> {
            assertEquals(Code.OK, context.reply(message));
            assertEquals(Code.OK, context.reply(message));
        });
        twice.tell(new Number(1)); // both replies find no receiver
        assertEquals(new Number(2), twice.ask(new Number(2), LONG).join());
        for (int i = 0; i < 3; i++) {
            assertEquals(Code.STOPPED, probe.expect(DeadLetter.class).cause());
        }
    }

    @Test
    void bytesThatDoNotFitTheRecordAreADeadLetterAndNoFailure() {
        system.events().subscribe(probe.ref(), "dead-letters");
        ActorRef echo = spawn(ECHO);
        echo.tell(new Message("test.Number", Map.of("value", "no number")), probe.ref());
        assertEquals("test.Number", probe.expect(DeadLetter.class).type());
        echo.tell(new Number(1), probe.ref());
        probe.expect(new Number(1));
    }

    @Test
    void theOrderOfASenderIsKeptAndOneMessageIsHandledAtATime() throws Exception {
        AtomicBoolean busy = new AtomicBoolean();
        AtomicInteger overlaps = new AtomicInteger();
        int[] last = new int[4];
        int each = 20_000;
        ActorRef counter = spawn((context, message) -> {
            if (!busy.compareAndSet(false, true)) {
                overlaps.incrementAndGet();
            }
            int value = ((Number) message).value();
            int sender = value % 4;
            if (last[sender]++ != value / 4) {
                overlaps.incrementAndGet();
            }
            busy.set(false);
            if (last[0] + last[1] + last[2] + last[3] == 4 * each) {
                probe.ref().tell(new Text("all"));
            }
        });
        Thread[] threads = new Thread[4];
        for (int sender = 0; sender < 4; sender++) {
            int number = sender;
            threads[sender] = new Thread(() -> {
                for (int i = 0; i < each; i++) {
                    counter.tell(new Number(i * 4 + number));
                }
            });
            threads[sender].start();
        }
        for (Thread thread : threads) {
            thread.join();
        }
        probe.expect(new Text("all"));
        assertEquals(0, overlaps.get());
    }

    /** Ends an ask in the way that its message names. */
    private static void replyAsAsked(Context context, Object message) {
        switch (((Text) message).text()) {
            case "reply" -> context.reply(message);
            case "failure" -> context.reply(new Failure(Code.FAILED, "not today"));
            case "throw" -> throw new IllegalStateException("not today");
            case "unhandled" -> context.unhandled();
            case "stop" -> context.stop();
            default -> {}
        }
    }

    private void expectEnds(ActorRef actor) {
        Map<Object, List<Object>> ends = Map.of(
                new Text("failure"), List.of(Code.FAILED, "not today"),
                new Text("throw"), List.of(Code.FAILED, "IllegalStateException: not today"),
                new Text("unhandled"), List.of(Code.UNHANDLED, "does not handle"),
                new Message("test.Text", Map.of("text", List.of(1))), List.of(Code.TYPE_MISMATCH, "text"));
        ends.forEach((question, end) -> {
            MotetException told = failure(actor.ask(question, LONG));
            assertEquals(end.get(0), told.code(), told::getMessage);
            assertTrue(told.getMessage().contains((String) end.get(1)), told::getMessage);
            assertEquals(new Text("reply"), actor.ask(new Text("reply"), LONG).join());
        });
        assertEquals(
                Code.TIMEOUT,
                failure(actor.ask(new Text("nothing"), Duration.ofMillis(20))).code());
        assertEquals(Code.STOPPED, failure(actor.ask(new Text("stop"), LONG)).code());
    }

    @Test
    void anAskOfTheSameSystemEndsWithItsReason() {
        expectEnds(spawn(ActorTest::replyAsAsked));
    }

    @Test
    void anAskOfAnotherSystemEndsWithItsReason() {
        Config remote = new Config().set("log.level", "off");
        try (ActorSystem here = ActorSystem.start(remote).register(Text.class);
                ActorSystem there = ActorSystem.start(remote).register(Text.class)) {
            expectEnds(here.ref(
                    there.spawn(Props.of(() -> ActorTest::replyAsAsked)).path()));
        }
    }

    @Test
    void anActorThatWaitsForItselfIsRefused() {
        ActorRef actor = spawn((context, message) ->
                context.reply(context.self().ask(message, LONG).join()));
        MotetException told = failure(actor.ask(new Text("self"), LONG));
        assertTrue(
                told.code() == Code.INVALID_STATE && told.getMessage().contains("waits for its own answer"),
                told::getMessage);
    }

    @Test
    void anAnswerAfterItsAskWasCancelledIsADeadLetter() {
        system.events().subscribe(probe.ref(), "dead-letters");
        CountDownLatch cancelled = new CountDownLatch(1);
        ActorRef slow = spawn((context, message) -> {
            probe.ref().tell(message);
            assertTrue(cancelled.await(60, TimeUnit.SECONDS));
            context.reply(message);
        });
        CompletableFuture<Object> reply = slow.ask(new Text("late"), LONG);
        probe.expect(new Text("late"));
        reply.cancel(false);
        cancelled.countDown();
        DeadLetter letter = probe.expect(DeadLetter.class);
        assertEquals(List.of("test.Text", Code.STOPPED), List.of(letter.type(), letter.cause()));
    }

    @Test
    void aForwardedMessageKeepsItsSender() {
        ActorRef echo = spawn(ECHO);
        ActorRef forwarder = spawn((context, message) -> context.forward(echo));
        forwarder.tell(new Text("on"), probe.ref());
        Probe.Received received = probe.next();
        assertEquals(new Text("on"), received.message());
        assertEquals(echo, received.sender());
    }

    @Test
    void insideAHandlerTheActorIsTheSender() {
        ActorRef teller = spawn((context, message) -> probe.ref().tell(message));
        teller.tell(new Text("x"));
        assertEquals(teller, probe.next().sender());
        probe.ref().tell(new Text("from outside"));
        assertNull(probe.next().sender());
    }

    @Test
    void actorsOfTwoSystemsOfOneProcessTalk() {
        try (ActorSystem other = newSystem()) {
            ActorRef echo = other.spawn(Props.of(() -> ECHO));
            ActorRef between = spawn((context, message) -> {
                if (context.sender().equals(echo)) {
                    context.forward(probe.ref());
                } else {
                    echo.tell(message);
                }
            });
            between.tell(new Text("there and back"), probe.ref());
            Probe.Received received = probe.next();
            assertEquals(new Text("there and back"), received.message());
            assertEquals(echo, received.sender());
        }
    }

    @Test
    void aChildEnvelopeReachesANewChild() throws Exception {
        Actor child =
                (context, message) -> context.reply(new Text(context.self().name()));
        ActorRef parent = spawn((context, message) -> context.spawn(Props.of(() -> child), "cart"));
        parent.tell(new Text("spawn"));
        assertEquals(
                new Text("cart"),
                parent.ask(new ChildEnvelope(7, "cart", new Text("name")), LONG).get());
    }

    @Test
    void theTraceGoesOnWithoutAnyCode() {
        ActorRef second = spawn((context, message) -> probe.ref().tell(message));
        ActorRef first = spawn((context, message) -> second.ask(message, LONG).handle((answer, error) -> null));
        ActorRef third = spawn((context, message) -> context.forward(first));
        String trace;
        try (Span span = system.span("start")) {
            trace = span.traceparent().substring(3, 35);
            third.tell(new Text("traced"));
        }
        assertEquals(trace, probe.next().traceparent().substring(3, 35));
        third.tell(new Text("not traced"));
        String other = probe.next().traceparent();
        assertTrue(other == null || !other.contains(trace), () -> other + " belongs to a message before");
    }

    @Test
    void startAndStopBelongToTheirTraces() {
        Props reporter = Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                probe.ref().tell(new Text("started"));
            }

            @Override
            public void receive(Context context, Object message) {}

            @Override
            public void postStop(Context context) {
                probe.ref().tell(new Text("stopped"));
            }
        });
        ActorRef actor;
        try (Span span = system.span("spawn")) {
            actor = system.spawn(reporter);
            assertEquals(span.traceparent(), probe.next().traceparent());
        }
        try (Span span = system.span("stop")) {
            actor.stop();
            assertEquals(span.traceparent(), probe.next().traceparent());
        }
    }

    @Test
    void theTraceGoesOnInTheAnswerOfAnAsk() {
        ActorRef echo = spawn(ECHO);
        String parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        ActorRef asker = spawn((context, message) ->
                echo.ask(message, LONG).thenAccept(answer -> probe.ref().tell(answer)));
        try (Span span = system.span("start", parent)) {
            assertTrue(span.traceparent().startsWith("00-4bf92f3577b34da6a3ce929d0e0e4736-"), span::traceparent);
            asker.tell(new Text("ask"));
        }
        assertEquals(
                "4bf92f3577b34da6a3ce929d0e0e4736", probe.next().traceparent().substring(3, 35));
    }

    @Test
    void handlersAndFuturesRunOnTheExecutorThatWasGiven() throws Exception {
        Executor executor = task -> new Thread(task, "own").start();
        try (ActorSystem other =
                ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"), executor)) {
            other.register(Text.class);
            ActorRef namer = other.spawn(Props.of(() -> (context, message) ->
                    context.reply(new Text(Thread.currentThread().getName()))));
            CompletableFuture<String> completed = namer.ask(new Text(""), LONG, Text.class)
                    .thenApply(
                            text -> text.text() + " " + Thread.currentThread().getName());
            String threads = completed.get(60, TimeUnit.SECONDS);
            assertTrue(
                    threads.equals("own own")
                            || threads.equals("own " + Thread.currentThread().getName()),
                    threads);
        }
    }

    @Test
    void aTaskThatTheExecutorRefusesFailsItsActorAndNothingElse() throws Exception {
        AtomicBoolean full = new AtomicBoolean();
        AtomicInteger running = new AtomicInteger();
        Executor executor = task -> {
            if (full.compareAndSet(true, false)) {
                throw new IllegalStateException("no room");
            }
            running.incrementAndGet();
            new Thread(() -> {
                        task.run();
                        running.decrementAndGet();
                    })
                    .start();
        };
        try (ActorSystem other =
                ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"), executor)) {
            other.register(Number.class);
            ActorRef echo = other.spawn(Props.of(() -> ECHO));
            assertEquals(new Number(1), echo.ask(new Number(1), LONG).get(60, TimeUnit.SECONDS));
            Soon.await(
                    () -> running.get() == 0, "an idle actor"); // A task that still runs would take the next message.
            full.set(true);
            MotetException told = failure(echo.ask(new Number(2), LONG));
            assertTrue(told.getMessage().contains("IllegalStateException: no room"), told::getMessage);
            assertEquals(new Number(3), echo.ask(new Number(3), LONG).get(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void actorsThatBlockHoldUpNobody() {
        CountDownLatch never = new CountDownLatch(1);
        int many = 8 * Runtime.getRuntime().availableProcessors();
        for (int i = 0; i < many; i++) {
            Props waiting = Props.of(() -> (context, message) -> {
                probe.ref().tell(message);
                never.await();
            });
            system.spawn(i % 2 == 0 ? waiting.blocking() : waiting.with("dispatcher", "pinned"))
                    .tell(new Number(i));
        }
        for (int i = 0; i < many; i++) {
            probe.expect(Number.class);
        }
        assertEquals(new Number(7), spawn(ECHO).ask(new Number(7), LONG).join());
        never.countDown();
        CodecTest.assertTells(
                () -> system.spawn(Props.of(() -> ECHO).with("dispatcher", "internal")), Code.BAD_VALUE, "internal");
    }

    @Test
    void handlersThatWaitForAnswersDoNotStarveEachOther() {
        ActorRef echo = spawn(ECHO);
        int many = 8 * Runtime.getRuntime().availableProcessors();
        for (int i = 0; i < many; i++) {
            spawn((context, message) -> probe.ref().tell(echo.ask(message, LONG).join()))
                    .tell(new Number(i));
        }
        for (int i = 0; i < many; i++) {
            probe.expect(Number.class);
        }
    }

    @Test
    void referencesByPathAndPattern() {
        ActorRef named = system.spawn(Props.of(() -> ECHO), "by-name");
        system.ref("/user/by-name").tell(new Text("path"), probe.ref());
        probe.expect(new Text("path"));
        system.ref("/user/by-n*").tell(new Text("pattern"), probe.ref());
        probe.expect(new Text("pattern"));
        assertEquals(named, system.ref(named.path()));
        named.tell(new Identify("who"), probe.ref());
        assertEquals(new ActorIdentity(named, "who"), probe.next().message());
        assertEquals(
                named, system.resolve("/user/by-name", Duration.ofSeconds(60)).join());
        CompletionException nobody = assertThrows(
                CompletionException.class,
                () -> system.resolve("/user/nobody", Duration.ofSeconds(60)).join());
        assertEquals(Code.NOT_FOUND, ((MotetException) nobody.getCause()).code());
        CodecTest.assertTells(() -> system.ref("no path"), Code.BAD_NAME, "no path");
    }

    @Test
    void namesAreCheckedAndUnique() {
        system.spawn(Props.of(() -> ECHO), "taken");
        CodecTest.assertTells(() -> system.spawn(Props.of(() -> ECHO), "taken"), Code.ALREADY_EXISTS, "taken");
        CodecTest.assertTells(() -> system.spawn(Props.of(() -> ECHO), "ein/Name"), Code.BAD_NAME, "ein/Name");
        CodecTest.assertTells(
                () -> system.spawn(Props.of(() -> ECHO).with("colour", "red")), Code.UNKNOWN_KEY, "colour");
    }

    /** Returns the error of an ask. */
    static MotetException failure(CompletableFuture<?> future) {
        ExecutionException failed = assertThrows(ExecutionException.class, () -> future.get(60, TimeUnit.SECONDS));
        return assertInstanceOf(MotetException.class, failed.getCause());
    }
}
