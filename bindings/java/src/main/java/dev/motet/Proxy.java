package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** The reference of a singleton, an entity or partitions as the target of direct messages. It asks the engine for each receiver. */
final class Proxy {
    private static final byte[] NOTHING = {};

    private final ActorRunner runner;
    private final ActorRef ref;
    private final String field; // Empty for a singleton or an entity.
    private final Map<RecordForm, UnaryOperator<Object>> readers = new ConcurrentHashMap<>();

    private Proxy(ActorRunner runner, ActorRef ref) {
        this.runner = runner;
        this.ref = ref;
        field = Buffers.text(buffer -> Motet.direct_key_field(ref.handle(), buffer));
    }

    /** Returns null for every other reference. */
    static Proxy of(ActorRunner runner, ActorRef ref) {
        return Motet.direct_key_field(ref.handle(), NOTHING) < 0 ? null : new Proxy(runner, ref);
    }

    /** Returns the actor that this message would reach now; null if it must take the way of the engine. */
    Cell receiver(Object message) {
        RecordForm form = runner.types().directForm(message);
        byte[] key = form == null ? null : field.isEmpty() ? NOTHING : keyOf(form, message);
        return key == null ? null : runner.receiver(ref, key);
    }

    /** These keys cannot change before the message is copied, and the engine would read the same text from the payload. */
    private byte[] keyOf(RecordForm form, Object message) {
        UnaryOperator<Object> reader = readers.get(form);
        reader = reader != null ? reader : readers.computeIfAbsent(form, first -> first.reader(field));
        try {
            Object key = reader == null ? null : reader.apply(message);
            boolean isKnown =
                    key instanceof String || key instanceof Long || key instanceof Integer || key instanceof UUID;
            return isKnown ? key.toString().getBytes(StandardCharsets.UTF_8) : null;
        } catch (RuntimeException ofAccessor) { // The encoder reports it.
            return null;
        }
    }
}
