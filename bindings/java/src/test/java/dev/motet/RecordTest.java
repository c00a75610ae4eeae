package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static dev.motet.CodecTest.decode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.router.Broadcast;
import dev.motet.testkit.Probe;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Which records can be messages, and what their declarations mean for senders and receivers. */
class RecordTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private final ActorSystem system = ActorSystem.start(ContractTest.local());
    private final Probe probe = new Probe(system);

    @AfterEach
    void close() {
        system.close();
    }

    private static Object read(Object sent, Class<?> type) {
        return decode(Encoder.encode(sent), type);
    }

    /** Checks the direct path and that of the engine. */
    private void assertArrives(Object message) {
        ActorRef echo = system.spawn(Props.of(() -> (context, received) -> context.reply(received)));
        assertEquals(message, echo.ask(message, LONG).join());
        assertEquals(message, system.types().copy(message, system.types().budget()));
    }

    /** What Kotlin makes of `object Ping`. */
    @MessageType("test.KotlinPing")
    static final class Ping {
        static final Ping INSTANCE = new Ping();

        private Ping() {}
    }

    @Test
    void anObjectOfKotlinIsAMessageWithoutFields() {
        assertArrives(Ping.INSTANCE);
        assertEquals(Ping.INSTANCE, read(Map.of(), Ping.class));
    }

    record Batch<T>(T[] items) {}

    @MessageType("test.Batches")
    record Batches(Batch<String> names) {}

    @Test
    void anArrayOfATypeVariableHasItsArgument() {
        Batches sent = new Batches(new Batch<>(new String[] {"a"}));
        for (Object arrived : List.of(
                read(sent, Batches.class),
                Forms.of(Batches.class).copy(sent, system.types().budget()))) {
            String[] names = ((Batches) arrived).names().items();
            assertEquals(List.of("a"), List.of(names));
        }
    }

    @MessageType("test.Digests")
    record Digests(Set<byte[]> all, Map<byte[], Long> sizes) {}

    @Test
    void equalArraysAreDuplicates() {
        ActorRef idle = system.spawn(Props.of(() -> (context, received) -> {}));
        assertEquals(Code.OK, idle.tell(new Digests(Set.of(new byte[1], new byte[2]), Map.of(new byte[1], 1L))));
        assertTells(
                () -> idle.tell(new Digests(Set.of(new byte[1], new byte[1]), Map.of())), Code.INVALID, "two items");
        assertTells(
                () -> idle.tell(new Digests(Set.of(), Map.of(new byte[1], 1L, new byte[1], 2L))),
                Code.INVALID,
                "two keys");
    }

    @Test
    void aUuidHasItsGroupsInPlace() {
        assertEquals(new UUID(0, 10), read("00000000-0000-0000-0000-00000000000A", UUID.class));
        assertTells(() -> read("100000000-000-0000-0000-000000000000", UUID.class), Code.TYPE_MISMATCH, "a UUID");
    }

    @MessageType("test.Gauge+json")
    record Gauge(List<Double> levels, Map<Object, Object> extras) {}

    @Test
    void anErrorOfJsonNamesItsField() {
        ActorRef idle = system.spawn(Props.of(() -> (context, received) -> {}));
        assertTells(() -> idle.tell(new Gauge(List.of(1.0, Double.NaN), Map.of())), Code.INVALID, "levels[1]");
        for (Map<Object, Object> extras :
                List.<Map<Object, Object>>of(Map.of("$ref", 1), Map.of(1, 1), Map.of("a", new byte[1]))) {
            assertTells(() -> idle.tell(new Gauge(List.of(), extras)), Code.INVALID, ".extras");
        }
    }

    sealed interface Vehicle {}

    record Bike() implements Vehicle {}

    @Tag("fleet.Van")
    record Van() implements Vehicle {}

    @MessageType("test.Rental")
    record Rental(List<Vehicle> vehicles) {}

    @Test
    void aRegisteredNameDoesNotDifferFromATagUnnoticed() {
        String cure = "@Tag(\"fleet.Bike\")";
        assertTells(() -> new Config().register("fleet.Bike", Bike.class).register(Rental.class), Code.INVALID, cure);
        assertTells(
                () -> new Config().register(Rental.class).register("fleet.Bike+json", Bike.class), Code.INVALID, cure);
        new Config().register(Rental.class).register("Bike", Bike.class).register("other.Van", Van.class);
    }

    /** Annotations as other libraries declare them. */
    interface Library {
        @Retention(RetentionPolicy.RUNTIME)
        @Target({ElementType.FIELD, ElementType.METHOD, ElementType.PARAMETER})
        @interface JsonProperty {
            String value() default "";
        }

        @Retention(RetentionPolicy.RUNTIME)
        @Target({ElementType.FIELD, ElementType.METHOD, ElementType.PARAMETER})
        @interface JsonAlias {
            String[] value();
        }

        @Retention(RetentionPolicy.RUNTIME)
        @Target(ElementType.TYPE_USE)
        @interface Nullable {}
    }

    interface OnlyInClassFile {
        @Target({ElementType.FIELD, ElementType.METHOD})
        @interface Nullable {}

        @Target(ElementType.FIELD)
        @interface NotNullable {
            Target[] nested();

            long number();
        }
    }

    enum Level {
        @Library.JsonProperty("lo")
        LOW,
        @Fallback
        UNKNOWN
    }

    @MessageType("record.Foreign")
    record Foreign(
            @Library.JsonProperty("user") @Library.JsonAlias("login")
            String name,

            @Library.JsonProperty Level level,
            @Library.Nullable String first,

            @OnlyInClassFile.NotNullable(nested = @Target(ElementType.TYPE), number = 1L << 40)
            @OnlyInClassFile.Nullable
            Long second,

            @OnlyInClassFile.NotNullable(
                    nested = {},
                    number = 0)
            List<@Library.Nullable String> items) {}

    @Test
    void annotationsOfOtherLibrariesApply() {
        Foreign foreign = new Foreign("a", Level.LOW, null, null, Arrays.asList("b", null));
        assertArrives(foreign);
        assertEquals(
                "{user=a, level=lo, first=null, second=null, items=[b, null]}",
                read(foreign, Object.class).toString());
        assertEquals(foreign, read(Map.of("login", "a", "level", "LO", "items", foreign.items()), Foreign.class));
        assertTells(
                () -> probe.ref().tell(new Foreign("a", Level.LOW, null, null, null)),
                Code.INVALID,
                "record.Foreign.items: null");
    }

    record Inner(String text) {}

    @MessageType("record.Strict")
    record Strict(String text, List<Inner> list, Map<String, Long> map, Level level, Expression expression) {}

    @SuppressWarnings("unchecked")
    static Stream<Arguments> invalidValues() {
        Value one = new Value(1);
        return Stream.of(
                Arguments.of(new Strict(null, List.of(), Map.of(), Level.LOW, one), "text: null is not allowed"),
                Arguments.of(new Strict("", null, Map.of(), Level.LOW, one), "list: null"),
                Arguments.of(
                        new Strict("", Arrays.asList(new Inner(""), null), Map.of(), Level.LOW, one), "list[1]: null"),
                Arguments.of(new Strict("", List.of(new Inner(null)), Map.of(), Level.LOW, one), "list[0].text: null"),
                Arguments.of(
                        new Strict("", List.of(), Collections.singletonMap("a", null), Level.LOW, one),
                        "map[...]: null"),
                Arguments.of(
                        new Strict("", List.of(), Collections.singletonMap(null, 1L), Level.LOW, one),
                        "map[...]: null"),
                Arguments.of(
                        new Strict("", List.of(), (Map<String, Long>) (Object) Map.of("a", "b"), Level.LOW, one),
                        "map[...]: Long is expected, not java.lang.String"),
                Arguments.of(new Strict("", List.of(), Map.of(), null, one), "level: null"),
                Arguments.of(
                        new Strict("", List.of(), Map.of(), Level.LOW, new Sum(one, null)), "expression.right: null"));
    }

    @ParameterizedTest
    @MethodSource("invalidValues")
    void theSenderRejectsAnInvalidValueOnEachPath(Strict message, String why) {
        String sentence = "record.Strict." + why;
        system.register(Strict.class);
        assertTells(() -> probe.ref().tell(message), Code.INVALID, sentence);
        assertTells(() -> probe.ref().ask(message, LONG), Code.INVALID, sentence);
        assertTells(() -> system.ref("/user/*").tell(message), Code.INVALID, sentence);
        assertTells(() -> system.types().outgoing(new Broadcast(message)), Code.INVALID, sentence);
        for (Actor actor : List.<Actor>of(
                (context, unused) -> context.reply(message),
                (context, unused) -> context.timer("timer", LONG, message))) {
            MotetException failure =
                    ActorTest.failure(system.spawn(Props.of(() -> actor)).ask(new Message("record.Go", null), LONG));
            assertTrue(failure.getMessage().contains(sentence), failure::getMessage);
        }
    }

    record Twice(Optional<Optional<Long>> twice, Set<Object> set) {}

    @Test
    void valuesThatWouldChangeAreNotSent() {
        Twice seven = new Twice(Optional.of(Optional.of(7L)), Set.of(1L, 2L));
        assertEquals(seven, read(seven, Twice.class));
        assertTells(
                () -> Encoder.encode(new Twice(Optional.of(Optional.empty()), Set.of())),
                Code.INVALID,
                "twice",
                "Optional");
        assertTells(
                () -> Encoder.encode(new Twice(Optional.empty(), Set.of(1, 1L))), Code.INVALID, "set", "same value");
    }

    @MessageType("record.Defaults")
    record Defaults(
            @Field(orElse = "[1]") List<Long> list,
            @Field(orElse = "\"lo\"") Level level,
            @Field(orElse = "{\"text\": \"a\"}") Inner inner,

            @Field(orElse = "{\"$date\": \"1970-01-01T00:00:01Z\"}")
            Instant time,

            @Field(orElse = "5", was = "count") Optional<Long> number) {}

    @Test
    void eachMessageGetsDefaultsOfItsOwn() {
        system.register(Defaults.class);
        Defaults first = (Defaults) decode(new byte[0], Defaults.class);
        assertEquals(
                new Defaults(List.of(1L), Level.LOW, new Inner("a"), Instant.ofEpochSecond(1), Optional.of(5L)), first);
        assertNotSame(first.list(), ((Defaults) read(null, Defaults.class)).list());
        assertEquals(
                Optional.empty(), ((Defaults) read(Collections.singletonMap("number", null), Defaults.class)).number());
    }

    @MessageType("record.Blobs")
    record Blobs(
            @Field(orElse = "\"\"") byte[] empty,
            @Field(orElse = "\"ab\"") byte[] two) {}

    @Test
    void aTextIsTheDefaultOfBytes() {
        system.register(Blobs.class);
        Blobs blobs = (Blobs) read(Map.of(), Blobs.class);
        assertEquals("", HexFormat.of().formatHex(blobs.empty()));
        assertEquals("6162", HexFormat.of().formatHex(blobs.two()));
    }

    @Test
    void aFormerNameIsCheckedOnlyIfItIsUsed() {
        assertEquals(Optional.of(1L), ((Defaults) read(Map.of("count", "x", "number", 1), Defaults.class)).number());
        assertTells(() -> read(Map.of("count", "x"), Defaults.class), Code.TYPE_MISMATCH, "number: an integer");
    }

    @Test
    void unknownFieldsOfInnerRecordsAreSkipped() {
        byte[] payload = HexFormat.of()
                .parseHex("81a5696e6e657282a17891d54d6162a474657874a162"); // inner: {x: [extension 77], text: "b"}
        assertEquals(new Inner("b"), ((Defaults) decode(payload, Defaults.class)).inner());
    }

    record Levels(Set<Level> levels) {}

    @Test
    void unknownMembersOfASetBecomeOneFallback() {
        assertEquals(new Levels(Set.of(Level.UNKNOWN)), read(Map.of("levels", List.of("a", "b")), Levels.class));
        assertTells(
                () -> read(Map.of("levels", List.of("a", "a")), Levels.class),
                Code.TYPE_MISMATCH,
                "levels[1]: the item is there twice");
    }

    sealed interface Expression {}

    @Tag("value")
    record Value(long number) implements Expression {}

    sealed interface Operation extends Expression {}

    @MessageType("record.Sum+json")
    record Sum(Expression left, Expression right) implements Operation {}

    record Negation(Expression inner) implements Operation {}

    @MessageType("record.Formula")
    record Formula(Expression expression) {}

    @Test
    void aSealedInterfaceIsAUnionWithTags() {
        Formula formula = new Formula(new Sum(new Value(1), new Negation(new Value(2))));
        assertArrives(formula);
        assertEquals(
                "{expression={$type=record.Sum, left={$type=value, number=1}, right={$type=Negation, inner={$type=value, number=2}}}}",
                read(formula, Object.class).toString());
        Expression deep = new Value(0);
        for (int i = 0; i < 63; i++) {
            deep = new Negation(deep);
        }
        Formula tooDeep = new Formula(deep);
        assertTells(() -> probe.ref().tell(tooDeep), Code.INVALID, "nested deeper than 64");
    }

    record Page<T>(List<T> items, Optional<Page<T>> next) {}

    sealed interface Result<V, E> {}

    record Ok<A, B>(B value) implements Result<B, A> {}

    record Refused<V, E>(E error) implements Result<V, E> {}

    @MessageType("record.Pages")
    record Pages(
            Page<Inner> inners, Page<Integer> numbers, Result<Inner, Level> result, Collection<? extends Inner> some) {}

    record Rows(Page<Inner>[] pages) {}

    @Test
    void genericRecordsGetTheirTypeArguments() {
        Page<Inner> inners =
                new Page<>(List.of(new Inner("a")), Optional.of(new Page<>(List.of(new Inner("b")), Optional.empty())));
        Page<Integer> numbers = new Page<>(new ArrayList<>(List.of(1)), Optional.empty());
        assertArrives(new Pages(inners, numbers, new Ok<>(new Inner("c")), List.of(new Inner("d"))));
        assertArrives(new Pages(inners, numbers, new Refused<>(Level.LOW), List.of()));
        assertEquals(inners, ((Rows) read(Map.of("pages", List.of(inners)), Rows.class)).pages()[0]);
        assertTells(
                () -> read(Map.of("numbers", inners), Pages.class), Code.TYPE_MISMATCH, "numbers.items[0]: an integer");
    }

    @MessageType("record.Checked")
    record Checked(List<Positive> counts) {}

    record Positive(int count) {
        Positive {
            if (count <= 0) {
                throw new IllegalArgumentException("not positive");
            }
        }
    }

    @Test
    void aConstructorCanRejectAMessage() {
        system.register(Checked.class);
        Message invalid = new Message("record.Checked", Map.of("counts", List.of(Map.of("count", -1))));
        MotetException mismatch = ActorTest.failure(probe.ref().ask(invalid, LONG));
        assertEquals(Code.TYPE_MISMATCH, mismatch.code());
        assertTrue(
                mismatch.getMessage().matches("(?s).*record.Checked.counts\\[0]: .*not positive.*"),
                mismatch::getMessage);
    }

    @Test
    void aHandlerFailsIfItThrowsTheTypeMismatchOfItsOwnAsk() {
        system.register(Checked.class);
        Props props = Props.of(() -> (context, message) ->
                probe.ref().ask(new Message("record.Checked", null), LONG).join());
        assertEquals(
                Code.FAILED,
                ActorTest.failure(system.spawn(props).ask(new Message("record.Go", null), LONG))
                        .code());
    }

    interface Open {}

    static final class Bean implements Mixed {}

    sealed interface Mixed {}

    sealed interface SameTags {
        record A() implements SameTags {}

        @Tag("A")
        record B() implements SameTags {}
    }

    sealed interface Demanding {
        @Fallback
        record Other(String text) implements Demanding {}
    }

    enum Alike {
        HIGH_GLOSS,
        HIGHGLOSS
    }

    enum TwoFallbacks {
        @Fallback
        A,
        @Fallback
        B
    }

    record Growing<T>(Optional<Growing<List<T>>> next) {}

    static Stream<Arguments> invalidTypes() {
        record Sorted(List<Map<String, SortedSet<String>>> words) {}
        record Queued(Deque<String> words) {}
        record Counted(EnumMap<Level, Integer> levels) {}
        record Zoned(ZonedDateTime at) {}
        record Nested(Optional<Zoned> inner) {}
        record Unsealed(Open open) {}
        record WithBean(Bean bean) {}
        record WithMixed(Mixed mixed) {}
        record Raw(@SuppressWarnings("rawtypes") List list) {}
        record Vague(Number number) {}
        record Folded(String userId, String userID) {}
        record Former(String user, @Field(was = "User") String name) {}
        record Reserved(@Field(name = "$type") String type) {}
        record NotJson(@Field(orElse = "red") String color) {}
        record WrongDefault(@Field(orElse = "1.5") int count) {}
        record Endless(@Field(orElse = "{}") Optional<Endless> next) {}
        record Primitive(@Nullable int count) {}
        record NoArray(@ArrayOf(rank = 1) float[] numbers) {}
        record WithTags(SameTags value) {}
        record WithFallback(Demanding value) {}
        record WithAlike(Alike value) {}
        record WithTwo(TwoFallbacks value) {}
        record WithGrowing(Growing<Long> value) {}
        return Stream.of(
                Arguments.of(Sorted.class, "words: a message cannot have a java.util.SortedSet; use a Set"),
                Arguments.of(Queued.class, "Deque; use a List"),
                Arguments.of(Counted.class, "EnumMap; use a Map"),
                Arguments.of(Nested.class, "inner.at: a message cannot have a java.time.ZonedDateTime; use an Instant"),
                Arguments.of(Unsealed.class, "make it a sealed interface"),
                Arguments.of(WithBean.class, "make it a record"),
                Arguments.of(WithMixed.class, "Bean; make that a record"),
                Arguments.of(Raw.class, "list: the raw type List needs type arguments"),
                Arguments.of(Page.class, "items: the type T is not known"),
                Arguments.of(Vague.class, "number: a message cannot have a java.lang.Number"),
                Arguments.of(Folded.class, "userID: the name \"userID\" is there twice"),
                Arguments.of(Former.class, "name: the name \"User\" is there twice"),
                Arguments.of(Reserved.class, "reserved for tags"),
                Arguments.of(NotJson.class, "color: orElse must be JSON"),
                Arguments.of(WrongDefault.class, "WrongDefault.count does not fit"),
                Arguments.of(Endless.class, "nested deeper"),
                Arguments.of(Primitive.class, "cannot be @Nullable; use Integer"),
                Arguments.of(NoArray.class, "numbers: @ArrayOf needs an NdArray"),
                Arguments.of(WithTags.class, "give one another @Tag"),
                Arguments.of(WithFallback.class, "Other.text optional"),
                Arguments.of(WithAlike.class, "\"HIGHGLOSS\" is there twice"),
                Arguments.of(WithTwo.class, "keep one"),
                Arguments.of(WithGrowing.class, "ever new type arguments"));
    }

    @ParameterizedTest
    @MethodSource("invalidTypes")
    void registrationRejectsATypeWithTheCure(Class<?> type, String cure) {
        assertTells(() -> new Config().register("record.Invalid", type), Code.INVALID, "\"record.Invalid\"", cure);
        assertTells(() -> system.register("record.Invalid+json", type), Code.INVALID, cure);
        system.register("record.Invalid+json", Inner.class);
    }

    @MessageType(value = "record.Placed", was = "record.Ordered")
    record Placed(long id) {}

    @Test
    void aClassHasOneNameForSending() {
        assertTells(
                () -> system.register("record.Other", Placed.class), Code.INVALID, "\"record.Placed\" already", "was");
        system.register(Placed.class, Placed.class).register("record.Placed", Placed.class);
        system.register("record.Inner", Inner.class, "record.Old");
        assertTells(() -> system.register("record.Second", Inner.class), Code.INVALID, "\"record.Inner\" already");
        assertTells(() -> system.register("record.Ordered", Value.class), Code.INVALID, "Placed already");
        probe.ref().tell(new Message("record.Ordered", Map.of("id", 1)));
        probe.expect(new Placed(1));
        probe.ref().tell(new Message("record.Old", Map.of("text", "a")));
        probe.expect(new Inner("a"));
        assertEquals(
                "record.Placed",
                system.types().name(system.types().outgoing(new Placed(1)).type()));
    }

    @Test
    void aConfigurationRejectsInvalidNames() {
        for (String name : List.of("", "motet.Mine", "a+", "caf\u00e9")) {
            assertTells(() -> new Config().register(name, Inner.class), Code.INVALID);
            assertTells(() -> new Config().register("record.Inner", Inner.class, name), Code.INVALID);
        }
    }

    @Test
    void eachSystemOfAConfigurationHasItsTypes() {
        Config config = ContractTest.local().register(Placed.class);
        for (int i = 0; i < 2; i++) {
            try (ActorSystem own = ActorSystem.start(config)) {
                Probe receiver = new Probe(own);
                receiver.ref().tell(new Message("record.Placed", Map.of("id", 1)));
                assertInstanceOf(Placed.class, receiver.next().message());
                Placed direct = new Placed(2);
                receiver.ref().tell(direct);
                assertSame(direct, receiver.next().message());
            }
        }
    }
}
