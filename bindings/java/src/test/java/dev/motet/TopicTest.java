package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.motet.testkit.Probe;
import dev.motet.topic.Service;
import dev.motet.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The handles of topics and services. tests/sim/topic_test.cpp has their rules. */
class TopicTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @MessageType("test.News")
    record News(String text) {}

    private static ActorSystem startAlone() {
        return ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))
                .register(News.class);
    }

    @Test
    void serviceIsFoundWatchedAndAsked() {
        Collector<List<ActorRef>> listings;
        try (ActorSystem system = startAlone()) {
            Service echoes = system.service("the echoes").withTimeout(LONG);
            listings = new Collector<>(echoes.changes(), Long.MAX_VALUE);
            assertEquals(List.of(), listings.await(0));
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            echoes.add(echo).join();
            assertEquals(List.of(echo), listings.await(1));
            assertEquals(List.of(echo), echoes.actors().join());
            assertEquals(
                    new News("rain"), echoes.ref().ask(new News("rain"), LONG).join());
            echoes.remove(echo).join();
            assertEquals(List.of(), listings.await(2));
        }
        assertEquals(Collector.COMPLETE, listings.await(3));
    }

    @Test
    void topicReachesSubscribersAndGroups() {
        try (ActorSystem system = startAlone()) {
            Topic news = system.topic("General Chat");
            Probe alone = new Probe(system);
            Probe first = new Probe(system);
            Probe second = new Probe(system);
            news.subscribe(alone.ref()).join();
            news.subscribe(first.ref(), "readers").join();
            news.subscribe(second.ref(), "readers").join();
            news.publish(new News("rain"));
            news.publish(new News("sun"));
            alone.expect(new News("rain"));
            assertNotEquals(first.expect(News.class), second.expect(News.class));
            news.unsubscribe(first.ref()).join();
            assertEquals(
                    Set.of(alone.ref(), second.ref()), Set.copyOf(news.actors().join()));
            assertEquals(Code.OK, system.topic("empty").publish(new News("lost")));
            assertEquals(Code.STOPPED, system.requiredTopic("empty").publish(new News("lost")));
        }
    }
}
