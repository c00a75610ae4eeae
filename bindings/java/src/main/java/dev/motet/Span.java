package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.nio.charset.StandardCharsets;

/** A step of the work in a trace. Use it in one thread. Until it is closed, it is the current span of this thread. */
public final class Span implements AutoCloseable {
    private final byte[] trace = new byte[Motet.TRACE_SIZE];
    private final Scope outer;
    private long handle;
    private Code code = Code.OK;
    private String text;

    Span(ActorSystem system, String name, byte[] parent) {
        long[] out = new long[1];
        Motet.span_start(system.handle(), name, parent, out);
        handle = out[0];
        Motet.span_trace(handle).get(trace);
        Scope around = system.scope();
        outer = new Scope(system, around == null ? null : around.context(), trace).enter();
    }

    /** Adds an attribute. */
    public Span set(String key, String value) {
        Motet.span_set(open(), key, value);
        return this;
    }

    /** Reports that the work of this span has failed. */
    public Span fail(Throwable error) {
        code = error instanceof MotetException told ? told.code() : Code.FAILED;
        text = error.toString().replace('\0', ' ');
        return this;
    }

    /** Returns the value of a traceparent header for this span. */
    public String traceparent() {
        return format(trace);
    }

    /**
     * Hands the span off, and returns its ticket. {@link #close} then no longer ends the span. Any node can finish it:
     * ask its actor /system/tickets a {@link FinishSpan} with the ticket.
     */
    public String handOff() {
        long[] out = new long[1];
        Motet.span_hand_off(open(), out);
        return text(out[0]);
    }

    /** Ends the span. */
    @Override
    public void close() {
        if (handle != 0) {
            Scope.restore(outer);
            Motet.span_end(handle, code.number(), text);
            handle = 0;
        }
    }

    static boolean isSampled(byte[] trace) {
        return (trace[Motet.TRACE_SIZE - 1] & 1) != 0;
    }

    static String format(byte[] trace) {
        return trace == null ? null : Buffers.text(buffer -> Motet.trace_format(trace, buffer));
    }

    /** The context in the value of a traceparent header; null if it is malformed. */
    static byte[] parse(String traceparent) {
        byte[] trace = new byte[Motet.TRACE_SIZE];
        return Motet.trace_parse(traceparent, trace) < 0 ? null : trace;
    }

    private static String text(long made) {
        return new String(Codecs.take(made), StandardCharsets.UTF_8);
    }

    private long open() {
        if (handle == 0) {
            throw new IllegalStateException("the span is closed");
        }
        return handle;
    }
}
