package dev.motet;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The types without declared parts: numbers, text, bytes, times, references, and Object for any value. */
class ScalarForm extends Form {
    private static final int SHORT_TEXT = 48;
    private static final int MOST_DAYS = 100_000;

    static final ScalarForm ANY = new ScalarForm(Object.class, "any", null, null, null) {
        @Override
        Object read(Decoder in, int depth) {
            return in.read(depth);
        }

        @Override
        void write(Encoder out, Object value, int depth) {
            out.writeUntyped(value, depth);
        }

        @Override
        Object copy(Object value, Budget budget) {
            return copyUntyped(value, budget);
        }
    };

    private static final Form ANY_LIST = new ListForm(List.class, ANY);
    private static final Form ANY_MAP = new MapForm(Map.class, ANY, ANY);

    /** An id of the engine: 64 bits without a sign, in a long. */
    static final ScalarForm ID =
            new ScalarForm(
                    Long.class,
                    "u64",
                    "an integer of 64 bits without a sign",
                    value -> value instanceof BigInteger big
                            ? (Object) big.longValue()
                            : value instanceof Long id && id >= 0 ? id : null,
                    shared(Budget.NUMBER)) {
                @Override
                void write(Encoder out, Object value, int depth) {
                    out.write(new BigInteger(Long.toUnsignedString((Long) value)), depth);
                }
            };

    private static final ScalarForm TEXT = new ScalarForm(String.class, "text", "text", only(String.class), null) {
        @Override
        Object copy(Object value, Budget budget) { // The usual case, with one call less.
            return value instanceof String text ? budget.shareText(text, text) : budget.refuse();
        }
    };

    private static final Map<Class<?>, ScalarForm> ALL = Stream.of(
                    ANY,
                    TEXT,
                    new ScalarForm(Boolean.class, "bool", "a boolean", only(Boolean.class), shared(Budget.NUMBER)),
                    integer(Byte.class, "i8", Byte.MAX_VALUE, number -> (byte) number),
                    integer(Short.class, "i16", Short.MAX_VALUE, number -> (short) number),
                    integer(Integer.class, "i32", Integer.MAX_VALUE, number -> (int) number),
                    integer(Long.class, "i64", Long.MAX_VALUE, number -> number),
                    integer(Code.class, "i32", Integer.MAX_VALUE, number -> Code.of((int) number)),
                    new ScalarForm(
                            BigInteger.class,
                            "int",
                            "an integer",
                            value -> value instanceof Long whole
                                    ? BigInteger.valueOf(whole)
                                    : value instanceof BigInteger ? value : null,
                            ScalarForm::refuse),
                    new ScalarForm(
                            Float.class, "f32", "a float of 32 bits", ScalarForm::toFloat, shared(Budget.NUMBER)),
                    new ScalarForm(Double.class, "f64", "a float", value -> toReal(value, 53), shared(Budget.NUMBER)),
                    new ScalarForm(
                            byte[].class, "bytes", "a string of bytes", only(byte[].class), ScalarForm::copyUntyped),
                    new ScalarForm(Instant.class, "time", "a point in time", only(Instant.class), shared(SHORT_TEXT)),
                    new ScalarForm(
                            Duration.class,
                            "duration",
                            "a duration in nanoseconds",
                            value -> value instanceof Long nanoseconds ? Duration.ofNanos(nanoseconds) : null,
                            (value, budget) -> Math.abs(((Duration) value).toDays()) < MOST_DAYS
                                    ? budget.share(value, Budget.NUMBER)
                                    : budget.refuse()),
                    new ScalarForm(ActorRef.class, "ref", "a reference", only(ActorRef.class), ScalarForm::copyUntyped),
                    new ScalarForm(
                            Character.class,
                            "text",
                            "one character",
                            parsed(text -> text.length() == 1 ? text.charAt(0) : null),
                            ScalarForm::refuse),
                    new ScalarForm(
                            BigDecimal.class, "decimal", "a decimal", parsed(BigDecimal::new), ScalarForm::refuse),
                    new ScalarForm(LocalDate.class, "date", "a date", parsed(LocalDate::parse), shared(SHORT_TEXT)),
                    new ScalarForm(
                            LocalTime.class,
                            "localtime",
                            "a time of day",
                            parsed(LocalTime::parse),
                            shared(SHORT_TEXT)),
                    new ScalarForm(
                            LocalDateTime.class,
                            "localdatetime",
                            "a date and time",
                            parsed(LocalDateTime::parse),
                            shared(SHORT_TEXT)),
                    new ScalarForm(UUID.class, "uuid", "a UUID", parsed(ScalarForm::toUuid), shared(SHORT_TEXT)))
            .collect(Collectors.toUnmodifiableMap(form -> form.type, form -> form));

