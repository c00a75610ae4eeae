package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.motet.TraceBridge.Headers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Spans and baggage that a system shares with a tracing library. */
class TraceBridgeTest {
    private static final String RECORDED = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    private static final String UNSAMPLED = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00"; // is direct
    private static final Headers NONE = new Headers("", "", "");
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Object ORDER = new ActorTest.Number(1);

    private static final class Library implements TraceBridge {
        private final ThreadLocal<Headers> current = ThreadLocal.withInitial(() -> NONE);

        @Override
        public Headers current() {
            return current.get();
        }

        @Override
        public Runnable enter(Headers headers, Annotator span) {
            return enter(headers);
        }

        Runnable enter(Headers headers) {
            Headers before = current.get();
            current.set(headers);
            return () -> current.set(before);
        }
    }

    private final Library library = new Library();
    private final BlockingQueue<Object> seen = new LinkedBlockingQueue<>();

    private ActorSystem start() {
        return ActorSystem.start(new Config()
                        .set("remote.enabled", "off")
                        .set("log.level", "off")
                        .setTraceBridge(library))
                .register(ActorTest.Number.class);
    }

    private Object next() throws InterruptedException {
        return seen.poll(60, TimeUnit.SECONDS);
    }

    @Test
    void spanAndBaggageReachTheHandler() throws Exception {
        try (ActorSystem system = start()) {
            ActorRef last = system.spawn(Props.of(() -> (context, message) -> {
                seen.add(library.current());
                context.reply(message);
            }));
            for (Headers sent : List.of(
                    new Headers(RECORDED, "ot=th:8,shop=a", "a=1"),
                    new Headers(UNSAMPLED, "shop=b", "a=2"),
                    new Headers("", "", "a=3"),
                    NONE)) {
                library.enter(sent);
                last.ask(ORDER, PATIENCE).join();
                last.tell(ORDER);
                assertEquals(List.of(sent, sent, sent), List.of(next(), next(), library.current()));
            }
            system.spawn(Props.of(() -> (context, message) -> {
                        library.enter(new Headers(UNSAMPLED, "", "b=1,flag"));
                        last.tell(message, null);
                    }))
                    .tell(ORDER);
            assertEquals(new Headers(UNSAMPLED, "", "b=1"), next());
        }
    }

    @Test
    void aCallbackOfAnAskContinuesItsTrace() throws Exception {
        try (ActorSystem system = start()) {
            CompletableFuture<Void> chained = new CompletableFuture<>();
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> {
                chained.join();
                context.reply(message);
            }));
            library.enter(new Headers(RECORDED, "", "a=1"));
            echo.ask(ORDER, PATIENCE).thenRun(() -> seen.add(library.current()));
            chained.complete(null);
            assertEquals(library.current(), next());
        }
    }

    @Test
    void aSpanOfMotetIsCurrentInTheLibrary() {
        try (ActorSystem system = start()) {
            library.enter(new Headers(UNSAMPLED, "", "a=1"));
            try (Span span = system.span("sell")) {
                span.setBaggage("b", "2");
                assertEquals(new Headers(UNSAMPLED, "", "a=1,b=2"), library.current());
            }
            assertEquals(new Headers(UNSAMPLED, "", "a=1"), library.current());
        }
    }

    @Test
    void handlersInheritNoThreadLocalValues() throws Exception {
        ThreadLocal<String> request = new InheritableThreadLocal<>();
        request.set("of the start");
        try (ActorSystem system = ActorTest.newSystem()) {
            Props props = Props.of(() -> (context, message) -> seen.add(String.valueOf(request.get())));
            system.spawn(props).tell(ORDER);
            assertEquals("null", next());
        }
    }
}
