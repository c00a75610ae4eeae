package dev.motet;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Probe;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Conversion of Java values to MessagePack and back. */
class CodecTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    enum Colour {
        RED,
        GREEN
    }

    record Point(int x, double y) {}

    record Everything(
            byte small,
            short two,
            int four,
            long eight,
            @Nullable Integer boxed,
            float single,
            double twice,
            boolean truth,
            char letter,
            String text,
            byte[] bytes,
            List<Point> points,
            Map<String, List<Integer>> table,
            Set<String> set,
            Colour colour,
            Optional<Point> maybe,
            Optional<Point> none,
            int[] array,
            Point inner,
            Object any,
            BigInteger big) {}

    record Small(byte value) {}

    record Inner(List<Map<String, Point>> deep) {}

    static Object decode(byte[] payload, Class<?> type) {
        return Decoder.decode(payload, type, path -> {
            throw new AssertionError("no reference was sent, but " + path);
        });
    }

    static Stream<Object> plainValues() {
        return Stream.of(
                true,
                0L,
                -1L,
                127L,
                128L,
                -129L,
                65536L,
                Long.MAX_VALUE,
                Long.MIN_VALUE,
                new BigInteger("18446744073709551615"),
                0.0,
                -1e300,
                Double.POSITIVE_INFINITY,
                "",
                "Straße Ωμέγα 漢字 🎵",
                "a\0b",
                List.of(),
                Map.of(),
                List.of(1L, List.of("x", Map.of("k", 2L))),
                Map.of(7L, "int keys", "s", List.of(false)));
    }

    @ParameterizedTest
    @MethodSource("plainValues")
    void plainValuesComeBackAsTheyWere(Object value) {
        assertEquals(value, decode(Encoder.encode(value), Object.class));
    }

    /** Sizes at which MessagePack changes to a longer format. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 15, 16, 31, 32, 255, 256, 65_535, 65_536})
    void everySizeComesBack(int size) {
        byte[] bytes = new byte[size];
        assertArrayEquals(bytes, (byte[]) decode(Encoder.encode(bytes), Object.class));
        Map<Object, Object> map = new HashMap<>();
        for (long i = 0; i < size; i++) {
            map.put(i, i);
        }
        for (Object value : List.of("x".repeat(size), map, new ArrayList<>(map.keySet()))) {
            assertEquals(value, decode(Encoder.encode(value), Object.class));
        }
    }

    @Test
    void aCollectionThatChangesWhileItIsEncodedIsRefused() {
        List<Integer> growing = new AbstractList<>() {
            @Override
            public Integer get(int index) {
                return index;
            }

            @Override
            public int size() {
                return 3;
            }

            @Override
            public Iterator<Integer> iterator() {
                return List.of(1, 2, 3, 4).iterator();
            }
        };
        assertTells(() -> Encoder.encode(growing), Code.INVALID, "changed from 3 to 4 elements");
    }

    @Test
    void nullAndBytesComeBack() {
        assertNull(decode(Encoder.encode(null), Object.class));
        byte[] bytes = new byte[70_000];
        Arrays.fill(bytes, (byte) 0xfe);
        assertArrayEquals(bytes, (byte[]) decode(Encoder.encode(bytes), Object.class));
    }

    @Test
    void recordsComeBack() {
        Everything sent = new Everything(
                (byte) -5,
                (short) 300,
                70_000,
                1L << 40,
                null,
                1.5f,
                2.25,
                true,
                'ß',
                "é",
                new byte[] {1, 2},
                List.of(new Point(1, 2), new Point(3, 4)),
                Map.of("a", List.of(1, 2)),
                Set.of("one"),
                Colour.GREEN,
                Optional.of(new Point(5, 6)),
                Optional.empty(),
                new int[] {7, 8},
                new Point(9, 10),
                "anything",
                BigInteger.TEN);
        Everything got = (Everything) decode(Encoder.encode(sent), Everything.class);
        assertArrayEquals(sent.bytes(), got.bytes());
        assertArrayEquals(sent.array(), got.array());
        assertEquals(withoutArrays(sent), withoutArrays(got));
    }

    record Declared(ArrayList<Point> list, HashMap<String, Point> map, HashSet<Point> set, Collection<Point> any) {}

    @Test
    void collectionsMayBeDeclaredByTheirClasses() {
        Point point = new Point(1, 2);
        Declared sent = new Declared(
                new ArrayList<>(List.of(point)),
                new HashMap<>(Map.of("a", point)),
                new HashSet<>(Set.of(point)),
                List.of(point));
        assertEquals(sent, decode(Encoder.encode(sent), Declared.class));
    }

    record Texts(
            BigDecimal price,
            Instant when,
            Duration within,
            UUID id,
            LocalDate day,
            LocalTime at,
            LocalDateTime local) {}

    @Test
    void timesAndDecimalsComeBack() {
        Texts sent = new Texts(
                new BigDecimal("12.50"),
                Instant.parse("1969-01-02T03:04:05.000006007Z"),
                Duration.ofMillis(-1500),
                new UUID(1, 2),
                LocalDate.of(2026, 1, 2),
                LocalTime.of(3, 4),
                LocalDateTime.of(2026, 1, 2, 3, 4, 5, 6));
        byte[] payload = Encoder.encode(sent);
        assertEquals(sent, decode(payload, Texts.class));
        assertEquals(
                Map.of(
                        "price",
                        "12.50",
                        "when",
                        sent.when(),
                        "within",
                        -1_500_000_000L,
                        "id",
                        "00000000-0000-0001-0000-000000000002",
                        "day",
                        "2026-01-02",
                        "at",
                        "03:04",
                        "local",
                        "2026-01-02T03:04:05.000000006"),
                decode(payload, Object.class));
        assertTells(
                () -> decode(Encoder.encode(Map.of("price", 2.5)), Texts.class),
                Code.TYPE_MISMATCH,
                "price: a decimal is expected");
        assertTells(
                () -> decode(Encoder.encode(Map.of("when", "soon")), Texts.class),
                Code.TYPE_MISMATCH,
                "when: a point in time",
                "not the given text");
        assertTells(
                () -> decode(Encoder.encode(Map.of("id", "1-1-1-1-1")), Texts.class), Code.TYPE_MISMATCH, "id", "UUID");
    }

    private static Everything withoutArrays(Everything e) {
        return new Everything(
                e.small, e.two, e.four, e.eight, e.boxed, e.single, e.twice, e.truth, e.letter, e.text, null, e.points,
                e.table, e.set, e.colour, e.maybe, e.none, null, e.inner, e.any, e.big);
    }

    @Test
    void aValueThatDoesNotFitIsNamed() {
        assertTells(
                () -> decode(Encoder.encode(Map.of("value", 300)), Small.class),
                Code.TYPE_MISMATCH,
                "value",
                "-128 to 127",
                "not the given integer");
        assertTells(
                () -> decode(Encoder.encode(Map.of("deep", List.of(Map.of("k", Map.of("x", "no"))))), Inner.class),
                Code.TYPE_MISMATCH,
                "deep[0][...].x",
                "integer",
                "not the given text");
        assertTells(() -> decode(Encoder.encode("text"), Point.class), Code.TYPE_MISMATCH, "a map is expected", "text");
        assertTells(
                () -> decode(Encoder.encode(Map.of("x", "a\0b" + "c".repeat(1000))), Point.class),
                Code.TYPE_MISMATCH,
                "x: an integer from -2147483648 to 2147483647 is expected, not the given text");
        assertTells(
                () -> decode(Encoder.encode(Map.of("colour", "BLUE")), Everything.class),
                Code.TYPE_MISMATCH,
                "colour",
                "not the given text");
    }

    @Test
    void aNumberIsNeitherRoundedNorMadeOfNothing() {
        assertEquals(
                new Point(0, 1e19), decode(Encoder.encode(Map.of("x", 0, "y", BigInteger.TEN.pow(19))), Point.class));
        assertTells(
                () -> decode(Encoder.encode(Map.of("y", (1L << 53) + 1)), Point.class),
                Code.TYPE_MISMATCH,
                "y: a float");
        assertTells(
                () -> decode(Encoder.encode(Map.of("single", 1e300)), Everything.class),
                Code.TYPE_MISMATCH,
                "single",
                "float");
        assertTells(
                () -> decode(Encoder.encode(Collections.singletonMap("x", null)), Point.class),
                Code.TYPE_MISMATCH,
                "x",
                "int");
        assertTells(
                () -> decode(Encoder.encode(Map.of("array", Arrays.asList(1, null))), Everything.class),
                Code.TYPE_MISMATCH,
                "array[1]",
                "int");
    }

    @Test
    void whatCannotBeSentIsNamed() {
        assertTells(
                () -> Encoder.encode(Map.of("a", List.of("x", "caf\ud83d"))), Code.INVALID, "[...][1]", "surrogate");
        assertTells(() -> Encoder.encode(Map.of("a", Duration.ofDays(200_000))), Code.INVALID, "[...]:", "292 years");
        assertTells(() -> Encoder.encode(Map.of(1, "a", 1L, "b")), Code.INVALID, "same value");
        assertTells(() -> Encoder.encode(new Object[] {Thread.currentThread()}), Code.INVALID, "java.lang.Thread");
        assertTells(() -> Encoder.encode(BigInteger.ONE.shiftLeft(64)), Code.INVALID, "BigInteger");
        List<Object> itself = new ArrayList<>();
        itself.add(itself);
        assertTells(() -> Encoder.encode(itself), Code.INVALID, "64");
        assertEquals("after", decode(Encoder.encode("after"), Object.class)); // The failures have left nothing behind.
    }

    @Test
    void bytesThatMakeNoSenseAreRefused() {
        byte[] payload = Encoder.encode(Map.of("list", List.of("some text", 1.5, 1L << 40), "bytes", new byte[300]));
        for (int length = 1; length < payload.length; length++) {
            byte[] cut = Arrays.copyOf(payload, length);
            assertTells(() -> decode(cut, Object.class), Code.TYPE_MISMATCH);
        }
        assertTells(
                () -> decode(Arrays.copyOf(payload, payload.length + 1), Object.class), Code.TYPE_MISMATCH, "behind");
        assertTells(() -> decode(new byte[] {(byte) 0xc1}, Object.class), Code.TYPE_MISMATCH);
        for (int longest : new int[] {0xdd, 0xdf, 0xdb, 0xc6, 0xc9}) { // Headers for 2 and 4 GiB.
            for (int first : new int[] {0x7f, 0xff}) {
                byte[] header = {(byte) longest, (byte) first, (byte) 0xff, (byte) 0xff, (byte) 0xff, 1};
                assertTells(
                        () -> decode(header, Object.class), Code.TYPE_MISMATCH, "it has 6 bytes, but needs at least");
            }
        }
        assertTells(() -> decode(new byte[] {(byte) 0xd4, 9, 0}, Object.class), Code.TYPE_MISMATCH, "extension type 9");
        byte[] deep = new byte[100];
        Arrays.fill(deep, (byte) 0x91);
        assertTells(() -> decode(deep, Object.class), Code.TYPE_MISMATCH, "nested");
    }

    @Test
    void everyByteStringIsReadOrRefused() {
        java.util.Random random = new java.util.Random(42);
        for (int i = 0; i < 20_000; i++) {
            byte[] noise = new byte[1 + random.nextInt(40)];
            random.nextBytes(noise);
            try {
                Decoder.decode(noise, Object.class, path -> null);
            } catch (MotetException refused) {
                assertEquals(Code.TYPE_MISMATCH, refused.code());
            }
        }
    }

    static void assertTells(org.junit.jupiter.api.function.Executable call, Code code, String... words) {
        MotetException told = assertThrows(MotetException.class, call);
        assertEquals(code, told.code());
        for (String word : words) {
            assertTrue(told.getMessage().contains(word), () -> "\"" + told.getMessage() + "\" does not name " + word);
        }
        if (code == Code.INVALID) {
            assertInstanceOf(MotetException.Invalid.class, told);
        }
    }

    @MessageType("test.Job+json")
    record Job(long id, ActorRef who, List<Point> points) {}

    @MessageType("test.Line+utf8")
    record Line(String text) {}

    @MessageType("test.Blob+raw")
    record Blob(byte[] data) {}

    @MessageType("test.Backwards+reverse")
    record Backwards(String text) {}

    /** A codec of the program: it reverses texts. */
    static final Codec REVERSE = new Codec() {
        @Override
        public byte[] encode(Object value) {
            String text = value instanceof Backwards backwards ? backwards.text() : (String) value;
            return new StringBuilder(text).reverse().toString().getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public Object decode(byte[] payload, Class<?> type) throws Exception {
            CharBuffer turned = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(payload));
            String text = new StringBuilder(turned).reverse().toString();
            return type == null ? text : new Backwards(text);
        }
    };

    private static ActorSystem local() {
        Config config = new Config().set("remote.enabled", "off").set("log.level", "off");
        return ActorSystem.start(config)
                .register("reverse", REVERSE)
                .register(Job.class, Line.class, Blob.class, Backwards.class);
    }

    @Test
    void codecsByName() throws Exception {
        try (ActorSystem system = local()) {
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            for (Object message : List.of(
                    new Job(7, echo, List.of(new Point(1, 2.0))),
                    new Line("größer"),
                    new Line(""),
                    new Backwards("ab"),
                    new Message("test.Any+json", Map.of("a", Arrays.asList(1L, 2.0, null, echo))),
                    new Message("test.Any+json", null),
                    new Message("test.Any+utf8", "text"),
                    new Message("test.Any+reverse", "abc"))) {
                assertEquals(message, echo.ask(message, LONG).get(60, TimeUnit.SECONDS));
            }
            byte[] bytes = {0, -1, (byte) 0xc1};
            Object raw = echo.ask(new Message("test.Any+raw", bytes), LONG).get(60, TimeUnit.SECONDS);
            assertArrayEquals(bytes, (byte[]) ((Message) raw).value());
            assertArrayEquals(bytes, ((Blob) echo.ask(new Blob(bytes), LONG).get(60, TimeUnit.SECONDS)).data());

            refused(echo, new Message("test.Any+json", bytes), "binaries");
            refused(echo, new Message("test.Any+utf8", 5), "String");
            refused(echo, new Message("test.Any+raw", "text"), "byte[]");
            refused(echo, new Message("test.Any+reverse", 5), "cannot be cast");
            refused(echo, new Message("test.Any+utf8", "half a pair: \ud83d"), "surrogate pair at 13");
            refused(echo, new Message("test.Any+unheard-of", 5), "not registered");
            refused(echo, new Message("test.Any+", 5), "not a name for a message type");
            assertThrows(MotetException.class, () -> system.register("json", REVERSE));
            assertThrows(MotetException.class, () -> system.register("Upper", REVERSE));
            assertThrows(MotetException.class, () -> system.register("test.Two+raw", Point.class));
            assertThrows(MotetException.class, () -> system.register("test.Text+json", StringBuilder.class));
            system.register("test.Text+reverse", StringBuilder.class);
        }
    }

    private static void refused(ActorRef target, Message message, String why) {
        MotetException refusal = assertThrows(MotetException.class, () -> target.tell(message));
        assertTrue(refusal.getMessage().contains(why), refusal.getMessage());
    }

    @Test
    void aMalformedEntryDoesNotFailItsReceiver() throws Exception {
        try (ActorSystem system = local()) {
            Probe letters = new Probe(system);
            system.events().subscribe(letters.ref(), "dead-letters");
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            for (Message malformed : List.of(
                    new Message("motet.Entry", null),
                    new Message("motet.Entry", Map.of("key", 5)),
                    new Message("motet.Entry", Map.of("key", "a", "type", "test.Any")),
                    new Message("motet.Entries", Map.of("entries", List.of(5))))) {
                echo.tell(malformed);
                DeadLetter letter = letters.expect(DeadLetter.class);
                assertEquals(malformed.type(), letter.type());
                assertEquals(Code.TYPE_MISMATCH, letter.cause());
            }
        }
    }

    @Test
    void payloadsThatTheirCodecDoesNotReadAreTypeMismatches() throws Exception {
        try (ActorSystem system = local()) {
            Probe letters = new Probe(system);
            system.events().subscribe(letters.ref(), "dead-letters");
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            for (String name : List.of(
                    "test.Job+json",
                    "test.Line+utf8",
                    "test.Any+json",
                    "test.Backwards+reverse",
                    "test.Any+unheard-of")) {
                echo.send(new Types.Outgoing(system.types().number(name), new byte[] {-1, '['}), null, null, null);
                DeadLetter letter = letters.expect(DeadLetter.class);
                assertEquals(name, letter.type());
                assertEquals(Code.TYPE_MISMATCH, letter.cause());
            }
        }
    }
}
