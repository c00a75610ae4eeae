package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.ref.Reference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A program whose memory is not enough for one message. */
class MemoryTest {
    @TempDir
    Path directory;

    /** Sends what takes more than half of its memory, and is held meanwhile. */
    public static final class Small {
        private Small() {}

        public static void main(String[] arguments) throws Exception {
            ActorSystem system = ActorTest.newSystem();
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            byte[] large = new byte[40 << 20];
            try {
                echo.ask(new Message("test.Large+raw", large), Duration.ofSeconds(60))
                        .get(60, TimeUnit.SECONDS);
            } catch (ExecutionException failed) {
                System.out.println(failed.getCause().getMessage().replaceAll(".*(OutOfMemoryError).*", "$1"));
            }
            Reference.reachabilityFence(large);
            System.out.println(
                    echo.ask(new ActorTest.Number(1), Duration.ofSeconds(60)).get(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void itFailsItsActorAndTheOthersGoOn() throws Exception {
        assertEquals(List.of("OutOfMemoryError", "Number[value=1]"), Jvm.run(directory, true, Small.class, "-Xmx64m"));
    }
}
