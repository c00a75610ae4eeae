package dev.motet.testkit;

import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.Code;
import dev.motet.Context;
import dev.motet.Message;
import dev.motet.Props;
import dev.motet.Terminated;
import dev.motet.internal.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * An actor that the test controls. It sends messages and watches actors, and the test checks which messages it
 * receives. A failed expectation is an {@link AssertionError} that lists all messages so far. Use it in one thread at a
 * time.
 *
 * <p>To check dead letters, subscribe the probe: {@code system.events().subscribe(probe.ref(), "dead-letters")}.
 */
public final class Probe {
    /** How long an expectation waits by default. Only a failing one takes so long. */
    public static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final String WATCH = "testkit.Watch";

    /** A message with its sender and the value of its traceparent header; null if there is none. */
    public record Received(Object message, ActorRef sender, String traceparent) {
        @Override
        public String toString() {
            return message + (sender == null ? "" : " from " + place(sender));
        }
    }

    private final ActorRef ref;
    private final BlockingQueue<Received> waiting = new LinkedBlockingQueue<>();
    private final List<Received> taken = new ArrayList<>();

    /** Creates a probe with a generated name. */
    public Probe(ActorSystem system) {
        this(system, null);
    }

    /** Creates a probe below /user. */
    public Probe(ActorSystem system, String name) {
        ref = system.spawn(Props.of(() -> this::receive), name);
    }

    private void receive(Context context, Object message) {
        if (message instanceof Message asked && asked.type().equals(WATCH)) {
            context.watch((ActorRef) asked.value());
            context.reply(asked);
        } else {
            waiting.add(new Received(message, context.sender(), context.traceparent()));
        }
    }

    /** Returns the actor of the probe. */
    public ActorRef ref() {
        return ref;
    }

    /** Sends a message to an actor. The probe is the sender, so it receives the replies. */
    public Code tell(ActorRef target, Object message) {
        return target.tell(message, ref);
    }

    /** Replies to the sender of the last message that was taken. */
    public Code reply(Object message) {
        ActorRef sender = taken.isEmpty() ? null : taken.getLast().sender();
        if (sender == null) {
            throw new AssertionError(place(ref) + " has no sender to reply to" + story());
        }
        return tell(sender, message);
    }

    /** Watches an actor: the probe receives a {@link Terminated} when it stops or its node is lost. */
    public void watch(ActorRef target) {
        ref.ask(new Message(WATCH, target), PATIENCE).join();
    }

    /** Takes the next message of any type. */
    public Received next() {
        return next("a message", PATIENCE);
    }

    /** Expects that the next message is of a type, and returns it. */
    public <T> T expect(Class<T> type) {
        return expect(type, PATIENCE);
    }

    /** Expects that the next message is of a type, and arrives within this time. Returns it. */
    public <T> T expect(Class<T> type, Duration within) {
        Object message = next(type.getSimpleName(), within).message();
        if (!type.isInstance(message)) {
            throw new AssertionError(
                    place(ref) + " expected " + type.getSimpleName() + ", but it was " + message + story());
        }
        return type.cast(message);
    }

    /** Expects that the next message is equal to this one. */
    public void expect(Object expected) {
        Object message = next(String.valueOf(expected), PATIENCE).message();
        if (!Objects.equals(expected, message)) {
            throw new AssertionError(place(ref) + " expected " + expected + ", but it was " + message + story());
        }
    }

    /** Takes messages until one is of a type, and returns it. */
    public <T> T find(Class<T> type) {
        long end = System.nanoTime() + PATIENCE.toNanos();
        Object message;
        do {
            message = next(type.getSimpleName(), Duration.ofNanos(end - System.nanoTime()))
                    .message();
        } while (!type.isInstance(message));
        return type.cast(message);
    }

    /** Expects that the next message is the {@link Terminated} of this actor. The probe must watch it. */
    public void expectTerminated(ActorRef actor) {
        Terminated terminated = expect(Terminated.class);
        if (!terminated.ref().equals(actor)) {
            throw new AssertionError(
                    place(ref) + " expected the end of " + place(actor) + ", but it was " + terminated + story());
        }
    }

    /** Expects that no message is waiting, and that none arrives during this time. */
    public void expectNone(Duration during) {
        Received message = poll(during);
        if (message != null) {
            taken.add(message);
            long millis = TimeUnit.MILLISECONDS.convert(during);
            throw new AssertionError(place(ref) + " expected nothing for " + millis + " ms, but there was " + message);
        }
    }

    private Received next(String expected, Duration within) {
        Received message = poll(within);
        if (message == null) {
            long millis = TimeUnit.MILLISECONDS.convert(within);
            throw new AssertionError(place(ref) + " expected " + expected + " within " + millis
                    + " ms, but no message arrived" + story());
        }
        taken.add(message);
        return message;
    }

    private Received poll(Duration within) {
        try {
            boolean simulated = Simulation.runUntil(() -> !waiting.isEmpty(), within);
            return waiting.poll(simulated ? 0 : TimeUnit.NANOSECONDS.convert(within), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError(place(ref) + " was interrupted" + story(), interrupted);
        }
    }

    /** The path without the incarnation. */
    private static String place(ActorRef ref) {
        return ref.path().replaceAll("#.*", "");
    }

    /** All messages so far, in order. */
    private String story() {
        List<Received> all = new ArrayList<>(taken);
        all.addAll(waiting);
        return "; it has received " + all.size() + " in all" + (all.isEmpty() ? "" : ": ")
                + all.stream().map(Received::toString).collect(Collectors.joining("; "));
    }
}
