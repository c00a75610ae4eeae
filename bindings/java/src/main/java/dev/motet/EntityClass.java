package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Arrays;
import java.util.function.Supplier;

/** A subclass of {@link Entity} with its interface. It is the factory of the actors that run its instances. */
final class EntityClass implements Supplier<Actor> {
    final Methods methods;
    private final Supplier<? extends Entity<?>> factory;
    private volatile StoredFields fields; // Null until the first spawn.

    EntityClass(Methods methods, Supplier<? extends Entity<?>> factory) {
        this.methods = methods;
        this.factory = factory;
    }

    /** Fails with INVALID if the class does not follow the rules. Only an instance can tell which class that is. */
    StoredFields fields() {
        if (fields == null) {
            fields = new StoredFields(methods, create());
        }
        return fields;
    }

    private Entity<?> create() {
        Entity<?> entity = factory.get();
        if (!methods.type.isInstance(entity)) {
            throw MotetException.of(
                    Code.INVALID, entity.getClass().getName() + " must implement " + methods.type.getName());
        }
        Hooks.check(entity);
        return entity;
    }

    private MotetException invalid(String why) {
        return MotetException.of(Code.INVALID, "the class of " + methods.type.getName() + " " + why);
    }

    /** Returns the props for hosting under a name. They are durable unless they say otherwise. */
    Props hosted(String name, Props props) {
        if (!name.equals(methods.name)) {
            throw invalid(
                    "is hosted as \"" + methods.name + "\", the name of its interface, and not as \"" + name + "\"");
        }
        return props.settings.containsKey("durable") ? props : Props.durable(props, Durable.of());
    }

    /** Declares the methods, and what the actors store. Returns the props with the collections and indexes. */
    Props declare(ActorSystem system, Props props) {
        StoredFields stored = fields();
        checkOpen(props.settings.getOrDefault("entities.open-to-clients", ""));
        system.types().expect(methods.type);
        if (!stored.indexes.isEmpty()) {
            props = props.with("durable.indexes", String.join(";", stored.indexes));
        }
        if (props.settings.getOrDefault("durable", "off").equals("off")) {
            if (!stored.collections.isEmpty()) {
                throw invalid("has rows in its field " + stored.collections.get(0).name + ", so it must be durable");
            }
            return props;
        }
        Motet.system_declare(system.handle(), stored.state.schema);
        stored.collections.forEach(collection -> Motet.system_declare(system.handle(), collection.row.schema));
        return withNames(withNames(props, "durable.row-lists", true), "durable.row-maps", false);
    }

    private Props withNames(Props props, String property, boolean ofLists) {
        String[] names = fields.collections.stream()
                .filter(collection -> collection.isList() == ofLists)
                .map(collection -> collection.name)
                .toArray(String[]::new);
        return names.length == 0 ? props : props.with(property, PropertyText.of(names));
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
        StoredFields stored = fields();
        Entity<?> entity = create();
        if (!stored.fit(entity) || entity.context != null) {
            throw invalid("needs a factory that returns a new instance of the same class each time");
        }
        byte[] initial = stored.encode(entity);
        return new EntityActor(
                this, entity, Arrays.equals(initial, stored.usualInitial) ? stored.usualInitial : initial);
    }
}
