package dev.motet;

import dev.motet.internal.ffi.Motet;
import dev.motet.map.Entries;
import dev.motet.map.Entry;
import dev.motet.map.PutEntry;
import dev.motet.partition.ChildEnvelope;
import dev.motet.router.Broadcast;
import dev.motet.router.ConsistentHashableEnvelope;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** The message types of one system: names, numbers and records, and how a message becomes bytes and back. */
final class Types {
    private static final byte[] NOTHING = {};

    private final long system;
    private final Function<String, ActorRef> refs;
    private final Codecs codecs;
    private final Copiers copiers;
    private final Map<Integer, Codec> codecsOfTypes = new ConcurrentHashMap<>();
    private final Map<String, Integer> numbers = new ConcurrentHashMap<>();
    private final Map<Integer, String> names = new ConcurrentHashMap<>();
    private final Map<Integer, Class<?>> records = new ConcurrentHashMap<>();
    private final Map<Class<?>, Integer> numbersOfRecords = new ConcurrentHashMap<>();
    // Of the records that can be direct messages. Each tell reads it, so a change replaces it.
    private volatile IdentityHashMap<Class<?>, Copier> direct = new IdentityHashMap<>();

    Types(long system, Function<String, ActorRef> refs) {
        this.system = system;
        this.refs = refs;
        this.codecs = new Codecs(refs);
        this.copiers = new Copiers(system);
    }

    Codecs codecs() {
        return codecs;
    }

    /** A message ready to be sent. */
    record Outgoing(int type, byte[] payload) {}

    /** Says which record messages of a type are read as. */
    void register(String name, Class<?> record) {
        int number = number(name);
        if (records.get(number) != record) {
            Codecs.check(name, record);
        }
        Class<?> other = records.putIfAbsent(number, record);
        if (other != null && other != record) {
            throw MotetException.of(Code.INVALID, "message type \"" + name + "\" is " + other.getName()
                    + " already, it cannot be " + record.getName() + " too");
        }
        numbersOfRecords.put(record, number);
        setCopier(record, Motet.type_codec(name).equals("msgpack") ? copiers.ofRecord(record) : null);
    }

    private synchronized void setCopier(Class<?> record, Copier copier) {
        if (direct.get(record) != copier) {
            IdentityHashMap<Class<?>, Copier> changed = new IdentityHashMap<>(direct);
            changed.put(record, copier);
            direct = changed;
        }
    }

    /** The same under the name that the record's own annotation gives it. */
    int register(Class<?> record) {
        MessageType annotation = record.getAnnotation(MessageType.class);
        if (annotation == null) {
            throw MotetException.of(Code.INVALID, record.getName() + " has no message type: annotate the record with"
                    + " @MessageType(name), register it under a name, or send a Message(type, value)");
        }
        register(annotation.value(), record);
        return numbersOfRecords.get(record);
    }

    /** Returns a direct message: the record itself if it is immutable, or a copy. Returns null if it must be encoded. */
    Object copy(Object message, Copier.Budget budget) {
        Copier copier = message == null ? null : direct.get(message.getClass());
        try {
            Object copy = copier == null ? null : copier.copy(message, budget);
            return budget.fits() ? copy : null;
        } catch (RuntimeException ofProgram) { // A constructor or a collection. The engine's way reports it.
            return null;
        }
    }

    /** Returns a source of messages with the present value of this one. An object that cannot be sent stays as it is. */
    Supplier<Object> snapshot(Object message) {
        Class<?> type = message == null ? Object.class : message.getClass();
        if (type == Message.class || numbersOfRecords.containsKey(type) || type.isAnnotationPresent(MessageType.class)) {
            try {
                Outgoing sent = outgoing(message);
                incoming(sent.type(), sent.payload(), null);
                return () -> incoming(sent.type(), sent.payload().clone(), null);
            } catch (RuntimeException invalid) {
                // The message of a timer never leaves its actor.
            }
        }
        return () -> message;
    }

    Outgoing outgoing(Object message) {
        if (message instanceof Message named) {
            int number = number(named.type());
            return new Outgoing(number, Codecs.encode(codec(number), named.value()));
        }
        if (message == null) {
            throw MotetException.of(Code.INVALID, "null is not a message");
        }
        Integer number = numbersOfRecords.get(message.getClass());
        if (number != null) {
            return new Outgoing(number, Codecs.encode(codec(number), message));
        }
        int reserved = SignalTypes.numberOf(message);
        if (reserved == 0) {
            int registered = register(message.getClass());
            return new Outgoing(registered, Codecs.encode(codec(registered), message));
        }
        return new Outgoing(reserved, reservedPayload(message));
    }

