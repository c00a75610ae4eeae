package dev.motet;

import static dev.motet.ActorTest.failure;
import static dev.motet.Model.LONG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.Model.Embed;
import dev.motet.Model.Note;
import dev.motet.Model.Place;
import dev.motet.Model.Site;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Handlers that take several messages at once. */
class BatchTest {
    private static List<CompletableFuture<Note>> embed(Site site, String... texts) {
        return Stream.of(texts)
                .map(text -> site.model.ask(new Embed(1, text), LONG, Note.class))
                .toList();
    }

    private static List<String> texts(List<CompletableFuture<Note>> replies) {
        return replies.stream().map(reply -> reply.join().text()).toList();
    }

    /** Messages to other places can still be on their way when the model continues, so this takes several rounds. */
    @ParameterizedTest
    @EnumSource(names = {"NODE", "ROUTER", "ENTITY", "PROCESS"})
    void waitingMessagesAreOneBatch(Place place) {
        try (Site site = new Site(place, 3)) {
            Soon.await(
                    () -> {
                        CompletableFuture<Note> held = site.hold();
                        List<CompletableFuture<Note>> replies = embed(site, "a", "b", "c", "d");
                        held.cancel(false);
                        site.expect("canceled: true");
                        return texts(replies).equals(List.of("a of 3", "b of 3", "c of 3", "d of 1"));
                    },
                    "a full batch");
        }
    }

    @Test
    void badMembersDoNotEndTheOthers() {
        try (Site site = new Site(Place.DIRECT, 8)) {
            CompletableFuture<Note> held = site.hold();
            List<CompletableFuture<Note>> first = embed(site, "a", "canceled", "bad");
            CompletableFuture<Object> mismatch =
                    site.model.ask(new Message("model.Embed", Map.of("key", "text")), LONG);
            List<CompletableFuture<Note>> second = embed(site, "b");
            CompletableFuture<Note> between = site.ask("count", LONG);
            List<CompletableFuture<Note>> third = embed(site, "c");
            first.get(1).cancel(false);
            held.cancel(false);
            assertEquals(
                    List.of("a of 4", "b of 4", "2", "c of 4"),
                    texts(List.of(first.get(0), second.get(0), between, third.get(0))));
            assertTrue(failure(first.get(2)).getMessage().contains("bad text"));
            assertEquals(Code.TYPE_MISMATCH, failure(mismatch).code());
        }
    }

    @Test
    void aFailureEndsTheWholeBatchAndRestartsOnce() {
        try (Site site = new Site(Place.DIRECT, 4)) {
            CompletableFuture<Note> held = site.hold();
            List<CompletableFuture<Note>> replies = embed(site, "a", "fatal", "fatal", "b", "c");
            held.cancel(false);
            for (CompletableFuture<Note> reply : replies.subList(1, 4)) {
                assertTrue(failure(reply).getMessage().contains("IllegalStateException: out of memory"));
            }
            assertEquals(List.of("a of 4", "c of 1"), texts(List.of(replies.get(0), replies.get(4))));
            assertEquals(new Note("1"), site.ask("count", LONG).join());
        }
    }

    @Test
    void inAWorkerProcessEachAskOfAFailedBatchIsRepeatedAlone() {
        try (Site site = new Site(Place.PROCESS, 3)) {
            Soon.await(
                    () -> {
                        CompletableFuture<Note> held = site.hold();
                        List<CompletableFuture<Note>> replies = embed(site, "a", "fatal", "b");
                        held.cancel(false);
                        site.expect("canceled: true");
                        assertTrue(failure(replies.get(1)).getMessage().contains("out of memory"));
                        return texts(List.of(replies.get(0), replies.get(2))).equals(List.of("a of 3", "b of 1"));
                    },
                    "a full batch");
            assertEquals(new Note("2"), site.ask("count", LONG).join());
        }
    }

    @Test
    void withoutABatchSizeEachMessageIsAlone() {
        try (Site site = new Site(Place.DIRECT, 1)) {
            CompletableFuture<Note> held = site.hold();
            List<CompletableFuture<Note>> replies = embed(site, "a", "b");
            held.cancel(false);
            assertEquals(List.of("a of 1", "b of 1"), texts(replies));
        }
    }

    @Test
    void theAsksOfABatchInheritNoCall() {
        try (Site site = new Site(Place.DIRECT, 1)) {
            Actor asks = (context, message) -> context.batch(Note.class)
                    .get(0)
                    .reply(site.ask("time", Model.NEVER).join());
            Note left = site.system
                    .spawn(Props.of(() -> asks).withMailbox(Mailbox.of().batchSize(2)))
                    .ask(new Note(""), LONG, Note.class)
                    .join();
            assertTrue(Duration.parse(left.text()).compareTo(LONG) > 0, left::text);
        }
    }
}
