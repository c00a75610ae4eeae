package dev.motet;

import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The fields of a subclass of {@link Entity}: those that are its state, and its collections of rows. */
final class StoredFields {
    final Layout state;
    final List<RowField> collections = new ArrayList<>();
    final Class<?> type;
    private final String name;
    private final java.lang.reflect.Field[] fields;
    private final byte[] usualInitial; // The payload of a sample, which most instances share.
    private final int[] computed; // The fields whose defaults must be stored.

    /** Fails with INVALID if the class does not follow the rules. isUntouched: only its constructors have set the fields. */
    StoredFields(Methods methods, Entity<?> sample, boolean isUntouched) {
        name = methods.name;
        type = sample.getClass();
        if (type.getName().contains("$$") || type.getName().contains("$ByteBuddy$")) {
            throw invalid("is a proxy, but Motet loads and saves the fields of the object itself. Remove advice such as"
                    + " @Transactional from the entity, and move that work into a class that serves tasks");
        }
        List<java.lang.reflect.Field> stored = new ArrayList<>();
        List<Shape.Part> parts = new ArrayList<>();
        addFields(type, stored, parts);
        fields = stored.toArray(java.lang.reflect.Field[]::new);
        state = new Layout(methods.name, type.getName(), parts, Map.of(), true);
        collections.forEach(collection -> collection.in(sample));
        usualInitial = encode(sample);
        Predicate<String> mayCompute = isUntouched ? Constructors.mayCompute(type) : _ -> true;
        computed = IntStream.range(0, fields.length)
                .filter(i -> mayCompute.test(fields[i].getName()))
                .toArray();
    }

    private void addFields(Class<?> owner, List<java.lang.reflect.Field> stored, List<Shape.Part> parts) {
        if (owner == Entity.class) {
            return;
        }
        addFields(owner.getSuperclass(), stored, parts);
        Set<String> nullable = ClassFile.nullableFields(owner);
        for (var field : owner.getDeclaredFields()) {
            if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) != 0 || field.isSynthetic()) {
                continue;
            }
            try {
                field.setAccessible(true);
            } catch (InaccessibleObjectException closed) {
                throw Shape.notOpen(owner);
            }
            if (RowField.is(field)) {
                collections.add(new RowField(name, field));
                continue;
            }
            Annotations annotations = new Annotations(field);
            if (annotations.injection() != null) {
                throw invalid("has @" + annotations.injection() + " on the field " + field.getName() + ", whose value"
                        + " would be stored, and would then replace the injected one. Make the field transient");
            }
            if (Modifier.isFinal(field.getModifiers())) {
                throw invalid("has the final field " + field.getName() + ", which cannot be loaded or undone."
                        + " Remove final if it belongs to the state, and make it transient if not");
            }
            Kotlin.checkProperty(owner, field.getName(), field.getType(), 0);
            boolean isNullable = annotations.isNullable() || nullable.contains(field.getName());
            stored.add(field);
            parts.add(new Shape.Part(field.getName(), field.getAnnotatedType(), annotations, isNullable));
        }
    }

    private MotetException invalid(String why) {
        return MotetException.of(Code.INVALID, type.getName() + " " + why);
    }

    /** Returns the stored fields of an instance as a payload. Fails with INVALID if one does not fit its type. */
    byte[] encode(Entity<?> entity) {
        return encodeValues(Encoder.forState(), read(entity));
    }

    private byte[] encodeValues(Encoder out, Object[] values) {
        return state.encode(out, state.make(values), "the fields cannot be stored: ");
    }

    /** Returns the fields of a new instance as a payload. */
    byte[] initialOf(Entity<?> entity) {
        byte[] initial = encode(entity);
        return Arrays.equals(initial, usualInitial) ? usualInitial : initial;
    }

    /** Returns whether the next instance could begin with other values. */
    boolean hasComputed() {
        return computed.length > 0;
    }

    /** Returns whether a payload lacks a field that has a computed default. */
    boolean lacksComputed(byte[] payload, Function<String, ActorRef> refs) {
        Object[] stored = decode(payload, refs);
        return Arrays.stream(computed).anyMatch(i -> stored[i] == RecordForm.MISSING);
    }

    /**
     * Encodes the fields, and gives them the values that a load would. Nothing tells whether a collection is shared, so each is
     * copied. Only an Object needs to be decoded, as when an Integer becomes a Long.
     */
    byte[] settle(Entity<?> entity, Function<String, ActorRef> refs) {
        Object[] own = read(entity);
        Encoder out = Encoder.forState();
        byte[] payload = encodeValues(out, own);
        try {
            if (out.hasConverted) {
                restore(entity, payload, payload, refs);
                return encode(entity);
            }
            for (int i = 0; i < fields.length; i++) {
                if (!state.form.formOf(i).isImmutable) {
                    write(entity, i, state.form.formOf(i).unshared(own[i]));
                }
            }
            return payload;
        } catch (TypeMismatch unreadable) {
            throw unreadable.within(name).as(Code.INVALID, "the fields could not be loaded again: ");
        }
    }

    /**
     * Sets the stored fields of an instance. If the payload does not fit, it throws a {@link TypeMismatch} and changes none.
     *
     * @param initial the payload with the values for fields that the other one lacks
     */
    void restore(Entity<?> entity, byte[] payload, byte[] initial, Function<String, ActorRef> refs) {
        Object[] values = decode(payload, refs);
        Object[] defaults = null;
        for (int i = 0; i < fields.length; i++) {
            if (values[i] == RecordForm.MISSING && defaults == null) {
                defaults = decode(initial, refs);
            }
            write(entity, i, values[i] == RecordForm.MISSING ? defaults[i] : values[i]);
        }
    }

    private void write(Entity<?> entity, int field, Object value) {
        try {
            fields[field].set(entity, value);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private Object[] decode(byte[] payload, Function<String, ActorRef> refs) {
        return Layout.valuesOf(new Decoder(payload, refs).readPayload(state.form));
    }

    private Object[] read(Entity<?> entity) {
        Object[] values = new Object[fields.length];
        try {
            for (int i = 0; i < values.length; i++) {
                values[i] = fields[i].get(entity);
            }
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
        return values;
    }
}