    /** Returns only the type of a registered record. */
    Outgoing withoutPayload(Object record) {
        return new Outgoing(numbersOfRecords.get(record.getClass()), NOTHING);
    }

    private byte[] reservedPayload(Object message) {
        if (message instanceof Identify identify) {
            return Encoder.encode(identify.correlation());
        }
        if (message instanceof Broadcast broadcast) {
            return Encoder.encode(wrapped(broadcast.message()));
        }
        if (message instanceof ConsistentHashableEnvelope envelope) {
            Map<String, Object> fields = wrapped(envelope.message());
            fields.put("key", envelope.key());
            return Encoder.encode(fields);
        }
        if (message instanceof ChildEnvelope envelope) {
            Map<String, Object> fields = wrapped(envelope.message());
            fields.put("key", envelope.key());
            fields.put("path", envelope.path());
            return Encoder.encode(fields);
        }
        if (message instanceof PutEntry put) {
            Map<String, Object> fields = put.value() == null ? new HashMap<>() : wrapped(put.value());
            fields.put("key", put.key());
            fields.put("ephemeral", put.ephemeral());
            return Encoder.encode(fields);
        }
        return message.getClass().getRecordComponents().length == 0 ? NOTHING : Encoder.encode(message);
    }

    /** The fields that stand for a message inside another. */
    private Map<String, Object> wrapped(Object message) {
        Outgoing inner = outgoing(message);
        Map<String, Object> fields = new HashMap<>();
        fields.put("type", name(inner.type()));
        fields.put("payload", inner.payload());
        return fields;
    }

    /** Returns a field of an encoded {@link Entry} or {@link Entries}. */
    private static <T> T field(Object encoded, String name, Class<T> type) {
        Object value = encoded instanceof Map<?, ?> fields ? fields.get(name) : null;
        if (!type.isInstance(value)) {
            throw MotetException.of(Code.MALFORMED, "the payload cannot be read: the field " + name + " of an entry is not a "
                    + type.getSimpleName());
        }
        return type.cast(value);
    }

    private Entry entry(Object encoded) {
        String key = field(encoded, "key", String.class);
        if (!((Map<?, ?>) encoded).containsKey("type")) {
            return new Entry(key, null);
        }
        String type = field(encoded, "type", String.class);
        byte[] payload = field(encoded, "payload", byte[].class);
        try {
            return new Entry(key, incoming(number(type), payload, null));
        } catch (MotetException unreadable) {
            throw MotetException.of(unreadable.code(), "the entry \"" + key + "\" of type " + type + " cannot be read: "
                    + unreadable.getMessage());
        }
    }

    Object incoming(int type, byte[] payload, ActorRef sender) {
        if (type == Motet.TYPE_ENTRY || type == Motet.TYPE_ENTRIES) {
            Object encoded = Decoder.decode(payload, Object.class, refs);
            if (type == Motet.TYPE_ENTRY) {
                return entry(encoded);
            }
            List<?> entries = field(encoded, "entries", List.class);
            return new Entries(entries.stream().map(this::entry).toList());
        }
        Class<?> record = records.get(type);
        if (record != null) {
            return Codecs.decode(codec(type), payload, record);
        }
        Signal signal = SignalTypes.reserved(type) ? SignalTypes.read(type, payload, sender, refs) : null;
        return signal != null ? signal : new Message(name(type), Codecs.decode(codec(type), payload, null));
    }

    private Codec codec(int type) {
        Codec known = codecsOfTypes.get(type);
        if (known == null) {
            known = codecs.of(name(type));
            if (names.containsKey(type)) {
                codecsOfTypes.put(type, known);
            }
        }
        return known;
    }

    /** The name of a type, for messages and errors. Only numbers that this program has asked for keep their names. */
    String name(int type) {
        String known = names.get(type);
        String name = known != null ? known : Motet.system_type_name(system, type);
        return name != null ? name : "#" + type;
    }

    /** The number of a type's name. */
    int number(String name) {
        Integer known = numbers.get(name);
        if (known != null) {
            return known;
        }
        int number = Motet.system_type(system, name);
        if (number < 0) {
            Code code = Code.of(number);
            throw MotetException.of(code, code == Code.CLOSED ? "the system is closed"
                    : "\"" + name + "\" is not a name for a message type: 1 to 255 printable ASCII characters,"
                            + " not starting with \"motet.\"");
        }
        names.put(number, name);
        numbers.put(name, number);
        return number;
    }
}
