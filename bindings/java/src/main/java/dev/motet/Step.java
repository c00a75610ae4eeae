package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;
import java.util.function.IntSupplier;
import java.util.function.LongToIntFunction;

/**
 * One run of the handler of a durable actor (motet/durable.h). The handler sends through it, and so do the functions that are
 * chained to its asks. These can run on any thread, also after the handler has returned.
 */
final class Step {
    private ActorRef actor; // Set before any other thread can know this step.
    private boolean beganInterrupted;
    private boolean ended; // Under this, as is the next field.
    private boolean dropped;

    /** Returns null unless the thread works for a durable actor. scope: that of the thread, or null. */
    static Step of(Scope scope) {
        return scope == null ? null : scope.step();
    }

    /** Makes an ask or a stream with the handle of its target, and returns the code. step: null for none. */
    static int ask(Step step, ActorRef target, LongToIntFunction ask) {
        int code = step == null ? ask.applyAsInt(target.handle()) : step.behindEarlierSteps(target, ask);
        Reference.reachabilityFence(target);
        return code;
    }

    void begin(ActorRef self) {
        actor = self;
        beganInterrupted = Thread.currentThread().isInterrupted();
    }

    /** For the thread of the handler. */
    boolean wasInterrupted() {
        return !beganInterrupted && Thread.currentThread().isInterrupted();
    }

    /** Drops the step without a failure of the actor. */
    synchronized void abort(String reason) {
        if (!ended && !dropped) {
            dropped = true;
            Motet.step_abort(actor.handle(), reason);
        }
    }

    /** Notes that the engine drops the step, because its handler has failed or its message is unhandled. */
    synchronized void markDropped() {
        dropped = true;
    }

    /** Ends the step with the call that completes the actor. The lock keeps other threads from sending into the next step. */
    synchronized int end(IntSupplier complete) {
        ended = true;
        return complete.getAsInt();
    }

    /** target: null for a reply without an asker. sender: null for none. */
    Code tell(ActorRef target, Types.Outgoing message, ActorRef sender, byte[] trace) {
        long to = target == null ? 0 : target.handle();
        long from = sender == null ? 0 : sender.handle();
        int code;
        synchronized (this) {
            if (dropped) {
                code = Code.NOT_STORED.number();
            } else if (ended && target != null) {
                code = behindEarlierSteps(
                        target, held -> Motet.ref_tell(held, from, message.type(), message.payload(), trace));
            } else {
                code = Motet.step_tell(actor.handle(), to, from, message.type(), message.payload(), trace);
            }
        }
        Reference.reachabilityFence(target);
        Reference.reachabilityFence(sender);
        return code == 0 ? Code.OK : Code.of(code);
    }

    /** A step whose reply is refused must not count, because few handlers look at the result. */
    Code reply(ActorRef asker, Types.Outgoing message, ActorRef sender, byte[] trace) {
        Code code = tell(asker, message, sender, trace);
        if (code != Code.OK) {
            abort("its reply cannot be sent: " + Motet.code_text(code.number()));
        }
        return code;
    }

    synchronized int publish(long sender, Types.Outgoing event, byte[] trace) {
        if (ended && !dropped) { // The engine would add the event to another step, which can be dropped.
            throw MotetException.of(
                    Code.INVALID_STATE,
                    "a durable actor can publish an event only inside the handler: tell the actor a message instead");
        }
        return dropped
                ? Code.NOT_STORED.number()
                : Motet.step_publish(actor.handle(), sender, event.type(), event.payload(), trace);
    }

    private int behindEarlierSteps(ActorRef target, LongToIntFunction send) {
        long[] held = new long[1];
        try {
            Motet.step_ask_target(actor.handle(), target.handle(), held);
        } catch (MotetException refused) {
            return refused.code().number();
        }
        try {
            return send.applyAsInt(held[0]);
        } finally {
            Motet.ref_free(held[0]);
            Reference.reachabilityFence(this);
        }
    }
}
