package dev.motet.opentelemetry;

import dev.motet.TraceBridge;
import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.HashMap;
import java.util.Map;

/**
 * Messages get the current span and baggage of OpenTelemetry. In a handler, those of its message are current. Set it
 * with {@code config.setTraceBridge(new OpenTelemetryBridge())}. See docs/web-servers.md.
 */
public final class OpenTelemetryBridge implements TraceBridge {
    private static final TextMapPropagator W3C =
            TextMapPropagator.composite(W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance());

    private static final TextMapGetter<Map<String, String>> GETTER = new TextMapGetter<>() {
        @Override
        @SuppressWarnings("deprecation") // Older versions of the API call it.
        public Iterable<String> keys(Map<String, String> headers) {
            return headers.keySet();
        }

        @Override
        public String get(Map<String, String> headers, String key) {
            String value = headers.get(key);
            return value == null || value.isEmpty() ? null : value;
        }
    };

    /** Creates a bridge. It has no state, so systems can share it. */
    public OpenTelemetryBridge() {}

    @Override
    public Headers current() {
        Map<String, String> headers = new HashMap<>();
        W3C.inject(Context.current(), headers, Map::put);
        return new Headers(
                headers.getOrDefault("traceparent", ""),
                headers.getOrDefault("tracestate", ""),
                headers.getOrDefault("baggage", ""));
    }

    @Override
    public Runnable enter(Headers headers) {
        Context cleared = Context.current().with(Span.getInvalid()).with(Baggage.empty());
        Map<String, String> values = Map.of(
                "traceparent", headers.traceparent(), "tracestate", headers.tracestate(), "baggage", headers.baggage());
        return W3C.extract(cleared, values, GETTER).makeCurrent()::close;
    }
}
