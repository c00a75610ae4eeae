import dev.motet.*;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

public class Main {
    @MessageType("mail.Send")
    record Send(String to) {}

    @MessageType("mail.Sent")
    record Sent(String to) {}

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Send.class, Sent.class);
        Props queue = Props.workQueue(WorkQueue.of("mailers"));
        try (var system = ActorSystem.start(config)) {
            system.spawn(queue, "mails").post(new Send("Ada"), "welcome-ada").join();
            System.out.println("the job is stored");
        }

        var done = new CompletableFuture<String>();
        Actor mail = (context, job) -> {
            String to = ((Send) job).to();
            context.reply(new Sent(to)); // ends the job
            done.complete(to);
        };
        try (var system = ActorSystem.start(config)) {
            system.spawn(queue, "mails");
            system.service("mailers").add(system.spawn(Props.of(() -> mail))).join();
            System.out.println("sent to " + done.orTimeout(60, TimeUnit.SECONDS).join());
        }
    }
}
