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
import dev.motet.testkit.Probe;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Two nodes in one program: joining, events, and messages between them. */
class ClusterTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static ActorSystem node(String role) {
        Config config =
                new Config().set("system.name", "Pair").set("log.level", "off").set("cluster.roles", role);
        return ActorSystem.start(config).register(ActorTest.Text.class, ActorTest.Refs.class);
    }

    @Test
    void nodesJoinWorkTogetherAndLeave() throws Exception {
        try (ActorSystem one = node("front");
                ActorSystem two = node("back")) {
            Probe events = new Probe(one);
            one.cluster().subscribe(events.ref());
            events.find(ClusterState.class);
            one.cluster().join(one.address());
            one.cluster().waitUp(LONG);
            QuorumLease lease = one.cluster().quorumLease();
            long epoch = lease.epoch();
            assertTrue(lease.isHeld() && epoch > 0);
            two.cluster().join(one.address());
            two.cluster().waitUp(LONG);

            Member member = events.find(MemberUp.class).member();
            while (!member.address().equals(two.address())) {
                member = events.find(MemberUp.class).member();
            }
            assertEquals("up", member.status());
            assertEquals(two.uid(), member.uid());
            assertTrue(member.hasRole("back"));
            ClusterState state = one.cluster().state();
            assertEquals(2, state.members().size());
            assertTrue(
                    state.members().stream().anyMatch(m -> m.address().equals(two.address()) && m.uid() == two.uid()));

            workAcross(one, two);

            two.cluster().leave();
            Member removed = events.find(MemberRemoved.class).member();
            assertEquals(two.address(), removed.address());
            assertTrue(lease.takeoverWait(removed.uid()).compareTo(Duration.ofSeconds(7)) < 0);
            assertTrue(lease.epoch() >= epoch);
            MotetException refused = assertThrows(MotetException.class, () -> lease.takeoverWait(one.uid()));
            assertEquals(Code.INVALID_STATE, refused.code());
        }
    }

    @Test
    void stateHasRoleLeadersAndMembersPrepareForShutdown() throws Exception {
        try (ActorSystem one = node("front")) {
            one.cluster().joinSeeds(List.of(one.address()));
            one.cluster().waitUp(LONG);
            ClusterState state = one.cluster().state();
            assertEquals(Map.of("front", one.address()), state.roleLeaders());
            assertEquals("0.0.0", state.members().get(0).version());
            assertEquals(1, state.members().get(0).upNumber());
            assertEquals(List.of(), one.cluster().suspicions());
            assertTrue(one.cluster().snapshot().contains(one.address()));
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
    void membersShareData() {
        try (ActorSystem one = node("front")) {
            one.cluster().setData("port", new byte[] {8, 0});
            one.cluster().setData("raw", new byte[0]);
            one.cluster().join(one.address());
            one.cluster().waitUp(LONG);
            Map<String, byte[]> data = one.cluster().data().get(one.address());
            assertEquals(List.of("port", "raw"), List.copyOf(data.keySet()));
            assertArrayEquals(new byte[] {8, 0}, data.get("port"));
            assertEquals(0, data.get("raw").length);
            one.cluster().removeData("port");
            one.cluster().removeData("raw");
            assertEquals(Map.of(), one.cluster().data());
            MotetException large =
                    assertThrows(MotetException.class, () -> one.cluster().setData("large", new byte[2048]));
            assertEquals(Code.TOO_LARGE, large.code());
        }
    }

    @Test
    void theStateCanComeAsEvents() throws Exception {
        try (ActorSystem one = node("front")) {
            one.cluster().join(one.address());
            one.cluster().waitUp(LONG);
            Probe events = new Probe(one);
            one.cluster().subscribe(events.ref(), InitialState.AS_EVENTS);
            assertEquals(one.uid(), events.expect(MemberUp.class).member().uid());
            assertEquals(one.address(), events.expect(LeaderChanged.class).leader());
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
    void nodeThatOnlySendsNeedsNoHandler() throws Exception {
        try (ActorSystem office = node("office");
                ActorSystem shop = node("shop")) {
            shop.cluster().join(shop.address());
            shop.cluster().waitUp(LONG);
            office.cluster().join(shop.address());
            office.cluster().waitUp(LONG);
            Props till = Props.of(() -> (context, message) -> context.reply(message));
            shop.spawn(Props.singleton(till, Singleton.of().role("shop")), "till");
            Props none = Props.singleton(Props.of(null), Singleton.of().role("shop"));
            ActorTest.Text bread = new ActorTest.Text("bread");
            assertEquals(bread, office.spawn(none, "till").ask(bread, LONG).get(60, TimeUnit.SECONDS));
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
            assertThrows(
                    MotetException.class,
                    () -> here.registerActor("motet.Greeter", Greeting.class, ClusterTest::greeter));
            assertThrows(MotetException.class, () -> here.spawn(Props.ofType("test.Nothing", null)));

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

    private void workAcross(ActorSystem one, ActorSystem two) throws Exception {
        ActorRef echo = two.spawn(Props.of(() -> (context, message) -> context.reply(message)), "echo");
        ActorRef far = one.ref(echo.path());
        ActorTest.Text text = new ActorTest.Text("über die Grenze 🎵");
        assertEquals(text, far.ask(text, LONG).get(60, TimeUnit.SECONDS));

        Probe probe = new Probe(one);
        ActorTest.Refs refs = new ActorTest.Refs(probe.ref(), List.of(), far);
        far.tell(refs, probe.ref());
        Probe.Received received = probe.next();
        assertEquals(refs, received.message());
        assertEquals(far, received.sender());

        one.spawn(Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                context.watch(far);
                far.tell(new PoisonPill());
            }

            @Override
            public void receive(Context context, Object message) {
                probe.ref().tell(new ActorTest.Text(((Terminated) message).ref().path()));
            }
        }));
        probe.expect(new ActorTest.Text(far.path()));
    }
}
