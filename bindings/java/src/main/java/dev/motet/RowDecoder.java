package dev.motet;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads the rows and pages of motet/binding/step.h by the type that the program has declared, whatever their message type is. Its methods
 * fail with TYPE_MISMATCH.
 *
 * @param source the collection or task, for errors
 */
record RowDecoder<I, V>(ActorSystem system, String source, Form values) {
    private static final int DEPTH = 1; // That of the value when it was encoded.

    /** For a program that has only the class of the values. */
    static <V> RowDecoder<Long, V> of(ActorSystem system, String source, Class<V> type) {
        try {
            Form form = Forms.of(type);
            return new RowDecoder<>(system, source, type.isPrimitive() ? form : OptionalForm.nullable(form));
        } catch (TypeMismatch mismatch) {
            throw mismatch.as(Code.INVALID, "the values of " + source + ": ");
        }
    }

    /** Returns the schema of a row or an event, with which the engine sees a renamed field. */
    String schema() {
        return Declarations.schemaOf("followed", Map.of(), records -> {
            records.put("#item", List.of(Map.of("name", "value", "type", values.schema(records))));
            return Map.of("record", "#item");
        });
    }

    FollowedRow<V> row(byte[] payload) {
        Item<I, V> row = decode(payload, in -> readItem(in, "id"));
        return new FollowedRow<>((Long) row.id(), row.value(), row.cursor());
    }

    ProgressEvent<V> event(byte[] payload) {
        Item<I, V> event = decode(payload, in -> readItem(in, "kind"));
        String kind = String.valueOf(event.id()).toUpperCase(Locale.ROOT);
        return new ProgressEvent<>(ProgressEvent.Kind.valueOf(kind), event.value());
    }

    List<Row<I, V>> page(byte[] payload) {
        return decode(payload, in -> {
            int size = in.expectMap(0) == 1 && "value".equals(in.skip(DEPTH)) ? in.readListSize() : -1;
            if (size < 0) {
                throw new TypeMismatch("a page of rows is expected");
            }
            List<Row<I, V>> rows = new ArrayList<>();
            while (rows.size() < size) {
                Item<I, V> row = readItem(in, "id");
                rows.add(new Row<>(row.id(), row.value()));
            }
            return rows;
        });
    }

    List<V> valuesIn(byte[] page) {
        return page(page).stream().map(Row::value).toList();
    }

    private <T> T decode(byte[] payload, Function<Decoder, T> reader) {
        try {
            return reader.apply(new Decoder(payload, system::ref));
        } catch (TypeMismatch mismatch) {
            throw mismatch.within(source).as(Code.TYPE_MISMATCH, "a row cannot be read: ");
        }
    }

    private record Item<I, V>(I id, V value, String cursor) {}

    /** idKey: the key of the entry beside the value. */
    @SuppressWarnings("unchecked")
    private Item<I, V> readItem(Decoder in, String idKey) {
        Object id = null;
        String cursor = "";
        Object value = null;
        for (int left = in.expectMap(0); left > 0; left--) {
            Object key = in.skip(DEPTH);
            if (idKey.equals(key)) {
                id = in.read(DEPTH);
            } else if ("cursor".equals(key)) {
                cursor = String.valueOf(in.read(DEPTH));
            } else if ("value".equals(key)) {
                try {
                    value = values.read(in, DEPTH);
                } catch (TypeMismatch mismatch) {
                    throw mismatch.within(id instanceof String ? "[\"" + id + "\"]" : "[" + id + "]");
                }
            } else {
                in.skip(DEPTH);
            }
        }
        return new Item<>((I) id, (V) value, cursor);
    }
}
