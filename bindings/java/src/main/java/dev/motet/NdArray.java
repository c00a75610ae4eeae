package dev.motet;

import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An immutable array of numbers with a shape and an element type, for messages. In Python it is a NumPy array. The
 * elements are in C order: the last index changes fastest.
 *
 * <p>{@code NdArray.of(new float[] {1, 2, 3, 4, 5, 6}).reshape(2, 3)} has two rows. Each factory copies its elements. An
 * array has at most 32 dimensions and 2 GiB. Invalid arguments cause a {@link MotetException.Invalid}.
 */
public final class NdArray {
    static final int RANK_MAX = 32;

    private static final Map<Class<?>, DType> PRIMITIVES = Map.of(
            boolean.class,
            DType.BOOL,
            byte.class,
            DType.I8,
            short.class,
            DType.I16,
            int.class,
            DType.I32,
            long.class,
            DType.I64,
            float.class,
            DType.F32,
            double.class,
            DType.F64);

    private final DType dtype;
    private final long[] shape;
    private final byte[] bytes; // Little-endian.

    /** Keeps both arrays. The caller has checked them with {@link #problem}. */
    NdArray(DType dtype, long[] shape, byte[] bytes) {
        this.dtype = dtype;
        this.shape = shape;
        this.bytes = bytes;
    }

    /** Returns an array of rank 1 and {@link DType#BOOL}. */
    public static NdArray of(boolean[] elements) {
        return ofNested(elements);
    }

    /** Returns an array of rank 1 and {@link DType#I8}. */
    public static NdArray of(byte[] elements) {
        return ofNested(elements);
    }

    /** Returns an array of rank 1 and {@link DType#I16}. */
    public static NdArray of(short[] elements) {
        return ofNested(elements);
    }

    /** Returns an array of rank 1 and {@link DType#I32}. */
    public static NdArray of(int[] elements) {
        return ofNested(elements);
    }

    /** Returns an array of rank 1 and {@link DType#I64}. */
    public static NdArray of(long[] elements) {
        return ofNested(elements);
    }

    /** Returns an array of rank 1 and {@link DType#F32}. */
    public static NdArray of(float[] elements) {
        return ofNested(elements);
    }

    /** Returns an array of rank 1 and {@link DType#F64}. */
    public static NdArray of(double[] elements) {
        return ofNested(elements);
    }

    /** Returns the array for nested arrays of primitives, such as a {@code float[][]}. All rows must have one length. */
    public static NdArray of(Object[] rows) {
        return ofNested(rows);
    }

    /**
     * Returns an array of the remaining bytes of a buffer, whose elements are in C order. The buffer does not change.
     *
     * @param data its {@link ByteBuffer#order()} is the byte order of the elements; a new buffer is big-endian
     * @param shape the length of each dimension; none for a single number
     */
    public static NdArray of(DType dtype, ByteBuffer data, long... shape) {
        byte[] bytes = new byte[data.remaining()];
        data.get(data.position(), bytes);
        return checked(dtype, shape.clone(), littleEndian(bytes, dtype, data.order()));
    }

    /**
     * Returns an array of elements in any other layout, such as column by column. The buffer does not change.
     *
     * @param data its position is that of the first element, and its order is the byte order of the elements
     * @param strides for each dimension, the distance in bytes to the next element; it can be 0 or negative
     */
    public static NdArray strided(DType dtype, ByteBuffer data, long[] shape, long[] strides) {
        long[] lengths = shape.clone();
        byte[] bytes = allocate(dtype, lengths);
        if (strides.length != lengths.length) {
            throw invalid(lengths.length + " strides are expected, not " + strides.length);
        }
        try {
            for (int element = 0; element < bytes.length / dtype.bytes(); element++) {
                long from = data.position();
                long rest = element;
                for (int axis = lengths.length - 1; axis >= 0; rest /= lengths[axis--]) {
                    from = Math.addExact(from, Math.multiplyExact(rest % lengths[axis], strides[axis]));
                }
                data.get(Math.toIntExact(from), bytes, element * dtype.bytes(), dtype.bytes());
            }
        } catch (ArithmeticException | IndexOutOfBoundsException outside) {
            throw invalid("the strides " + Arrays.toString(strides) + " lead out of the " + data.limit()
                    + " bytes of the buffer");
        }
        return checked(dtype, lengths, littleEndian(bytes, dtype, data.order()));
    }

