import dev.motet.*;

@MessageType("model.Image")
record Image(NdArray pixels) {}

@MessageType("model.Dark")
record Dark(long count) {}

void count(Context context, Object image) {
    long dark = 0;
    for (float pixel : ((Image) image).pixels().toFloats()) {
        dark += pixel == 0 ? 1 : 0;
    }
    context.reply(new Dark(dark));
}

void main() {
    Config config = new Config().set("log.level", "error").register(Image.class, Dark.class);
    try (var server = ActorSystem.start(config);
            var camera = ActorSystem.start(config)) {
        server.spawn(Props.of(() -> this::count), "model");
        ActorRef model = camera.ref(server.address() + "/user/model");
        Image image = new Image(NdArray.of(new float[1000 * 1000]).reshape(1000, 1000));
        IO.println(model.ask(image, Dark.class).join().count() + " dark pixels");
    }
}
