package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.store.ListKeys;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rows of entities, and their followers. SqlTest has their tables. */
class RowsTest {
    private static final Duration LONG = Duration.ofMinutes(5);

    record Line(String author, String text) {}

    record Topic(@Field(orElse = "\"unknown\"") String topic) {}

    static class Closed extends Refusal {
        private static final long serialVersionUID = 1;
    }

    @EntityName("chats")
    interface Chat {
        long say(String text);

        /** Runs the script of the test. */
        void run() throws Closed;

        /** Reads one line for each item. */
        Stream<String> replay();
    }

    class ChatEntity extends Entity<Chat> implements Chat {
        String topic = "none";
        final RowList<Line> lines = new RowList<>();
        final RowMap<List<Integer>> seenBy = new RowMap<>();

        public long say(String text) {
            return lines.append(new Line("ada", text));
        }

        public void run() {
            script.accept(this);
        }

        public Stream<String> replay() {
            return Stream.iterate(1L, number -> number <= lines.lastNumber(), number -> number + 1)
                    .map(number -> lines.get(number).orElseThrow().text());
        }
    }

    private volatile Consumer<ChatEntity> script;
    private TestKit kit;
    private ActorSystem system;
    private Chat lobby;

    private static ActorSystem member() {
        return ActorSystem.start(new Config().set("log.level", "off").set("cluster.url", "sqlite:test.db"));
    }

    private void host() {
        system = member();
        system.host(
                Props.durable(
                        Props.of(Chat.class, ChatEntity::new), Durable.of().followed("lines", "state")),
                Entities.of().partitions(2).passivateAfter(Duration.ofMinutes(1)));
        lobby = system.entity(Chat.class, "lobby", LONG);
    }

    private void inKit(Runnable test) throws Exception {
        TestKit.run(1, made -> {
            kit = made;
            host();
            test.run();
        });
    }

    private void run(Consumer<ChatEntity> given) {
        script = given;
        lobby.run();
    }

    private <T> T read(Function<ChatEntity, T> reader) {
        List<T> result = new ArrayList<>();
        run(chat -> result.add(reader.apply(chat)));
        return result.get(0);
    }

    private static <I> List<I> ids(List<? extends Row<I, ?>> rows) {
        return rows.stream().map(Row::id).toList();
    }

    private static Row<Long, Line> line(long number, String text) {
        return new Row<>(number, new Line("ada", text));
    }

    private List<String> storedKeys() {
        return system.storedKeys("chats", new ListKeys("", "", 10), LONG).join().keys();
    }

    @Test
    void aListShowsItsOwnChangesAndSurvivesAPassivation() throws Exception {
        inKit(() -> {
            Stream.of("a", "b", "c", "d").forEach(lobby::say);
            List<Row<Long, Line>> expected = List.of(line(2, "B"), line(4, "d"), line(5, "e"));
            assertEquals(expected, read(chat -> {
                chat.say("e");
                chat.lines.put(2, new Line("ada", "B"));
                chat.lines.delete(3);
                chat.lines.trim(1);
                return chat.lines.range(0, 10);
            }));
            kit.advance(LONG);
            run(chat -> {
                assertEquals(expected, chat.lines.last(10));
                assertEquals(List.of(4L, 5L), ids(chat.lines.last(2)));
                assertEquals(List.of(4L), ids(chat.lines.last(1, 5)));
                assertEquals(List.of(4L), ids(chat.lines.range(2, 1)));
                assertEquals(List.of(2L), ids(chat.lines.range(1, 4, 10)));
                assertEquals(List.of(), chat.lines.last(0));
                assertEquals(Optional.empty(), chat.lines.get(3));
                assertTells(() -> chat.lines.last(-1), Code.INVALID, "0 to 10000");
                chat.lines.clear();
                assertEquals(List.of(), chat.lines.last(10));
            });
            assertEquals(6, lobby.say("f"));
        });
    }

    @Test
    void aMapStoresEachValueAsItWasAtThePut() throws Exception {
        inKit(() -> {
            run(chat -> {
                List<Integer> seen = new ArrayList<>();
                for (String id : List.of("eve", "ada", "bob", "z\u00f6e")) {
                    seen.add(seen.size());
                    chat.seenBy.put(id, seen);
                }
                chat.seenBy.delete("bob");
            });
            run(chat -> {
                assertEquals(Optional.of(List.of(0, 1)), chat.seenBy.get("ada"));
                assertEquals(List.of("ada", "eve", "z\u00f6e"), ids(chat.seenBy.range("", 10)));
                assertEquals(List.of("eve"), ids(chat.seenBy.range("ada", "f", 10)));
                assertEquals(List.of("ada"), ids(chat.seenBy.last(1, "eve")));
                chat.seenBy.clear();
                assertEquals(List.of(), chat.seenBy.last(1));
            });
        });
    }

