package dev.motet;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The method of a {@link Task} throws this to run again after a time, as a provider's Retry-After asks. That costs no attempt, so
 * only the timeout of the task limits it. Anywhere else, it is an ordinary refusal.
 */
public final class RetryAfter extends Refusal {
    private static final long serialVersionUID = 1;

    /** Asks for a pause. With zero or less, the task runs again at its next turn. */
    public RetryAfter(Duration delay) {
        super(TimeUnit.MILLISECONDS.convert(delay) + "ms");
    }

    /** Lets a {@code throws} clause name this class. */
    RetryAfter() {}
}
