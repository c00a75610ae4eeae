import dev.motet.*;

@EntityName("customers")
interface Customer {
    int visit();
}

void main(String[] names) {
    try (var system = ActorSystem.start(new Config())) {
        Customer customer = system.entity(Customer.class, names[0]);
        IO.println("visit " + customer.visit());
    }
}