    /** Returns the same elements in another shape of the same size. It shares their memory. */
    public NdArray reshape(long... lengths) {
        return checked(dtype, lengths.clone(), bytes);
    }

    /** Returns the element type. */
    public DType dtype() {
        return dtype;
    }

    /** Returns the length of each dimension. */
    public long[] shape() {
        return shape.clone();
    }

    /** Returns the number of dimensions. */
    public int rank() {
        return shape.length;
    }

    /** Returns the number of elements. */
    public int size() {
        return bytes.length / dtype.bytes();
    }

    /** Returns a read-only, little-endian view of the elements. {@code data().asFloatBuffer()} reads them without a copy. */
    public ByteBuffer data() {
        return ByteBuffer.wrap(bytes).asReadOnlyBuffer().order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a copy of the elements of BOOL. */
    public boolean[] toBooleans() {
        expect(DType.BOOL);
        boolean[] elements = new boolean[size()];
        for (int i = 0; i < elements.length; i++) {
            elements[i] = bytes[i] != 0;
        }
        return elements;
    }

    /** Returns a copy of the elements of I8, or of the bits of U8. */
    public byte[] toBytes() {
        expect(DType.I8, DType.U8);
        return bytes.clone();
    }

    /** Returns a copy of the elements of I16, or of the bits of U16, F16 and BF16. */
    public short[] toShorts() {
        expect(DType.I16, DType.U16, DType.F16, DType.BF16);
        short[] elements = new short[size()];
        data().asShortBuffer().get(elements);
        return elements;
    }

    /** Returns a copy of the elements of I32, or of the bits of U32. */
    public int[] toInts() {
        expect(DType.I32, DType.U32);
        int[] elements = new int[size()];
        data().asIntBuffer().get(elements);
        return elements;
    }

    /** Returns a copy of the elements of I64, or of the bits of U64. */
    public long[] toLongs() {
        expect(DType.I64, DType.U64);
        long[] elements = new long[size()];
        data().asLongBuffer().get(elements);
        return elements;
    }

    /** Returns a copy of the elements of F32. */
    public float[] toFloats() {
        expect(DType.F32);
        float[] elements = new float[size()];
        data().asFloatBuffer().get(elements);
        return elements;
    }

    /** Returns a copy of the elements of F64. */
    public double[] toDoubles() {
        expect(DType.F64);
        double[] elements = new double[size()];
        data().asDoubleBuffer().get(elements);
        return elements;
    }

    /** Two arrays are equal if they have the same element type, shape and bits. */
    @Override
    public boolean equals(Object other) {
        return other instanceof NdArray array
                && dtype == array.dtype
                && Arrays.equals(shape, array.shape)
                && Arrays.equals(bytes, array.bytes);
    }

    @Override
    public int hashCode() {
        return Objects.hash(dtype.ordinal(), Arrays.hashCode(shape), Arrays.hashCode(bytes));
    }

    @Override
    public String toString() {
        return "NdArray " + dtype + Arrays.toString(shape);
    }

    byte[] bytes() {
        return bytes;
    }

    /** Returns why these parts are not an array; null if they are one. */
    static String problem(DType dtype, long[] shape, byte[] bytes) {
        if (shape.length > RANK_MAX) {
            return "an array of rank " + RANK_MAX + " or less is expected, not one of rank " + shape.length;
        }
        if (byteCount(dtype, shape) != bytes.length) {
            return "the shape does not fit " + bytes.length + " bytes of " + dtype;
        }
        for (int i = 0; dtype == DType.BOOL && i < bytes.length; i++) {
            if ((bytes[i] & ~1) != 0) {
                return "booleans of 0 or 1 are expected, not other numbers";
            }
        }
        return null;
    }

    /** Returns -1 for a negative length, and for more bytes than a message can have. */
    private static int byteCount(DType dtype, long[] shape) {
        long count = dtype.bytes();
        for (long length : shape) {
            if (length < 0) {
                return -1;
            }
            count = Math.min(count * Math.min(length, Integer.MAX_VALUE), Integer.MAX_VALUE);
        }
        return count > Encoder.BYTES_MAX ? -1 : (int) count;
    }

    private static byte[] allocate(DType dtype, long[] shape) {
        int count = byteCount(dtype, shape);
        if (count < 0) {
            throw invalid("lengths of 0 or more for at most 2 GiB are expected, not " + Arrays.toString(shape));
        }
        return new byte[count];
    }

    private static NdArray checked(DType dtype, long[] shape, byte[] bytes) {
        String problem = problem(dtype, shape, bytes);
        if (problem != null) {
            throw invalid(problem);
        }
        return new NdArray(dtype, shape, bytes);
    }

    private static byte[] littleEndian(byte[] bytes, DType dtype, ByteOrder order) {
        int size = dtype.bytes();
        for (int start = 0; order == ByteOrder.BIG_ENDIAN && start <= bytes.length - size; start += size) {
            for (int low = start, high = start + size - 1; low < high; low++, high--) {
                byte swapped = bytes[low];
                bytes[low] = bytes[high];
                bytes[high] = swapped;
            }
        }
        return bytes;
    }

    private static NdArray ofNested(Object nested) {
        long[] shape = {};
        Class<?> type = nested.getClass();
        for (Object first = nested; type.isArray(); type = type.getComponentType()) {
            shape = Arrays.copyOf(shape, shape.length + 1);
            shape[shape.length - 1] = first == null ? 0 : Array.getLength(first);
            first = first instanceof Object[] rows && rows.length > 0 ? rows[0] : null;
        }
        DType dtype = PRIMITIVES.get(type);
        if (dtype == null) {
            throw invalid("arrays of primitive numbers or booleans are expected, not "
                    + nested.getClass().getSimpleName());
        }
        byte[] bytes = allocate(dtype, shape);
        put(ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN), nested, shape, 0, dtype);
        return checked(dtype, shape, bytes);
    }

