package dev.motet;

import static dev.motet.ActorTest.failure;
import static dev.motet.Model.LONG;
import static dev.motet.Model.NEVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.Model.Generate;
import dev.motet.Model.Job;
import dev.motet.Model.Note;
import dev.motet.Model.Place;
import dev.motet.Model.Site;
import dev.motet.Model.Token;
import dev.motet.testkit.Probe;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replies as streams. At the end of each, a model reports how many tokens it has made. */
class StreamTest {
    private static final StreamOptions NARROW = StreamOptions.of(NEVER).window(4);

    private static Collector<Token> read(Site site, int count, StreamOptions options, long demand) {
        return new Collector<>(
                site.model.stream(new Generate(1, count, site.probe.ref()), options, Token.class), demand);
    }

    private static Collector<Token> read(Site site, Actor actor, StreamOptions options, long demand) {
        return new Collector<>(
                site.system.spawn(Props.of(() -> actor)).stream(new Note(""), options, Token.class), demand);
    }

    /** Returns the failure of a stream, which must come behind so many items. */
    private static MotetException failureAt(Collector<?> reader, int index) {
        return assertInstanceOf(MotetException.class, reader.await(index));
    }

    private static int made(Site site) {
        return Integer.parseInt(site.probe.expect(Note.class, LONG).text());
    }

