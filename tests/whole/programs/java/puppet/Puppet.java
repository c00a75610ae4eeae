import dev.motet.*;
import dev.motet.router.*;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The program of puppet.py in Java: java Puppet SOCKET. */
public class Puppet implements Actor {
    @MessageType("whole.Do")
    record Do(long job, String load) {}

    @MessageType("whole.Note")
    record Note(String text) {}

    record Arguments(long spawn) {}

    private static final AtomicLong TOKENS = new AtomicLong();
    private static final Map<String, ActorRef> SPAWNED = new ConcurrentHashMap<>();
    private static ActorSystem system;
    private static String socket;

    private final long token = TOKENS.incrementAndGet();
    private final long spawn;

    Puppet(Arguments arguments) {
        spawn = arguments.spawn();
    }

    public static void main(String[] arguments) {
        socket = arguments[0];
        system = ActorSystem.start(new Config().loadEnvironment().register(Do.class, Note.class));
        system.registerActor("whole.Puppet", Arguments.class, Puppet::new);
        ActorRef observer = system.spawn(Props.of(() -> new Puppet(new Arguments(0))), "observer");
        system.events().subscribe(observer, DeadLetter.class);
        IO.println(system.address());
        Thread.ofPlatform().daemon().start(() -> {
            for (String line = IO.readln(); line != null; line = IO.readln()) {
                String order = line;
                Thread.ofPlatform().daemon().start(() -> converse(null, order, "order"));
            }
        });
        system.waitClosed();
    }

    @Override
    public void preStart(Context context) {
        converse(context, token, "start", spawn, context.self().path());
    }

    @Override
    public void preRestart(Context context, Failure reason) {
        converse(context, token, "pre_restart", "");
    }

    @Override
    public void postStop(Context context) {
        converse(context, token, "post_stop", "");
    }

    @Override
    public void receive(Context context, Object message) {
        switch (message) {
            case Do it -> converse(context, token, "do", it.job(), pathOf(context.sender()));
            case Note it -> converse(context, token, "note", it.text());
            case Terminated(var ref, var confirmed, var lost) ->
                converse(context, token, "terminated", ref.path(), confirmed, lost);
            case DeadLetter it -> converse(context, token, "dead_letter", it.type(), it.trace(), it.cause());
            default -> {}
        }
    }

    private static void converse(Context context, Object... words) {
        try (var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            var commands = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
            var results = Channels.newWriter(channel, StandardCharsets.UTF_8);
            MotetException last = null;
            while (true) {
                for (int i = 0; i < words.length; i++) {
                    results.write(words[i].toString().replace('\n', ' ') + (i + 1 < words.length ? "\t" : "\n"));
                }
                results.flush();
                String line = commands.readLine();
                if (line == null) return;
                if (line.equals("fail")) throw new IllegalStateException("scripted");
                if (line.equals("raise")) throw last;
                try {
                    words = new Object[] {"OK", obey(context, line.split("\t", -1))};
                } catch (MotetException | CompletionException failure) {
                    last = failure instanceof MotetException it ? it : (MotetException) failure.getCause();
                    words = new Object[] {last.code(), last.retriable(), last.getMessage()};
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException failure) {
            throw new IllegalStateException(failure);
        }
    }

    @SuppressWarnings("try")
    private static Object obey(Context context, String[] it) throws InterruptedException {
        switch (it[0]) {
            case "spawn" -> {
                Props props = Props.ofType("whole.Puppet", new Arguments(Long.parseLong(it[2])));
                for (int i = 3; i < it.length; i += 2) props = props.with(it[i], it[i + 1]);
                ActorRef ref = context == null ? system.spawn(props, it[1]) : context.spawn(props, it[1]);
                SPAWNED.put(ref.path(), ref);
                return ref.path();
            }
            case "tell", "ask" -> {
                try (var _ = system.span("send", it[4])) {
                    ActorRef target = ref(context, it[1]);
                    if (it[0].equals("tell")) return target.tell(message(it), context == null ? null : context.self());
                    Object reply = target.ask(message(it), seconds(it[5])).join();
                    return reply instanceof Routees(var routees) ? routees.size() : "";
                }
            }
            case "child" -> {
                return pathOf(context.child(it[1]));
            }
            case "metrics" -> {
                return system.metrics();
            }
            case "sleep" -> Thread.sleep(seconds(it[1]));
            case "graceful_stop" ->
                ref(context, it[1]).gracefulStop(seconds(it[2])).join();
            case "timer" -> context.timer(it[1], seconds(it[4]), message(it));
            case "periodic_timer" -> context.periodicTimer(it[1], seconds(it[4]), seconds(it[4]), message(it));
            case "watch" -> context.watch(ref(context, it[1]));
            case "unwatch" -> context.unwatch(ref(context, it[1]));
            case "stop" -> ref(context, it[1]).stop();
            case "stash" -> context.stash();
            case "unstash" -> context.unstashAll();
            case "reply" -> context.reply(new Note("done"));
            case "alive" -> system.checkAlive();
            case "ready" -> system.checkReady();
            default -> throw new IllegalArgumentException(it[0]);
        }
        return "";
    }

    private static Object message(String[] command) {
        String[] values = command[3].split(" ", -1);
        return switch (command[2]) {
            case "do" -> new Do(Long.parseLong(values[0]), "x".repeat(Integer.parseInt(values[1])));
            case "note" -> new Note(command[3]);
            case "adjust" -> new AdjustPoolSize(Long.parseLong(values[0]));
            case "routees" -> new GetRoutees();
            case "broadcast_pill" -> new Broadcast(new PoisonPill());
            default -> new PoisonPill();
        };
    }

    private static ActorRef ref(Context context, String path) {
        return path.equals("..") ? context.parent() : SPAWNED.containsKey(path) ? SPAWNED.get(path) : system.ref(path);
    }

    private static String pathOf(ActorRef ref) {
        return ref == null ? "" : ref.path();
    }

    private static Duration seconds(String text) {
        return Duration.ofNanos(Math.round(Double.parseDouble(text) * 1e9));
    }
}