    private static void put(ByteBuffer out, Object row, long[] shape, int axis, DType dtype) {
        if (row == null || Array.getLength(row) != shape[axis]) {
            throw invalid("rows of length " + shape[axis] + " are expected, not "
                    + (row == null ? null : Array.getLength(row)));
        }
        if (row instanceof Object[] rows) {
            for (Object inner : rows) {
                put(out, inner, shape, axis + 1, dtype);
            }
            return;
        }
        int end = out.position() + (int) shape[axis] * dtype.bytes();
        switch (dtype) {
            case I8 -> out.put((byte[]) row);
            case I16 -> out.asShortBuffer().put((short[]) row);
            case I32 -> out.asIntBuffer().put((int[]) row);
            case I64 -> out.asLongBuffer().put((long[]) row);
            case F32 -> out.asFloatBuffer().put((float[]) row);
            case F64 -> out.asDoubleBuffer().put((double[]) row);
            default -> {
                for (boolean truth : (boolean[]) row) {
                    out.put((byte) (truth ? 1 : 0));
                }
            }
        }
        out.position(end);
    }

    private void expect(DType... accepted) {
        if (!List.of(accepted).contains(dtype)) {
            throw invalid("an array of " + accepted[0] + " is expected, not one of " + dtype);
        }
    }

    private static MotetException invalid(String why) {
        return MotetException.of(Code.INVALID, "array: " + why);
    }
}
