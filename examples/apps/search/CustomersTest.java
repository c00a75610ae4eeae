import dev.motet.*;
import dev.motet.testkit.*;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs the real customers with a fake model, in simulated time. */
public class CustomersTest implements Signatures {
    void expect(Object expected, Object found) {
        if (!expected.equals(found)) throw new AssertionError("expected " + expected + ", but found " + found);
    }

    ActorSystem startNode() {
        return ActorSystem.start(
                new Config().set("cluster.url", "sqlite:test.db").set("log.level", "off"));
    }

    void anImportDoesNotHoldUpOthers(TestKit kit) {
        try (var system = startNode()) {
            system.host(Customer.class, Customers::new);
            Customer ada = system.entity(Customer.class, "ada");
            for (int page = 0; page < 50; page++) ada.upload("page " + page, "an import");
            system.entity(Customer.class, "bob").upload("note", "urgent");

            List<String> order = new ArrayList<>();
            Model model = text -> {
                order.add(text);
                return List.of(1f);
            };
            system.serve(Model.class, () -> model, 1);
            Await.until(() -> ada.bill().searchable() == 50);
            expect(true, order.subList(0, 5).contains("urgent"));
        }
    }

    void theBillSurvivesACrash(TestKit kit) {
        try (var first = startNode();
                var second = startNode()) {
            first.host(Customer.class, Customers::new);
            Customer ada = second.entity(Customer.class, "ada");
            ada.upload("recipe", "bread");
            expect(new Bill(2, 0, 500, 2), ada.upload("scan", "unreadable"));

            kit.crash(1);
            second.host(Customer.class, Customers::new);
            Model model = text -> {
                if (text.equals("unreadable")) throw new IllegalStateException("the model has a bug");
                return List.of(1f);
            };
            second.serve(Model.class, () -> model, 1);
            kit.advance(Duration.ofMinutes(62)); // the scan is refunded after an hour
            expect(new Bill(1, 1, 500, 1), ada.upload("recipe", "bread"));
            expect(List.of(new Vector(1, "recipe", "bread", List.of(1f))), ada.vectors(0));
        }
    }

    void main() throws Exception {
        for (int seed = 0; seed < 3; seed++) {
            TestKit.run(seed, this::anImportDoesNotHoldUpOthers);
            TestKit.run(seed, this::theBillSurvivesACrash);
        }
        IO.println("PASS");
    }
}
