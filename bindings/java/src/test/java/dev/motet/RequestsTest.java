package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.TestKit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Requests of the engine to a program: for a lease that decides a split, and for the addresses of other nodes. */
class RequestsTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static Config fast() {
        return new Config()
                .set("log.level", "off")
                .set("cluster.gossip-interval", "50ms")
                .set("cluster.leader-interval", "50ms");
    }

    private static ActorSystem member() {
        return ActorSystem.start(new Config()
                .set("log.level", "off")
                .set("cluster.downing.strategy", "lease-majority")
                .set("cluster.downing.lease-name", "the-lease"));
    }

    /** Gives all requests the same answer and records them. */
    private static final class Keeper implements Lease {
        private final Callable<Boolean> answer;
        private final List<String> asked = new CopyOnWriteArrayList<>();

        Keeper(Callable<Boolean> answer) {
            this.answer = answer;
        }

        @Override
        public boolean acquire(String name, String owner) throws Exception {
            return take("acquire", name, owner);
        }

        @Override
        public boolean check(String name, String owner) throws Exception {
            return take("check", name, owner);
        }

        @Override
        public boolean release(String name, String owner) throws Exception {
            return take("release", name, owner);
        }

        private boolean take(String... request) throws Exception {
            asked.add(String.join(" ", request));
            return answer.call();
        }
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        for (long end = System.nanoTime() + LONG.toNanos(); !condition.call(); Thread.sleep(5)) {
            assertTrue(System.nanoTime() < end, "it did not come");
        }
    }

    private static void await(TestKit kit, Callable<Boolean> condition) throws Exception {
        for (Duration end = kit.now().plusMinutes(10); !condition.call(); kit.advance(Duration.ofMillis(100))) {
            assertTrue(kit.now().compareTo(end) < 0, "it did not come");
        }
    }

    /** Starts a node with a lease whose only peer has crashed. */
    private static ActorSystem loseTheOther(TestKit kit, Lease lease) throws Exception {
        ActorSystem first = member();
        ActorSystem second = member();
        first.cluster().setLease(lease);
        for (ActorSystem node : List.of(first, second)) {
            node.cluster().join(first.address());
            node.cluster().awaitUp(LONG);
        }
        await(kit, () -> first.cluster().state().members().size() == 2);
        kit.crash(2);
        return first;
    }

    private static void stays(TestKit kit, Callable<Boolean> answer, String... operations) throws Exception {
        Keeper lease = new Keeper(answer);
        try (ActorSystem first = loseTheOther(kit, lease)) {
            await(kit, () -> lease.asked.size() == operations.length);
            String what = " the-lease " + first.address() + "#" + Long.toUnsignedString(first.uid());
            assertEquals(
                    Stream.of(operations).map(operation -> operation + what).toList(), lease.asked);
            assertEquals(1, first.cluster().state().members().size());
        }
    }

    private static void asksAgainAfter(TestKit kit, Callable<Boolean> answer) throws Exception {
        Queue<Callable<Boolean>> answers = new ArrayDeque<>(List.of(answer));
        stays(
                kit,
                () -> {
                    Callable<Boolean> first = answers.poll();
                    return first == null || first.call();
                },
                "acquire",
                "acquire",
                "check",
                "release");
    }

    @Test
    void theNodeStaysThatIsGrantedTheLease() throws Exception {
        TestKit.run(1, kit -> stays(kit, () -> true, "acquire", "check", "release"));
        TestKit.run(
                1,
                kit -> asksAgainAfter(kit, () -> {
                    throw new IOException("the register is gone");
                }));
        TestKit.run(
                1,
                kit -> asksAgainAfter(kit, () -> {
                    kit.advance(Duration.ofSeconds(6)); // Longer than cluster.downing.lease-timeout.
                    return true;
                }));
    }

    @Test
    void theNodeEndsThatIsRefusedTheLease() throws Exception {
        TestKit.run(1, kit -> {
            Keeper lease = new Keeper(() -> false);
            try (ActorSystem first = loseTheOther(kit, lease)) {
                assertTrue(first.awaitClosed(LONG));
                assertEquals(
                        Code.UNREACHABLE,
                        assertThrows(MotetException.class, first::awaitClosed).code());
                assertEquals(ShutdownReason.CLUSTER_DOWNING, first.shutdown().reason());
                assertEquals(1, lease.asked.size(), lease.asked.toString());
            }
        });
    }

    @Test
    void nodesFindEachOther() throws Exception {
        List<String> addresses = new CopyOnWriteArrayList<>();
        Queue<List<String>> bad = new ArrayDeque<>(List.of(List.of(), List.of("nonsense"))); // The first answers.
        Discovery register = () -> {
            synchronized (bad) {
                Collection<String> first = bad.poll();
                if (first == null) {
                    return addresses;
                }
                return first.isEmpty() ? null : first;
            }
        };
        List<ActorSystem> nodes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            nodes.add(ActorSystem.start(
                    fast().set("cluster.discovery.method", "custom").set("cluster.discovery.interval", "50ms")));
            addresses.add(nodes.get(i).address());
        }
        for (ActorSystem node : nodes) {
            node.cluster().setDiscovery(register);
        }
        for (ActorSystem node : nodes) {
            node.cluster().awaitUp(LONG);
            await(() -> node.cluster().state().members().size() == 3);
        }
        assertTrue(bad.isEmpty());
        nodes.forEach(ActorSystem::close);
    }

    @Test
    void whatCannotBeIsRefused() {
        ActorSystem system = ActorSystem.start(fast());
        assertThrows(NullPointerException.class, () -> system.cluster().setLease(null));
        assertThrows(NullPointerException.class, () -> system.cluster().setDiscovery(null));
        system.close();
        assertThrows(MotetException.Closed.class, () -> system.cluster().setLease(new Keeper(() -> true)));
        assertThrows(MotetException.Closed.class, () -> system.cluster().setDiscovery(() -> List.of()));
    }
}
