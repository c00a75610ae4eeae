package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.motet.store.ListKeys;
import dev.motet.testkit.TestKit;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The scenarios of tests/vectors/methods.tsv, which describes the classes and the commands. */
class MethodScenariosTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    static class NoFunds extends Refusal {
        private static final long serialVersionUID = 1;
    }

    record Dish(String name) {}

    @EntityName("cooks")
    interface Cook {
        default Dish cook() {
            return new Dish("soup");
        }

        default Stream<Dish> recite() {
            return Stream.of(new Dish("soup"), new Dish("tea"));
        }
    }

    @EntityName("ledgers")
    interface Ledger {
        void append();
    }

    static class LedgerEntity extends Entity<Ledger> implements Ledger {
        final RowList<Long> lines = new RowList<>();

        public void append() {
            lines.append(1L);
        }
    }

    @EntityName("subjects")
    interface Subject {
        void run(String words, String padding);

        long plus(long amount);

        Stream<Long> count();

        void got(Long outcome);

        void ended(Object outcome);

        void served(Dish outcome);

        void listed(List<Dish> outcome);

        void lost(Failure outcome);
    }

    class SubjectEntity extends Entity<Subject> implements Subject {
        long total;

        @Override
        protected void preStart() {
            log.add("start");
        }

        @Override
        protected void receive(Object message) {
            log.add("receive");
        }

        public void run(String words, String padding) {
            Stream.of(words.split(" ")).filter(word -> !word.isEmpty()).forEach(this::act);
        }

        private void act(String word) {
            switch (word) {
                case "add" -> total++;
                case "total" -> log.add("total " + total);
                case "delete" -> context().deleteState();
                case "refuse" -> throw new NoFunds();
                case "post-plus" -> postPlus().done(self -> self.got(outcome())).failed(self -> self.lost(outcome()));
                case "post-run", "post-refusal" ->
                    context()
                            .post(context().self(), self -> self.run(word.equals("post-run") ? "" : "refuse", ""))
                            .done(self -> self.ended(outcome()))
                            .failed(self -> self.lost(outcome()));
                case "post-unfit" -> postPlus().done(self -> self.listed(outcome()));
                case "post-unfit-failed" -> postPlus().failed(self -> self.got(outcome()));
                case "post-callback" -> context().post(context().self(), self -> self.got(1L));
                case "cook" ->
                    context().start("meal", Task.of(Cook.class, Cook::cook), self -> self.served(outcome()), null);
                case "recite" ->
                    context().start("meal", Task.of(Cook.class, Cook::recite), self -> self.listed(outcome()), null);
                default -> throw new IllegalStateException(word);
            }
        }

        private PostedCall<Subject> postPlus() {
            return context().post(context().self(), self -> self.plus(5));
        }

        public long plus(long amount) {
            return total += amount;
        }

        public Stream<Long> count() {
            log.add("count");
            return Stream.of(1L);
        }

        public void got(Long outcome) {
            log.add("got " + outcome);
        }

        public void ended(Object outcome) {
            log.add("ended");
        }

        public void served(Dish outcome) {
            log.add("served " + outcome.name());
        }

        public void listed(List<Dish> outcome) {
            log.add("listed "
                    + String.join(",", outcome.stream().map(Dish::name).toList()));
        }

        public void lost(Failure outcome) {
            log.add("lost " + (outcome.isRefusal(NoFunds.class) ? "NoFunds" : outcome));
        }
    }

    private final List<String> log = new CopyOnWriteArrayList<>();
    private TestKit kit;
    private ActorSystem system;
    private boolean isDurable;
    private String padding;

    private void start() {
        system = ActorSystem.start(new Config().set("log.level", "off").set("cluster.url", "sqlite:test.db"));
        Props subjects = Props.of(Subject.class, SubjectEntity::new);
        system.host(isDurable ? subjects : subjects.notDurable(), Entities.of().partitions(1));
        system.host(Props.of(Ledger.class, LedgerEntity::new), Entities.of().partitions(1));
        kit.advance(MINUTE);
    }

    /** Returns the result of the command, or null. */
    private String send(String command, String words) {
        Subject ada = system.entity(Subject.class, "ada");
        Invocation<?> call = Invocation.ofVoid(ada, subject -> subject.run(words, padding));
        Message message = new Message(words, Map.of("outcome", 1));
        switch (command) {
            case "call" -> ada.run(words, padding);
            case "keyed" -> call.withIdempotencyKey("k").call();
            case "post" -> Invocation.await(call.post());
            case "ask" -> Invocation.await(ActorRef.of(ada).ask(message, MINUTE));
            case "store" -> Invocation.await(ActorRef.of(ada).post(message, "", MINUTE));
            case "append" -> system.entity(Ledger.class, "ada").append();
            case "listed" -> {
                var page = system.storedKeys(words, new ListKeys("", "", 10), MINUTE);
                return page.join().keys().isEmpty() ? "no" : "yes";
            }
            default -> {
                if (command.equals("tell")) {
                    call.tell();
                } else if (command.equals("serve")) {
                    system.serve(Cook.class, () -> new Cook() {}, 1);
                } else {
                    kit.crash(1);
                    start();
                }
                return null;
            }
        }
        return "ok";
    }

    private void runScenario(List<String> lines) {
        start();
        for (String line : lines.subList(1, lines.size())) {
            String[] columns = (line + "\t\t").split("\t", -1);
            log.clear();
            String result;
            try {
                result = send(columns[0], columns[1]);
            } catch (MotetException error) {
                result = error instanceof Refusal refusal
                        ? refusal.name()
                        : error.code().name();
            }
            kit.advance(Duration.ofSeconds(5));
            if (result != null) {
                log.add("= " + result);
            }
            String place = lines.get(0) + (isDurable ? "" : ", in memory with " + padding.length()) + ": " + line;
            assertEquals(columns[2], String.join(" | ", log), place);
        }
    }

    @Test
    void eachScenarioHasItsLog() throws Exception {
        String file = Files.readString(StepScenariosTest.FILE.resolveSibling("methods.tsv"));
        List<String> scenarios = List.of(file.strip().split("\n\n"));
        for (String scenario : scenarios.subList(1, scenarios.size())) {
            for (int way = 0; way < (scenario.startsWith("durable:") ? 1 : 3); way++) {
                isDurable = way == 0;
                padding = "x".repeat(way == 2 ? 100_000 : 0);
                TestKit.run(1, made -> {
                    kit = made;
                    runScenario(scenario.lines().toList());
                });
            }
        }
    }
}
