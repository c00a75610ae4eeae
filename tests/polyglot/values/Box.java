package values;

import dev.motet.*;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Hosts the boxes of values_test.py until the end of its input. */
public class Box {
    enum Color {
        RED,
        LIGHT_BLUE
    }

    record Point(long x, String label) {}

    sealed interface Shape {}

    record Circle(double radius) implements Shape {}

    record Path(List<Point> points) implements Shape {}

    @SuppressWarnings("ArrayRecordComponent") // Bytes have no other type.
    record Sample(
            boolean flag,
            long count,
            BigInteger digest,
            double real,
            float single,
            String text,
            byte[] data,
            Instant at,
            Instant far,
            Duration pause,
            LocalDate day,
            LocalTime clock,
            LocalDateTime local,
            UUID id,
            BigDecimal price,
            Color color,
            Optional<String> note,
            Set<String> tags,
            Map<Long, String> names,
            Map<List<Long>, String> board,
            Map<Point, Long> visits,
            Shape shape,
            Map<String, Object> extras) {}

    @EntityName("boxes")
    interface Boxes {
        void put(Sample sample);

        List<Sample> get();
    }

    @EntityOptions(publishState = true, partitions = 1)
    static class BoxEntity extends Entity<Boxes> implements Boxes {
        Optional<Sample> sample = Optional.empty();
        final RowList<Sample> history = new RowList<>();

        @Override
        public void put(Sample sample) {
            this.sample = Optional.of(sample);
            history.append(sample);
        }

        @Override
        public List<Sample> get() {
            return sample.map(own -> List.of(own, history.get(1).orElseThrow())).orElse(List.of());
        }
    }

    public static void main(String[] arguments) throws IOException {
        try (var system = ActorSystem.start(new Config())) {
            system.host(Boxes.class, BoxEntity::new);
            System.out.println("ready");
            System.in.readAllBytes();
        }
    }
}
