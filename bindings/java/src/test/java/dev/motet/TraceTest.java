package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Await;
import dev.motet.testkit.Probe;
import dev.motet.ticket.FinishSpan;
import dev.motet.ticket.SpanFinished;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a span can do besides its start and end. */
class TraceTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @MessageType("test.Note")
    record Note(String text) {}

    private ActorSystem system;

    @BeforeEach
    void start() {
        system = ActorSystem.start(new Config().set("remote.enabled", "off").set("trace.sample-ratio", "0"))
                .register(Note.class);
    }

    @AfterEach
    void close() {
        system.close();
    }

    @Test
    void baggageReachesAHandler() throws Exception {
        Actor reader = (context, message) -> context.reply(new Note(system.baggage("user")));
        ActorRef ref = system.spawn(Props.of(() -> reader));
        try (Span span = system.span("sell")) {
            span.addBaggage("plan=gold").setBaggage("user", "Ada L.");
            assertEquals(new Note("Ada L."), ref.ask(new Note(""), LONG).get());
            assertEquals("plan=gold,user=Ada%20L.", system.baggageHeader());
        }
        assertEquals("", system.baggageHeader());
    }

    @Test
    void aTicketFinishesItsSpanOnce() throws Exception {
        String ticket;
        try (Span span = system.span("ship")) {
            ticket = span.handOff();
        }
        ActorRef tickets = system.ref("/system/tickets");
        FinishSpan finish = new FinishSpan(ticket, "", Map.of("door", "front"));
        SpanFinished finished = (SpanFinished) tickets.ask(finish, LONG).get();
        assertFalse(finished.orphaned());
        assertFalse(finished.duration().plus(finished.uncertainty()).isZero());
        ExecutionException second = assertThrows(
                ExecutionException.class,
                () -> tickets.ask(new FinishSpan(ticket), LONG).get());
        assertEquals(Code.INVALID_STATE, ((MotetException) second.getCause()).code());
    }

    @Test
    void theTicketAloneFinishesASpan() {
        try (Span span = system.span("ship")) {
            FinishSpan finish = new FinishSpan(span.handOff());
            assertFalse(system.ref("/system/tickets")
                    .ask(finish, LONG, SpanFinished.class)
                    .join()
                    .orphaned());
        }
    }

    @Test
    void aFailedSpanCannotBeHandedOff() {
        try (Span span = system.span("ship")) {
            span.fail(new IllegalArgumentException("no door"));
            assertTrue(assertThrows(IllegalStateException.class, span::handOff)
                    .getMessage()
                    .contains("no door"));
        }
    }

    @Test
    void closeInASpanWaits() {
        Thread caller = Thread.currentThread();
        CompletableFuture<Boolean> waited = new CompletableFuture<>();
        system.shutdown().add("service-stop", "look", () -> {
            Await.until(() -> caller.getState() == Thread.State.WAITING);
            waited.complete(true);
        });
        Span span = system.span("main");
        try (span) {
            system.close();
        }
        assertTrue(waited.isDone());
    }

    @Test
    void aSpanOfAnotherSystemKeepsTheSender() {
        try (ActorSystem other = ActorSystem.start(new Config().set("remote.enabled", "off"))) {
            Probe probe = new Probe(system);
            Actor echo = (context, message) -> context.reply(message);
            ActorRef mirror = system.spawn(Props.of(() -> echo));
            Actor asker = (context, message) -> {
                if (mirror.equals(context.sender())) {
                    probe.ref().tell(message);
                    return;
                }
                Span span = other.span("foreign");
                try (span) {
                    mirror.tell(message);
                }
            };
            system.spawn(Props.of(() -> asker)).tell(new Note("back"));
            probe.expect(new Note("back"));
        }
    }

    @Test
    void aSpanClosedByAnotherThreadIsNotCurrent() {
        try (Span outer = system.span("outer")) {
            outer.setBaggage("user", "Ada");
            Span inner = system.span("inner").setBaggage("user", "Bob");
            assertNull(CompletableFuture.supplyAsync(
                            () -> {
                                inner.close();
                                return system.trace();
                            },
                            task -> new Thread(task).start())
                    .join());
            assertEquals("Ada", system.baggage("user"));
        }
    }

    @Test
    void spansCloseInAnyOrder() {
        Span outer = system.span("outer");
        Span inner = system.span("inner");
        outer.close();
        assertEquals(inner.traceparent(), Span.format(system.trace()));
        inner.close();
        assertNull(system.trace());
    }

    @Test
    void aTimerBelongsToTheCurrentSpan() {
        Probe probe = new Probe(system);
        Actor actor = (context, message) -> {
            if (message.equals("due")) {
                probe.ref().tell(new Note(system.baggage("user")));
                return;
            }
            try (Span span = system.span("plan")) {
                span.setBaggage("user", "Ada");
                context.timer("key", Duration.ofMillis(1), "due");
            }
        };
        system.spawn(Props.of(() -> actor)).tell(new Note(""));
        probe.expect(new Note("Ada"));
    }
}
