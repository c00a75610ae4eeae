package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** The shutdown: synchronous and asynchronous tasks in their phases, reasons, tasks that fail or hang. */
class ShutdownTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private final List<String> said = new CopyOnWriteArrayList<>();

    private static Config local() {
        return new Config().set("remote.enabled", "off").set("log.level", "off");
    }

    @Test
    void tasksRunInTheOrderOfTheirPhases() {
        ActorSystem system = ActorSystem.start(local());
        system.shutdown().add("service-stop", "second", () -> said.add("second"));
        system.shutdown()
                .addAsync("service-unbind", "first", () -> CompletableFuture.runAsync(() -> said.add("first")));
        ShutdownTask never = system.shutdown().add("service-stop", "never", () -> said.add("never"));
        assertTrue(never.cancel());
        assertFalse(never.cancel());
        assertNull(system.shutdown().reason());
        system.close(LONG);
        assertEquals(List.of("first", "second"), said);
        assertEquals(ShutdownReason.ACTOR_SYSTEM_TERMINATE, system.shutdown().reason());
    }

    @Test
    void tasksRunTogetherAndActorsAnswerThem() {
        ActorSystem system = ActorSystem.start(local()).register(ActorTest.Text.class);
        ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
        CyclicBarrier met = new CyclicBarrier(2);
        system.shutdown().add("service-stop", "one", met::await);
        system.shutdown().add("service-stop", "other", () -> {
            met.await();
            said.add(echo.ask(new ActorTest.Text("hello"), LONG, ActorTest.Text.class)
                    .get()
                    .text());
        });
        system.close(LONG);
        assertEquals(List.of("hello"), said);
    }

    @Test
    void itMayBeginWithAPhaseAndForAReason() {
        ActorSystem system = ActorSystem.start(local());
        system.shutdown().add("service-unbind", "first", () -> said.add("first"));
        system.shutdown().add("service-stop", "second", () -> said.add("second"));
        MotetException refused = assertThrows(
                MotetException.Invalid.class, () -> system.shutdown().run(ShutdownReason.UNKNOWN, "nowhere", LONG));
        assertEquals(Code.NOT_FOUND, refused.code());
        system.shutdown().run(ShutdownReason.PROCESS_EXIT, "service-stop", LONG);
        assertEquals(List.of("second"), said);
        assertEquals(ShutdownReason.PROCESS_EXIT, system.shutdown().reason());
        assertThrows(MotetException.class, () -> system.shutdown().add("service-stop", "late", () -> said.add("late")));
        system.close();
    }

    @Test
    void whatATaskThrowsIsItsFailure() {
        for (boolean later : new boolean[] {false, true}) {
            ActorSystem system = ActorSystem.start(local().set("shutdown.phase.service-stop.recover", "off"));
            IOException full = new IOException("the disk is full");
            if (later) {
                system.shutdown().addAsync("service-stop", "flush", () -> CompletableFuture.failedFuture(full));
            } else {
                system.shutdown().add("service-stop", "flush", () -> {
                    throw full;
                });
            }
            MotetException failed = assertThrows(MotetException.Failed.class, () -> system.close(LONG));
            assertTrue(
                    failed.getMessage().contains("task \"flush\" failed: IOException: the disk is full"),
                    failed.getMessage());
            system.close();
        }
    }

    @Test
    void whatHangsIsLeftBehind() {
        ActorSystem system = ActorSystem.start(local().set("shutdown.phase.service-stop.timeout", "20ms"));
        system.shutdown().addAsync("service-stop", "hang", CompletableFuture::new);
        MotetException late =
                assertThrows(MotetException.class, () -> system.shutdown().run(ShutdownReason.UNKNOWN));
        assertEquals(Code.TIMEOUT, late.code());
        MotetException ended = assertThrows(MotetException.class, () -> system.waitClosed(Duration.ZERO));
        assertEquals(Code.STOPPED, ended.code());
    }

    @Test
    void aSecondCloseWithLessTimeShortensTheFirst() throws Exception {
        ActorSystem system = ActorSystem.start(local().set("shutdown.phase.actor-system-terminate.timeout", "1h"))
                .register(ActorTest.Text.class);
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch never = new CountDownLatch(1);
        system.spawn(Props.of(() -> (context, message) -> {
                    begun.countDown();
                    never.await();
                }))
                .tell(new ActorTest.Text("wait"));
        begun.await();
        Executor threads = task -> new Thread(task).start();
        CompletableFuture<Void> first = CompletableFuture.runAsync(() -> system.close(Duration.ofHours(1)), threads);
        Soon.await(() -> system.shutdown().reason() != null, "the first close");
        CompletableFuture<Void> second = CompletableFuture.runAsync(() -> system.close(Duration.ZERO), threads);
        assertInstanceOf(MotetException.Timeout.class, ActorTest.failure(second));
        assertInstanceOf(MotetException.Timeout.class, ActorTest.failure(first));
        never.countDown();
    }

    @Test
    void aTaskMayClose() {
        ActorSystem system = ActorSystem.start(local());
        system.shutdown().add("service-stop", "again", () -> {
            system.close(LONG);
            said.add("closing");
        });
        system.shutdown().run(ShutdownReason.UNKNOWN, LONG);
        assertEquals(List.of("closing"), said);
    }

    @Test
    void badTasksAreRefused() {
        try (ActorSystem system = ActorSystem.start(local())) {
            assertThrows(MotetException.Invalid.class, () -> system.shutdown().add("nowhere", "task", () -> {}));
            assertThrows(MotetException.Invalid.class, () -> system.shutdown().add("service-stop", "", () -> {}));
        }
    }
}
