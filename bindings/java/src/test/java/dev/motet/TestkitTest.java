package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Probe;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Probes: expectations, error messages, and their part in a test. */
class TestkitTest {
    @MessageType("test.Order")
    record Order(String drink) {}

    @MessageType("test.Served")
    record Served(String drink) {}

    private ActorSystem system;
    private ActorRef barkeeper;
    private Probe guest;

    @BeforeEach
    void start() {
        system = ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))
                .register(Order.class, Served.class);
        barkeeper = system.spawn(
                Props.of(() -> (context, message) -> context.reply(new Served(((Order) message).drink()))),
                "barkeeper");
        guest = new Probe(system, "guest");
    }

    @AfterEach
    void close() {
        system.close();
    }

    @Test
    void expectationsGiveMessages() {
        for (String drink : new String[] {"coffee", "tea"}) {
            assertEquals(Code.OK, guest.tell(barkeeper, new Order(drink)));
        }
        assertEquals("coffee", guest.expect(Served.class).drink());
        guest.expect(new Served("tea"));
        guest.ref().tell(new Served("milk"));
        guest.ref().tell(new Order("a word"));
        assertEquals("a word", guest.find(Order.class).drink());
        guest.expectNone(Duration.ofMillis(10));
    }

    private static void assertStory(String text, Executable expectation) {
        String told = assertThrows(AssertionError.class, expectation).getMessage();
        assertTrue(told.contains(text), told);
    }

    @Test
    void unmetExpectationsTellTheStory() {
        assertStory(
                "/user/guest has no sender to reply to; it has received 0 in all", () -> guest.reply(new Order("tea")));
        assertStory(
                "/user/guest expected Served within 10 ms, but no message arrived; it has received 0 in all",
                () -> guest.expect(Served.class, Duration.ofMillis(10)));
        guest.tell(guest.ref(), new Order("tea"));
        assertStory(
                "expected Served, but it was Order[drink=tea]; it has received 1 in all: Order[drink=tea] from motet://motet/user/guest",
                () -> guest.expect(Served.class));
        guest.ref().tell(new Order("tea"));
        assertStory("expected Order[drink=milk], but it was Order[drink=tea]", () -> guest.expect(new Order("milk")));
        guest.ref().tell(new Order("milk"));
        assertStory(
                "expected nothing for 30000 ms, but there was Order[drink=milk]",
                () -> guest.expectNone(Probe.PATIENCE));
    }

    @Test
    void aProbePlaysItsPartAndWatches() {
        Probe kitchen = new Probe(system);
        guest.tell(kitchen.ref(), new Order("soup"));
        kitchen.expect(new Order("soup"));
        assertEquals(Code.OK, kitchen.reply(new Served("soup")));
        guest.expect(new Served("soup"));
        guest.watch(barkeeper);
        barkeeper.stop();
        guest.expectTerminated(barkeeper);
        guest.watch(barkeeper);
        assertStory(
                "expected the end of motet://motet/user/guest, but it was", () -> guest.expectTerminated(guest.ref()));
    }
}
