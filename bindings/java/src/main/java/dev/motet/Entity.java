package dev.motet;

/**
 * The base of a class whose fields are the state of an entity, and whose methods are what callers can ask: {@code class
 * AccountEntity extends Entity<Account> implements Account}. Host it with {@link ActorSystem#host(Class,
 * java.util.function.Supplier)}, or spawn it as a singleton or with a name. It is durable in each case, unless its {@link
 * EntityOptions} say otherwise. One method runs at a time, and it may block.
 *
 * <p>After each method, the fields are saved if they have changed, and the caller gets the result after the commit. If the method
 * throws, its changes are undone. After a {@link Refusal} the instance stays, and after any other exception it restarts.
 *
 * <p>The fields can have the types of the components of a message, and {@link Field} gives them former names. They cannot be
 * final, because Motet sets them. A field that a stored state lacks keeps its initial value. Unless that is a constant, it is
 * saved when the instance starts, so a random code never changes. A {@code transient} field is neither stored nor undone, so it
 * suits caches, connections and injected values. An entity cannot be a proxy.
 *
 * <p>After each method, the fields have new collections and arrays, as after a load. So nothing shares them, not even a cache.
 *
 * <p>A field that is a {@link RowList} or {@link RowMap} is not a part of the state, so it can grow without limit.
 *
 * @param <T> its interface, which has an {@link EntityName}
 */
public abstract class Entity<T> {
    EntityContext<T> context; // Null until the instance runs in a system.

    /** The fields have their initial values here. Use {@link #preStart} for what needs the stored ones or the context. */
    @SuppressWarnings("this-escape") // Only its identity is noted.
    protected Entity() {
        Sample.noteConstructor(this);
    }

    /** Returns what the entity can do besides changing its fields. Use it in a method or hook, on its thread. */
    protected final EntityContext<T> context() {
        if (context == null) {
            throw new IllegalStateException(
                    "an entity has a context only in a system, and not in its constructor: override preStart()");
        }
        return context;
    }

    /**
     * Stands for the parameter named {@code outcome} in the done or failed of a post or task: {@code self -> self.paid(outcome())}.
     * Motet fills that parameter. For done, it gets the result, or the list of the items of a stream. For failed, it gets a {@link
     * Failure}. No other caller can run a method with this parameter.
     *
     * @return null, so the parameter cannot have a primitive type
     */
    protected static <V> V outcome() {
        return null;
    }

    /** Called when the fields are loaded, before the first method; also after a restart. Its changes are saved. */
    protected void preStart() throws Exception {}

    /** Called when the instance stops, moves or restarts. Its changes are saved, unless the instance has failed or was interrupted. */
    protected void postStop() throws Exception {}

    /** Handles a message that is not a call, such as one of a topic or timer. Its changes are saved. By default it is unhandled. */
    protected void receive(Object message) throws Exception {
        context().actor().unhandled();
    }
}
