package dev.motet;

import java.util.List;
import java.util.Optional;

/**
 * The rows that a durable {@link Entity} appends: {@code final RowList<Line> lines = new RowList<>()}. They get the numbers 1, 2,
 * 3 and so on, and no number is used twice. They are not loaded with the state, and each is a row of an SQL table (docs/rows.md).
 *
 * <p>Use them in a method or hook, on its thread. A change belongs to the step, and stores the present content of its value. If
 * a change fails, the step is dropped, even if the method catches the error. A read waits for the store, and sees the changes of
 * this step. It returns at most 10,000 rows, and fails with {@link Code#TOO_LARGE} if they have more than 16 MiB.
 *
 * @param <V> any type that a component of a message can have
 */
public final class RowList<V> {
    final Rows<Long, V> rows = new Rows<>();

    /** Creates the value for a field. Motet connects it to the store when the entity starts. */
    public RowList() {}

    /** Appends a row, and returns its number. */
    public long append(V value) {
        rows.append(value);
        return lastNumber();
    }

    /** Returns the number of the row that was appended last, even if that was deleted; 0 if there was none. */
    public long lastNumber() {
        return rows.lastNumber();
    }

    /** Replaces a row. Fails with {@link Code#INVALID} if the number was never appended, or was trimmed. */
    public void put(long number, V value) {
        rows.put(Long.toString(number), value);
    }

    /** Deletes a row, if there is one. */
    public void delete(long number) {
        rows.delete(Long.toString(number));
    }

    /** Deletes the rows up to a number, which is included. */
    public void trim(long through) {
        rows.clear(through);
    }

    /** Deletes all rows. The numbers continue. */
    public void clear() {
        rows.clear(Long.MAX_VALUE);
    }

    /** Returns the value of a row; empty if there is none. */
    public Optional<V> get(long number) {
        return rows.get(Long.toString(number));
    }

    /** Returns the first rows after a number, in their order. With 0, it begins at the first row. */
    public List<Row<Long, V>> range(long after, int limit) {
        return rows.first(Long.toString(after), "", limit);
    }

    /** Does the same for the rows between two numbers, which are not included. */
    public List<Row<Long, V>> range(long after, long before, int limit) {
        return rows.first(Long.toString(after), Long.toString(before), limit);
    }

    /** Returns the last rows, in their order. */
    public List<Row<Long, V>> last(int count) {
        return rows.last("", count);
    }

    /** Does the same for the rows before a number. */
    public List<Row<Long, V>> last(int count, long before) {
        return rows.last(Long.toString(before), count);
    }
}
