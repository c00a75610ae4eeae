package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.reflect.Array;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** The measures of all types, for one system. Sizes are upper bounds for MessagePack. */
final class Measures {
    private static final int NUMBER = 9;
    private static final int SHORT_TEXT = 48;
    private static final int CONTAINER = 17; // So large that values which fit are not nested too deeply.
    private static final int PATH = 128; // An estimate. An actor of this system does not need its path otherwise.
    private static final int MOST_DAYS = 100_000;
    private static final Set<Class<?>> NUMBERS =
            Set.of(Boolean.class, Byte.class, Short.class, Integer.class, Long.class, Float.class, Double.class);
    private static final Set<Class<?>> SHORT_TEXTS =
            Set.of(UUID.class, Instant.class, LocalDate.class, LocalDateTime.class, LocalTime.class);
    private static final Measure NOTHING = (value, bytes) -> -1;

    private final long system;
    private final Map<Class<?>, Measure> records = new ConcurrentHashMap<>();

    Measures(long system) {
        this.system = system;
    }

    Measure ofRecord(Class<?> record) {
        Measure known = records.get(record);
        return known != null ? known : records.computeIfAbsent(record, type -> record(Shape.of(type)));
    }

    private static boolean isNumber(Type type) {
        return type instanceof Class<?> plain && plain.isPrimitive() && plain != char.class;
    }

    /** Does not read components that are primitive numbers. */
    private Measure record(Shape shape) {
        int fixed = CONTAINER + Arrays.stream(shape.encodedKeys).mapToInt(key -> key.length).sum()
                + NUMBER * (int) Arrays.stream(shape.types).filter(Measures::isNumber).count();
        int[] others = IntStream.range(0, shape.types.length).filter(i -> !isNumber(shape.types[i])).toArray();
        if (others.length == 0) {
            return (value, bytes) -> bytes - fixed;
        }
        Measure[] measures = Arrays.stream(others).mapToObj(i -> of(shape.types[i])).toArray(Measure[]::new);
        return (value, bytes) -> {
            int left = bytes - fixed;
            for (int i = 0; i < others.length && left >= 0; i++) {
                left = measures[i].take(shape.get(value, others[i]), left);
            }
            return left;
        };
    }

    private Measure of(Type type) {
        Class<?> raw = type instanceof ParameterizedType generic ? (Class<?>) generic.getRawType()
                : type instanceof Class<?> plain ? plain : Void.class;
        Measure present = type instanceof ParameterizedType generic ? generic(raw, generic.getActualTypeArguments())
                : plain(raw);
        int absent = raw == Optional.class ? Motet.DIRECT_SIZE : 1; // It would arrive as an empty Optional.
        return (value, bytes) -> value == null ? bytes - absent : raw.isInstance(value) ? present.take(value, bytes) : -1;
    }

    private Measure plain(Class<?> type) {
        if (NUMBERS.contains(type) || SHORT_TEXTS.contains(type)) {
            int size = NUMBERS.contains(type) ? NUMBER : SHORT_TEXT;
            return (value, bytes) -> bytes - size;
        } else if (type.isEnum()) {
            return (value, bytes) -> text(((Enum<?>) value).name(), bytes);
        } else if (type == Duration.class) {
            return (value, bytes) -> Math.abs(((Duration) value).toDays()) < MOST_DAYS ? bytes - NUMBER : -1;
        } else if (type.isRecord()) {
            return (value, bytes) -> ofRecord(type).take(value, bytes); // Not earlier: it can contain itself.
        } else if (type.isArray() && type != byte[].class) {
            return array(type.getComponentType());
        }
        return this::untyped;
    }

    private Measure array(Class<?> component) {
        if (isNumber(component)) {
            return (value, bytes) -> bytes - CONTAINER - NUMBER * Math.min(Array.getLength(value), bytes);
        }
        Measure element = of(component);
        return (value, bytes) -> value instanceof Object[] elements ? all(Arrays.asList(elements), element, bytes) : -1;
    }

    private Measure generic(Class<?> type, Type[] arguments) {
        Measure first = of(arguments[0]);
        if (type == List.class || type == Set.class) {
            return (value, bytes) -> all((Iterable<?>) value, first, bytes);
        } else if (type == Map.class && arguments[0] != Object.class) {
            Measure second = of(arguments[1]);
            return (value, bytes) -> all(((Map<?, ?>) value).values(), second, all(((Map<?, ?>) value).keySet(), first, bytes));
        } else if (type == Optional.class) {
            return (value, bytes) -> ((Optional<?>) value).isEmpty() ? bytes - 1
                    : ((Optional<?>) value).get() instanceof Optional ? -1 : first.take(((Optional<?>) value).get(), bytes);
        }
        return NOTHING;
    }

    private static int all(Iterable<?> values, Measure measure, int bytes) {
        int left = bytes - CONTAINER;
        for (Object value : values) {
            if (left < 0) {
                break;
            }
            left = measure.take(value, left);
        }
        return left;
    }

    /** For the values that a decoder returns as they are, whatever type is declared. */
    private int untyped(Object value, int bytes) {
        if (value instanceof String text) {
            return text(text, bytes);
        } else if (value instanceof byte[] block) {
            return bytes - NUMBER - Math.min(block.length, bytes);
        } else if (value instanceof ActorRef ref) { // path() also tells an ask that the receiver can answer it.
            return !ref.belongsTo(system) ? -1 : ref.isJavaActor() ? bytes - PATH : text(ref.path(), bytes);
        }
        return value instanceof Long || value instanceof Double || value instanceof Boolean ? bytes - NUMBER : -1;
    }

    private static int text(String text, int bytes) {
        int left = bytes - NUMBER - Math.min(text.length(), bytes);
        for (int i = 0; i < text.length() && left >= 0; i++) {
            char unit = text.charAt(i);
            if (Character.isHighSurrogate(unit) && i + 1 < text.length() && Character.isLowSurrogate(text.charAt(i + 1))) {
                i++;
            } else if (Character.isSurrogate(unit)) {
                return -1;
            }
            left -= unit < 0x80 ? 0 : 2;
        }
        return left;
    }
}
