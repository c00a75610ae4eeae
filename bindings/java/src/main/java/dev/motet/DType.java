package dev.motet;

import java.util.Locale;

/** The element types of an {@link NdArray}: booleans, signed and unsigned integers, and floats, each with its bits. */
public enum DType {
    BOOL(1),
    I8(1),
    I16(2),
    I32(4),
    I64(8),
    U8(1),
    U16(2),
    U32(4),
    U64(8),
    F16(2),
    BF16(2),
    F32(4),
    F64(8);

    private final int bytes;
    private final String text = name().toLowerCase(Locale.ROOT);

    DType(int bytes) {
        this.bytes = bytes;
    }

    /** Returns the size of an element in bytes. */
    public int bytes() {
        return bytes;
    }

    /** Returns the name in messages, such as "f32". */
    @Override
    public String toString() {
        return text;
    }

    /** Returns null if no element type has this name. */
    static DType named(Object text) {
        for (DType dtype : values()) {
            if (dtype.text.equals(text)) {
                return dtype;
            }
        }
        return null;
    }
}
