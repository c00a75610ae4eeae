package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.motet.testkit.TestKit;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A whole service in a kit: its clock, a long idle time, its file, and two releases. */
class KitServiceTest {
    @EntityName("trials")
    interface OldTrial {
        void begin(int days);

        void end();
    }

    @EntityName("trials")
    interface NewTrial {
        void begin(int days, @Nullable String plan);

        void end();

        Instant when();
    }

    static class OldEntity extends Entity<OldTrial> implements OldTrial {
        public void begin(int days) {
            context()
                    .remind(
                            "end",
                            self -> self.end(),
                            Schedule.at(context().now().plus(Duration.ofDays(days))));
        }

        public void end() {}
    }

    static class NewEntity extends Entity<NewTrial> implements NewTrial {
        Instant ended = Instant.EPOCH;

        public void begin(int days, String plan) {}

        public void end() {
            ended = context().now();
        }

        public Instant when() {
            return ended;
        }
    }

    @Test
    void theNextReleaseRunsAReminderAfterAYear(@TempDir Path folder) throws Exception {
        Instant start = Instant.parse("2030-01-01T00:00:00Z");
        Config config = new Config().set("cluster.url", "sqlite:test.db").set("log.level", "off");
        TestKit.run(1, kit -> {
            kit.startAt(start);
            kit.storeIn(folder.resolve("kit.db"));
            try (var old = ActorSystem.start(config);
                    var next = ActorSystem.start(config);
                    var database = DriverManager.getConnection("jdbc:sqlite:" + folder.resolve("kit.db"))) {
                old.host(OldTrial.class, OldEntity::new);
                NewTrial trial = next.entity(NewTrial.class, "ada");
                trial.begin(365, null);
                assertFalse(old.schemas().contains("trials.when"));

                next.host(NewTrial.class, NewEntity::new);
                kit.crash(1);
                kit.advance(Duration.ofDays(366));
                assertEquals(Instant.parse("2031-01-01T00:00:00Z"), trial.when().truncatedTo(ChronoUnit.MINUTES));
                assertEquals(start.plus(kit.now()), next.now());
                assertEquals(
                        1,
                        database.createStatement()
                                .executeQuery("SELECT count(*) FROM states")
                                .getInt(1));
            }
        });
    }
}
