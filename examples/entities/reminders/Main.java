import dev.motet.*;

@EntityName("seats")
interface Seat {
    String reserve();

    void release();

    String getStatus();
}

static class SeatEntity extends Entity<Seat> implements Seat {
    String status = "free";

    public String reserve() {
        status = "reserved";
        context().remind("expiry", Seat::release, Schedule.after(Duration.ofSeconds(1)));
        return status;
    }

    public void release() {
        status = "free";
    }

    public String getStatus() {
        return status;
    }
}

void main() throws InterruptedException {
    Config config = new Config().set("log.level", "error");
    try (var system = ActorSystem.start(config)) {
        system.host(Seat.class, SeatEntity::new);
        IO.println("The seat is " + system.entity(Seat.class, "12A").reserve());
    }

    try (var restarted = ActorSystem.start(config)) {
        restarted.host(Seat.class, SeatEntity::new);
        Seat seat = restarted.entity(Seat.class, "12A");
        while (seat.getStatus().equals("reserved")) Thread.sleep(100);
        IO.println("The seat is " + seat.getStatus());
    }
}
