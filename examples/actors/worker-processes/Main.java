import dev.motet.*;

public class Main {
    @MessageType("text.Line")
    record Line(String text) {}

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Line.class);
        try (var system = ActorSystem.start(config)) {
            if (arguments.length > 0) { // in the worker
                Actor shout = (context, line) -> context.reply(new Line(((Line) line).text() + "!"));
                system.registerActor("text.Shouter", null, none -> shout);
                system.waitClosed();
                return;
            }
            String classes = System.getProperty("java.class.path");
            WorkerProcess command = WorkerProcess.of("java", "-cp", classes, "Main", "worker");
            Props props = Props.workerProcess(Props.ofType("text.Shouter", null), command);
            ActorRef shouter = system.spawn(props, "shouter");
            System.out.println(shouter.ask(new Line("hello"), Line.class).join().text());
        }
    }
}
