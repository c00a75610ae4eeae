package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a span can do besides its start and end. */
class TraceTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private ActorSystem system;

    @BeforeEach
    void start() {
        system = ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"));
    }

    @AfterEach
    void close() {
        system.close();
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
                ExecutionException.class, () -> tickets.ask(new FinishSpan(ticket, null, null), LONG).get());
        assertEquals(Code.INVALID_STATE, ((MotetException) second.getCause()).code());
    }
}
