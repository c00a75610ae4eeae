package dev.motet;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads MessagePack as values of Java. Lengths come from the network and are checked: they must not exceed the remaining
 * bytes. Lists grow as their elements are read.
 */
final class Decoder {
    private static final byte NIL = (byte) 0xc0;

    private final byte[] payload;
    private int position;
    private final Function<String, ActorRef> refs;
    private boolean isSkipping;
    private Decoder first = this; // The one that has begun to read this payload.
    private boolean hasDoubt;

    Decoder(byte[] payload, Function<String, ActorRef> refs) {
        this.payload = payload;
        this.refs = refs;
    }

    /** Reads a payload as a value of a class, or fails with TYPE_MISMATCH. */
    static Object decode(byte[] payload, Class<?> type, Function<String, ActorRef> refs) {
        try {
            return new Decoder(payload, refs).readPayload(Forms.of(type));
        } catch (TypeMismatch mismatch) {
            throw mismatch.as(Code.TYPE_MISMATCH, "the payload cannot be read: ");
        }
    }

    /** Reads the whole payload. An empty one is nil, and nil is a record without fields. */
    Object readPayload(Form form) {
        if (payload.length == 0) {
            return new Decoder(new byte[] {NIL}, refs).readPayload(form);
        }
        Object value = form instanceof RecordForm record && readNil() ? record.read(this, 0, 0) : form.read(this, 0);
        if (position < payload.length) {
            throw malformed((payload.length - position) + " bytes stand behind the value");
        }
        return value;
    }

    private static TypeMismatch malformed(String why) {
        return new TypeMismatch("the payload is not a MessagePack value: " + why);
    }

    int position() {
        return position;
    }

    void seek(int earlier) {
        position = earlier;
    }

    /** Returns another decoder for the value at a position. */
    Decoder at(int earlier) {
        Decoder other = new Decoder(payload, refs);
        other.position = earlier;
        other.first = first;
        return other;
    }

    /** Notes that a record has an unknown field and lacks a known one. */
    void noteDoubt() {
        first.hasDoubt = true;
    }

    boolean hasDoubt() {
        return hasDoubt;
    }

    /** Reads nil if it comes next. */
    boolean readNil() {
        boolean isNil = peek() == (NIL & 0xff);
        position += isNil ? 1 : 0;
        return isNil;
    }

    /** Reads these bytes if they come next. */
    boolean readExactly(byte[] bytes) {
        if (bytes.length > payload.length - position) {
            return false;
        }
        for (int i = 0; i < bytes.length; i++) {
            if (payload[position + i] != bytes[i]) {
                return false;
            }
        }
        position += bytes.length;
        return true;
    }

    /** Reads the start of a list. Returns -1 and reads nothing if another value comes next. */
    int readListSize() {
        int format = peek();
        if (!isList(format)) {
            return -1;
        }
        position++;
        return listSize(format);
    }

    /** Reads the start of a map, and returns its size. */
    int expectMap(int depth) {
        if (!isMap(peek())) {
            throw TypeMismatch.expected("a map", read(depth));
        }
        return mapSize((int) unsigned(1));
    }

    /** Reads a value that the program does not get. It can have unknown extensions and arrays; they and references stay unread. */
    Object skip(int depth) {
        isSkipping = true;
        Object value = read(depth);
        isSkipping = false;
        return value;
    }

    /** Reads a value without a type. depth: the number of lists and maps around it. */
    Object read(int depth) {
        int format = (int) unsigned(1);
        if (format < 0x80 || format >= 0xe0) {
            return (long) (byte) format;
        }
        if (format >= 0xa0 && format < 0xc0) {
            return text(format & 0x1f);
        }
        if (isMap(format)) {
            Map<Object, Object> map = readMap(mapSize(format), ScalarForm.ANY, ScalarForm.ANY, depth);
            return !isSkipping && ArrayForm.TAG.equals(map.get(UnionForm.KEY)) ? ArrayForm.fromMap(map) : map;
        }
        if (isList(format)) {
            return readList(listSize(format), Encoder.within(depth));
        }
        return switch (format) {
            case 0xc0 -> null;
            case 0xc2 -> false;
            case 0xc3 -> true;
            case 0xc4, 0xc5, 0xc6 -> block(unsigned(1 << format - 0xc4));
            case 0xc7, 0xc8, 0xc9 -> readExtension(unsigned(1 << format - 0xc7));
            case 0xca -> (double) Float.intBitsToFloat((int) unsigned(4));
            case 0xcb -> Double.longBitsToDouble((long) Encoder.INT64.get(payload, advance(8)));
            case 0xcc, 0xcd, 0xce -> unsigned(1 << format - 0xcc);
            case 0xcf -> {
                long number = (long) Encoder.INT64.get(payload, advance(8));
                yield number >= 0
                        ? (Object) number
                        : BigInteger.valueOf(number & Long.MAX_VALUE).setBit(63);
            }
            case 0xd0 -> (long) payload[advance(1)];
            case 0xd1 -> (long) (short) Encoder.INT16.get(payload, advance(2));
            case 0xd2 -> (long) (int) Encoder.INT32.get(payload, advance(4));
            case 0xd3 -> (long) Encoder.INT64.get(payload, advance(8));
            case 0xd4, 0xd5, 0xd6, 0xd7, 0xd8 -> readExtension(1 << format - 0xd4);
            case 0xd9, 0xda, 0xdb -> text(unsigned(1 << format - 0xd9));
            default ->
                throw malformed(
                        "byte " + (position - 1) + " is 0x" + Integer.toHexString(format) + ", which begins no value");
        };
    }

