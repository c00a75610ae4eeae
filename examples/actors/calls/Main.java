import dev.motet.*;

static final Duration TIMEOUT = Duration.ofSeconds(60);

@MessageType("text.Line")
record Line(String text) {}

@MessageType("text.Word")
record Word(String text) {}

void split(Context context, Object line) {
    context.replyStream(Arrays.stream(((Line) line).text().split(" ")).map(Word::new));
}

static class Printer implements Flow.Subscriber<Word> {
    final CompletableFuture<Void> done = new CompletableFuture<>();

    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    public void onNext(Word word) {
        IO.println(word.text());
    }

    public void onError(Throwable error) {
        done.completeExceptionally(error);
    }

    public void onComplete() {
        done.complete(null);
    }
}

void main() {
    Config config = new Config().set("log.level", "error").register(Line.class, Word.class);
    try (var system = ActorSystem.start(config)) {
        ActorRef splitter = system.spawn(Props.of(() -> this::split), "splitter");
        Printer printer = new Printer();
        splitter.stream(new Line("one by one"), TIMEOUT, Word.class).subscribe(printer);
        printer.done.join();
    }
}
