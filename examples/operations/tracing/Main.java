import dev.motet.*;

@EntityName("tills")
interface Till {
    String sell(String what);
}

static class TillEntity extends Entity<Till> implements Till {
    public String sell(String what) {
        return what + " for " + context().system().baggage("customer");
    }
}

void main() {
    Config config = new Config().set("log.level", "error");
    try (var shop = ActorSystem.start(config);
            var office = ActorSystem.start(config)) {
        shop.host(Till.class, TillEntity::new);
        try (Span span = office.span("buy")) {
            span.setBaggage("customer", "Ada");
            IO.println(office.entity(Till.class, "front").sell("bread"));
        }
    }
}
