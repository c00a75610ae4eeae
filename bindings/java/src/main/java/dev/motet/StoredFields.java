package dev.motet;

import static java.time.temporal.ChronoUnit.DAYS;

import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;

/** The fields of a subclass of {@link Entity}: those that are its state, and its collections of rows. */
final class StoredFields {
    final Layout state;
    final List<RowField> collections = new ArrayList<>();
    final byte[] usualInitial; // Most instances share it. One that differs from it has a computed default.
    final Class<?> type;
    private final String name;
    private final java.lang.reflect.Field[] fields;

    /** Fails with INVALID if the class does not follow the rules. */
    StoredFields(Methods methods, Entity<?> sample) {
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
        Object[] values = read(sample);
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof SortedMap || values[i] instanceof SortedSet) {
                throw invalid("has a sorted collection in the field " + fields[i].getName()
                        + ", but a loaded one keeps the order of insertion; use a LinkedHashMap or a LinkedHashSet");
            }
        }
        collections.forEach(collection -> collection.in(sample));
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof LocalDate day && Math.abs(DAYS.between(day, LocalDate.now())) <= 1) {
                values[i] = LocalDate.EPOCH; // Today's date is computed, although two instances agree on it.
            }
        }
        usualInitial = encodeValues(values);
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
        return encodeValues(read(entity));
    }

    private byte[] encodeValues(Object[] values) {
        return state.encode(state.make(values), "the fields cannot be stored: ");
    }

    /** Returns whether a payload lacks a field for which an instance with these initial values has a computed default. */
    boolean lacksComputed(byte[] payload, byte[] initial, Function<String, ActorRef> refs) {
        Object[] stored = decode(payload, refs);
        Object[] own = decode(initial, refs);
        Object[] usual = decode(usualInitial, refs);
        for (int i = 0; i < stored.length; i++) {
            usual[i] = stored[i] == RecordForm.MISSING ? usual[i] : own[i];
        }
        return !Arrays.equals(encodeValues(own), encodeValues(usual));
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

    /**
     * Sets the fields that differ from an earlier result of {@link #encode}. The others keep their objects, so that a transient
     * field which refers to one of these stays connected to the state.
     */
    void undo(Entity<?> entity, byte[] earlier, Function<String, ActorRef> refs) {
        Object[] values = decode(earlier, refs);
        Object[] present = read(entity);
        for (int i = 0; i < fields.length; i++) {
            if (!isEqual(state.form.formOf(i), values[i], present[i])) {
                write(entity, i, values[i]);
            }
        }
    }

    private static boolean isEqual(Form form, Object one, Object other) {
        try {
            return Arrays.equals(
                    new Encoder(false).writePayload(form, one), new Encoder(false).writePayload(form, other));
        } catch (TypeMismatch | MotetException unfit) {
            return false;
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
