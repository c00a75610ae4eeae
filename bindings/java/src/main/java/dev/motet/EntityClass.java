package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Map;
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
            Sample sample = new Sample(factory);
            fields = new StoredFields(methods, checked(sample.entity), sample.isUntouched);
        }
        return fields;
    }

    private Entity<?> checked(Entity<?> entity) {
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

    /** Fails with INVALID unless the class can be hosted under this name. */
    void checkName(String name) {
        if (!name.equals(methods.name)) {
            throw invalid(
                    "is hosted as \"" + methods.name + "\", the name of its interface, and not as \"" + name + "\"");
        }
    }

    /** Declares the methods, and what the actors store. Returns the props with the options and collections of the class. */
    Props declare(ActorSystem system, Props given) {
        StoredFields stored = fields();
        for (String property : given.settings.keySet()) {
            if (ClassOptions.has(property)) {
                throw invalid("cannot get " + property + " from its props: declare it with @EntityOptions");
            }
        }
        Map<String, String> options = ClassOptions.of(methods, stored.type);
        checkOpen(options.getOrDefault("entities.open-to-clients", ""));
        if (options.containsKey("entities.role") && Motet.is_on(given.settings.getOrDefault("singleton", "")) != 0) {
            options.put("singleton.role", given.settings.getOrDefault("singleton.role", options.get("entities.role")));
        }
        if (!given.settings.containsKey("entities")) {
            options.keySet().removeIf(property -> property.startsWith("entities.")); // These describe hosts.
        }
        system.types().expect(methods.type);
        Props props = given.with("durable", "true").with(options);
        if (props.settings.get("durable").equals("false")) {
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
        Entity<?> entity = checked(factory.get());
        if (entity.getClass() != stored.type || entity.context != null) {
            throw invalid("needs a factory that returns a new instance of the same class each time");
        }
        return new EntityActor(this, entity, stored.initialOf(entity));
    }
}
