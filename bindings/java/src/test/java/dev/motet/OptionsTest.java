package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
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
                    () -> system.host("idle", Props.entities(idle, Entities.of().partitions(0))),
                    Code.BAD_VALUE,
                    "1 to 10000");
        }
    }

    @EntityName("rooms")
    @EntityOptions(attempts = 3, indexes = "a")
    interface Room {
        default void enter() {}
    }

    @EntityOptions(durable = false, partitions = 8, followed = "state", strategy = AllocationStrategy.STABLE)
    static class Base extends Entity<Room> implements Room {}

    @EntityOptions(
            durable = true,
            followed = {},
            attempts = 4,
            retired = {"b", "c()"},
            indexes = "d, e")
    static class Derived extends Base {}

    @Test
    void aClassInheritsOptionsAndCanOverrideThemWithTheDefault() {
        assertEquals(
                Map.of(
                        "durable.attempts", "4",
                        "durable.indexes", "a;d, e",
                        "durable.retired", "b,c()",
                        "entities.partitions", "8",
                        "entities.strategy", "stable"),
                ClassOptions.of(Methods.of(Room.class), new Derived() {}.getClass()));
    }

    @EntityOptions(role = "door")
    static class Guarded extends Entity<Room> implements Room {}

    @Test
    void aSingletonHasTheRoleOfItsClassUnlessItNamesOne() {
        try (ActorSystem system = ActorSystem.start(ContractTest.local())) {
            Props rooms = Props.of(Room.class, Guarded::new);
            Function<Props, String> role = props -> ((EntityClass) rooms.factory)
                    .declare(system, props)
                    .settings
                    .get("singleton.role");
            assertEquals("door", role.apply(Props.singleton(rooms, Singleton.of())));
            assertEquals(
                    "hall", role.apply(Props.singleton(rooms, Singleton.of().role("hall"))));
            assertEquals("door", role.apply(rooms.with("singleton", "Yes")));
            assertEquals(null, role.apply(rooms));
        }
    }

    @EntityOptions(openToClients = {"enter", "test.Reset", "entr"})
    static class Misspelled extends Entity<Room> implements Room {}

    @Test
    void theOptionsOfAClassAreCheckedAndCannotComeFromItsHost() {
        try (ActorSystem system = ActorSystem.start(ContractTest.local())) {
            Props rooms = Props.of(Room.class, Base::new);
            CodecTest.assertTells(() -> Props.entities(rooms, Entities.of()), Code.INVALID, "@EntityOptions");
            CodecTest.assertTells(
                    () -> system.host("rooms", rooms.with("durable", "on")), Code.INVALID, "@EntityOptions");
            CodecTest.assertTells(
                    () -> system.host(Room.class, Misspelled::new), Code.INVALID, "\"entr\"", "Room.enter");
            CodecTest.assertTells(
                    () -> system.serve(Room.class, () -> new Room() {}, 1), Code.INVALID, "only the option retired");
        }
    }
}
