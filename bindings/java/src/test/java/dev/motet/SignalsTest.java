package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.internal.ffi.Motet;
import dev.motet.store.ListKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The payloads of all signals and events: tests/vectors/messages.tsv. */
class SignalsTest {
    private static final Path FILE = Path.of("../../tests/vectors/messages.tsv");

    private static String describe(Object value) {
        return switch (value) {
            case null -> "nil";
            case String text -> "'" + text + "'";
            case Code code -> Integer.toString(code.number());
            case Duration duration -> Long.toString(duration.toNanos());
            case List<?> list -> list.stream().map(SignalsTest::describe).collect(Collectors.joining(", ", "[", "]"));
            case Map<?, ?> map ->
                map.entrySet().stream()
                        .map(entry -> describe(entry.getKey()) + ": " + describe(entry.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
            case Record record -> describe(record, Shape.of(record.getClass()));
            default -> value.toString();
        };
    }

    private static String describe(Record record, Shape shape) {
        if (shape.index("member") >= 0) {
            return describe(shape.get(record, 0));
        }
        List<String> fields = new ArrayList<>();
        for (int i = 0; i < shape.keys.length; i++) {
            Object field = shape.get(record, i);
            if (!shape.keys[i].equals("ref")) { // The sender is not in the payload.
                String text = shape.keys[i].equals("uid") ? Long.toUnsignedString((Long) field) : describe(field);
                fields.add("'" + shape.keys[i] + "': " + text);
            }
        }
        return "{" + String.join(", ", fields) + "}";
    }

    @Test
    void allVectorsAreDecoded() throws Exception {
        int count = 0;
        for (String line : Files.readAllLines(FILE)) {
            String[] columns = line.split("\t");
            if (line.startsWith("#") || columns[1].endsWith("Restart")) { // These are methods of an actor.
                continue;
            }
            count++;
            Signal signal = SignalTypes.read(
                    Integer.parseInt(columns[0]), HexFormat.of().parseHex(columns[2]), null, path -> null);
            assertEquals(columns[1] + " " + columns[3], signal.getClass().getSimpleName() + " " + describe(signal));
        }
        assertTrue(count >= 60, "only " + count + " vectors");
        assertEquals(null, SignalTypes.read(Motet.TYPE_FIRST_USER - 1, new byte[0], null, path -> null));
    }

    @Test
    void aKeyOfSeveralWordsIsSentInTheSpellingOfTheEngine() {
        assertEquals(
                Map.of("prefix", "a", "page_token", "b", "limit", 3L),
                SignalTable.fieldsOf(new ListKeys("a", "b", 3), null));
    }
}
