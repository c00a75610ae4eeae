package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import dev.motet.cluster.MemberEvent;
import dev.motet.cluster.MemberUp;
import dev.motet.testkit.Await;
import dev.motet.testkit.Probe;
import dev.motet.testkit.ProcessKit;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Waiting for conditions, the process kit, and families of events. */
class AwaitTest {
    @Test
    void untilPassesTheTimeOfAKit() throws Exception {
        TestKit.run(1, kit -> {
            Await.until(() -> kit.now().toSeconds() >= 20);
            assertEquals(Duration.ofSeconds(20), kit.now());
        });
    }

    @Test
    void untilFailsWithTheLastAssertion() {
        AssertionError failure =
                assertThrows(AssertionError.class, () -> Await.until(() -> fail("too early"), Duration.ofMillis(15)));
        assertEquals("a condition did not hold within 15 ms", failure.getMessage());
        assertEquals("too early", failure.getCause().getMessage());
    }

    @Test
    void processKitStartsAndKillsProcesses() {
        ProcessKit kit = new ProcessKit(2);
        try (kit) {
            kit.start(1, "sleep 600");
            assertThrows(MotetException.Invalid.class, () -> kit.start(1, "sleep 600"));
            kit.kill(1);
            kit.start(1, "sleep 600");
            kit.partition(1);
            kit.heal();
            assertEquals("no answer", kit.status(1, 2));
            assertNotEquals(kit.address(1), kit.address(2));
            assertThrows(MotetException.Invalid.class, () -> kit.block(1, 3));
            CodecTest.assertTells(() -> kit.kill(9), Code.INVALID, "no node 9", "1 to 2");
            assertThrows(NullPointerException.class, () -> kit.partition((int[]) null));
        }
        assertThrows(MotetException.Invalid.class, () -> kit.address(1));
        CodecTest.assertTells(() -> kit.start(1, "sleep 600"), Code.INVALID, "is closed");
    }

    @Test
    void aPausedProcessEndsWhenItResumes() {
        try (ProcessKit kit = new ProcessKit(1)) {
            kit.start(1, "sleep 600");
            kit.pause(1);
            kit.terminate(1);
            assertEquals(OptionalInt.empty(), kit.exitCode(1));
            kit.resume(1);
            Await.until(() -> kit.exitCode(1).isPresent());
            assertEquals(OptionalInt.of(143), kit.exitCode(1));
            assertThrows(MotetException.Invalid.class, () -> kit.exitCode(2));
        }
    }

    @Test
    void aTestKitRejectsNullAndUseAfterItsEnd() throws Exception {
        TestKit[] kept = new TestKit[1];
        TestKit.run(1, kit -> {
            kept[0] = kit;
            assertThrows(NullPointerException.class, () -> kit.partition((int[]) null));
        });
        assertThrows(IllegalStateException.class, kept[0]::now);
    }

    @Test
    void memberEventsAreOneSubscription() throws Exception {
        TestKit.run(1, kit -> {
            try (ActorSystem system = ActorSystem.start(new Config().set("log.level", "off"))) {
                Probe probe = new Probe(system);
                system.events().subscribe(probe.ref(), MemberEvent.class);
                system.cluster().join(system.address());
                MemberEvent event;
                do {
                    event = probe.expect(MemberEvent.class);
                } while (!(event instanceof MemberUp));
                assertEquals(system.address(), event.member().address());
                probe.expectNone(Duration.ofMinutes(1));
            }
        });
    }

    @Test
    void theLongestDurationIsATimeout() throws Exception {
        waitWith(ChronoUnit.FOREVER.getDuration());
        TestKit.run(1, kit -> {
            kit.advance(Duration.ofSeconds(1));
            waitWith(ChronoUnit.FOREVER.getDuration());
        });
    }

    private static void waitWith(Duration timeout) {
        AtomicInteger checks = new AtomicInteger();
        Await.until(() -> checks.incrementAndGet() == 2, timeout);
        try (ActorSystem system = ActorSystem.start(new Config().set("log.level", "off"))) {
            system.cluster().join(system.address());
            system.cluster().waitUp(timeout);
            Probe probe = new Probe(system);
            probe.tell(probe.ref(), new Identify(null));
            probe.expect(ActorIdentity.class, timeout);
            system.resolve(probe.ref().path(), timeout)
                    .join()
                    .gracefulStop(timeout)
                    .join();
            system.close(timeout);
            system.shutdown().run(ShutdownReason.ACTOR_SYSTEM_TERMINATE, timeout);
            system.waitClosed(timeout);
        }
    }
}
