import dev.motet.*;
import dev.motet.testkit.TestKit;

@EntityName("seats")
interface Seat {
    void hold();

    void release();

    boolean isHeld();
}

static class SeatEntity extends Entity<Seat> implements Seat {
    boolean held;

    public void hold() {
        held = true;
        context().remind("release", self -> self.release(), Schedule.after(Duration.ofMinutes(5)));
    }

    public void release() {
        held = false;
    }

    public boolean isHeld() {
        return held;
    }
}

void aHoldEndsAfterACrash(TestKit kit) {
    Config config = new Config().set("cluster.url", "sqlite:test.db").set("log.level", "off");
    try (var first = ActorSystem.start(config);
            var second = ActorSystem.start(config)) {
        first.host(Seat.class, SeatEntity::new);
        Seat seat = second.entity(Seat.class, "12a");
        seat.hold();

        kit.crash(1);
        second.host(Seat.class, SeatEntity::new);
        kit.advance(Duration.ofSeconds(290));
        if (!seat.isHeld()) throw new AssertionError("the seat was released too early");
        kit.advance(Duration.ofSeconds(20));
        if (seat.isHeld()) throw new AssertionError("the seat is still held");
    }
}

void main() throws Exception {
    for (int seed = 0; seed < 10; seed++) {
        TestKit.run(seed, this::aHoldEndsAfterACrash);
    }
    IO.println("10 seeds passed");
}
