package dev.motet;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.TestKit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The scenarios of tests/vectors/durable-steps.tsv, which describes the commands and actions. */
class StepScenariosTest {
    static final Path FILE = Path.of("../../tests/vectors/durable-steps.tsv");
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Map<String, Schedule> SCHEDULES = Map.of(
            "remind", Schedule.after(Duration.ofSeconds(30)),
            "remind-past", Schedule.at(Instant.parse("1971-01-01T00:00:00Z")),
            "remind-future", Schedule.at(Instant.parse("2200-01-01T00:00:00Z")),
            "remind-every", Schedule.every(Duration.ofSeconds(40)),
            "remind-cron", Schedule.cron("* * * * *", ZoneId.of("Europe/Berlin")),
            "remind-start", Schedule.onStart());

    @MessageType("steps.Actions")
    record Actions(String words, String padding) {}

    @MessageType("steps.Note")
    record Note(String text, String padding) {}

    @MessageType("steps.Total")
    record Total(long amount) {}

    private final List<String> log = new ArrayList<>();
    private String padding;
    private TestKit kit;
    private ActorSystem system;
    private ActorRef subject;
    private ActorRef recorder;
    private Context keptContext;
    private Scope keptScope;

    private void startNode() {
        system = ActorSystem.start(new Config()
                .set("log.level", "off")
                .set("remote.enabled", "off")
                .register(Actions.class, Note.class, Total.class));
        Props props = Props.of(() -> {
            log.add("start");
            return (context, message) -> handle(context, ((Actions) message).words());
        });
        subject = system.spawn(Props.durable(props, Durable.of()), "counter");
        recorder = system.spawn(Props.of(() -> this::record), "recorder");
        system.events().subscribe(recorder, Note.class);
    }

    private void record(Context context, Object message) {
        String text = message instanceof Note note ? note.text() : "forward";
        log.add(text);
        if (text.equals("ask") || text.equals("stream")) {
            context.reply(message);
        } else if (text.equals("stop")) {
            context.stop();
        }
    }

    private static String describe(Throwable error) {
        return (error instanceof MotetException ours ? ours.code() + ": " : "") + error.getMessage();
    }

    private void handle(Context context, String words) {
        for (String word : words.split(" ")) {
            if (word.equals("fail") || word.equals("retry") && context.attempt() < 3) {
                throw new IllegalStateException("broken");
            } else if (word.startsWith("late:")) {
                handleLate(word.substring("late:".length()));
                continue;
            }
            try {
                Code code = act(context, word);
                if (code != Code.OK) {
                    log.add(word + ": " + code);
                }
            } catch (RuntimeException error) {
                log.add(word + ": " + describe(error));
            }
        }
    }

    /** Acts as a function does that the kept handler has chained to an ask. */
    private void handleLate(String words) {
        Scope outer = keptScope.enter();
        handle(keptContext, words);
        Scope.restore(outer);
    }

    private Code act(Context context, String word) {
        Note note = new Note(word, padding);
        Actions add = new Actions("add", padding);
        Code code = Code.OK;
        switch (word) {
            case "add" -> context.save(new Total(total(context) + 1));
            case "total" -> log.add("total " + total(context));
            case "save-note" -> context.save(note);
            case "delete" -> context.deleteState();
            case "post" -> context.post(subject, add);
            case "cancel" -> context.cancelReminder("reminder");
            case "tell" -> code = recorder.tell(note);
            case "publish" -> system.events().publish(note);
            case "forward" -> code = context.forward(recorder);
            case "reply" -> code = context.reply(note);
            case "ask" -> recorder.ask(note, MINUTE);
            case "stream" -> new Collector<>(recorder.stream(note, MINUTE, Note.class), 1);
            case "stop" -> recorder.gracefulStop(MINUTE, note);
            case "bad-post" -> context.post(recorder, add);
            case "bad-save" -> context.save(new Note(null, null));
            case "bad-reply" -> context.reply(new Note(null, null));
            case "attempt" -> log.add("attempt " + context.attempt() + " of message [" + context.messageId() + "]");
            case "unhandled" -> context.unhandled();
            case "keep" -> {
                keptContext = context;
                keptScope = Scope.current();
            }
            case "retry" -> {}
            default -> context.remind("reminder", add, SCHEDULES.get(word));
        }
        return code;
    }

    private static long total(Context context) {
        return context.state(Total.class).map(Total::amount).orElse(0L);
    }

    private String ask(Actions actions) {
        try {
            return subject.ask(actions, MINUTE, Note.class).join().text();
        } catch (CompletionException failed) {
            return describe(failed.getCause());
        }
    }

    /** Returns the log of a command. */
    private String run(String command, String words) {
        log.clear();
        Actions actions = new Actions(words, padding);
        List<String> outcome = new ArrayList<>();
        switch (command) {
            case "ask" -> outcome.add("= " + ask(actions));
            case "tell" -> subject.tell(actions, recorder);
            case "post" -> subject.post(actions, "").join();
            case "late" -> handleLate(words);
            case "away", "back" -> kit.storeAway(command.equals("away"));
            case "crash" -> {
                kit.crash(1);
                startNode();
            }
            default -> kit.advance(MINUTE);
        }
        kit.advance(Duration.ofSeconds(5));
        log.addAll(outcome);
        return String.join(" | ", log);
    }

    private void runScenario(List<String> lines) {
        startNode();
        run("wait", "");
        for (String line : lines.subList(1, lines.size())) {
            String[] columns = (line + "\t\t").split("\t", -1);
            String found = run(columns[0], columns[1]);
            assertTrue(
                    found.matches(Pattern.quote(columns[2]).replace("*", "\\E[^|]*\\Q")),
                    lines.get(0) + ", with " + padding.length() + " bytes: " + line + ": the log is " + found);
        }
    }

    @Test
    void eachScenarioHasItsLogWithSmallAndLargeMessages() throws Exception {
        List<String> scenarios = List.of(Files.readString(FILE).strip().split("\n\n"));
        for (String scenario : scenarios.subList(1, scenarios.size())) {
            for (int size : new int[] {0, 100_000}) {
                padding = "x".repeat(size);
                TestKit.run(1, made -> {
                    kit = made;
                    runScenario(scenario.lines().toList());
                });
            }
        }
    }
}
