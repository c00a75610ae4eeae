package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** An {@link NdArray}. It is sent as a map with a tag, the element type, the shape and the bytes. */
final class ArrayForm extends Form {
    static final String TAG = "motet.Array";

    private static final int HEADER = 64; // All but the lengths and the elements.

    /** Stands for the bytes that align the elements of a large array, so that a receiver can use them in place. */
    static final Object PAD = new Object();

    private final DType dtype; // Null: any.
    private final int rank; // -1: any.

    ArrayForm(DType dtype, int rank) {
        super(NdArray.class, "NdArray" + (dtype == null ? "" : " of " + dtype) + (rank < 0 ? "" : " of rank " + rank));
        this.dtype = dtype;
        this.rank = rank;
    }

    static Map<String, Object> toMap(NdArray array) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put(UnionForm.KEY, TAG);
        map.put("dtype", array.dtype().toString());
        map.put("shape", array.shape());
        if (array.bytes().length >= Motet.LARGE_ARRAY) {
            map.put("pad", PAD);
        }
        map.put("data", array.bytes());
        return map;
    }

    static NdArray fromMap(Map<?, ?> map) {
        DType dtype = DType.named(map.get("dtype"));
        if (dtype == null) {
            throw TypeMismatch.expected("one of " + Arrays.toString(DType.values()), map.get("dtype"))
                    .withinField("dtype");
        }
        if (!(map.get("shape") instanceof List<?> lengths)) {
            throw TypeMismatch.expected("a list", map.get("shape")).withinField("shape");
        }
        if (!(map.get("data") instanceof byte[] bytes)) {
            throw TypeMismatch.expected("a string of bytes", map.get("data")).withinField("data");
        }
        long[] shape = lengths.stream()
                .mapToLong(length -> length instanceof Long number ? number : -1)
                .toArray();
        String problem = NdArray.problem(dtype, shape, bytes);
        if (problem != null) {
            throw new TypeMismatch(problem);
        }
        return new NdArray(dtype, shape, bytes);
    }

    NdArray checked(NdArray array) {
        if (dtype != null && array.dtype() != dtype) {
            throw new TypeMismatch("an array of " + dtype + " is expected, not one of " + array.dtype());
        }
        if (rank >= 0 && array.rank() != rank) {
            throw new TypeMismatch("an array of rank " + rank + " is expected, not one of rank " + array.rank());
        }
        return array;
    }

    @Override
    Object read(Decoder in, int depth) {
        Object found = in.read(depth);
        if (!(found instanceof NdArray array)) {
            throw TypeMismatch.expected("an array", found);
        }
        return checked(array);
    }

    @Override
    void write(Encoder out, Object value, int depth) {
        check(value);
        out.write(checked((NdArray) value), depth);
    }

    @Override
    Object copy(Object value, Budget budget) {
        return value instanceof NdArray array
                ? budget.share(checked(array), (long) HEADER + Budget.NUMBER * array.rank() + array.bytes().length)
                : budget.refuse();
    }

    @Override
    Object schema(Map<String, Object> records) {
        String elements = dtype == null ? "any" : dtype.toString();
        return rank < 0 ? Map.of("array", elements) : Map.of("array", elements, "rank", rank);
    }
}
