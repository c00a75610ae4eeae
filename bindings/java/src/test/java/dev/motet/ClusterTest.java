package dev.motet;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.cluster.ClusterState;
import dev.motet.cluster.LeaderChanged;
import dev.motet.cluster.Member;
import dev.motet.cluster.MemberReadyForShutdown;
import dev.motet.cluster.MemberRemoved;
import dev.motet.cluster.MemberUp;
import dev.motet.load.GetLoads;
import dev.motet.load.Loads;
import dev.motet.load.SetLoad;
import dev.motet.partition.PartitionShare;
import dev.motet.partition.SetPartitionShare;
import dev.motet.testkit.Probe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cluster as Java sees it: its state, events, lease and callbacks. tests/capi/cluster_test.c has the rules. */
class ClusterTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static ActorSystem node(String role) {
        Config config = new Config()
                .set("system.name", "Pair")
                .set("log.level", "off")
                .set("cluster.roles", role)
                .set("cluster.load.interval", "1s");
        return ActorSystem.start(config).register(ActorTest.Text.class);
    }

    private static ActorSystem member() {
        ActorSystem system = node("front");
        system.cluster().joinSeeds(List.of(system.address()));
        system.cluster().waitUp(LONG);
        return system;
    }

    @Test
    void eventsAndTheLeaseAreTyped() throws Exception {
        try (ActorSystem one = member();
                ActorSystem two = node("back")) {
            Probe events = new Probe(one);
            one.cluster().subscribe(events.ref(), InitialState.AS_EVENTS);
            Member member = events.expect(MemberUp.class).member();
            assertEquals(
                    List.of(one.address(), one.uid(), "up"), List.of(member.address(), member.uid(), member.status()));
            assertTrue(member.hasRole("front"));
            assertEquals(one.address(), events.expect(LeaderChanged.class).leader());
            QuorumLease lease = one.cluster().quorumLease();
            assertTrue(lease.isHeld() && lease.epoch() > 0);

            two.cluster().join(one.address());
            two.cluster().waitUp(LONG);
            two.cluster().leave();
            Member removed = events.find(MemberRemoved.class).member();
            assertTrue(lease.takeoverWait(removed.uid()).compareTo(Duration.ofSeconds(7)) < 0);
            CodecTest.assertTells(() -> lease.takeoverWait(one.uid()), Code.INVALID_STATE);
        }
    }

    @Test
    void loadsAndSharesAreTyped() {
        try (ActorSystem one = member()) {
            ActorRef load = one.ref("/system/load");
            load.tell(new SetLoad("gpu", 70));
            assertEquals(
                    new Loads("gpu", Map.of(one.address(), 70L)),
                    load.ask(new GetLoads("gpu"), LONG).join());
            Props adaptive = Props.group(new Routing.Adaptive("gpu"), List.of("/user/echo"));
            assertEquals("gpu", adaptive.settings.get("router.metrics"));
            one.spawn(adaptive.acrossCluster(ClusterRouter.of()));

            Props echoes = Props.partitions(
                    Props.of(() -> Context::reply), Partitions.of(4).key("text").weight(1));
            ActorRef partitions = one.spawn(echoes, "echoes");
            ActorTest.Text text = new ActorTest.Text("a");
            assertEquals(text, partitions.ask(text, LONG).join());
            assertEquals(
                    new PartitionShare(7, "0-3"),
                    partitions.ask(new SetPartitionShare(7, "0-3"), LONG).join());
        }
    }

    @Test
    void keysAreCreatedAndReloaded(@TempDir Path folder) {
        Keys.create(folder.resolve("node.key"));
        CodecTest.assertTells(() -> Keys.create(folder.resolve("node.key")), Code.ALREADY_EXISTS, "node.key");
        try (ActorSystem one = node("front")) {
            CodecTest.assertTells(one::reloadKeys, Code.INVALID_STATE, "remote.curve.enabled");
        }
    }

    @Test
    void stateDataAndHealthAreTyped() throws Exception {
        try (ActorSystem one = member()) {
            ClusterState state = one.cluster().state();
            assertEquals(Map.of("front", one.address()), state.roleLeaders());
            assertEquals("0.0.0", state.members().get(0).version());
            assertEquals(1, state.members().get(0).upNumber());
            assertEquals(List.of(), one.cluster().suspicions());
            assertTrue(one.cluster().snapshot().contains(one.address()));
            one.cluster().setData("port", new byte[] {8, 0});
            one.cluster().setData("empty", new byte[0]);
            assertArrayEquals(
                    new byte[] {8, 0}, one.cluster().data().get(one.address()).get("port"));
            assertArrayEquals(
                    new byte[0], one.cluster().data().get(one.address()).get("empty"));
            List.of("port", "empty").forEach(one.cluster()::removeData);
            assertEquals(Map.of(), one.cluster().data());
            one.checkAlive();
            one.reportHealth("catalogue", "is being loaded");
            assertEquals(
                    Code.INVALID_STATE,
                    assertThrows(MotetException.class, one::checkReady).code());
            one.reportHealth("catalogue", null);
            one.checkReady();
            assertTrue(one.metrics().contains("\nmotet_cluster_members{status=\"up\"} 1\n"));
            Probe events = new Probe(one);
            one.cluster().subscribe(events.ref());
            assertEquals(state.roleLeaders(), events.find(ClusterState.class).roleLeaders());
            one.cluster().prepareForFullShutdown();
            assertEquals(
                    one.address(),
                    events.find(MemberReadyForShutdown.class).member().address());
        }
    }

    @Test
    void peersAndWritable() throws Exception {
        Config config =
                new Config().set("system.name", "Pair").set("log.level", "off").set("remote.max-message-size", "1MiB");
        try (ActorSystem one = node("front");
                ActorSystem two = ActorSystem.start(config).register(ActorTest.Text.class)) {
            assertEquals(List.of(), two.peers());
            ActorRef echo = one.spawn(Props.of(() -> (context, message) -> context.reply(message)), "echo");
            ActorRef far = two.ref(echo.path());
            ActorTest.Text small = new ActorTest.Text("small");
            ActorTest.Text large = new ActorTest.Text("x".repeat(2_000_000));
            far.ask(small, LONG).get(60, TimeUnit.SECONDS);
            Peer peer = two.peers().get(0);
            assertEquals(1, two.peers().size());
            assertEquals(List.of(one.address(), "active"), List.of(peer.address(), peer.state()));
            assertEquals(one.uid(), peer.uid());

            assertEquals(Code.OK, far.waitWritable(small, LONG));
            assertEquals(Code.TOO_LARGE, far.waitWritable(large, LONG));
            Probe probe = new Probe(two);
            far.notifyWritable(small, probe.ref());
            Writable notice = probe.expect(Writable.class);
            assertEquals(Code.OK, notice.code());
            assertEquals(far, notice.ref());
            far.notifyWritable(large, probe.ref());
            assertEquals(Code.TOO_LARGE, probe.expect(Writable.class).code());
        }
    }

    @Test
    void callsWhenThisNodeIsUpAndWhenItIsRemoved() throws Exception {
        BlockingQueue<String> told = new LinkedBlockingQueue<>();
        ActorSystem one = node("front");
        one.cluster().onUp(() -> {
            told.add("up");
            throw new IllegalStateException("is logged, and not called again");
        });
        one.cluster().onRemoved(() -> told.add("removed"));
        one.cluster().join(one.address());
        assertEquals("up", told.poll(60, TimeUnit.SECONDS));
        one.cluster().onUp(() -> told.add("up already"));
        assertEquals("up already", told.poll(60, TimeUnit.SECONDS));
        one.cluster().leave();
        assertEquals("removed", told.poll(60, TimeUnit.SECONDS));
        one.close();
        one.cluster().onRemoved(() -> told.add("removed already"));
        assertEquals("removed already", told.poll(60, TimeUnit.SECONDS));
        assertThrows(MotetException.Closed.class, () -> one.cluster().onUp(() -> told.add("never")));

        ActorSystem never = node("front");
        never.cluster().onRemoved(() -> told.add("ended"));
        never.close();
        assertEquals("ended", told.poll(60, TimeUnit.SECONDS));
    }

    @Test
    void handlerIsInterruptedWhenItsNodeMayNoLongerAct() throws Exception {
        Config config = new Config()
                .set("log.level", "off")
                .set("cluster.quorum-lease.duration", "500ms")
                .set("cluster.gossip-interval", "40ms")
                .set("cluster.leader-interval", "40ms")
                .set("shutdown.when-downed", "off");
        BlockingQueue<String> told = new LinkedBlockingQueue<>();
        try (ActorSystem system = ActorSystem.start(config).register(ActorTest.Text.class)) {
            system.cluster().join(system.address());
            Props one = Props.of(() -> (context, message) -> {
                told.add("begun");
                try {
                    Thread.sleep(LONG.toMillis());
                } catch (InterruptedException interrupted) {
                    told.add("interrupted");
                    throw interrupted;
                }
            });
            system.spawn(Props.singleton(one, Singleton.of()), "one").ask(new ActorTest.Text("work"), LONG);
            assertEquals("begun", told.poll(60, TimeUnit.SECONDS));
            system.cluster().down(system.address());
            assertEquals("interrupted", told.poll(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void aSingletonNeedsNoHandler() {
        try (ActorSystem office = node("office")) {
            office.spawn(Props.singleton(Props.of(null), Singleton.of().role("shop")), "till");
        }
    }

    record Greeting(String words, String mark) {}

    private static Actor greeter(Greeting greeting) {
        Greeting own = greeting == null ? new Greeting("hello", "!") : greeting;
        return (context, message) ->
                context.reply(new ActorTest.Text(own.words() + " " + ((ActorTest.Text) message).text() + own.mark()));
    }

    @Test
    void actorsMadeByTheNameOfTheirTypeHereAndThere() throws Exception {
        try (ActorSystem here = node("front");
                ActorSystem there = node("back")) {
            for (ActorSystem system : List.of(here, there)) {
                system.registerActor("test.Greeter", Greeting.class, ClusterTest::greeter);
            }
            assertThrows(
                    MotetException.class,
                    () -> here.registerActor("test.Greeter", Greeting.class, ClusterTest::greeter));

            ActorRef near = here.spawn(Props.ofType("test.Greeter", null));
            ActorRef far = here.spawn(
                    Props.ofType("test.Greeter", new Greeting("hi", "?")).onNode(there.address()));
            ActorTest.Text you = new ActorTest.Text("you");
            assertEquals(new ActorTest.Text("hello you!"), near.ask(you, LONG).get(60, TimeUnit.SECONDS));
            assertEquals(new ActorTest.Text("hi you?"), far.ask(you, LONG).get(60, TimeUnit.SECONDS));
            Probe watcher = new Probe(here);
            ActorRef wrong = here.spawn(Props.ofType("test.Greeter", 5));
            watcher.watch(wrong);
            watcher.expectTerminated(wrong);
        }
    }
}
