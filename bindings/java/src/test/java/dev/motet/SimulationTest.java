package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Probe;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Test kits: simulated time, orders that depend on a seed, whole nodes under faults. */
class SimulationTest {
    @MessageType("test.Order")
    record Order(String drink) {}

    @MessageType("test.Served")
    record Served(String drink) {}

    private static ActorSystem start(String... settings) {
        Config config = new Config().set("log.level", "off").set("system.name", "Kit");
        for (int i = 0; i < settings.length; i += 2) {
            config.set(settings[i], settings[i + 1]);
        }
        return ActorSystem.start(config).register(Order.class, Served.class);
    }

    /** Replies after five minutes. */
    private static final class Slow implements Actor {
        private ActorRef guest;

        @Override
        public void receive(Context context, Object message) {
            if (message instanceof Order order) {
                guest = context.sender();
                context.timer("served", Duration.ofMinutes(5), new Served(order.drink()));
            } else {
                guest.tell(message);
            }
        }
    }

    @Test
    void timePassesAtOnce() throws Exception {
        TestKit.run(1, kit -> {
            try (ActorSystem system = start("remote.enabled", "off")) {
                ActorRef slow = system.spawn(Props.of(Slow::new));
                Probe guest = new Probe(system);
                guest.tell(slow, new Order("wine"));
                guest.expectNone(Duration.ofSeconds(299));
                guest.expect(new Served("wine"));
                assertEquals(300, kit.now().toSeconds());
                // While a handler waits for a reply, other actors run.
                ActorRef waiter = system.spawn(Props.of(() -> (context, message) ->
                        context.reply(slow.ask(message, Duration.ofHours(1)).join())));
                assertEquals(
                        new Served("tea"),
                        waiter.ask(new Order("tea"), Duration.ofHours(1), Served.class)
                                .get());
                assertEquals(600, kit.now().toSeconds());
                CompletableFuture<Object> milk = slow.ask(new Order("milk"), Duration.ofHours(1));
                assertEquals(
                        new Served("milk"),
                        milk.thenCombine(milk, (one, other) -> other).join());
                assertEquals(900, kit.now().toSeconds());
                ActorRef silent = system.spawn(Props.of(() -> (context, message) -> {}));
                CompletionException late = assertThrows(
                        CompletionException.class,
                        () -> silent.ask(new Order("nothing"), Duration.ofMinutes(1))
                                .join());
                assertTrue(late.getCause() instanceof MotetException.Timeout, late.toString());
                kit.advance(Duration.ofMinutes(1));
                assertEquals(1020, kit.now().toSeconds());
            }
        });
    }

    private static String order(long seed) throws Exception {
        StringBuilder story = new StringBuilder();
        TestKit.run(seed, kit -> {
            try (ActorSystem system = start("remote.enabled", "off")) {
                Probe guest = new Probe(system);
                for (String drink : List.of("a", "b", "c", "d", "e")) {
                    guest.tell(
                            system.spawn(Props.of(() -> (context, message) -> context.reply(message))),
                            new Order(drink));
                }
                for (int i = 0; i < 5; i++) {
                    story.append(guest.expect(Order.class).drink());
                }
            }
        });
        return story.toString();
    }

    @Test
    void aSeedIsAnOrder() throws Exception {
        Set<String> different = new HashSet<>();
        for (long seed = 0; seed < 20; seed++) {
            String story = order(seed);
            assertEquals(story, order(seed));
            different.add(story);
        }
        assertTrue(different.size() > 10, different.toString());
    }

    private static ActorSystem startMember() {
        return start("cluster.seed-nodes", "motet.tcp://Kit@10.0.0.1:2551");
    }

    @Test
    void wholeNodesUnderFaults() throws Exception {
        for (long seed = 0; seed < 3; seed++) {
            TestKit.run(seed, kit -> {
                try (ActorSystem one = startMember();
                        ActorSystem two = startMember();
                        ActorSystem three = startMember()) {
                    three.cluster().waitUp(Duration.ofMinutes(1));
                    ActorRef echo =
                            one.ref(two.spawn(Props.of(() -> (context, message) -> context.reply(message)), "echo")
                                    .path());
                    Order tea = new Order("tea");
                    assertEquals(tea, echo.ask(tea, Duration.ofSeconds(5)).join());
                    kit.block(1, 2);
                    assertThrows(
                            CompletionException.class,
                            () -> echo.ask(tea, Duration.ofMillis(500)).join());
                    kit.heal(1, 2);
                    kit.delay(1, 2, Duration.ofMillis(100));
                    kit.drop(1, 3, 0.2);
                    Probe probe = new Probe(one);
                    probe.watch(echo);
                    probe.expectNone(Duration.ofSeconds(30));
                    kit.heal();
                    kit.crash(2);
                    probe.expect(Terminated.class);
                    try (ActorSystem again = startMember()) {
                        assertEquals("motet.tcp://Kit@10.0.0.2:2551", again.address());
                        again.cluster().waitUp(Duration.ofMinutes(1));
                        kit.partition(2);
                        kit.advance(Duration.ofMinutes(1));
                        assertEquals(2, one.cluster().state().members().size());
                    }
                    assertThrows(MotetException.class, () -> kit.crash(9));
                }
            });
        }
    }

    @Test
    void whatDoesNotEndDoesNotHang() {
        assertThrows(
                IllegalStateException.class,
                () -> TestKit.run(1, kit -> {
                    ActorSystem system = start("remote.enabled", "off");
                    system.spawn(Props.of(
                                    () -> (context, message) -> context.self().tell(message)))
                            .tell(new Order("more"));
                    kit.advance(Duration.ofSeconds(1));
                }));
    }

    @Test
    void anEndedNodeStillReportsItsRefusal() throws Exception {
        TestKit.run(1, kit -> {
            try (ActorSystem first = start("cluster.compatibility.value.schema", "1")) {
                first.cluster().join(first.address());
                ActorSystem other =
                        start("cluster.compatibility.value.schema", "2", "cluster.seed-nodes", first.address());
                CodecTest.assertTells(() -> other.waitClosed(Duration.ofMinutes(1)), Code.INCOMPATIBLE, "schema");
                CodecTest.assertTells(() -> other.cluster().waitUp(Duration.ZERO), Code.JOIN_REFUSED, "schema");
                other.close();
                CodecTest.assertTells(() -> other.cluster().waitUp(Duration.ZERO), Code.JOIN_REFUSED, "schema");
            }
        });
    }
}
