package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** The codecs of one system, by name. */
final class Codecs {
    private static final String NAME = "[a-z0-9._-]+";

    private final Function<String, ActorRef> refs;
    private final Map<String, Codec> codecs = new ConcurrentHashMap<>();

    Codecs(Function<String, ActorRef> refs) {
        this.refs = refs;
        codecs.put("msgpack", new MessagePack());
        codecs.put("json", new Json());
        codecs.put("utf8", new Utf8());
        codecs.put("raw", new Raw());
    }

    /** Returns the type in the schema of a class with a codec, and adds its records. A codec of the program takes any class. */
    static Object schemaOf(String codec, Class<?> type, Map<String, Object> records) {
        return switch (codec) {
            case "msgpack", "json" -> Forms.ofMessage(type).schema(records);
            case "utf8" -> single(type, String.class, "text");
            case "raw" -> single(type, byte[].class, "bytes");
            default -> "opaque";
        };
    }

    private static String single(Class<?> record, Class<?> component, String word) {
        Shape shape = Shape.of(record);
        if (shape.parts.length != 1 || shape.parts[0].type() != component) {
            throw new TypeMismatch(
                    "a record for this codec has one component, a " + component.getSimpleName() + " with the payload");
        }
        return word;
    }

    void register(String name, Codec codec) {
        Objects.requireNonNull(codec, "codec");
        if (!name.matches(NAME)) {
            throw MotetException.of(
                    Code.INVALID, "codec \"" + name + "\": a name of a-z, 0-9, '.', '-' and '_' is expected");
        }
        if (codecs.putIfAbsent(name, codec) != null) {
            throw MotetException.of(Code.INVALID, "codec \"" + name + "\": there is one of that name already");
        }
    }

    /** The codec in the name of a type: "json" of "demo.Job+json", "msgpack" of "demo.Job". */
    Codec of(String type) {
        String name = Motet.type_codec(type);
        Codec codec = codecs.get(name);
        if (codec == null) {
            throw MotetException.of(Code.INVALID, "codec \"" + name + "\" is not registered with the system");
        }
        return codec;
    }

    static byte[] encode(Codec codec, Object value) {
        try {
            return codec.encode(value);
        } catch (MotetException | TypeMismatch refused) {
            throw refused;
        } catch (Exception refused) {
            throw new TypeMismatch("the value cannot be encoded: " + refused);
        }
    }

    static Object decode(Codec codec, byte[] payload, Class<?> type) {
        try {
            return codec.decode(payload, type);
        } catch (MotetException.Closed | TypeMismatch refused) {
            throw refused;
        } catch (Exception refused) {
            throw new TypeMismatch("the payload cannot be decoded: "
                    + (refused instanceof MotetException ? refused.getMessage() : refused));
        }
    }

    private final class MessagePack implements Codec {
        @Override
        public byte[] encode(Object value) {
            return new Encoder(false).writePayload(value);
        }

        @Override
        public Object decode(byte[] payload, Class<?> type) {
            return read(payload, type);
        }
    }

    private Object read(byte[] msgpack, Class<?> type) {
        Decoder in = new Decoder(msgpack, refs);
        Object value = in.readPayload(type == null ? ScalarForm.ANY : Forms.of(type));
        if (in.hasDoubt()) {
            checkSpelling(msgpack, type);
        }
        return value;
    }

    /** The engine decides whether a field is misspelled. {@link Types} then asks for that verdict with the name of the message. */
    private static void checkSpelling(byte[] msgpack, Class<?> type) {
        Motet.schema_check(Declarations.schemaOf("message", Map.of(), Forms.ofMessage(type)::schema), msgpack);
    }

    static byte[] toJson(byte[] msgpack) {
        return take(made -> Motet.json_from_msgpack(msgpack, made));
    }

    static byte[] fromJson(byte[] json) {
        if (json.length == 0) {
            return json;
        }
        return take(made -> Motet.json_to_msgpack(json, made));
    }

    /** Returns the bytes that a call of the C interface makes, and frees them there. It gets the place for their handle. */
    static byte[] take(Consumer<long[]> call) {
        long[] made = new long[1];
        call.accept(made);
        ByteBuffer lent = Motet.bytes_data(made[0]);
        byte[] bytes = new byte[lent.remaining()];
        lent.get(bytes);
        Motet.bytes_free(made[0]);
        return bytes;
    }

    private final class Json implements Codec {
        @Override
        public byte[] encode(Object value) {
            return Encoder.encodeJson(value);
        }

        @Override
        public Object decode(byte[] payload, Class<?> type) {
            return read(fromJson(payload), type);
        }
    }

    /** The payload is a text; a record has one component, which is the text. */
    private static final class Utf8 implements Codec {
        @Override
        public byte[] encode(Object value) {
            String text = only(value, String.class);
            Encoder.checkText(text);
            return text.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public Object decode(byte[] payload, Class<?> type) throws CharacterCodingException {
            return wrap(
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(payload))
                            .toString(),
                    type);
        }
    }

    /** The payload is bytes: the value of the only component. */
    private static final class Raw implements Codec {
        @Override
        public byte[] encode(Object value) {
            return only(value, byte[].class);
        }

        @Override
        public Object decode(byte[] payload, Class<?> type) {
            return wrap(payload, type);
        }
    }

    private static <T> T only(Object value, Class<T> wanted) {
        Object inner = value instanceof Record record && Shape.of(record.getClass()).keys.length == 1
                ? Shape.of(record.getClass()).get(record, 0)
                : value;
        if (!wanted.isInstance(inner)) {
            throw new TypeMismatch("this codec wants a " + wanted.getSimpleName() + ", or a record of one, not "
                    + (inner == null ? "null" : inner.getClass().getName()));
        }
        return wanted.cast(inner);
    }

    private static Object wrap(Object inner, Class<?> type) {
        return type == null ? inner : Shape.of(type).make(new Object[] {inner});
    }
}
