import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.MessageType;
import dev.motet.Props;
import java.time.Duration;

/** The Java program of workers_test.py. python/worker.py describes its arguments. */
public class Worker {
    @MessageType("test.Request")
    record Request(String action) {}

    @MessageType("test.Reply")
    record Reply(String text, long pid) {}

    public static void main(String[] arguments) {
        try (ActorSystem system =
                ActorSystem.start(new Config().loadEnvironment().register(Request.class, Reply.class))) {
            if (arguments[0].equals("parent")) {
                ActorRef worker =
                        system.spawn(Props.ofType("test.Worker", null).with("process.command", arguments[1]), "worker");
                System.out.println(worker.ask(new Request(""), Duration.ofSeconds(60), Reply.class)
                        .join()
                        .text());
            } else {
                Reply reply = new Reply(
                        "java " + arguments[1], ProcessHandle.current().pid());
                system.registerActor("test.Worker", Object.class, unused -> (context, message) -> context.reply(reply));
                system.waitClosed();
            }
        }
    }
}
