package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Threads that wait in handlers, and for the system. */
class WaitTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    /** Returns the exception of a thread that is interrupted while it waits. */
    private static Throwable interrupted(Runnable wait) throws InterruptedException {
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try {
                wait.run();
                thrown.complete(null);
            } catch (Throwable failure) {
                assertTrue(Thread.currentThread().isInterrupted());
                thrown.complete(failure);
            }
        });
        thread.start();
        Soon.await(
                () -> Stream.of(Thread.State.WAITING, Thread.State.TIMED_WAITING)
                        .anyMatch(thread.getState()::equals),
                "wait");
        thread.interrupt();
        return thrown.join();
    }

    @Test
    void anInterruptEndsAWait() throws InterruptedException {
        try (ActorSystem system =
                ActorSystem.start(new Config().set("log.level", "off").set("remote.host", "127.0.0.1"))) {
            assertInstanceOf(CancellationException.class, interrupted(system::waitClosed));
            assertInstanceOf(CancellationException.class, interrupted(() -> system.waitClosed(LONG)));
            assertInstanceOf(
                    CancellationException.class,
                    interrupted(() -> system.cluster().waitUp(LONG)));
        }
    }

    @Test
    void anInterruptedThreadMayClose() {
        ActorSystem system = ActorTest.newSystem();
        Thread.currentThread().interrupt();
        system.close();
        assertTrue(Thread.interrupted());
        assertEquals(0, system.uid());
    }

    /** Returns the number of threads in the operating system. */
    private static int threads() {
        return new File("/proc/self/task").list().length;
    }

    @Test
    void handlersThatWaitNeedABoundedNumberOfThreads() {
        int questions = 400;
        AtomicInteger most = new AtomicInteger();
        try (ActorSystem system = ActorTest.newSystem()) {
            ActorRef[] actors = new ActorRef[4 * questions];
            for (int i = 0; i < actors.length; i++) {
                int next = i + questions;
                actors[i] = system.spawn(Props.of(() -> (context, message) -> {
                    if (next < actors.length) {
                        actors[next].ask(message, LONG).join();
                    }
                    most.accumulateAndGet(threads(), Math::max);
                    context.reply(message);
                }));
            }
            int before = threads();
            List<CompletableFuture<Object>> answers = IntStream.range(0, questions)
                    .mapToObj(i -> actors[i].ask(new ActorTest.Number(i), LONG))
                    .toList();
            answers.forEach(CompletableFuture::join);
            int more = most.get() - before;
            assertTrue(more <= Pool.MOST, () -> more + " threads");
        }
    }

    @Test
    void handlersThatWaitForAnythingDoNotStopOthers() throws Exception {
        try (ActorSystem system = ActorTest.newSystem()) {
            int many = 4 * Runtime.getRuntime().availableProcessors();
            CountDownLatch all = new CountDownLatch(many);
            for (int i = 0; i < many; i++) {
                system.spawn(Props.of(() -> (context, message) -> {
                            all.countDown();
                            all.await(); // Until the handlers of all others have started.
                        }))
                        .tell(new ActorTest.Number(i));
            }
            assertTrue(all.await(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void aPoolHasABoundAndGoesOnWhenItsTasksHaveWaited() throws Exception {
        Pool pool = new Pool("test-");
        CountDownLatch latch = new CountDownLatch(1);
        CountDownLatch ended = new CountDownLatch(2 * Pool.MOST);
        AtomicInteger running = new AtomicInteger();
        for (int i = 0; i < 2 * Pool.MOST; i++) {
            pool.execute(() -> {
                running.incrementAndGet();
                try {
                    latch.await();
                } catch (InterruptedException never) {
                    throw new AssertionError(never);
                }
                ended.countDown();
            });
        }
        Soon.await(() -> running.get() == 2 * Pool.MOST, "a platform or virtual thread for each task");
        latch.countDown();
        assertTrue(ended.await(60, TimeUnit.SECONDS));
        pool.end();
        assertThrows(RejectedExecutionException.class, () -> pool.execute(() -> {}));
    }
}