    @Test
    void aRefusalOrAChangeThatFailsUndoesTheRows() throws Exception {
        inKit(() -> {
            assertThrows(
                    Closed.class,
                    () -> run(chat -> {
                        chat.say("lost");
                        throw new Closed();
                    }));
            for (String id : List.of("", "a\0b", "\ud800")) {
                assertTells(
                        () -> run(chat -> chat.seenBy.put(id, List.of())), Code.FAILED, "the id of a row of seenBy");
            }
            script = chat -> {
                chat.say("lost");
                assertTells(() -> chat.say(null), Code.INVALID, "chats.lines.row.value.text");
            };
            assertThrows(MotetException.class, lobby::run);
            assertEquals(List.of(), storedKeys());
            assertEquals(1, lobby.say("kept"));
            assertEquals(List.of("kept"), lobby.replay().toList());
        });
    }

    @Test
    void anEntityWithRowsIsListedUntilItIsDeletedWithThem() throws Exception {
        inKit(() -> {
            lobby.say("a");
            assertEquals(List.of("lobby"), storedKeys());
            run(chat -> {
                chat.seenBy.put("ada", List.of());
                chat.context().deleteState();
            });
            assertEquals(List.of(), storedKeys());
            assertEquals(0, (int)
                    read(chat -> chat.lines.last(1).size() + chat.seenBy.last(1).size()));
        });
    }

    @Test
    void aReadNeedsNoSecondThreadOfTheExecutor() {
        ExecutorService one = Executors.newSingleThreadExecutor();
        try (ActorSystem local = ActorSystem.start(ContractTest.local().set("store.url", "memory"), one)) {
            Props props = Props.durable(Props.of(Chat.class, ChatEntity::new), Durable.of());
            lobby = local.spawn(props, "lobby").as(Chat.class, LONG);
            String text = "x".repeat(1 << 20); // So the answer takes longer than a thread waits in the engine.
            lobby.say(text);
            assertEquals(List.of(line(1, text)), read(chat -> chat.lines.last(1)));
        } finally {
            one.shutdown();
        }
    }

    @Test
    void aFollowerGetsEachRowOnceAcrossARestartOfTheHost() throws Exception {
        inKit(() -> {
            lobby.say("a");
            lobby.say("b");
            Chat remote = member().entity(Chat.class, "lobby", LONG);
            try (Stream<FollowedRow<Line>> feed = Feed.follow(remote, "lines", Line.class, 1).stream()) {
                List<String> cursors = new ArrayList<>();
                Iterator<Row<Long, Line>> rows = feed.peek(row -> cursors.add(row.cursor()))
                        .map(row -> new Row<>(row.id(), row.value()))
                        .iterator();
                assertEquals(line(2, "b"), rows.next());
                system.close();
                host();
                lobby.say("c");
                assertEquals(line(3, "c"), rows.next());
                kit.advance(Duration.ofSeconds(90)); // Other streams end after a minute.
                lobby.say("d");
                assertEquals(line(4, "d"), rows.next());
                try (var resumed = Feed.follow(remote, "lines", Line.class, cursors.get(0)).stream()) {
                    assertEquals(
                            cursors.get(1), resumed.findFirst().orElseThrow().cursor());
                }
            }
        });
    }

    @Test
    void aFeedFailsAtAGapOrAnotherTypeOrWithoutPermission() throws Exception {
        inKit(() -> {
            Stream.of("a", "b", "c").forEach(lobby::say);
            run(chat -> chat.lines.trim(2));
            assertTells(Feed.follow(lobby, "lines", Line.class, 1).stream()::findFirst, Code.NOT_FOUND);
            assertTells(Feed.follow(lobby, "lines", long.class, 2).stream()::findFirst, Code.TYPE_MISMATCH, "lines[3]");
            assertEquals(
                    Code.UNTRUSTED,
                    new Collector<>(Feed.follow(ActorRef.of(lobby), "other", Line.class, 0), 1)
                            .failure()
                            .code());
        });
    }

    record Renamed(String author, @Field(orElse = "\"\"") String body) {}

    @Test
    void aFollowerDoesNotMisreadARenamedField() throws Exception {
        inKit(() -> {
            lobby.say("hello");
            run(chat -> chat.topic = "lunch");
            for (Feed<?> feed :
                    List.of(Feed.follow(lobby, "lines", Renamed.class, 0), Feed.followState(lobby, Renamed.class))) {
                RuntimeException error = assertThrows(
                        RuntimeException.class, () -> feed.stream().iterator().next());
                assertTrue(error.getMessage().contains("looks like a rename"), error.getMessage());
            }
        });
    }

    @Test
    void aFollowedStateBeginsWithTheDefaults() throws Exception {
        inKit(() -> {
            Iterator<ChatEntity> states =
                    Feed.followState(lobby, ChatEntity::new).stream().iterator();
            Collector<Topic> records = new Collector<>(Feed.followState(lobby, Topic.class), 2);
            assertEquals("none", states.next().topic);
            assertEquals(new Topic("unknown"), records.await(0));
            run(chat -> chat.topic = "lunch");
            assertEquals("lunch", states.next().topic);
            assertEquals(new Topic("lunch"), records.await(1));
        });
    }
}
