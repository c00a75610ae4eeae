package dev.motet;

/**
 * Shares the current span and baggage of a thread with a tracing library. {@link
 * dev.motet.opentelemetry.OpenTelemetryBridge} is one. Any thread can call its methods.
 */
public interface TraceBridge {
    /**
     * The values of three HTTP headers (W3C). An empty value means that there is none.
     *
     * @param traceparent the span
     * @param tracestate what tracing systems add to it, such as the share of traces that are sampled
     * @param baggage the keys and values that travel with it
     */
    record Headers(String traceparent, String tracestate, String baggage) {}

    /** Returns what is current in the library. Messages and spans of Motet get it. */
    Headers current();

    /** Makes this span and baggage current in the library. Returns a function that restores the previous ones. */
    Runnable enter(Headers headers);
}