    /** The type in a schema. */
    final String word;

    private final String expected;
    private final UnaryOperator<Object>
            conversion; // From a value without a type. It returns null if that does not fit.
    private final BiFunction<Object, Budget, Object> copier;

    private ScalarForm(
            Class<?> type,
            String word,
            String expected,
            UnaryOperator<Object> conversion,
            BiFunction<Object, Budget, Object> copier) {
        super(type, type.getSimpleName());
        this.word = word;
        this.expected = expected;
        this.conversion = conversion;
        this.copier = copier;
        isImmutable = type != Object.class && type != byte[].class;
    }

    /** Returns the form of a reference with the methods of an interface. In a message it is a reference like any other. */
    static ScalarForm reference(Class<?> methods) {
        return new ScalarForm(
                methods,
                "ref",
                "a reference",
                value -> value instanceof ActorRef ref ? ref.as(methods) : null,
                (value, budget) -> Stub.of(value) == null
                        ? budget.refuse()
                        : budget.shareRef(value, Stub.of(value).target()));
    }

    /** Returns null if the class is not one of these types. */
    static ScalarForm of(Class<?> type) {
        return ALL.get(type);
    }

    @Override
    Object read(Decoder in, int depth) {
        Object found = in.read(depth);
        Object value = conversion.apply(found);
        if (value == null) {
            throw TypeMismatch.expected(expected, found);
        }
        return value;
    }

    @Override
    void write(Encoder out, Object value, int depth) {
        check(value);
        out.write(value, depth);
    }

    @Override
    Object copy(Object value, Budget budget) {
        return type.isInstance(value) ? copier.apply(value, budget) : budget.refuse();
    }

    @Override
    Object unshared(Object value) {
        return isImmutable
                ? value
                : switch (value) {
                    case byte[] bytes -> bytes.clone();
                    case List<?> list -> ANY_LIST.unshared(list);
                    case Map<?, ?> map -> ANY_MAP.unshared(map);
                    case null, default -> value;
                };
    }

    @Override
    Object schema(Map<String, Object> records) {
        return word;
    }

    private static UnaryOperator<Object> only(Class<?> type) {
        return value -> type.isInstance(value) ? value : null;
    }

    private static ScalarForm integer(Class<?> type, String word, long most, LongFunction<Object> make) {
        long least = -most - 1;
        return new ScalarForm(
                type,
                word,
                "an integer from " + least + " to " + most,
                value -> value instanceof Long number && number >= least && number <= most ? make.apply(number) : null,
                shared(Budget.NUMBER));
    }

    private static UnaryOperator<Object> parsed(Function<String, Object> parse) {
        return value -> {
            try {
                return value instanceof String text ? parse.apply(text) : null;
            } catch (IllegalArgumentException | DateTimeException unreadable) {
                return null;
            }
        };
    }

    /** UUID.fromString() also takes groups of other lengths, and drops their first digits. */
    private static Object toUuid(String text) {
        UUID id = UUID.fromString(text);
        return id.toString().equalsIgnoreCase(text) ? id : null;
    }

    private static Object toFloat(Object value) {
        Double real = toReal(value, 24);
        return real == null || Float.isInfinite(real.floatValue()) && !real.isInfinite()
                ? null
                : (Object) real.floatValue();
    }

    /** An integer must be exact, with at most this many bits between the first and the last that is set. */
    private static Double toReal(Object value, int precision) {
        if (value instanceof Double real) {
            return real;
        }
        if (!(value instanceof Number number)) {
            return null;
        }
        long bits = number instanceof Long && number.longValue() < 0 ? -number.longValue() : number.longValue();
        boolean isExact = Long.SIZE - Long.numberOfLeadingZeros(bits) - Long.numberOfTrailingZeros(bits) <= precision;
        return isExact ? (Double) number.doubleValue() : null;
    }

    private static BiFunction<Object, Budget, Object> shared(int bytes) {
        return (value, budget) -> budget.share(value, bytes);
    }

    private static Object refuse(Object value, Budget budget) {
        return budget.refuse();
    }

    /** Copies the values that a decoder returns as they are. */
    private static Object copyUntyped(Object value, Budget budget) {
        return switch (value) {
            case null -> budget.share(null, Budget.NUMBER);
            case Long _, Double _, Boolean _ -> budget.share(value, Budget.NUMBER);
            case String text -> budget.shareText(text, text);
            case byte[] block -> budget.spend((long) Budget.NUMBER + block.length) ? block.clone() : null;
            case ActorRef ref -> budget.shareRef(ref, ref);
            default -> budget.refuse();
        };
    }
}
