package dev.motet;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Requests of the engine to a program for the addresses of other nodes. */
class RequestsTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static Config fast() {
        return new Config()
                .set("log.level", "off")
                .set("cluster.gossip-interval", "50ms")
                .set("cluster.leader-interval", "50ms");
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        for (long end = System.nanoTime() + LONG.toNanos(); !condition.call(); Thread.sleep(5)) {
            assertTrue(System.nanoTime() < end, "it did not come");
        }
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
            node.cluster().waitUp(LONG);
            await(() -> node.cluster().state().members().size() == 3);
        }
        assertTrue(bad.isEmpty());
        nodes.forEach(ActorSystem::close);
    }

    @Test
    void whatCannotBeIsRefused() {
        ActorSystem system = ActorSystem.start(fast());
        assertThrows(NullPointerException.class, () -> system.cluster().setDiscovery(null));
        system.close();
        assertThrows(MotetException.Closed.class, () -> system.cluster().setDiscovery(() -> List.of()));
    }
}
