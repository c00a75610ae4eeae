package dev.motet;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Writes the values of typed options as the texts of properties. */
final class PropertyText {
    /** Names the property that an element of {@link EntityOptions} sets. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Key {
        String value();
    }

    private PropertyText() {}

    static String of(Object value) {
        return switch (Objects.requireNonNull(value, "the value of an option")) {
            case Duration time -> TimeUnit.NANOSECONDS.convert(time) + "ns";
            case Enum<?> word -> word.name().toLowerCase(Locale.ROOT).replace('_', '-');
            case String[] items -> Arrays.stream(items).map(PropertyText::of).collect(Collectors.joining(","));
            case int[] numbers ->
                Arrays.stream(numbers).sorted().mapToObj(Integer::toString).collect(Collectors.joining(","));
            default -> value.toString();
        };
    }

    /** Returns a copy of properties with one more. */
    static Map<String, String> added(Map<String, String> properties, String key, Object value) {
        Map<String, String> more = new LinkedHashMap<>(properties);
        more.put(key, of(value));
        return more;
    }
}
