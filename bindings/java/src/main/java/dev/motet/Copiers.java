package dev.motet;

import dev.motet.Copier.Budget;
import java.lang.reflect.Array;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** The copiers of all types, for one system. Copies have the classes that a decoder makes. Sizes are upper bounds for MessagePack. */
final class Copiers {
    private static final int NUMBER = 9;
    private static final int SHORT_TEXT = 48;
    private static final int CONTAINER = 17; // So large that values which fit are not nested too deeply.
    private static final int PATH = 128; // An estimate. An actor of this system does not need its path otherwise.
    private static final int MOST_DAYS = 100_000;
    private static final Set<Class<?>> NUMBERS =
            Set.of(Boolean.class, Byte.class, Short.class, Integer.class, Long.class, Float.class, Double.class);
    private static final Set<Class<?>> SHORT_TEXTS =
            Set.of(UUID.class, Instant.class, LocalDate.class, LocalDateTime.class, LocalTime.class);
    private static final Copier NOTHING = (value, budget) -> budget.refuse();

    // The immutable collections. A view is none of them: its source can change, or be large.
    private static final Class<?> SHORT_LIST = List.of(1).getClass();
    private static final Class<?> LIST = List.of().getClass();
    private static final Class<?> SHORT_SET = Set.of(1).getClass();
    private static final Class<?> SET = Set.of().getClass();
    private static final Class<?> SHORT_MAP = Map.of(1, 1).getClass();
    private static final Class<?> MAP = Map.of().getClass();

    private final long system;
    private final Map<Class<?>, Copier> records = new ConcurrentHashMap<>();

    Copiers(long system) {
        this.system = system;
    }

    Copier ofRecord(Class<?> record) {
        Copier known = records.get(record);
        return known != null ? known : records.computeIfAbsent(record, type -> record(Shape.of(type)));
    }

    private static boolean isNumber(Type type) {
        return type instanceof Class<?> plain && plain.isPrimitive() && plain != char.class;
    }

    /** Reads components that are primitive numbers only for a copy. */
    private Copier record(Shape shape) {
        int fixed = CONTAINER + Arrays.stream(shape.encodedKeys).mapToInt(key -> key.length).sum()
                + NUMBER * (int) Arrays.stream(shape.types).filter(Copiers::isNumber).count();
        int[] others = IntStream.range(0, shape.types.length).filter(i -> !isNumber(shape.types[i])).toArray();
        if (others.length == 0) {
            return (value, budget) -> budget.share(value, fixed);
        }
        Copier[] copiers = Arrays.stream(others).mapToObj(i -> of(shape.types[i])).toArray(Copier[]::new);
        return (value, budget) -> {
            Object[] components = null;
            budget.spend(fixed);
            for (int i = 0; i < others.length && budget.fits(); i++) {
                Object component = shape.get(value, others[i]);
                Object copy = copiers[i].copy(component, budget);
                if (copy != component) {
                    components = components != null ? components : shape.components(value);
                    components[others[i]] = copy;
                }
            }
            return components != null && budget.fits() ? shape.make(components) : value;
        };
    }

    private Copier of(Type type) {
        if (type == String.class) { // The usual case, with one call less.
            return (value, budget) -> value instanceof String text ? text(text, text, budget)
                    : value == null ? budget.share(null, 1) : budget.refuse();
        }
        Class<?> raw = type instanceof ParameterizedType generic ? (Class<?>) generic.getRawType()
                : type instanceof Class<?> plain ? plain : Void.class;
        Copier present = type instanceof ParameterizedType generic ? generic(raw, generic.getActualTypeArguments())
                : plain(raw);
        boolean keepsNull = raw != Optional.class; // It would arrive as an empty Optional.
        return (value, budget) -> raw.isInstance(value) ? present.copy(value, budget)
                : value == null && keepsNull ? budget.share(null, 1) : budget.refuse();
    }

    private Copier plain(Class<?> type) {
        if (NUMBERS.contains(type) || SHORT_TEXTS.contains(type)) {
            int size = NUMBERS.contains(type) ? NUMBER : SHORT_TEXT;
            return (value, budget) -> budget.share(value, size);
        } else if (type.isEnum()) {
            return (value, budget) -> text(value, ((Enum<?>) value).name(), budget);
        } else if (type == Duration.class) {
            return (value, budget) -> Math.abs(((Duration) value).toDays()) < MOST_DAYS ? budget.share(value, NUMBER) : budget.refuse();
        } else if (type.isRecord()) {
            return (value, budget) -> ofRecord(type).copy(value, budget); // Not earlier: it can contain itself.
        } else if (type.isArray() && type != byte[].class) {
            return array(type.getComponentType());
        }
        return this::untyped;
    }

