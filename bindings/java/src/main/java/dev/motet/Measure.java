package dev.motet;

import dev.motet.internal.ffi.Motet;

/**
 * Decides whether a value can be part of a direct message: it is small, it can be encoded, and decoding it would give an equal
 * value. There is one for each declared type. If it is not sure, the value does not fit, and takes the way of the engine.
 */
@FunctionalInterface
interface Measure {
    /** Returns how many of these bytes are left after the value, at least. A negative number: it does not fit. */
    int take(Object value, int bytes);

    /** Returns whether a record can be a direct message. */
    default boolean fits(Object message) {
        return take(message, Motet.DIRECT_SIZE - 1) >= 0;
    }
}
