package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** What is behind a {@link RowList} or {@link RowMap}: the functions of motet/binding/step.h for one collection of one instance. */
final class Rows<I, V> {
    private RowField field;
    private EntityActor owner; // Null until the entity starts.

    void connect(RowField declared, EntityActor actor) {
        field = declared;
        owner = actor;
    }

    boolean isConnected() {
        return owner != null;
    }

    void append(V value) {
        change(step -> Motet.step_append_row(self(step), step.number(), field.name, type(step), encode(value)));
    }

    long lastNumber() {
        Step step = step();
        long number = Motet.step_last_row(self(step), step.number(), field.name);
        if (number < 0) {
            throw MotetException.of(
                    Code.of((int) number), "the last number of " + field.name + ": " + Motet.code_text((int) number));
        }
        return number;
    }

    void put(String id, V value) {
        change(step ->
                Motet.step_put_row(self(step), step.number(), field.name, checkId(id), type(step), encode(value)));
    }

    void delete(String id) {
        change(step -> Motet.step_delete_row(self(step), step.number(), field.name, checkId(id)));
    }

    void clear(long through) {
        change(step -> Motet.step_clear_rows(self(step), step.number(), field.name, through));
    }

    Optional<V> get(String id) {
        Step step = step();
        return read(step, out -> Motet.step_get_row(self(step), step.number(), field.name, checkId(id), out)).stream()
                .findFirst()
                .map(Row::value);
    }

    List<Row<I, V>> first(String after, String before, int limit) {
        return range(after, before, checkLimit(limit));
    }

    List<Row<I, V>> last(String before, int count) {
        return range("", before, -checkLimit(count));
    }

    private List<Row<I, V>> range(String after, String before, int limit) {
        Step step = step();
        if (limit == 0) {
            return List.of();
        }
        return read(
                step,
                out -> Motet.step_read_rows(
                        self(step), step.number(), field.name, checkBound(after), checkBound(before), limit, out));
    }

    private List<Row<I, V>> read(Step step, Consumer<long[]> reader) {
        ActorSystem system = step.actor().system();
        byte[] page = system.runner().asks().readPage(reader, field.pageType);
        return new RowDecoder<I, V>(system, field.name, field.row.form.formOf(0)).page(page);
    }

    /** The engine drops a step if it refuses a change, but it never sees one that fails here. */
    private void change(Consumer<Step> action) {
        Step step = step();
        try {
            action.accept(step);
        } catch (RuntimeException failure) {
            step.abort(Handler.describe(failure));
            throw failure;
        }
    }

    private Step step() {
        if (owner == null) {
            throw new IllegalStateException("rows work only in a field of a durable entity that is not transient,"
                    + " and not in its constructor: override preStart()");
        }
        return owner.inStep();
    }

    private static long self(Step step) {
        return step.actor().handle();
    }

    private int type(Step step) {
        return step.actor().system().types().number(field.row.name);
    }

    /** The constructor of a record can refuse a list that was changed afterwards. */
    private byte[] encode(V value) {
        byte[] row = field.row.encode(field.row.make(new Object[] {value}), "a row cannot be stored: ");
        try {
            new Decoder(row, step().actor().system()::ref).readPayload(field.row.form);
        } catch (TypeMismatch unreadable) {
            throw unreadable.within(field.row.name).as(Code.INVALID, "a row could not be read again: ");
        }
        return row;
    }

    private String checkBound(String bound) {
        return "".equals(bound) ? bound : checkId(bound);
    }

    private String checkId(String id) {
        try {
            if (id == null || id.isEmpty() || id.indexOf('\0') >= 0) {
                throw TypeMismatch.expected("a text that is not empty and has no NUL", id);
            }
            Encoder.checkText(id); // Otherwise different ids could name the same row.
            return id;
        } catch (TypeMismatch refused) {
            throw refused.as(Code.INVALID, "the id of a row of " + field.name + ": ");
        }
    }

    private int checkLimit(int limit) {
        if (limit < 0) {
            throw MotetException.of(Code.INVALID, "a read returns 0 to " + Motet.ROWS_MAX_READ + " rows, not " + limit);
        }
        return limit;
    }
}
