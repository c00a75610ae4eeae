package dev.motet;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A record without a class: the parameters of a method, its result, or the fields of an entity. Its values are {@link Message}s
 * whose map is a view of an array. So the codec and direct messages treat them as records, and an untyped handler or ask can
 * still read them.
 */
final class Layout extends Shape {
    /** The message type. */
    final String name;

    /** The method or class that declares it, for errors. */
    final String source;

    final RecordForm form;
    final String schema;
    private final boolean isState;

    /** Whether it has the parameters of a method. */
    final boolean isCall;

    private static final class Values extends AbstractMap<String, Object> {
        private final Layout layout;
        private final Object[] array;

        Values(Layout layout, Object[] array) {
            this.layout = layout;
            this.array = array;
        }

        @Override
        public Set<Entry<String, Object>> entrySet() {
            Map<String, Object> map = new LinkedHashMap<>();
            for (int i = 0; i < array.length; i++) {
                map.put(layout.keys[i], array[i]);
            }
            return Collections.unmodifiableMap(map).entrySet();
        }
    }

    /** schemaKeys: the optional keys of its schema. Fails with INVALID if a message cannot have the type of a part. */
    Layout(String name, String source, List<Part> parts, Map<String, Object> schemaKeys, boolean isState) {
        super(parts);
        this.name = name;
        this.source = source;
        this.isState = isState;
        isCall = schemaKeys.containsKey("method");
        try {
            form = Forms.ofLayout(this, source);
            schema = Declarations.schemaOf(name, schemaKeys, form::schema);
        } catch (TypeMismatch mismatch) {
            String advice = isState ? ". If this field need not be stored, make it transient" : "";
            throw MotetException.of(Code.INVALID, mismatch.within(source).getMessage() + advice);
        }
    }

    /** Returns null unless the message was made by a layout. */
    static Layout of(Object message) {
        return message instanceof Message named
                        && named.value() instanceof Values values
                        && values.layout.name.equals(named.type())
                ? values.layout
                : null;
    }

    /** Returns the array in a message that a layout has made. */
    static Object[] valuesOf(Object message) {
        return ((Values) ((Message) message).value()).array;
    }

    /** Fails with INVALID if a value does not fit. what: the start of that error. */
    byte[] encode(Message message, String what) {
        return encode(new Encoder(false), message, what);
    }

    byte[] encode(Encoder out, Message message, String what) {
        try {
            return out.writePayload(form, message);
        } catch (TypeMismatch mismatch) {
            throw mismatch.within(name).as(Code.INVALID, what);
        }
    }

    @Override
    boolean allowsMissing() {
        return isState;
    }

    @Override
    Object get(Object message, int index) {
        return valuesOf(message)[index];
    }

    @Override
    Message make(Object[] values) {
        return new Message(name, new Values(this, values));
    }
}
