package dev.motet;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.motet.internal.ffi.Motet;
import dev.motet.map.AddToCounter;
import dev.motet.map.AddToSet;
import dev.motet.map.DataUpdated;
import dev.motet.map.Entries;
import dev.motet.map.Entry;
import dev.motet.map.GetData;
import dev.motet.map.GetEntries;
import dev.motet.map.GetEntry;
import dev.motet.map.MergedData;
import dev.motet.map.PutEntry;
import dev.motet.map.RemoveData;
import dev.motet.map.RemoveFromSet;
import dev.motet.map.SetFlag;
import dev.motet.map.SetRegister;
import dev.motet.map.SubscribeData;
import dev.motet.map.SubscribeEntries;
import dev.motet.testkit.Probe;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Replicated maps: put, get, remove and subscribe with typed values. */
class MapTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @MessageType("test.Price")
    record Price(long amount) {}

    private ActorSystem system;
    private ActorRef shop;

    @BeforeEach
    void start() {
        system = ActorSystem.start(new Config().set("remote.enabled", "off").set("log.level", "off"))
                .register(Price.class);
        shop = system.spawn(Props.replicatedMap(), "shop");
    }

    @AfterEach
    void close() {
        system.close();
    }

    private Object ask(Object message) throws Exception {
        return shop.ask(message, LONG).get();
    }

    @Test
    void whatIsPutIsThere() throws Exception {
        Entry bread = new Entry("price/bread", new Price(3));
        assertEquals(bread, ask(new PutEntry("price/bread", new Price(3))));
        assertEquals(bread, ask(new GetEntry("price/bread")));
        Entry apples = new Entry("price/apples", new Price(2));
        assertEquals(apples, ask(new PutEntry("price/apples", new Price(2))));
        assertEquals(new Entries(List.of(apples, bread)), ask(new GetEntries("price/")));
        shop.tell(new PutEntry("price/bread", null));
        assertEquals(new Entry("price/bread", null), ask(new GetEntry("price/bread")));
        assertThrows(ExecutionException.class, () -> ask(new PutEntry("", new Price(3))));
    }

    @Test
    void dataThatMerges() throws Exception {
        assertEquals(new DataUpdated("cart/sum"), ask(new AddToCounter("cart/sum", -3, "majority")));
        shop.tell(new AddToSet("cart/items", "tea"));
        shop.tell(new AddToSet("cart/items", "milk"));
        shop.tell(new RemoveFromSet("cart/items", "tea"));
        shop.tell(new SetFlag("cart/paid", true));
        shop.tell(new SetRegister("cart/note", "ring twice"));
        MergedData cart = new MergedData("cart", Map.of("cart/sum", -3L), Map.of("cart/items", List.of("milk")),
                List.of("cart/paid"), Map.of("cart/note", "ring twice"));
        assertEquals(cart, ask(new GetData("cart", "all")));
        shop.tell(new RemoveData("cart"));
        assertEquals(new MergedData("", Map.of(), Map.of(), List.of(), Map.of()), ask(new SubscribeData("")));
    }

    @Test
    void anEntryThatDoesNotFitHasNoType() throws Exception {
        Entry apples = new Entry("price/apples", new Message("test.Price", Map.of("amount", "two")));
        Entry bread = new Entry("price/bread", new Price(3));
        shop.tell(new PutEntry(apples.key(), apples.value()));
        shop.tell(new PutEntry(bread.key(), bread.value()));
        assertEquals(new Entries(List.of(apples, bread)), ask(new GetEntries("price/")));
        Probe subscriber = new Probe(system);
        subscriber.tell(shop, new SubscribeEntries("price/"));
        subscriber.expect(apples);
        subscriber.expect(bread);
    }

    @Test
    void anEntryThatNoCodecReadsHasItsBytes() throws Exception {
        byte[] payload = {(byte) 0xc1};
        for (String type : List.of("test.Price", "test.Price+unknown")) {
            Entry entry = (Entry) system.types().incoming(
                    Motet.TYPE_ENTRY, Encoder.encode(Map.of("key", "a", "type", type, "payload", payload)), null);
            assertEquals(type, ((Message) entry.value()).type());
            assertArrayEquals(payload, (byte[]) ((Message) entry.value()).value());
        }
    }

    @Test
    void subscribersAreTold() throws Exception {
        BlockingQueue<Object> told = new LinkedBlockingQueue<>();
        shop.tell(new PutEntry("price/bread", new Price(3)));
        shop.tell(new PutEntry("hours", new Price(9)));
        system.spawn(Props.of(() -> new Actor() {
            @Override
            public void preStart(Context context) {
                context.tell(shop, new SubscribeEntries("price/"));
            }

            @Override
            public void receive(Context context, Object message) {
                told.add(message);
            }
        }));
        assertEquals(new Entry("price/bread", new Price(3)), told.poll(LONG.toSeconds(), TimeUnit.SECONDS));
        shop.tell(new PutEntry("price/bread", new Price(4)));
        assertEquals(new Entry("price/bread", new Price(4)), told.poll(LONG.toSeconds(), TimeUnit.SECONDS));
    }
}
