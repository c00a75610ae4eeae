import dev.motet.*;

public class Visit {
    @EntityName("customers")
    interface Customer {
        int visit();
    }

    public static void main(String[] names) {
        try (var system = ActorSystem.start(new Config())) {
            Customer customer = system.entity(Customer.class, names[0]);
            System.out.println("visit " + customer.visit());
        }
    }
}
