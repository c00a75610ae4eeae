package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.motet.ProgressEvent.Kind;
import dev.motet.testkit.Await;
import dev.motet.testkit.TestKit;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SubmissionPublisher;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What is specific to Java in tasks. MethodScenariosTest has their rules. */
class TaskTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    record Word(int position) {}

    @EntityName("models")
    interface Model {
        /** Fails in its first attempts. */
        String charge(int failures);

        Stream<Word> generate(int count);

        /** Produces two words, and then waits for ever. */
        Flow.Publisher<Word> stall();
    }

    static class FakeModel implements Model {
        private final List<String> calls;

        FakeModel(List<String> calls) {
            this.calls = calls;
        }

        public String charge(int failures) {
            Attempt attempt = Attempt.current();
            String call = attempt.taskId() + " " + attempt.number();
            calls.add(call);
            if (attempt.number() <= failures) {
                throw new IllegalStateException("down");
            }
            return call;
        }

        public Stream<Word> generate(int count) {
            Attempt attempt = Attempt.current();
            return Stream.iterate(1, position -> position + 1)
                    .limit(count)
                    .map(Word::new)
                    .onClose(() -> calls.add(attempt.taskId()));
        }

        public Flow.Publisher<Word> stall() {
            Attempt attempt = Attempt.current();
            calls.add("canceled: " + attempt.isCanceled());
            attempt.call().onCancel(() -> calls.add("canceled: " + attempt.isCanceled()));
            SubmissionPublisher<Word> words = new SubmissionPublisher<>(Runnable::run, 4);
            return subscriber -> {
                words.subscribe(subscriber);
                words.submit(new Word(1));
                words.submit(new Word(2));
            };
        }
    }

    @EntityName("jobs")
    interface Job {
        /** Runs the script of the test. */
        void run();

        void done(String outcome);

        void spoken(List<Word> outcome);

        void failed(Failure outcome);
    }

    @EntityOptions(
            followed = {"outcomes", "progress"},
            partitions = 1)
    class JobEntity extends Entity<Job> implements Job {
        final RowList<String> outcomes = new RowList<>();

        public void run() {
            script.accept(context());
        }

        public void done(String outcome) {
            outcomes.append(outcome);
        }

        public void spoken(List<Word> outcome) {
            outcomes.append(outcome.toString());
        }

        public void failed(Failure outcome) {
            outcomes.append(context().taskId() + " " + outcome.code());
        }
    }

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private volatile Consumer<EntityContext<Job>> script;
    private TestKit kit;
    private ActorSystem system;
    private Job job;
    private Iterator<String> outcomes;

    private static ActorSystem node() {
        return ActorSystem.start(new Config().set("log.level", "off").set("store.url", "memory"));
    }

    private void host(ActorSystem host) {
        system = host;
        system.host(Job.class, JobEntity::new);
        job = system.entity(Job.class, "a", LONG);
        outcomes = Feed.follow(job, "outcomes", String.class, 0).stream()
                .map(FollowedRow::value)
                .iterator();
    }

    private void inKit(Runnable test) throws Exception {
        TestKit.run(1, made -> {
            kit = made;
            host(node());
            system.serve(Model.class, () -> new FakeModel(calls), 2);
            test.run();
        });
    }

    private void run(Consumer<EntityContext<Job>> given) {
        script = given;
        job.run();
    }

    private String start(Task task, boolean isStream) {
        List<String> ids = new ArrayList<>();
        Consumer<Job> done = isStream ? self -> self.spoken(null) : self -> self.done(null);
        run(context -> ids.add(context.startTask("work", task, done, self -> self.failed(null))));
        return ids.get(0);
    }

    private static Task charge(int failures) {
        return Task.of(Model.class, model -> model.charge(failures));
    }

    @Test
    void anInvalidTaskDropsItsStepAlthoughTheMethodCatchesTheError() throws Exception {
        inKit(() -> {
            assertTells(() -> charge(0).withTimeout(Duration.ZERO), Code.INVALID, "1 ms or more");
            assertTells(() -> charge(0).withAttempts(0), Code.INVALID, "1 attempt or more");
            assertTells(() -> start(charge(0).withGroup("a\ndelay=1h"), false), Code.FAILED, "group of a task");
            script = context -> {
                context.startTask("dropped", charge(0), null, null);
                assertTells(() -> context.startTask("invalid", charge(0), self -> {}, null), Code.INVALID, "one call");
            };
            assertThrows(MotetException.class, job::run);
            kit.advance(Duration.ofSeconds(10));
            assertEquals(List.of(), calls);
        });
    }

    @Test
    void theStreamOfATaskIsClosedAndKeepsItsAttempt() throws Exception {
        inKit(() -> {
            String id = start(Task.of(Model.class, model -> model.generate(2)), true);
            assertEquals(List.of(new Word(1), new Word(2)).toString(), outcomes.next());
            assertEquals(List.of(id), calls);
        });
    }

    @Test
    void aCanceledTaskIsToldAndLeavesItsProgressButNoOutcome() throws Exception {
        inKit(() -> {
            start(Task.of(Model.class, Model::stall), true);
            Iterator<ProgressEvent<Word>> progress =
                    Feed.followProgress(job, "work", Word.class).stream().iterator();
            assertEquals(new ProgressEvent<>(Kind.BEGIN, null), progress.next());
            assertEquals(new ProgressEvent<>(Kind.ITEM, new Word(1)), progress.next());
            assertEquals(new ProgressEvent<>(Kind.ITEM, new Word(2)), progress.next());
            run(context -> {
                context.cancelTask("work");
                assertEquals(List.of(new Word(1), new Word(2)), context.progress("work", Word.class));
            });
            assertEquals(new ProgressEvent<>(Kind.END, null), progress.next());
            Await.until(() -> calls.equals(List.of("canceled: false", "canceled: true")), LONG);
            assertEquals(start(charge(0), false) + " 1", outcomes.next());
        });
    }

    @Test
    void oneObjectBehindAProxyServesAllTasks() throws Exception {
        Model real = new FakeModel(calls);
        Model proxy = (Model) Proxy.newProxyInstance(
                Model.class.getClassLoader(),
                new Class<?>[] {Model.class},
                (self, method, values) -> method.invoke(real, values));
        TestKit.run(1, made -> {
            host(node());
            system.serve(Model.class, () -> proxy, 2);
            assertEquals(start(charge(1), false) + " 2", outcomes.next());
        });
    }

    @Test
    void anEntityCannotServeTasksAndHasNoAttempt() throws Exception {
        inKit(() -> {
            String advice = "remove `extends Entity<Job>`";
            assertTells(() -> system.serve(Job.class, JobEntity::new, 1), Code.INVALID, advice);
            run(context -> assertTells(Attempt::current, Code.INVALID_STATE, "while the method of a task runs"));
        });
    }

    @Test
    void tasksBeginAtTheRateOfTheirServer() throws Exception {
        TestKit.run(1, made -> {
            host(node());
            system.serve(
                    Model.class,
                    () -> new FakeModel(calls),
                    ServeOptions.of(2).clusterLimit(2).rate(0.05));
            String id = start(charge(1), false);
            made.advance(Duration.ofSeconds(15));
            assertEquals(1, calls.size());
            assertEquals(id + " 2", outcomes.next());
        });
    }

    @EntityName("models")
    @EntityOptions(retired = "charge(failures)")
    interface FlatRate {
        String charge();
    }

    @Test
    void aTaskRunsWithoutAParameterThatItsInterfaceHasRetired() throws Exception {
        TestKit.run(1, made -> {
            Config config = new Config().set("log.level", "off").set("cluster.url", "sqlite:kit.db");
            host(ActorSystem.start(config));
            start(charge(7), false);
            ActorSystem.start(config).serve(FlatRate.class, () -> () -> "flat", 1);
            assertEquals("flat", outcomes.next());
        });
    }

    @EntityName("sleepers")
    interface Sleeper {
        void sleep();
    }

    @Test
    void allTasksOfTheLimitBlockAtOnceWhileBlockingActorsRun() {
        int limit = Pool.MOST + 1;
        Semaphore end = new Semaphore(0);
        try (ActorSystem own = node()) {
            host(own);
            own.serve(Sleeper.class, () -> end::acquireUninterruptibly, limit);
            run(context -> {
                for (int i = 0; i < limit; i++) {
                    context.startTask("sleep " + i, Task.of(Sleeper.class, Sleeper::sleep), null, null);
                }
            });
            Await.until(() -> end.getQueueLength() == limit, LONG);
            Threads.BLOCKING.execute(() -> end.release(limit));
            Await.until(() -> !end.hasQueuedThreads(), LONG);
        }
    }
}
