package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.cluster.ClusterEvent;
import dev.motet.partition.ChildEnvelope;
import dev.motet.remoting.RemotingEvent;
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
        return ActorSystem.start(new Config()
                        .set("remote.enabled", "off")
                        .set("log.level", "off")
                        .set("actor.grace-period", "0s"))
                .register(Text.class, Number.class, Refs.class);
    }

    private ActorRef spawn(Actor behavior) {
        return system.spawn(Props.of(() -> behavior));
    }

    @Test
    void anAnswerOfAnotherTypeIsNamed() {
        ActorRef echo = spawn(ECHO);
        MotetException told = failure(echo.ask(new Number(7), LONG, Text.class));
        assertTrue(
                told.getMessage().contains("a value of Number")
                        && told.getMessage().contains("Text"),
                told::getMessage);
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
    void theErrorsOfAnAskHaveTheirClasses() {
        ActorRef failing = spawn((context, message) -> {
            throw new IllegalStateException("Größe 7 is wrong");
        });
        MotetException told = failure(failing.ask(new Number(7), LONG));
        assertInstanceOf(MotetException.Failed.class, told);
        assertTrue(told.getMessage().contains("IllegalStateException: Größe 7 is wrong"), told::getMessage);
        ActorRef refusing = spawn((context, message) -> context.reply(new Failure("not today")));
        assertInstanceOf(MotetException.Failed.class, failure(refusing.ask(new Number(7), LONG)));
        ActorRef silent = spawn((context, message) -> {});
        assertInstanceOf(MotetException.Timeout.class, failure(silent.ask(new Number(7), Duration.ofMillis(20))));
        assertInstanceOf(MotetException.Invalid.class, failure(silent.ask(new Number(7), Duration.ZERO)));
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
        system.ref("/user/by-name").tell(new Text("Straße 🎵"), probe.ref());
        probe.expect(new Text("Straße 🎵"));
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
                () -> system.spawn(Props.of(() -> ECHO).with("colour", "red")), Code.UNKNOWN_SETTING, "colour");
    }

    /** Returns the error of an ask. */
    static MotetException failure(CompletableFuture<?> future) {
        ExecutionException failed = assertThrows(ExecutionException.class, () -> future.get(60, TimeUnit.SECONDS));
        return assertInstanceOf(MotetException.class, failed.getCause());
    }
}
