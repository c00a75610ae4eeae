package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The scenarios that the actor runners of all languages share: tests/vectors/actor-runner.tsv. */
class ActorRunnerTest {
    private static final Path FILE = Path.of("../../tests/vectors/actor-runner.tsv");

    private static final class Noting implements Actor {
        private final List<String> notes;
        private boolean ready;

        Noting(List<String> notes) {
            this.notes = notes;
        }

        @Override
        public void preStart(Context context) {
            notes.add("start");
        }

        @Override
        public void preRestart(Context context, Failure reason) {
            notes.add("failed");
        }

        @Override
        public void postRestart(Context context, Failure reason) {
            notes.add("restarted");
        }

        @Override
        public void postStop(Context context) {
            notes.add("stop");
        }

        @Override
        public void receive(Context context, Object message) {
            receive(context, message, "");
        }

        private void receive(Context context, Object message, String prefix) {
            String word = (String) ((Message) message).value();
            if (word.equals("unknown")) {
                context.unhandled();
                return;
            }
            if (word.equals("later") && !ready) {
                context.stash();
                return;
            }
            notes.add(prefix + word);
            switch (word) {
                case "fail" -> throw new IllegalStateException("as told");
                case "ready" -> {
                    ready = true;
                    context.unstashAll();
                }
                case "other" -> context.become((other, next) -> receive(other, next, "other:"));
                case "same" -> context.unbecome();
                case "end" -> context.stop();
                default -> {}
            }
        }
    }

    @Test
    void scenarios() throws Exception {
        try (ActorSystem system =
                ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))) {
            for (String line : Files.readAllLines(FILE)) {
                if (line.startsWith("#")) {
                    continue;
                }
                String[] columns = line.split("\t");
                List<String> notes = new CopyOnWriteArrayList<>();
                ActorRef actor = system.spawn(Props.of(() -> new Noting(notes)));
                for (String word : columns[1].split(" ")) {
                    actor.tell(new Message("test.Word", word));
                }
                actor.tell(new PoisonPill());
                Soon.await(() -> notes.contains("stop"), columns[0]);
                assertEquals(columns[2], String.join(" ", notes), columns[0]);
            }
        }
    }
}
