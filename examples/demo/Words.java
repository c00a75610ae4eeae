import dev.motet.*;

/** Hosts a durable entity for each word. words.cpp and words.go do the same, so the three share the words. */
public class Words {
    @MessageType("demo.Add")
    record Add(long times) {}

    @MessageType("demo.Get")
    record Get() {}

    @MessageType("demo.Total")
    record Total(long times, String host) {}

    @MessageType("demo.Count")
    record Count(long times) {} // the state

    static void word(Context context, Object message) {
        long times = context.state(Count.class).map(Count::times).orElse(0L);
        if (message instanceof Add add) {
            times += add.times();
            context.save(new Count(times));
        }
        context.reply(new Total(times, "Java"));
    }

    public static void main(String[] arguments) {
        Config config = new Config().register(Add.class, Get.class, Total.class, Count.class);
        try (var system = ActorSystem.start(config)) {
            system.host("words", Props.durable(Props.of(() -> Words::word), Durable.of()));
            system.waitClosed();
        }
    }
}
