package dev.motet;

import java.util.List;
import java.util.Optional;

/**
 * The rows of a durable {@link Entity} that have a text as their id: {@code final RowMap<Member> members = new RowMap<>()}. An id
 * has 1 to 512 bytes of UTF-8 and no NUL, and the rows are ordered by these bytes. The rules of {@link RowList} apply to changes
 * and reads.
 *
 * @param <V> any type that a component of a message can have
 */
public final class RowMap<V> {
    final Rows<String, V> rows = new Rows<>();

    /** Creates the value for a field. Motet connects it to the store when the entity starts. */
    public RowMap() {}

    /** Adds or replaces a row. */
    public void put(String id, V value) {
        rows.put(id, value);
    }

    /** Deletes a row, if there is one. */
    public void delete(String id) {
        rows.delete(id);
    }

    /** Deletes all rows. */
    public void clear() {
        rows.clear(Long.MAX_VALUE);
    }

    /** Returns the value of a row; empty if there is none. */
    public Optional<V> get(String id) {
        return rows.get(id);
    }

    /** Returns the first rows after an id, in their order. With an empty text, it begins at the first row. */
    public List<Row<String, V>> range(String after, int limit) {
        return rows.first(after, "", limit);
    }

    /** Does the same for the rows between two ids, which are not included. An empty text stands for no bound. */
    public List<Row<String, V>> range(String after, String before, int limit) {
        return rows.first(after, before, limit);
    }

    /** Returns the last rows, in their order. */
    public List<Row<String, V>> last(int count) {
        return rows.last("", count);
    }

    /** Does the same for the rows before an id. */
    public List<Row<String, V>> last(int count, String before) {
        return rows.last(before, count);
    }
}
