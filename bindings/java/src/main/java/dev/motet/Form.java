package dev.motet;

import java.util.Map;

/**
 * A declared type in messages: how its values are read, written and copied, and its schema. {@link Forms} makes one for
 * each type. A value that does not fit causes a {@link TypeMismatch}. Each depth is the number of lists and maps around the value.
 */
abstract class Form {
    /** The class of all values; the wrapper for a primitive type. */
    final Class<?> type;

    /** The type with its arguments. Different forms have different names. */
    final String name;

    /** Set only if no value of this type has a part that can change. */
    boolean isImmutable;

    Form(Class<?> type, String name) {
        this.type = type;
        this.name = name;
    }

    abstract Object read(Decoder in, int depth);

    abstract void write(Encoder out, Object value, int depth);

    /**
     * Returns the value for a direct message: the value itself if no part of it can change, and otherwise a copy. The
     * result is valid if the budget fits. The budget is refused unless encoding and decoding would surely give an equal
     * value, so the encoder alone reports errors.
     */
    abstract Object copy(Object value, Budget budget);

    /**
     * Returns the value with new collections and arrays of the classes that a decoder makes. That costs much less than decoding.
     * The value must have been written without an error.
     */
    Object unshared(Object value) {
        return value;
    }

    /** Returns the type in a schema, as maps, lists and texts. Adds the records that it uses. */
    abstract Object schema(Map<String, Object> records);

    /** Throws unless the value is of this type. Unchecked casts can put any value into a collection. */
    final void check(Object value) {
        if (!type.isInstance(value)) {
            throw new TypeMismatch(
                    value == null
                            ? "null is not allowed; declare the type as an Optional, or with @Nullable"
                            : name + " is expected, not " + value.getClass().getName());
        }
    }
}
