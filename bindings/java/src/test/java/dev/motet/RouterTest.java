package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.router.AddRoutee;
import dev.motet.router.AdjustPoolSize;
import dev.motet.router.Broadcast;
import dev.motet.router.ConsistentHashableEnvelope;
import dev.motet.router.GetRoutees;
import dev.motet.router.RemoveRoutee;
import dev.motet.router.Routees;
import dev.motet.testkit.Probe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The options and messages of routers, and the objects of their routees. tests/unit/features/router has the rules. */
class RouterTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @MessageType("test.Job")
    record Job(String name) {}

    @MessageType("test.Done")
    record Done(String name, int instance) {}

    private final AtomicInteger made = new AtomicInteger();
    private final Map<Integer, Integer> stopped = new ConcurrentHashMap<>();

    /** Replies with its name. Fails on request. */
    private final class Worker implements Actor {
        private final int instance = made.incrementAndGet();

        @Override
        public void receive(Context context, Object message) {
            String name = ((Job) message).name();
            if (name.equals("fail")) {
                throw new IllegalStateException("as told");
            }
            context.reply(new Done(name, instance));
        }

        @Override
        public void postStop(Context context) {
            stopped.merge(instance, 1, Integer::sum);
        }
    }

    private ActorSystem system;

    @BeforeEach
    void start() {
        system = start(new Config().set("remote.enabled", "off"));
    }

    private static ActorSystem start(Config config) {
        return ActorSystem.start(config.set("log.level", "off")).register(Job.class, Done.class);
    }

    @AfterEach
    void close() {
        system.close();
    }

    private Props worker() {
        return Props.of(Worker::new);
    }

    private static Done ask(ActorRef router, Object message) throws Exception {
        return (Done) router.ask(message, LONG).get();
    }

    private static List<Integer> askEach(ActorRef router, int jobs) throws Exception {
        List<Integer> instances = new ArrayList<>();
        for (int i = 0; i < jobs; i++) {
            instances.add(ask(router, new Job("job " + i)).instance());
        }
        return instances;
    }

    private static List<ActorRef> routeesOf(ActorRef router) {
        return router.ask(new GetRoutees(), LONG, Routees.class).join().routees();
    }

    private static void awaitRoutees(ActorRef router, int count) {
        Soon.await(() -> routeesOf(router).size() == count, count + " routees");
    }

    @Test
    void eachRouteeOfAPoolByCodeHasAnInstanceOfItsOwn() throws Exception {
        ActorRef pool = system.spawn(Props.pool(worker(), new Routing.RoundRobin(), 3), "pool");
        List<Integer> first = askEach(pool, 3);
        assertEquals(Set.of(1, 2, 3), new HashSet<>(first));
        assertInstanceOf(MotetException.Failed.class, ActorTest.failure(pool.ask(new Job("fail"), LONG)));
        assertEquals(Set.of(first.get(1), first.get(2), 4), new HashSet<>(askEach(pool, 6)));
        pool.stop();
        Soon.await(() -> system.runner().cells() == 0, "nothing is kept of the pool");
        assertEquals(4, made.get());
        assertTrue(stopped.values().stream().allMatch(times -> times == 1));
    }

    @Test
    void routersByConfiguration() throws Exception {
        Config config = new Config()
                .set("remote.enabled", "off")
                .set("actor.deployment.\"/pool\".\"router\"", "round-robin-pool")
                .set("actor.deployment.\"/pool\".\"router.instances\"", "3")
                .set("actor.deployment.\"/group\".\"router\"", "round-robin-group")
                .set("actor.deployment.\"/group\".\"router.paths\"", "/user/member");
        try (ActorSystem deployed = start(config)) {
            assertEquals(Set.of(1, 2, 3), new HashSet<>(askEach(deployed.spawn(worker(), "pool"), 6)));
            deployed.spawn(worker(), "member");
            ActorRef group = deployed.spawn(worker(), "group");
            assertEquals(Set.of(4), new HashSet<>(askEach(group, 3)));
            group.stop();
            // The three routees, the pool and the member remain.
            Soon.await(() -> deployed.runner().cells() == 5, "nothing is kept of the group");
        }
    }

    @Test
    void aRouterThatIsRefusedLeavesNothing() {
        system.spawn(worker(), "taken");
        assertThrows(MotetException.class, () -> system.spawn(Props.pool(worker(), new Routing.Random(), 3), "taken"));
        Props withoutNodes = Props.pool(worker(), new Routing.ConsistentHashing(null, 0), 1);
        CodecTest.assertTells(() -> system.spawn(withoutNodes), Code.BAD_VALUE, "virtual-nodes-factor");
        Props withoutPaths = Props.group(new Routing.RoundRobin(), List.of());
        CodecTest.assertTells(() -> system.spawn(withoutPaths), Code.BAD_VALUE, "router.paths");
        Soon.await(() -> system.runner().cells() == 1, "nothing is kept of what was refused");
    }

    @Test
    void aPoolOnAnotherNodeHasInstancesOfARegisteredType() throws Exception {
        try (ActorSystem here = start(new Config());
                ActorSystem there = start(new Config())) {
            there.registerActor("test.Worker", Object.class, nothing -> new Worker());
            Props pool = Props.pool(Props.ofType("test.Worker", null), new Routing.RoundRobin(), 2);
            assertEquals(Set.of(1, 2), new HashSet<>(askEach(here.spawn(pool.acrossNodes(there.address())), 2)));
        }
    }

    @Test
    void theEngineAcceptsEveryLogicAndAResizer() throws Exception {
        system.spawn(worker(), "member");
        for (Routing.Logic logic : List.of(
                new Routing.Random(),
                new Routing.SmallestMailbox(),
                new Routing.Broadcasting(),
                new Routing.ScatterGather(LONG),
                new Routing.TailChopping(LONG, Duration.ofMillis(1)),
                new Routing.Affinity("name"),
                new Routing.ConsistentHashing("name", 50))) {
            askEach(system.spawn(Props.pool(worker(), logic, 2)), 1);
            askEach(system.spawn(Props.group(logic, List.of("/user/member"))), 1);
        }
        Routing.Resizer size = new Routing.Pressure(2, 2).withBackoffRate(1e-4); // Java writes this as 1.0E-4.
        awaitRoutees(system.spawn(Props.pool(worker(), new Routing.Balancing(), size)), 2);
    }

    @Test
    void aPoolOfAPoolIsRefused() {
        Props inner = Props.pool(worker(), new Routing.Random(), 3);
        CodecTest.assertTells(() -> Props.pool(inner, new Routing.Random(), 2), Code.BAD_VALUE, "a plain actor");
    }

    @Test
    void aRouterUnderstandsItsMessages() throws Exception {
        ActorRef pool = system.spawn(Props.pool(worker(), new Routing.ConsistentHashing(), 3));
        for (Object key : List.of("a", "a".getBytes(), 7)) {
            Done done = ask(pool, new ConsistentHashableEnvelope(key, new Job("x")));
            assertEquals("x", done.name());
        }
        Probe guest = new Probe(system);
        pool.tell(new AdjustPoolSize(-2));
        pool.tell(new AddRoutee(guest.ref()));
        awaitRoutees(pool, 2);
        pool.tell(new Broadcast(new Job("all")));
        guest.expect(new Job("all"));
        pool.tell(new RemoveRoutee(guest.ref()));
        awaitRoutees(pool, 1);
        assertThrows(MotetException.Invalid.class, () -> pool.tell(new Broadcast(null)));
        pool.tell(new Broadcast(new PoisonPill()));
        Soon.await(() -> system.runner().cells() == 1, "the end of the routees and the pool");
    }
}
