package dev.motet.testkit;

import dev.motet.Code;
import dev.motet.MotetException;
import dev.motet.internal.Simulation;
import dev.motet.internal.ffi.Motet;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/**
 * Runs whole systems in simulated time: {@code TestKit.run(seed, kit -> ...)}.
 *
 * <p>Every system that is started inside is a node of the kit. It has no threads. Its actors run on the thread of the
 * test, one message at a time, in an order that the seed determines. They run when the test waits in a function of this
 * library: an expectation of a {@link Probe}, a reply, the end of a system, or {@link #advance}. When all actors wait,
 * time passes at once to the next timer.
 *
 * <p>Do not wait in another way, such as for a latch, because then no actor runs. This includes {@code
 * CompletableFuture.allOf}, whose future is not one of this library. Wait for one reply after the other, or for {@code
 * one.thenCombine(other, ...)}.
 *
 * <p>The nodes reach each other over a simulated network. They have the addresses 10.0.0.1, 10.0.0.2, ... in the order
 * of their start. A new node gets the number of one that has ended.
 */
public final class TestKit {
    /** A test that runs in a kit. */
    @FunctionalInterface
    public interface Story {
        void tell(TestKit kit) throws Exception;
    }

    private final Simulation simulation;

    private TestKit(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Runs a test in a new kit. Systems that it has not closed end as with {@link #crash}. */
    public static void run(long seed, Story story) throws Exception {
        try (Simulation simulation = new Simulation(seed)) {
            story.tell(new TestKit(simulation));
        }
    }

    /** Sets the date, before the first system starts. The default is 2023-11-14 22:13:20 UTC. */
    public void startAt(Instant time) {
        Motet.testkit_start_at(simulation.handle(), TimeUnit.MILLISECONDS.toNanos(time.toEpochMilli()));
    }

    /** Keeps the store in a new SQLite file, which the test can query. Call it before the first system starts. */
    public void storeIn(Path file) {
        Motet.testkit_store_in(simulation.handle(), file.toString());
    }

    /** With false, the kit also simulates the heartbeats of a long idle time, instead of jumping over it. */
    public void skipIdle(boolean skips) {
        Motet.testkit_skip_idle(simulation.handle(), skips ? 1 : 0);
    }

    /** Returns the time that has passed. */
    public Duration now() {
        return Duration.ofNanos(Motet.testkit_now(simulation.handle()));
    }

    /** Passes time, and runs everything that happens meanwhile. */
    public void advance(Duration duration) {
        Simulation.runUntil(() -> false, duration);
    }

    /** Ends a system as if its process was killed. Its handlers do not run again. */
    public void crash(int node) {
        check(Motet.testkit_crash(simulation.handle(), node));
    }

    /**
     * Makes a share (0 to 1) of the requests to the store go wrong. All nodes of a kit have one store in memory, which outlives
     * their crashes. The seed chooses each fault: a request is slow, fails, loses its answer, or is stored after its retry.
     */
    public void storeFaults(double share) {
        check(Motet.testkit_store_faults(simulation.handle(), share));
    }

    /** Makes each request to the store fail, until it is called with false. */
    public void storeAway(boolean away) {
        check(Motet.testkit_store_away(simulation.handle(), away ? 1 : 0));
    }

    /**
     * Cuts one node off from the table of members, until it is called with false. Nodes with any value of cluster.url share one
     * table in memory. The faults of the store apply to it too, but those of the network do not.
     */
    public void tableBlock(int node, boolean blocked) {
        check(Motet.testkit_table_block(simulation.handle(), node, blocked ? 1 : 0));
    }

    /** Replaces the table of members by a standby that lacks the changes of the last time, at most a minute. */
    public void tableFailover(Duration lost) {
        check(Motet.testkit_table_failover(simulation.handle(), TimeUnit.NANOSECONDS.convert(lost)));
    }

    /** Blocks the network between two nodes. Data that they send waits until {@link #heal(int, int)}. */
    public void block(int node, int other) {
        check(Motet.testkit_block(simulation.handle(), node, other));
    }

    /** Creates a network partition: blocks the network between these nodes and all others. */
    public void partition(int... nodes) {
        check(Motet.testkit_partition(simulation.handle(), nodes));
    }

    /** Drops a share (0 to 1) of the data between two nodes. As with TCP, it is sent again later. */
    public void drop(int node, int other, double share) {
        check(Motet.testkit_drop(simulation.handle(), node, other, share));
    }

    /** Delays all data between two nodes by a random time of up to this one. */
    public void delay(int node, int other, Duration most) {
        check(Motet.testkit_delay(simulation.handle(), node, other, TimeUnit.NANOSECONDS.convert(most)));
    }

    /** Repairs the network between two nodes. */
    public void heal(int node, int other) {
        check(Motet.testkit_heal(simulation.handle(), node, other));
    }

    /** Repairs the network between all nodes. */
    public void heal() {
        Motet.testkit_heal_all(simulation.handle());
    }

    static void check(int code) {
        if (code != Code.OK.number()) {
            throw MotetException.of(Code.of(code), Motet.code_text(code));
        }
    }
}