    private Copier array(Class<?> component) {
        Copier element = isNumber(component) ? null : of(component);
        return (value, budget) -> {
            int length = Array.getLength(value);
            if (component == char.class || !budget.spend(CONTAINER + (long) (element == null ? NUMBER : 1) * length)) {
                return budget.refuse();
            }
            Object copy = Array.newInstance(component, length);
            System.arraycopy(value, 0, copy, 0, length);
            if (copy instanceof Object[] elements) {
                for (int i = 0; i < length && budget.fits(); i++) {
                    elements[i] = element.copy(elements[i], budget);
                }
            }
            return copy;
        };
    }

    private Copier generic(Class<?> type, Type[] arguments) {
        Copier first = of(arguments[0]);
        if (type == List.class || type == Set.class) {
            return (value, budget) -> collection((Collection<?>) value, type == Set.class, first, budget);
        } else if (type == Map.class && arguments[0] != Object.class) {
            Copier second = of(arguments[1]);
            return (value, budget) -> map((Map<?, ?>) value, first, second, budget);
        } else if (type == Optional.class) {
            return (value, budget) -> optional((Optional<?>) value, first, budget);
        }
        return NOTHING;
    }

    private static Object collection(Collection<?> values, boolean isSet, Copier element, Budget budget) {
        Class<?> type = values.getClass();
        boolean isImmutable = type == LIST || type == SHORT_LIST || type == SET || type == SHORT_SET;
        if (!budget.spend(CONTAINER + (long) values.size())) {
            return null;
        }
        List<Object> copies = isImmutable ? null : new ArrayList<>(values.size());
        int index = 0;
        for (Object value : values) {
            Object copy = element.copy(value, budget);
            if (!budget.fits()) {
                return null;
            }
            if (copies != null) {
                copies.add(copy);
            } else if (copy != value) {
                copies = new ArrayList<>(Arrays.asList(values.toArray()).subList(0, index));
                copies.add(copy);
            }
            index++;
        }
        if (copies == null || !isSet) {
            return copies == null ? values : copies;
        }
        Set<Object> set = new LinkedHashSet<>(copies);
        return set.size() == copies.size() ? set : budget.refuse();
    }

    private static Object map(Map<?, ?> map, Copier keys, Copier values, Budget budget) {
        Map<Object, Object> copies = map.getClass() == MAP || map.getClass() == SHORT_MAP ? null : new LinkedHashMap<>();
        budget.spend(CONTAINER);
        int index = 0;
        for (Map.Entry<?, ?> entry : map.entrySet()) {
            Object key = keys.copy(entry.getKey(), budget);
            Object value = values.copy(entry.getValue(), budget);
            if (!budget.fits()) {
                return null;
            }
            if (copies == null && (key != entry.getKey() || value != entry.getValue())) {
                copies = firstEntries(map, index);
            }
            if (copies != null) {
                copies.put(key, value);
            }
            index++;
        }
        return copies == null ? map : copies.size() == index ? copies : budget.refuse();
    }

    private static Map<Object, Object> firstEntries(Map<?, ?> map, int count) {
        Map<Object, Object> first = new LinkedHashMap<>();
        map.entrySet().stream().limit(count).forEachOrdered(entry -> first.put(entry.getKey(), entry.getValue()));
        return first;
    }

    private static Object optional(Optional<?> optional, Copier content, Budget budget) {
        Object value = optional.orElse(null);
        if (value == null || value instanceof Optional) {
            return value == null ? budget.share(optional, 1) : budget.refuse();
        }
        Object copy = content.copy(value, budget);
        return copy == value ? optional : Optional.ofNullable(copy);
    }

    /** For the values that a decoder returns as they are, whatever type is declared. */
    private Object untyped(Object value, Budget budget) {
        if (value instanceof String text) {
            return text(text, text, budget);
        } else if (value instanceof byte[] block) {
            return budget.spend((long) NUMBER + block.length) ? block.clone() : null;
        } else if (value instanceof ActorRef ref) { // path() also tells an ask that the receiver can answer it.
            return !ref.belongsTo(system) ? budget.refuse() : ref.isJavaActor() ? budget.share(ref, PATH) : text(ref, ref.path(), budget);
        }
        return value instanceof Long || value instanceof Double || value instanceof Boolean ? budget.share(value, NUMBER) : budget.refuse();
    }

    /** For an immutable value that is sent as this text. */
    private static Object text(Object value, String text, Budget budget) {
        if (!budget.spend((long) NUMBER + text.length())) {
            return null;
        }
        int more = 0;
        for (int i = 0; i < text.length(); i++) {
            char unit = text.charAt(i);
            if (unit < 0x80) {
                continue;
            }
            if (Character.isHighSurrogate(unit) && i + 1 < text.length() && Character.isLowSurrogate(text.charAt(i + 1))) {
                i++;
            } else if (Character.isSurrogate(unit)) {
                return budget.refuse();
            }
            more += 2;
        }
        return budget.share(value, more);
    }
}