    private int peek() {
        check(1);
        return payload[position] & 0xff;
    }

    private static boolean isList(int format) {
        return format >= 0x90 && format < 0xa0 || format == 0xdc || format == 0xdd;
    }

    private int listSize(int format) {
        return size(format < 0xa0 ? format & 0x0f : unsigned(2 << format - 0xdc), 1);
    }

    private static boolean isMap(int format) {
        return format >= 0x80 && format < 0x90 || format == 0xde || format == 0xdf;
    }

    private int mapSize(int format) {
        return size(format < 0x90 ? format & 0x0f : unsigned(2 << format - 0xde), 2);
    }

    /** Checks a number of elements. bytes: the minimum size of an element. */
    private int size(long elements, int bytes) {
        check(elements * bytes);
        return (int) elements;
    }

    /** Java decodes invalid UTF-8 as U+FFFD, without an error. So a text with this character is checked again. */
    private String text(long length) {
        int start = advance(length);
        String text = new String(payload, start, (int) length, StandardCharsets.UTF_8);
        if (text.indexOf('\ufffd') >= 0) {
            byte[] again = text.getBytes(StandardCharsets.UTF_8);
            if (!Arrays.equals(again, 0, again.length, payload, start, position)) {
                throw new TypeMismatch("the text is not UTF-8");
            }
        }
        return text;
    }

    private List<Object> readList(int size, int depth) {
        List<Object> list = new ArrayList<>();
        try {
            for (int left = size; left > 0; left--) {
                list.add(read(depth));
            }
        } catch (TypeMismatch mismatch) {
            throw mismatch.withinItem(list.size());
        }
        return list;
    }

    /** Reads the entries of a map of this size. depth: that of the map. */
    Map<Object, Object> readMap(int size, Form keys, Form values, int depth) {
        int inner = Encoder.within(depth);
        Map<Object, Object> map = new LinkedHashMap<>();
        for (int left = size; left > 0; left--) {
            Object key = keys.read(this, inner);
            try {
                map.put(key, values.read(this, inner));
            } catch (TypeMismatch mismatch) {
                throw mismatch.withinMap();
            }
        }
        if (map.size() != size) {
            throw new TypeMismatch("a key of the map is there twice");
        }
        return map;
    }

    private Object readExtension(long length) {
        int type = payload[advance(1)];
        check(length);
        if (type == Encoder.EXTENSION_TIMESTAMP) {
            return timestamp(length);
        }
        if (isSkipping) {
            return block(length);
        }
        if (type != Encoder.EXTENSION_REF) {
            throw new TypeMismatch("extension type " + type + " is not known, only " + Encoder.EXTENSION_REF
                    + " (a reference) and " + Encoder.EXTENSION_TIMESTAMP + " (a timestamp)");
        }
        try {
            return refs.apply(text(length));
        } catch (MotetException.Invalid invalid) {
            throw new TypeMismatch(invalid.getMessage());
        }
    }

    private Instant timestamp(long length) {
        long seconds = 0;
        long nanoseconds = -1;
        if (length == 4) {
            seconds = unsigned(4);
            nanoseconds = 0;
        } else if (length == 8) {
            long both = (long) Encoder.INT64.get(payload, advance(8));
            seconds = both & ((1L << 34) - 1);
            nanoseconds = both >>> 34;
        } else if (length == 12) {
            nanoseconds = unsigned(4);
            seconds = (long) Encoder.INT64.get(payload, advance(8));
        }
        if (nanoseconds < 0
                || nanoseconds > 999_999_999
                || seconds < Instant.MIN.getEpochSecond()
                || seconds > Instant.MAX.getEpochSecond()) {
            throw new TypeMismatch("the timestamp is not valid");
        }
        return Instant.ofEpochSecond(seconds, nanoseconds);
    }

    private byte[] block(long length) {
        return Arrays.copyOfRange(payload, advance(length), position);
    }

    /** Reads an unsigned number of 1, 2 or 4 bytes. */
    private long unsigned(int bytes) {
        int start = advance(bytes);
        return bytes == 1
                ? payload[start] & 0xffL
                : bytes == 2
                        ? (short) Encoder.INT16.get(payload, start) & 0xffffL
                        : (int) Encoder.INT32.get(payload, start) & 0xffff_ffffL;
    }

    /** Passes this many bytes and returns their start. */
    private int advance(long bytes) {
        check(bytes);
        int start = position;
        position += (int) bytes;
        return start;
    }

    /** Throws unless this many bytes remain. */
    private void check(long bytes) {
        if (bytes > payload.length - position) {
            throw malformed("it has " + payload.length + " bytes, but needs at least " + bytes + " after the first "
                    + position);
        }
    }
}
