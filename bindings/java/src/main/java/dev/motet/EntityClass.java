package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.Supplier;

/** A subclass of {@link Entity} with its stored fields. It is the factory of the actors that run its instances. */
final class EntityClass implements Supplier<Actor> {
    final Methods methods;
    private final Supplier<? extends Entity<?>> factory;
    private final Class<?> type;
    private final java.lang.reflect.Field[] fields;
    private final Layout state;
    private final byte[] usualInitial; // Most instances share it.

    /** Fails with INVALID if the class does not follow the rules. Only an instance can tell which class that is. */
    EntityClass(Methods methods, Supplier<? extends Entity<?>> factory) {
        this.methods = methods;
        this.factory = factory;
        Entity<?> sample = factory.get();
        type = sample.getClass();
        if (!methods.type.isInstance(sample)) {
            throw invalid("must implement " + methods.type.getName());
        }
        Hooks.check(sample);
        List<java.lang.reflect.Field> stored = new ArrayList<>();
        List<Shape.Part> parts = new ArrayList<>();
        addFields(type, stored, parts);
        fields = stored.toArray(java.lang.reflect.Field[]::new);
        state = new Layout(methods.name, type.getName(), parts, Map.of("was", methods.stateWas), true);
        Object[] values = read(sample);
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof SortedMap || values[i] instanceof SortedSet) {
                throw invalid("has a sorted collection in the field " + fields[i].getName()
                        + ", but a loaded one keeps the order of insertion; use a LinkedHashMap or a LinkedHashSet");
            }
        }
        usualInitial = encode(sample);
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
            if (Modifier.isFinal(field.getModifiers())) {
                throw invalid("has the final field " + field.getName() + ", which cannot be loaded or undone."
                        + " Remove final if it belongs to the state, and make it transient if not");
            }
            try {
                field.setAccessible(true);
            } catch (InaccessibleObjectException closed) {
                throw Shape.notOpen(owner);
            }
            Kotlin.checkProperty(owner, field.getName(), field.getType(), 0);
            Annotations annotations = new Annotations(field);
            boolean isNullable = annotations.isNullable() || nullable.contains(field.getName());
            stored.add(field);
            parts.add(new Shape.Part(field.getName(), field.getAnnotatedType(), annotations, isNullable));
        }
    }

    private MotetException invalid(String why) {
        return MotetException.of(Code.INVALID, type.getName() + " " + why);
    }

    /** Returns the props for hosting under a name. They are durable unless they say otherwise. */
    Props hosted(String name, Props props) {
        if (!name.equals(methods.name)) {
            throw invalid(
                    "is hosted as \"" + methods.name + "\", the name of its interface, and not as \"" + name + "\"");
        }
        return props.settings.containsKey("durable") ? props : Props.durable(props, Durable.of());
    }

    /** Declares the methods, and the state if the actors store it. */
    void declare(ActorSystem system, Props props) {
        checkOpen(props.settings.getOrDefault("entities.open-to-clients", ""));
        system.types().expect(methods.type);
        if (!props.settings.getOrDefault("durable", "off").equals("off")) {
            Motet.system_declare(system.handle(), state.schema);
        }
    }

    /** An entry with a dot is the type of a message. */
    private void checkOpen(String list) {
        for (String entry : list.split(",")) {
            String call = methods.name + "." + Names.fold(entry.strip());
            if (!entry.isBlank()
                    && !entry.contains(".")
                    && methods.all().stream().noneMatch(method -> method.call.name.equals(call))) {
                throw invalid("has no method \"" + entry + "\" to open to clients; its methods are "
                        + methods.all().stream().map(method -> method.title).toList());
            }
        }
    }

    @Override
    public Actor get() {
        Entity<?> entity = factory.get();
        if (entity.getClass() != type || entity.context != null) {
            throw invalid("needs a factory that returns a new instance of exactly this class each time");
        }
        byte[] initial = encode(entity);
        return new EntityActor(this, entity, Arrays.equals(initial, usualInitial) ? usualInitial : initial);
    }

    /** Returns the stored fields of an instance as a payload. Fails with INVALID if one does not fit its type. */
    byte[] encode(Entity<?> entity) {
        return state.encode(state.make(read(entity)), "the fields cannot be stored: ");
    }

    /**
     * Sets the stored fields of an instance. If the payload does not fit, it throws a {@link TypeMismatch} and changes none.
     *
     * @param initial the payload with the values for fields that the other one lacks
     */
    void restore(Entity<?> entity, byte[] payload, byte[] initial, Function<String, ActorRef> refs) {
        Object[] values = decode(payload, refs);
        Object[] defaults = null;
        try {
            for (int i = 0; i < fields.length; i++) {
                if (values[i] == RecordForm.MISSING && defaults == null) {
                    defaults = decode(initial, refs);
                }
                fields[i].set(entity, values[i] == RecordForm.MISSING ? defaults[i] : values[i]);
            }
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
