package dev.motet;

/**
 * The work of the present thread for a system: the actor that it runs, if any, and the trace of its messages.
 *
 * @param system the system
 * @param context the context of the actor; null if none runs
 * @param trace the trace context, null for none
 */
record Scope(ActorSystem system, Context context, byte[] trace) {
    private static final ThreadLocal<Scope> CURRENT = new ThreadLocal<>();

    static Scope current() {
        return Thread.currentThread() instanceof Pool.Worker worker ? worker.scope : CURRENT.get();
    }

    /** Returns the actor; null if none runs. */
    ActorRef self() {
        return context == null ? null : context.self();
    }

    /** Sets this scope for the thread. Returns the previous one, to restore later. */
    Scope enter() {
        Scope outer = current();
        restore(this);
        return outer;
    }

    /** Restores the previous scope of the thread; null: none. */
    static void restore(Scope outer) {
        if (Thread.currentThread() instanceof Pool.Worker worker) {
            worker.scope = outer;
        } else {
            CURRENT.set(outer);
        }
    }
}
