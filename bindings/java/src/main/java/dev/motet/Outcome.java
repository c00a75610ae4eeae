package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.invoke.MethodType;
import java.util.List;
import java.util.Map;

/** How a posted call or a task has ended: with the result of its method, or with a failure. See {@link EntityContext#outcome}. */
public final class Outcome {
    private final ActorSystem system;
    private final int type;
    private final byte[] payload;

    Outcome(ActorSystem system, int type, byte[] payload) {
        this.system = system;
        this.type = type;
        this.payload = payload;
    }

    /** Returns the {@link Refusal} of the method, or the error that has ended its attempts; null if the method has returned. */
    public MotetException failure() {
        if (type != Motet.TYPE_FAILURE) {
            return null;
        }
        Failure failure = (Failure) Decoder.decode(payload, Failure.class, system::ref);
        return system.types().failure(failure.code(), failure.error());
    }

    /**
     * Returns all items of a task whose method returns a stream.
     *
     * @throws MotetException the {@link #failure}, or one with {@link Code#TYPE_MISMATCH} if an item does not fit the class
     */
    public <V> List<V> items(Class<V> item) {
        if (type == Motet.TYPE_FAILURE) {
            throw failure();
        }
        return RowDecoder.of(system, "outcome", item).valuesIn(payload);
    }

    /**
     * Returns the result of the method; null if it has none. The type arguments of a collection are known only if the interface of
     * that method is registered, so register it with the {@link Config}.
     *
     * @throws MotetException the {@link #failure}, or one with {@link Code#TYPE_MISMATCH} if the result does not have this class
     */
    @SuppressWarnings("unchecked")
    public <R> R value(Class<R> result) {
        if (type == Motet.TYPE_FAILURE) {
            throw failure();
        }
        Object value = system.types().incoming(type, payload, null) instanceof Message reply
                        && reply.value() instanceof Map<?, ?> fields
                ? fields.get("value")
                : null;
        return (R)
                (value == null
                                || MethodType.methodType(result)
                                        .wrap()
                                        .returnType()
                                        .isInstance(value)
                        ? value
                        : Decoder.decode(Encoder.encode(value), result, system::ref));
    }
}
