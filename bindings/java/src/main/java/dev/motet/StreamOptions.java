package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.time.Duration;
import java.util.Objects;

/**
 * The options of {@link ActorRef#stream(Object, StreamOptions, Class)}. Immutable: each method returns a copy. With a value that
 * is out of range, the stream fails with {@link Code#INVALID}.
 */
public final class StreamOptions {
    final Duration timeout;
    final int window;
    final Duration silence;

    private StreamOptions(Duration timeout, int window, Duration silence) {
        this.timeout = Objects.requireNonNull(timeout, "timeout");
        this.window = window;
        this.silence = Objects.requireNonNull(silence, "silence");
    }

    /** Starts with the timeout for the whole stream, which is 1 ms or more. */
    public static StreamOptions of(Duration timeout) {
        return new StreamOptions(timeout, Motet.STREAM_WINDOW, Duration.ZERO);
    }

    /**
     * Sets how many items may be sent that the subscriber has not got yet: 1 to 65,536. The producer also waits while these
     * have 1 MiB or more, or 64 KiB before the first one is read. Default: 256.
     */
    public StreamOptions window(int items) {
        return new StreamOptions(timeout, items, silence);
    }

    /** Makes the stream time out if the subscriber has got all items, and none comes for this time. Default: zero, no limit. */
    public StreamOptions silence(Duration longest) {
        return new StreamOptions(timeout, window, longest);
    }
}
