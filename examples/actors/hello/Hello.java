import dev.motet.*;

public class Hello {
    @EntityName("greeter")
    interface Greeter {
        String greet(@Field(name = "name") String name); // With javac -parameters, @Field is not needed.
    }

    @EntityOptions(durable = false)
    static class FriendlyGreeter extends Entity<Greeter> implements Greeter {
        public String greet(String name) {
            return "Hello, " + name + "!";
        }
    }

    void main() {
        try (ActorSystem system = ActorSystem.start()) {
            Greeter greeter = system.spawn(Greeter.class, FriendlyGreeter::new, "greeter");
            IO.println(greeter.greet("world"));
        }
    }
}
