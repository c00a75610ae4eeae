import dev.motet.*;

public class Main {
    @MessageType("model.Image")
    record Image(NdArray pixels) {}

    @MessageType("model.Dark")
    record Dark(long count) {}

    static void count(Context context, Object image) {
        long dark = 0;
        for (float pixel : ((Image) image).pixels().toFloats()) {
            dark += pixel == 0 ? 1 : 0;
        }
        context.reply(new Dark(dark));
    }

    public static void main(String[] arguments) {
        Config config = new Config().set("log.level", "error").register(Image.class, Dark.class);
        try (var server = ActorSystem.start(config);
                var camera = ActorSystem.start(config)) {
            server.spawn(Props.of(() -> Main::count), "model");
            ActorRef model = camera.ref(server.address() + "/user/model");
            Image image = new Image(NdArray.of(new float[1000 * 1000]).reshape(1000, 1000));
            System.out.println(model.ask(image, Dark.class).join().count() + " dark pixels");
        }
    }
}
