import dev.motet.Actor;
import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.MessageType;
import dev.motet.Props;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/** The scenarios of the contests with Motet's actors. */
public final class WithMotet {
    @MessageType("bench.Ball")
    record Ball(long number) {}

    @MessageType("bench.Credit")
    record Credit() {}

    @MessageType("bench.Question")
    record Question(byte[] data) {}

    private static final Props ECHO = Props.of(() -> (context, message) -> context.reply(message));

    private static final Props RECEIVER = Props.of(() -> (context, message) -> {
        if (((Ball) message).number() == 0) {
            context.reply(new Credit());
        }
    });

    private record Player(Rounds.Round round, ActorRef echo) implements Actor {
        @Override
        public void preStart(Context context) {
            context.tell(echo, new Ball(0));
        }

        @Override
        public void receive(Context context, Object message) {
            if (round.count(2)) {
                context.tell(echo, new Ball(((Ball) message).number() + 1));
            } else {
                round.finish();
                context.stop();
            }
        }
    }

    private static final class Sender implements Actor {
        private final Rounds.Round round;
        private final ActorRef receiver;
        private int inFlight = Rounds.BATCHES_IN_FLIGHT;

        Sender(Rounds.Round round, ActorRef receiver) {
            this.round = round;
            this.receiver = receiver;
        }

        @Override
        public void preStart(Context context) {
            for (int i = 0; i < inFlight; i++) {
                sendBatch(context);
            }
        }

        @Override
        public void receive(Context context, Object credit) {
            if (round.count(Rounds.BATCH)) {
                sendBatch(context);
            } else if (--inFlight == 0) {
                round.finish();
                context.stop();
            }
        }

        private void sendBatch(Context context) {
            for (int left = Rounds.BATCH - 1; left >= 0; left--) {
                context.tell(receiver, new Ball(left));
            }
        }
    }

    private final ActorSystem system;
    private final ActorRef echo;
    private final ActorRef receiver;

    /** server: the address of the process that has the echo actor; null for this process. */
    private WithMotet(ActorSystem system, String server) {
        this.system = system.register(Ball.class, Credit.class, Question.class);
        echo = server == null ? system.spawn(ECHO, "echo") : system.ref(server + "/user/echo");
        receiver = system.spawn(RECEIVER);
    }

    private double measure(String scenario, double seconds) throws Exception {
        return switch (scenario) {
            case "pingpong" -> pingPong(seconds);
            case "tell" -> tell(1, seconds);
            case "tell.4to1" -> tell(4, seconds);
            case "memory" -> idleBytes();
            case "ask" -> askMicroseconds(seconds);
            default -> throw new IllegalArgumentException("unknown scenario " + scenario);
        };
    }

    private double pingPong(double seconds) {
        Rounds.Round round = new Rounds.Round(seconds);
        system.spawn(Props.of(() -> new Player(round, echo)));
        return round.rate.join();
    }

    private double tell(int senders, double seconds) {
        return Rounds.together(senders, () -> {
            Rounds.Round round = new Rounds.Round(seconds);
            system.spawn(Props.of(() -> new Sender(round, receiver)));
            return round;
        });
    }

    private double idleBytes() throws Exception {
        Semaphore handled = new Semaphore(0);
        Props idle = Props.of(() -> (context, message) -> handled.release());
        return Rounds.idleBytes(handled, () -> system.spawn(idle).tell(new Ball(0)));
    }

    private double askMicroseconds(double seconds) {
        Question question = new Question(new byte[100]);
        Duration timeout = Duration.ofSeconds(5);
        List<Long> times = new ArrayList<>();
        Rounds.Round round = new Rounds.Round(seconds);
        do {
            long began = System.nanoTime();
            echo.ask(question, timeout, Question.class).join();
            times.add(System.nanoTime() - began);
        } while (round.elapsed() < seconds);
        times.sort(null);
        return times.get(times.size() / 2) / 1e3;
    }

    public static void main(String[] arguments) throws Exception {
        boolean serves = arguments.length > 0 && arguments[0].equals("serve");
        Config config = new Config().set("log.level", "warning").set("cluster.enabled", "off");
        try (ActorSystem system =
                ActorSystem.start(config.set("remote.enabled", arguments.length > 0 ? "on" : "off"))) {
            WithMotet program = new WithMotet(system, arguments.length == 0 || serves ? null : arguments[0]);
            if (serves) {
                System.out.println(system.address());
            }
            Rounds.answer(program::measure);
        }
    }
}
