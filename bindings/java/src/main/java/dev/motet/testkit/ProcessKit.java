package dev.motet.testkit;

import dev.motet.Code;
import dev.motet.MotetException;
import dev.motet.internal.ffi.Motet;
import java.util.Objects;
import java.util.OptionalInt;

/**
 * Runs the nodes of a cluster as real processes, for a test.
 *
 * <p>The programs can be of any language. They must read their settings from the environment, where the kit puts their
 * address, the seed nodes and a control socket. Node 1 starts the cluster. The connections between the nodes pass
 * through this process, so it can block them. Systems of the test itself are never blocked.
 */
public final class ProcessKit implements AutoCloseable {
    private final int size;
    private long handle; // 0 after close()

    /** Creates a kit for the nodes with the numbers from 1 to size. No node runs yet. */
    public ProcessKit(int size) {
        long[] out = new long[1];
        Motet.process_kit_new(size, out);
        handle = out[0];
        this.size = size;
    }

    /** Starts the process of a node. The command is quoted as in a shell, but nothing is expanded. */
    public synchronized void start(int node, String command) {
        Motet.process_kit_start(handleFor(node), node, command);
    }

    /** Ends the process of a node with SIGKILL. It can start again at the same address. */
    public synchronized void kill(int node) {
        TestKit.check(Motet.process_kit_kill(handleFor(node), node));
    }

    /** Sends SIGTERM to the process of a node, and does not wait for its end. */
    public synchronized void terminate(int node) {
        TestKit.check(Motet.process_kit_terminate(handleFor(node), node));
    }

    /** Stops the process of a node with SIGSTOP, until {@link #resume}. */
    public synchronized void pause(int node) {
        TestKit.check(Motet.process_kit_pause(handleFor(node), node));
    }

    /** Lets a paused process continue. */
    public synchronized void resume(int node) {
        TestKit.check(Motet.process_kit_resume(handleFor(node), node));
    }

    /**
     * Returns the exit code of the last process of a node; nothing while it runs, and before its first start. If a
     * signal has ended it, that is 128 plus the number of the signal, as in a shell.
     */
    public synchronized OptionalInt exitCode(int node) {
        int code = Motet.process_kit_exit_code(handleFor(node), node);
        return code < 0 ? OptionalInt.empty() : OptionalInt.of(code);
    }

    /** Returns the address of a node, also before its start. */
    public synchronized String address(int node) {
        return Motet.process_kit_address(handleFor(node), node);
    }

    /**
     * Returns what the observer knows about a node: its status, such as "up"; "unreachable"; "none" if it is not a
     * member; or "no answer" if the observer does not run.
     */
    public synchronized String status(int observer, int node) {
        return Motet.process_kit_status(handleFor(observer, node), observer, node);
    }

    /** Blocks the network between two nodes. Data that they send waits until {@link #heal}. */
    public synchronized void block(int node, int other) {
        TestKit.check(Motet.process_kit_block(handleFor(node, other), node, other));
    }

    /** Creates a network partition: blocks the network between these nodes and all others. */
    public synchronized void partition(int... nodes) {
        TestKit.check(Motet.process_kit_partition(handleFor(nodes), nodes));
    }

    /** Repairs the network between all nodes. */
    public synchronized void heal() {
        Motet.process_kit_heal_all(handleFor());
    }

    /** Kills all nodes. */
    @Override
    public synchronized void close() {
        Motet.process_kit_free(handle);
        handle = 0;
    }

    /** Returns the handle, after a check that the kit is open and has these nodes. */
    private long handleFor(int... nodes) {
        if (handle == 0) {
            throw MotetException.of(Code.INVALID, "the process kit is closed; create a new one");
        }
        for (int node : Objects.requireNonNull(nodes, "nodes")) {
            if (node < 1 || node > size) {
                throw MotetException.of(Code.INVALID, "the process kit has no node " + node + "; use 1 to " + size);
            }
        }
        return handle;
    }
}
