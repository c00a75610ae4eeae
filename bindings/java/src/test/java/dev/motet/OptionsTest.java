package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The typed options of actors: the properties that they set, and what the engine rejects. */
class OptionsTest {
    private final Props idle = Props.of(() -> (context, message) -> {});

    @Test
    void optionsSetOnlyTheirProperties() {
        Supervision shared = Supervision.of().on(Code.NOT_FOUND, Directive.RESUME);
        Props props = idle.supervised(shared.maxRetries(0).strategy(SupervisionStrategy.ALL_FOR_ONE))
                .withBackoff(Backoff.of(Duration.ofMillis(2)).random(0.25))
                .withMailbox(Mailbox.of().overflow(Overflow.DROP_OLDEST));
        assertEquals(
                Map.of(
                        "supervision.on.NOT_FOUND",
                        "resume",
                        "supervision.max-retries",
                        "0",
                        "supervision.strategy",
                        "all-for-one",
                        "supervision.backoff.min",
                        "2000000ns",
                        "supervision.backoff.random",
                        "0.25",
                        "mailbox.overflow",
                        "drop-oldest"),
                props.settings);
        assertEquals(Map.of("supervision.on.NOT_FOUND", "resume"), shared.settings);
    }

    @Test
    void listsHaveCommas() {
        assertEquals(
                Map.of("partitions", "5", "partitions.family", "/user/a,/user/b", "partitions.preferred", "1,2"),
                Partitions.of(5).family("/user/a", "/user/b").preferred(2, 1).settings);
    }

    @Test
    void theWordsOfACommandStayApart() {
        assertEquals(
                Map.of("process.command", "'my worker' 'it'\\''s'", "process.environment.Name", "b"),
                WorkerProcess.of("my worker", "it's").environment("Name", "b").settings);
    }

    @Test
    void onlyPropsWithAFactoryChooseTheirThreads() {
        try (ActorSystem system = ActorSystem.start(ContractTest.local())) {
            system.spawn(Props.pool(idle.blocking(), new Routing.RoundRobin(), 2));
            system.registerActor("test.Idle", null, none -> (context, message) -> {});
            CodecTest.assertTells(
                    () -> system.spawn(Props.ofType("test.Idle", null).blocking()),
                    Code.BAD_VALUE,
                    "dispatcher has no effect");
        }
    }

    @Test
    void aWrongOptionFailsTheSpawn() {
        try (ActorSystem system = ActorSystem.start(new Config().set("log.level", "off"))) {
            CodecTest.assertTells(
                    () -> system.spawn(Props.partitions(idle, Partitions.of(0))), Code.BAD_VALUE, "1 to 10000");
            CodecTest.assertTells(
                    () -> system.host("idle", idle, Entities.of().partitions(0)), Code.BAD_VALUE, "1 to 10000");
            Props worker = Props.workerProcess(Props.ofType("test.Worker", null), WorkerProcess.of());
            CodecTest.assertTells(() -> system.spawn(worker), Code.NOT_FOUND, "process.command");
        }
    }
}
