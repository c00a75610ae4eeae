package dev.motet;

import dev.motet.internal.ffi.Motet;

/**
 * Copies a value for a direct message, if it is small, can be encoded, and decoding it would give an equal value. There is one
 * for each declared type. If it is not sure, the value does not fit, and takes the way of the engine.
 */
@FunctionalInterface
interface Copier {
    /** Returns the value itself if no part of it can change, and otherwise a copy. The result is valid if the budget fits. */
    Object copy(Object value, Budget budget);

    /** Counts the bytes of one message. */
    final class Budget {
        private int left = Motet.DIRECT_SIZE - 1;

        boolean fits() {
            return left >= 0;
        }

        int spent() {
            return Motet.DIRECT_SIZE - 1 - left;
        }

        /** Returns whether the message still fits. */
        boolean spend(long bytes) {
            left = (int) Math.max(left - bytes, -1);
            return left >= 0;
        }

        /** Returns the value, which has these bytes and cannot change. */
        Object share(Object value, int bytes) {
            spend(bytes);
            return value;
        }

        /** Marks the message as one that must be encoded. */
        Object refuse() {
            left = -1;
            return null;
        }
    }
}