    @ParameterizedTest
    @EnumSource(Place.class)
    void aReaderSetsThePace(Place place) {
        try (Site site = new Site(place)) {
            Collector<Token> slow = read(site, -1, NARROW, 10);
            assertEquals(new Token(9), slow.await(9));
            Collector<Token> fast = read(site, 1000, StreamOptions.of(LONG), Long.MAX_VALUE);
            assertEquals(Collector.COMPLETE, fast.await(1000));
            assertEquals(IntStream.range(0, 1000).mapToObj(Token::new).toList(), fast.signals.subList(0, 1000));
            assertEquals(1000, made(site));
            slow.subscription.cancel();
            int made = made(site);
            assertTrue(made <= 10 + 4 + 1, () -> made + " tokens");
            assertEquals(10, slow.signals.size());
            assertEquals(Collector.COMPLETE, read(site, 0, NARROW, 1).await(0));
            assertEquals(new Note("2"), site.ask("count", LONG).join());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DIRECT", "NODE"})
    void aRestartOrTheCloseEndsBothSides(Place place) {
        try (Site site = new Site(place)) {
            Collector<Token> reader = read(site, -1, NARROW, 1);
            reader.await(0);
            assertEquals(Code.FAILED, failure(site.ask("fail", LONG)).code());
            assertTrue(made(site) <= 6);
            assertEquals(Code.FAILED, last(reader).code());
            reader = read(site, -1, NARROW, 1);
            reader.await(0);
            site.system.close();
            assertEquals(Code.CLOSED, last(reader).code());
        }
    }

    private static MotetException last(Collector<Token> reader) {
        reader.subscription.request(Long.MAX_VALUE);
        Soon.await(() -> !(reader.signals.getLast() instanceof Token), "the end");
        return failureAt(reader, reader.signals.size() - 1);
    }

    @Test
    void theEndOfAPublisherWaitsBehindItsItems() {
        try (Site site = new Site(Place.DIRECT)) {
            Collector<Token> reader = read(
                    site,
                    (context, message) -> {
                        try (SubmissionPublisher<Token> tokens = new SubmissionPublisher<>(Runnable::run, 8)) {
                            context.replyStream(tokens);
                            IntStream.range(0, 3).forEach(number -> tokens.submit(new Token(number)));
                        }
                    },
                    NARROW.window(1),
                    1);
            reader.await(0);
            reader.subscription.request(2);
            assertEquals(Collector.COMPLETE, reader.await(3));
            assertEquals(new Token(2), reader.await(2));
        }
    }

    @Test
    void errorsComeBehindTheItems() {
        try (Site site = new Site(Place.DIRECT)) {
            Actor divides =
                    (context, message) -> context.replyStream(Stream.of(1, 0).map(number -> new Token(1 / number)));
            assertTrue(failureAt(read(site, divides, NARROW, 9), 1).getMessage().contains("ArithmeticException"));
            Actor invalid = (context, message) -> context.replyStream(Stream.of(new Token(1), new Note(null)));
            assertEquals(
                    Code.INVALID, failureAt(read(site, invalid, NARROW, 9), 1).code());
            Actor other =
                    (context, message) -> context.replyStream(Stream.of(new Token(1), new Note(""), new Token(2)));
            assertEquals(
                    Code.TYPE_MISMATCH,
                    failureAt(read(site, other, NARROW, 9), 1).code());
        }
    }

    @Test
    void aRelayPassesAFailureOnWithoutLoggingIt() throws Exception {
        LogTest.Kept log = new LogTest.Kept();
        Config config = new Config().set("remote.enabled", "off").setLogger(log).register(Note.class, Token.class);
        try (ActorSystem system = ActorSystem.start(config)) {
            ActorRef inner = system.spawn(
                    Props.of(() -> (context, message) -> context.reply(new Failure(Code.STOPPED, "no model"))));
            ActorRef relay = system.spawn(Props.of(
                    () -> (context, message) -> context.replyStream(inner.stream(message, LONG, Token.class))));
            MotetException relayed = new Collector<>(relay.stream(new Note(""), LONG, Token.class), 1).failure();
            assertEquals(Code.STOPPED, relayed.code());
            assertEquals("no model", relayed.getMessage());
            assertEquals(MotetException.class, relayed.getClass());

            Actor divides =
                    (context, message) -> context.replyStream(Stream.of(0).map(number -> new Token(1 / number)));
            new Collector<>(system.spawn(Props.of(() -> divides)).stream(new Note(""), LONG, Token.class), 1).failure();
            String first;
            do {
                first = log.lines.poll(LONG.toMillis(), TimeUnit.MILLISECONDS);
            } while (!first.contains("a stream of"));
            assertTrue(first.contains("with java.lang.ArithmeticException"), first);
        }
    }

    @Test
    void misuseIsReported() {
        try (Site site = new Site(Place.DIRECT)) {
            assertTrue(read(site, 1, NARROW.window(0), 1).failure().getMessage().contains("a window of 1 to 65536"));
            assertEquals(
                    Code.INVALID_STATE,
                    failure(site.model.ask(new Generate(1, -1, site.probe.ref()), LONG))
                            .code());
            assertEquals(1, made(site));
            site.model.tell(new Generate(1, -1, site.probe.ref()));
            assertEquals(0, made(site));
            assertInstanceOf(
                    IllegalArgumentException.class, read(site, -1, NARROW, 0).await(0));
            Collector<Note> single =
                    new Collector<>(site.model.stream(new Job(1, "count", site.probe.ref()), LONG, Note.class), 1);
            assertEquals(Collector.COMPLETE, single.await(1));
            assertEquals(new Note("2"), single.await(0));
        }
    }

    @Test
    void aStreamEndsWithTheCallOfItsHandler() {
        try (Site site = new Site(Place.DIRECT)) {
            CompletableFuture<Collector<Token>> inner = new CompletableFuture<>();
            ActorRef front =
                    site.system.spawn(Props.of(() -> (context, message) -> inner.complete(read(site, -1, NARROW, 1))));
            CompletableFuture<Object> outer = front.ask(new Note(""), NEVER);
            inner.join().await(0);
            outer.cancel(false);
            assertTrue(made(site) <= 6);
            assertEquals(Code.CANCELED, last(inner.join()).code());
        }
    }

    @Test
    void silenceEndsAStreamInSimulatedTime() throws Exception {
        TestKit.run(1, kit -> {
            try (ActorSystem system = Model.start(false)) {
                ActorRef model = system.spawn(Props.of(Model::new));
                ActorRef probe = new Probe(system).ref();
                assertEquals(
                        Collector.COMPLETE,
                        new Collector<>(model.stream(new Generate(1, 99, probe), NARROW, Token.class), 100).await(99));
                SubmissionPublisher<Token> tokens = new SubmissionPublisher<>(Runnable::run, 8);
                ActorRef silent = system.spawn(Props.of(() -> (context, message) -> context.replyStream(tokens)));
                StreamOptions options = NARROW.silence(Duration.ofSeconds(20));
                assertEquals(
                        Code.TIMEOUT,
                        new Collector<>(silent.stream(new Note(""), options, Token.class), 1)
                                .failure()
                                .code());
                kit.advance(Duration.ofSeconds(1));
                assertEquals(0, tokens.getNumberOfSubscribers());
            }
        });
    }
}
