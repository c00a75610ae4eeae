package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Await;
import dev.motet.testkit.Probe;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** How a step follows the threads, futures and interrupts of Java. MethodScenariosTest has the rules of a step. */
class DurableTest {
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final Duration SECOND = Duration.ofSeconds(1);

    @MessageType("test.Note")
    record Note(String text) {}

    @EntityName("counters")
    interface Counter {
        long add(long amount);

        /** Adds 1, and then runs the script of the test. */
        void run() throws Exception;
    }

    class CounterEntity extends Entity<Counter> implements Counter {
        long total;

        public long add(long amount) {
            return total += amount;
        }

        public void run() throws Exception {
            total++;
            script.run(context());
        }
    }

    private interface Script {
        void run(EntityContext<Counter> context) throws Exception;
    }

    private TestKit kit;
    private ActorSystem system;
    private Counter counter;
    private Probe probe;
    private volatile Script script;

    private static Config config() {
        return ContractTest.local().register(Note.class);
    }

    private void start(Config config) {
        system = ActorSystem.start(config);
        counter = system.spawn(Props.of(Counter.class, CounterEntity::new), "counter")
                .as(Counter.class, LONG);
        probe = new Probe(system);
    }

    private void inKit(Runnable test) throws Exception {
        TestKit.run(1, made -> {
            kit = made;
            start(config());
            test.run();
        });
    }

    private CompletableFuture<Object> begin(Script method) {
        script = method;
        return ActorRef.of(counter).ask(new Message("counters.run", Map.of()), LONG);
    }

    private static String failureOf(CompletableFuture<?> future) {
        return assertThrows(CompletionException.class, future::join).getCause().getMessage();
    }

    /** Each of these sends one message to the probe. */
    private List<Script> tells() {
        Note note = new Note("");
        system.topic("notes").subscribe(probe.ref()).join();
        system.events().subscribe(probe.ref(), Note.class);
        ActorRef echo = system.spawn(Props.of(() -> Context::reply));
        return List.of(
                context -> context.actor().tell(probe.ref(), note),
                context -> probe.ref().tell(note, null),
                context -> Call.detached(() -> probe.ref().tell(note)),
                context -> {
                    Span span = system.span("part");
                    probe.ref().tell(note);
                    span.close();
                },
                context -> system.events().publish(note),
                context -> system.topic("notes").publish(note),
                context -> echo.ask(note, LONG).thenAccept(probe.ref()::tell).join(),
                context -> echo.ask(note, LONG).thenAccept(probe.ref()::tell));
    }

    @Test
    void eachWayToSendWaitsForTheCommit() throws Exception {
        inKit(() -> {
            counter.add(1);
            for (Script tell : tells()) {
                kit.storeAway(true);
                CompletableFuture<Object> call = begin(tell);
                probe.expectNone(SECOND);
                kit.storeAway(false);
                probe.next();
                call.join();
            }
        });
    }

    @Test
    void aMethodThatEndsWithItsDeadlineHasNoEffect() throws Exception {
        inKit(() -> {
            List<Script> tells = tells();
            ActorRef silent = new Probe(system).ref();
            failureOf(begin(context -> {
                for (Script tell : tells) {
                    tell.run(context);
                }
                silent.ask(new Note(""), LONG.plus(LONG)).join();
            }));
            probe.expectNone(Duration.ofSeconds(5));
            assertEquals(0, counter.add(0));
        });
    }

    @Test
    void aChainedFunctionIsNotPartOfALaterStep() throws Exception {
        inKit(() -> {
            List<CompletableFuture<Void>> chained = new ArrayList<>();
            begin(context ->
                    chained.add(probe.ref().ask(new Note("asked"), LONG).thenRun(() -> {
                        probe.ref().tell(new Note("chained"));
                        context.post(counter, self -> self.add(100));
                    })));
            probe.expect(new Note("asked"));
            CompletableFuture<Object> later = begin(context -> {
                CompletableFuture.runAsync(() -> probe.reply(new Note("")), Threads.BLOCKING)
                        .join();
                chained.get(0).join();
            });
            assertTrue(failureOf(later).contains("has ended"), failureOf(later));
            probe.expect(new Note("chained"));
            kit.advance(LONG);
            assertEquals(1, counter.add(0));
        });
    }

    @Test
    void anAsyncFunctionCannotSendForADroppedStep() throws Exception {
        inKit(() -> {
            CompletableFuture<Code> sent = new CompletableFuture<>();
            begin(context -> {
                probe.ref()
                        .ask(new Note("asked"), LONG)
                        .whenCompleteAsync(
                                (reply, failure) -> sent.complete(probe.ref().tell(new Note("late"))));
                throw new IllegalStateException("broken");
            });
            probe.expect(new Note("asked"));
            probe.reply(new Note(""));
            kit.advance(SECOND);
            assertEquals(Code.NOT_STORED, sent.orTimeout(5, TimeUnit.MINUTES).join());
        });
    }

    @Test
    void invalidArgumentsThrow() throws Exception {
        inKit(() -> {
            for (Schedule bad : List.of(Schedule.every(Duration.ZERO), Schedule.every(Duration.ofSeconds(-1)))) {
                List<Code> codes = new ArrayList<>();
                failureOf(begin(context -> codes.add(assertThrows(
                                MotetException.class, () -> context.remind("a", self -> self.add(1), bad))
                        .code())));
                assertEquals(List.of(Code.BAD_VALUE), codes);
            }
            Schedule withOffset = Schedule.cron("0 0 1 1 *", ZoneOffset.UTC);
            begin(context -> context.remind("a", self -> self.add(1), withOffset))
                    .join();
            assertTells(() -> kit.storeFaults(2), Code.INVALID);
        });
    }

    @Test
    void referencesOfOneEntityAreEqual() throws Exception {
        inKit(() -> {
            ActorRef first = system.entity("counters", "a");
            ActorRef later = system.entity("counters", "a");
            assertEquals(first, later);
            assertEquals(first.hashCode(), later.hashCode());
            assertEquals("others/a", system.entity("others", "a").path());
            assertTrue(!first.equals(system.entity("counters", "b")) && !first.equals(system.entity("others", "a")));
        });
    }

    @Test
    void aKeyWithHalfASurrogatePairIsRefused() throws Exception {
        inKit(() -> {
            MotetException refused = assertThrows(MotetException.class, () -> system.entity("counters", "x\ud83d"));
            assertEquals(Code.BAD_NAME, refused.code());
        });
    }

    @Test
    void anotherThreadCannotUseTheContextAndAnInterruptDropsTheStep() {
        start(config().set("store.url", "memory"));
        try {
            String late = failureOf(begin(context -> CompletableFuture.runAsync(context::callId, Threads.BLOCKING)
                    .join()));
            assertTrue(late.contains("only while a method or hook runs"), late);
            cancelWhile(context -> new Semaphore(0).acquire());
            cancelWhile(context -> assertThrows(InterruptedException.class, new Semaphore(0)::acquire));
            assertTrue(failureOf(begin(context -> Thread.currentThread().interrupt()))
                    .contains("interrupted"));
            assertEquals(0, counter.add(0));
        } finally {
            system.close();
        }
    }

    private void cancelWhile(Script waits) {
        Semaphore begun = new Semaphore(0);
        CompletableFuture<Object> reply = begin(context -> {
            context.actor().interruptOnCancel();
            begun.release();
            waits.run(context);
        });
        Await.until(() -> begun.availablePermits() > 0, LONG);
        reply.cancel(true);
        assertEquals(0, counter.add(0));
    }
}
