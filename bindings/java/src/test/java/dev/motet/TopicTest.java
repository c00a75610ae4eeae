package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.motet.load.GetLoads;
import dev.motet.load.Loads;
import dev.motet.load.SetLoad;
import dev.motet.testkit.Probe;
import dev.motet.topic.GetListing;
import dev.motet.topic.Listing;
import dev.motet.topic.Subscribe;
import dev.motet.topic.Subscribed;
import dev.motet.topic.Unsubscribe;
import dev.motet.topic.Unsubscribed;
import dev.motet.topic.WatchListing;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Topics, services and the load of members. */
class TopicTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @MessageType("test.News")
    record News(String text) {}

    @Test
    void serviceIsFoundAndAsked() throws Exception {
        try (ActorSystem system = ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))) {
            ActorRef echoes = system.ref("/services/echoes");
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            assertEquals(new Subscribed(echoes), echoes.ask(new Subscribe(echo), LONG).get());
            assertEquals(new News("rain"), echoes.ask(new News("rain"), LONG).get());
            assertEquals(new Listing("/services/echoes", List.of(echo)), echoes.ask(new GetListing(), LONG).get());
            assertEquals(new Unsubscribed(echoes), echoes.ask(new Unsubscribe(echo), LONG).get());
        }
    }

    @Test
    void watcherReceivesEachListing() {
        try (ActorSystem system = ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))) {
            ActorRef tills = system.ref("/services/tills");
            ActorRef till = system.spawn(Props.of(() -> (context, message) -> {}));
            Probe watcher = new Probe(system);
            tills.tell(new WatchListing(watcher.ref()));
            watcher.expect(new Listing("/services/tills", List.of()));
            tills.tell(new Subscribe(till));
            watcher.expect(new Listing("/services/tills", List.of(till)));
            tills.tell(new Unsubscribe(till));
            watcher.expect(new Listing("/services/tills", List.of()));
        }
    }

    @Test
    void figureOfTheProgramCanBeRead() throws Exception {
        try (ActorSystem system = ActorSystem.start(new Config().set("cluster.load.interval", "1s").set("log.level", "off"))) {
            system.cluster().join(system.address());
            system.cluster().awaitUp(LONG);
            ActorRef load = system.ref("/system/load");
            load.tell(new SetLoad("gpu", 70));
            assertEquals(new Loads("gpu", Map.of(system.address(), 70L)), load.ask(new GetLoads("gpu"), LONG).get());
        }
    }
}
