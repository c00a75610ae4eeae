import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.UntypedAbstractActor;

/** The scenarios of WithMotet.java with Pekko's classic actors, which also have a sender for each message. */
public final class WithPekko {
    record Ball(long number) {}

    record Credit() {}

    static final class Echo extends UntypedAbstractActor {
        @Override
        public void onReceive(Object message) {
            getSender().tell(message, getSelf());
        }
    }

    static final class Receiver extends UntypedAbstractActor {
        @Override
        public void onReceive(Object message) {
            if (((Ball) message).number() == 0) {
                getSender().tell(new Credit(), getSelf());
            }
        }
    }

    static final class Idle extends UntypedAbstractActor {
        static final Semaphore HANDLED = new Semaphore(0);

        @Override
        public void onReceive(Object message) {
            HANDLED.release();
        }
    }

    static final class Player extends UntypedAbstractActor {
        private final Rounds.Round round;
        private final ActorRef echo;

        Player(Rounds.Round round, ActorRef echo) {
            this.round = round;
            this.echo = echo;
        }

        @Override
        public void preStart() {
            echo.tell(new Ball(0), getSelf());
        }

        @Override
        public void onReceive(Object message) {
            if (round.count(2)) {
                echo.tell(new Ball(((Ball) message).number() + 1), getSelf());
            } else {
                round.finish();
                getContext().stop(getSelf());
            }
        }
    }

    static final class Sender extends UntypedAbstractActor {
        private final Rounds.Round round;
        private final ActorRef receiver;
        private int inFlight = Rounds.BATCHES_IN_FLIGHT;

        Sender(Rounds.Round round, ActorRef receiver) {
            this.round = round;
            this.receiver = receiver;
        }

        @Override
        public void preStart() {
            for (int i = 0; i < inFlight; i++) {
                sendBatch();
            }
        }

        @Override
        public void onReceive(Object credit) {
            if (round.count(Rounds.BATCH)) {
                sendBatch();
            } else if (--inFlight == 0) {
                round.finish();
                getContext().stop(getSelf());
            }
        }

        private void sendBatch() {
            for (int left = Rounds.BATCH - 1; left >= 0; left--) {
                receiver.tell(new Ball(left), getSelf());
            }
        }
    }

    static final class Parent extends UntypedAbstractActor {
        private static final Props CHILD = Props.create(Echo.class, Echo::new);
        private final Rounds.Round round;
        private int alive;

        Parent(Rounds.Round round) {
            this.round = round;
        }

        @Override
        public void preStart() {
            alive = Rounds.BATCH;
            List<ActorRef> children = Stream.generate(() -> getContext().actorOf(CHILD))
                    .limit(alive)
                    .toList();
            children.forEach(getContext()::watch);
            children.forEach(getContext()::stop);
        }

        @Override
        public void onReceive(Object terminated) {
            if (--alive > 0) {
                return;
            }
            if (round.count(Rounds.BATCH)) {
                preStart();
            } else {
                round.finish();
                getContext().stop(getSelf());
            }
        }
    }

    private final ActorSystem system =
            ActorSystem.create("bench", ConfigFactory.parseString("pekko.loglevel = WARNING"));
    private final ActorRef echo = system.actorOf(Props.create(Echo.class, Echo::new));
    private final ActorRef receiver = system.actorOf(Props.create(Receiver.class, Receiver::new));

    private double measure(String scenario, double seconds) throws Exception {
        return switch (scenario) {
            case "pingpong" -> pingPong(seconds);
            case "tell" -> tell(1, seconds);
            case "tell.4to1" -> tell(4, seconds);
            case "memory" -> idleBytes();
            case "spawn" -> spawn(seconds);
            default -> throw new IllegalArgumentException("unknown scenario " + scenario);
        };
    }

    private double pingPong(double seconds) {
        Rounds.Round round = new Rounds.Round(seconds);
        system.actorOf(Props.create(Player.class, () -> new Player(round, echo)));
        return round.rate.join();
    }

    private double tell(int senders, double seconds) {
        return Rounds.together(senders, () -> {
            Rounds.Round round = new Rounds.Round(seconds);
            system.actorOf(Props.create(Sender.class, () -> new Sender(round, receiver)));
            return round;
        });
    }

    private double spawn(double seconds) {
        Rounds.Round round = new Rounds.Round(seconds);
        system.actorOf(Props.create(Parent.class, () -> new Parent(round)));
        return round.rate.join();
    }

    private double idleBytes() throws Exception {
        Props idle = Props.create(Idle.class, Idle::new);
        return Rounds.idleBytes(Idle.HANDLED, () -> system.actorOf(idle).tell(new Ball(0), ActorRef.noSender()));
    }

    public static void main(String[] arguments) throws Exception {
        try {
            Rounds.answer(new WithPekko()::measure);
        } catch (Exception failure) {
            failure.printStackTrace();
        }
        Runtime.getRuntime().halt(0); // Pekko's threads would keep the process alive.
    }
}
