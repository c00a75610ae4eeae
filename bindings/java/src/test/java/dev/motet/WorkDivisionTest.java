package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.motet.load.SetLoad;
import dev.motet.partition.PartitionShare;
import dev.motet.partition.SetPartitionShare;
import dev.motet.testkit.Await;
import dev.motet.testkit.TestKit;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The division of work between two simulated members: shares of partitions, and routing by load. */
class WorkDivisionTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @MessageType("test.Locate")
    record Locate(int key) {}

    @MessageType("test.Location")
    record Location(String address) {}

    private static ActorSystem startMember() {
        ActorSystem system = ActorSystem.start(new Config()
                .set("log.level", "off")
                .set("system.name", "Kit")
                .set("cluster.seed-nodes", "motet.tcp://Kit@10.0.0.1:2551")
                .set("cluster.load.interval", "1s"));
        system.cluster().waitUp(LONG);
        return system.register(Locate.class, Location.class);
    }

    private static Props locator() {
        return Props.of(() -> (context, message) ->
                context.reply(new Location(context.system().address())));
    }

    /** Sends 100 requests with different keys. Returns how many of them the member has handled. */
    private static long handledBy(ActorSystem member, ActorRef target) {
        return IntStream.range(0, 100)
                .filter(key -> target.ask(new Locate(key), LONG, Location.class)
                        .join()
                        .address()
                        .equals(member.address()))
                .count();
    }

    @Test
    void partitionsFollowANewShare() throws Exception {
        TestKit.run(1, kit -> {
            try (ActorSystem first = startMember();
                    ActorSystem second = startMember()) {
                Props locators = Props.partitions(locator(), Partitions.of(4).key("key"));
                ActorRef here = first.spawn(locators, "locators");
                ActorRef there =
                        second.spawn(Props.partitions(locators, Partitions.of(4).weight(0)), "locators");
                assertEquals(0, handledBy(second, here));
                assertEquals(
                        new PartitionShare(7, "0-3"),
                        there.ask(new SetPartitionShare(7, "0-3"), LONG).join());
                Await.until(() -> handledBy(second, here) == 100, LONG);
            }
        });
    }

    @Test
    void adaptiveRouterSendsLessToABusyMember() throws Exception {
        TestKit.run(1, kit -> {
            try (ActorSystem idle = startMember();
                    ActorSystem busy = startMember()) {
                idle.spawn(locator(), "locator");
                busy.spawn(locator(), "locator");
                idle.ref("/system/load").tell(new SetLoad("gpu", 0));
                busy.ref("/system/load").tell(new SetLoad("gpu", 80));
                ActorRef router = idle.spawn(Props.group(new Routing.Adaptive("gpu"), List.of("/user/locator"))
                        .acrossCluster(ClusterRouter.of()));
                Await.until(() -> handledBy(busy, router) == 10, LONG); // the weights are 1 and 1/9
            }
        });
    }
}
