package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.motet.load.GetLoads;
import dev.motet.load.Loads;
import dev.motet.load.SetLoad;
import dev.motet.testkit.Probe;
import dev.motet.topic.Service;
import dev.motet.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Topics, services and the load of members. */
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
            List<Probe> readers = List.of(new Probe(system), new Probe(system));
            news.subscribe(alone.ref()).join();
            readers.forEach(reader -> news.subscribe(reader.ref(), "readers").join());
            news.publish(new News("rain"));
            news.publish(new News("sun"));
            alone.expect(new News("rain"));
            alone.expect(new News("sun"));
            assertEquals(
                    List.of("rain", "sun"),
                    readers.stream()
                            .map(reader -> reader.expect(News.class).text())
                            .sorted()
                            .toList());
            readers.forEach(reader -> news.unsubscribe(reader.ref()).join());
            assertEquals(List.of(alone.ref()), news.actors().join());
            assertEquals(Code.OK, system.topic("empty").publish(new News("lost")));
            assertEquals(Code.STOPPED, system.requiredTopic("empty").publish(new News("lost")));
        }
    }

    @Test
    void metricOfTheProgramCanBeRead() throws Exception {
        try (ActorSystem system = ActorSystem.start(
                new Config().set("cluster.load.interval", "1s").set("log.level", "off"))) {
            system.cluster().join(system.address());
            system.cluster().waitUp(LONG);
            ActorRef load = system.ref("/system/load");
            load.tell(new SetLoad("gpu", 70));
            assertEquals(
                    new Loads("gpu", Map.of(system.address(), 70L)),
                    load.ask(new GetLoads("gpu"), LONG).get());
        }
    }
}
