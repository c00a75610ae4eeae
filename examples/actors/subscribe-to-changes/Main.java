import dev.motet.*;

record Reader(BlockingQueue<Long> counts) implements Flow.Subscriber<Long> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Long count) {
        counts.add(count);
    }

    @Override
    public void onError(Throwable error) {
        error.printStackTrace();
    }

    @Override
    public void onComplete() {}
}

void main() throws InterruptedException {
    try (var system =
            ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "error"))) {
        var visits = system.replicatedMap("shop").counter("visits");
        var counts = new LinkedBlockingQueue<Long>();
        visits.changes().subscribe(new Reader(counts));
        while (true) {
            long count = counts.take();
            IO.println(count + " visits");
            if (count == 2) {
                break;
            }
            visits.add(1).join();
        }
    }
}
