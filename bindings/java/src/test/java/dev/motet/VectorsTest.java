package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Payloads that all languages must read and write in the same way: tests/vectors/payload.tsv. */
class VectorsTest {
    private static final Path FILE = Path.of("../../tests/vectors/payload.tsv");

    record Inner(String name, long count) {}

    @MessageType("vector.Sample")
    record Sample(
            boolean flag,
            int small,
            BigInteger large,
            double ratio,
            String text,
            List<Long> numbers,
            Inner inner,
            @Nullable Inner nothing,
            Map<String, Long> pages,
            ActorRef who) {}

    @MessageType("vector.Sample+json")
    record SampleJson(
            boolean flag,
            int small,
            BigInteger large,
            double ratio,
            String text,
            List<Long> numbers,
            Inner inner,
            @Nullable Inner nothing,
            Map<String, Long> pages,
            ActorRef who) {}

    @MessageType("vector.Line+utf8")
    record Line(String text) {}

    @MessageType("vector.Blob+raw")
    record Blob(byte[] data) {}

    enum Color {
        RED,
        GREEN
    }

    @MessageType("vector.Int8")
    record Int8Holder(byte content) {}

    @MessageType("vector.Int32")
    record Int32Holder(int content) {}

    @MessageType("vector.Int64")
    record Int64Holder(long content) {}

    @MessageType("vector.Uint64")
    record Uint64Holder(BigInteger content) {}

    @MessageType("vector.Float32")
    record Float32Holder(float content) {}

    @MessageType("vector.Float64")
    record Float64Holder(double content) {}

    @MessageType("vector.Text")
    record TextHolder(String content) {}

    @MessageType("vector.Bytes")
    record BytesHolder(byte[] content) {}

    @MessageType("vector.List")
    record ListHolder(List<Long> content) {}

    @MessageType("vector.Map")
    record MapHolder(Map<String, Long> content) {}

    @MessageType("vector.Names")
    record NamesHolder(Map<Integer, String> content) {}

    @MessageType("vector.Time")
    record TimeHolder(Instant content) {}

    @MessageType("vector.Duration")
    record DurationHolder(Duration content) {}

    @MessageType("vector.Id")
    record IdHolder(UUID content) {}

    @MessageType("vector.Decimal")
    record DecimalHolder(BigDecimal content) {}

    @MessageType("vector.Maybe")
    record MaybeHolder(Optional<Long> content) {}

    @MessageType("vector.Color")
    record ColorHolder(Color content) {}

    private static String describe(Object value) {
        return switch (value) {
            case null -> "nil";
            case Optional<?> maybe -> describe(maybe.orElse(null));
            case Float _, Double _ -> {
                double number = ((Number) value).doubleValue();
                yield Double.isNaN(number)
                        ? "nan"
                        : Double.isInfinite(number)
                                ? (number < 0 ? "-inf" : "inf")
                                : String.format(Locale.ROOT, "%.4f", number);
            }
            case Instant moment -> String.format("@%d.%09d", moment.getEpochSecond(), moment.getNano());
            case Duration duration -> duration.toNanos() + " ns";
            case String _, UUID _, BigDecimal _, Color _ -> "'" + value + "'";
            case byte[] bytes -> "x" + HexFormat.of().formatHex(bytes);
            case ActorRef ref -> "<" + ref + ">";
            case List<?> list -> list.stream().map(VectorsTest::describe).collect(Collectors.joining(", ", "[", "]"));
            case Map<?, ?> map ->
                map.entrySet().stream()
                        .map(entry -> describe(entry.getKey()) + ": " + describe(entry.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
            case Record record -> {
                Shape shape = Shape.of(record.getClass());
                List<String> fields = new ArrayList<>();
                for (int i = 0; i < shape.keys.length; i++) {
                    fields.add("'" + shape.keys[i] + "': " + describe(shape.get(record, i)));
                }
                yield "{" + String.join(", ", fields) + "}";
            }
            default -> value.toString();
        };
    }

    @Test
    void everyPayloadIsReadAndWrittenAlike() throws Exception {
        List<String> lines = Files.readAllLines(FILE).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        assertTrue(lines.size() > 160);
        Config config = new Config()
                .set("system.name", "vectors")
                .set("remote.enabled", "off")
                .set("log.level", "off");
        try (ActorSystem system = ActorSystem.start(config)
                .register(Sample.class, SampleJson.class, Line.class, Blob.class)
                .register(
                        Int8Holder.class,
                        Int32Holder.class,
                        Int64Holder.class,
                        Uint64Holder.class,
                        Float32Holder.class,
                        Float64Holder.class,
                        TextHolder.class,
                        BytesHolder.class,
                        ListHolder.class,
                        MapHolder.class,
                        NamesHolder.class,
                        TimeHolder.class,
                        DurationHolder.class,
                        IdHolder.class,
                        DecimalHolder.class,
                        MaybeHolder.class,
                        ColorHolder.class)) {
            for (String line : lines) {
                String[] parts = line.split("\t");
                List<String> notes = parts.length > 3 ? List.of(parts[3].split(" ")) : List.of();
                int type = system.types().number(parts[0]);
                byte[] payload = HexFormat.of().parseHex(parts[1]);
                if (notes.contains("java")) {
                    MotetException refusal = assertThrows(
                            MotetException.class, () -> system.types().incoming(type, payload, null), parts[2]);
                    assertEquals(Code.TYPE_MISMATCH, refusal.code());
                    assertTrue(
                            parts[0].equals("vector.Any")
                                    || refusal.getMessage().contains("content"),
                            refusal.getMessage());
                    continue;
                }
                Object message = system.types().incoming(type, payload, null);
                assertEquals(parts[2], describe(message instanceof Message named ? named.value() : message), parts[0]);
                Types.Outgoing written = system.types().outgoing(message);
                assertEquals(type, written.type());
                if (!notes.contains("rewritten")) {
                    assertEquals(parts[1], HexFormat.of().formatHex(written.payload()), parts[2]);
                }
            }
        }
    }
}
