package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.store.ListKeys;
import dev.motet.testkit.TestKit;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ComputedDefaultTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @EntityName("customers")
    interface Customer {
        void visit();

        String look();

        Stream<String> show();

        void leave();
    }

    @EntityOptions(partitions = 1)
    static class Plain extends Entity<Customer> implements Customer {
        int visits = 1;

        public void visit() {
            visits++;
        }

        public String look() {
            return "";
        }

        public Stream<String> show() {
            return Stream.of(look());
        }

        public void leave() {
            context().deleteState();
        }
    }

    static class WithCode extends Plain {
        UUID code = UUID.randomUUID();

        @Override
        public String look() {
            return code.toString();
        }
    }

    static class WithDate extends Plain {
        LocalDate since = LocalDate.now();
    }

    /** Two new instances nearly always agree on it. */
    static class WithRareDraw extends Plain {
        boolean hasWon = Math.random() < 1e-12;
    }

    enum Tier {
        BASIC
    }

    record Address(String city, List<String> lines) {}

    record Ticket(double code) {
        Ticket() {
            this(Math.random());
        }
    }

    static class Mixed extends Plain {
        static final long STARTED = System.nanoTime();

        long limit = 3 * 1024;
        String name = "";
        Tier tier = Tier.BASIC;
        BigDecimal balance = BigDecimal.ZERO;
        Optional<Duration> pause = Optional.of(Duration.ofSeconds(5));
        Map<String, Long> counts = new HashMap<>(Map.of("a", 1L));
        Address address = new Address("Bonn", List.of());
        int[] sizes = {1, 2};
        transient Object lock = new Object();
        int unset;
        long started = STARTED;
        Ticket ticket = new Ticket();
        List<Double> draws = new ArrayList<>();
        int given;
        int first;
        int second;
        boolean isChosen;

        Mixed(int given) {
            this.given = given;
            first = second = given;
            draws.add(Math.random());
            if (Math.random() < 0.5) {
                isChosen = true;
            }
        }
    }

    static class WithHelper extends Plain {
        WithHelper() {
            draw();
        }

        private void draw() {
            visits = (int) (2 * Math.random());
        }
    }

    static class WithSet extends Plain {
        Set<Integer> numbers = new HashSet<>();

        @Override
        public void visit() {
            numbers.addAll(List.of(33, 2, 17, 1));
        }

        @Override
        public String look() {
            return numbers.toString();
        }
    }

    static class WithObject extends Plain {
        Map<String, Object> extras = new HashMap<>();

        @Override
        public void visit() {
            extras.put("visits", 2);
        }

        @Override
        public void leave() {
            extras = new TreeMap<>(extras);
        }

        @Override
        public String look() {
            return extras.get("visits").getClass().getSimpleName();
        }
    }

    static class WithYear extends Plain {
        int year;

        @Override
        public String look() {
            return String.valueOf(year);
        }
    }

    sealed interface Place {}

    record Shelf(List<String> items, int[] sizes) implements Place {}

    record Parts(Set<String> tags, Map<String, byte[]> seals, Optional<Place> place, Object any) {
        static Parts fresh() {
            return new Parts(
                    new HashSet<>(),
                    Map.of("a", new byte[1]),
                    Optional.of(new Shelf(new ArrayList<>(), new int[1])),
                    List.of(new HashMap<>()));
        }

        Shelf shelf() {
            return (Shelf) place.orElseThrow();
        }

        @Override
        public String toString() {
            return tags + " " + seals.get("a")[0] + " " + shelf().items + " " + shelf().sizes[0] + " " + any;
        }
    }

    static class Sharer extends Plain {
        static final Parts OUTSIDE = Parts.fresh();

        Parts a = OUTSIDE;
        Parts b = OUTSIDE;
        List<Parts> many = List.of(OUTSIDE, OUTSIDE);

        /** It does not change the encoding. */
        @Override
        public void visit() {
            a = b = OUTSIDE;
            many = Collections.nCopies(2, a);
        }

        @Override
        @SuppressWarnings("unchecked")
        public String look() {
            a.tags.add("y");
            a.seals.get("a")[0] = 1;
            a.shelf().items.add("y");
            a.shelf().sizes[0] = 1;
            ((List<Map<String, String>>) a.any).getFirst().put("y", "y");
            many.add(Parts.fresh()); // A loaded list can be changed.
            return b + " " + many + " " + OUTSIDE;
        }
    }

    private ActorSystem system;

    private void deploy(Supplier<Plain> release) {
        if (system != null) {
            system.close();
        }
        system = ActorSystem.start(new Config().set("log.level", "off").set("cluster.url", "sqlite:kit.db"));
        system.host(Customer.class, release);
    }

    private Customer customer(String key) {
        return system.entity(Customer.class, key, LONG);
    }

    private List<String> storedKeys() {
        return system.storedKeys("customers", new ListKeys("", "", 10), LONG)
                .join()
                .keys();
    }

    @Test
    void aComputedDefaultIsStoredBeforeACallerSeesIt() throws Exception {
        TestKit.run(1, kit -> {
            deploy(Plain::new);
            customer("old").visit();
            customer("reader").look();
            deploy(WithCode::new);
            customer("gone").leave();
            customer("back").leave();
            List<String> keys = List.of("back", "new", "old");
            List<String> seen = keys.stream().map(key -> customer(key).look()).toList();
            List<String> shown = customer("stream").show().toList();
            deploy(WithCode::new);
            assertEquals(List.of("back", "new", "old", "stream"), storedKeys());
            assertEquals(seen, keys.stream().map(key -> customer(key).look()).toList());
            assertEquals(shown.get(0), customer("stream").look());
        });
    }

    @Test
    void aRandomDefaultIsStoredAlthoughInstancesAgreeOnIt() throws Exception {
        TestKit.run(1, kit -> {
            deploy(WithRareDraw::new);
            customer("reader").look();
            assertEquals(List.of("reader"), storedKeys());
        });
    }

    @Test
    void onlyLiteralsAndWhatIsMadeOfThemAreConstants() {
        assertEquals(
                List.of("lock", "started", "ticket", "draws", "given", "first", "second", "isChosen"),
                Stream.of(Mixed.class.getDeclaredFields())
                        .map(java.lang.reflect.Field::getName)
                        .filter(Constructors.mayCompute(Mixed.class))
                        .toList());
        assertTrue(Constructors.mayCompute(WithHelper.class).test("visits"));
    }

    @Test
    void aMethodSeesTheValuesThatALoadGives() throws Exception {
        TestKit.run(1, kit -> {
            deploy(WithObject::new);
            for (int round = 0; round < 2; round++) { // The second one does not change the encoding.
                customer("ada").visit();
                assertEquals("Long", customer("ada").look());
            }
            String error =
                    assertThrows(MotetException.class, customer("ada")::leave).getMessage();
            assertTrue(error.contains("extras: this is a sorted collection"), error);
            deploy(WithObject::new);
            assertEquals("Long", customer("ada").look());
        });
    }

    @Test
    void aSetHasTheSameOrderAfterALoad() throws Exception {
        TestKit.run(1, kit -> {
            deploy(WithSet::new);
            customer("ada").visit();
            assertEquals("[33, 2, 17, 1]", customer("ada").look());
            deploy(WithSet::new);
            assertEquals("[33, 2, 17, 1]", customer("ada").look());
        });
    }

    @Test
    void nothingMutableIsSharedAfterAMethod() throws Exception {
        TestKit.run(1, kit -> {
            deploy(Sharer::new);
            customer("assigned").visit();
            Parts fresh = Parts.fresh();
            for (String key : List.of("default", "assigned")) {
                assertEquals(
                        fresh + " " + List.of(fresh, fresh, fresh) + " " + fresh,
                        customer(key).look());
            }
        });
    }

    private static Supplier<Plain> inYear(int year) {
        return () -> {
            WithYear made = new WithYear();
            made.visits = 0;
            made.year = year;
            return made;
        };
    }

    @Test
    void whatAFactorySetsIsComputedEvenIfItIsZero() throws Exception {
        TestKit.run(1, kit -> {
            deploy(() -> new WithYear());
            customer("constant").look();
            deploy(inYear(0));
            assertEquals("0", customer("zero").look());
            deploy(inYear(2027));
            assertEquals("0", customer("zero").look());
            assertEquals("2027", customer("ada").look());
            deploy(inYear(2028));
            assertEquals("2027", customer("ada").look());
            assertEquals(List.of("ada", "zero"), storedKeys());
        });
    }

    @Test
    void todaysDateIsAComputedDefault() throws Exception {
        TestKit.run(1, kit -> {
            deploy(WithDate::new);
            customer("reader").look();
            assertEquals(List.of("reader"), storedKeys());
        });
    }
}
