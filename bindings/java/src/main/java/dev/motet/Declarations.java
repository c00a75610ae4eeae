package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The registered classes of a configuration or a system. A class has one name for sending, and a name has one class. */
final class Declarations {
    /** A message type. kind: its class or its {@link Layout}. was: its former names, for reading. schema: JSON for the engine. */
    record Declaration(Object kind, String name, List<String> was, String schema) {
        List<String> names() {
            return Stream.concat(Stream.of(name), was.stream()).toList();
        }

        /** Returns the class or method that declares it, for errors. */
        String source() {
            return kind instanceof Class<?> type ? type.getName() : ((Layout) kind).source;
        }
    }

    private final Consumer<Declaration> declare;
    private final Map<Object, Declaration> byKind = new LinkedHashMap<>();
    private final Map<String, Declaration> byName = new HashMap<>();
    private final Set<Class<?>> taggedBySimpleName = new HashSet<>();
    private final Map<String, Class<? extends Refusal>> refusals =
            new ConcurrentHashMap<>(Map.of("ConstraintViolation", ConstraintViolation.class));

    /** declare: passes each new declaration to the engine, which can reject it. */
    Declarations(Consumer<Declaration> declare) {
        this.declare = declare;
    }

    synchronized Collection<Declaration> all() {
        return List.copyOf(byKind.values());
    }

    /** Registers what a configuration has registered. */
    void addAll(Declarations other) {
        other.all().forEach(this::add);
        other.refusals.values().forEach(this::addRefusal);
    }

    /** Registers a record with a {@link MessageType}, all records of a sealed interface, the methods of an entity, or a refusal. */
    synchronized void add(Class<?> type) {
        if (Refusal.class.isAssignableFrom(type)) {
            addRefusal(type.asSubclass(Refusal.class));
        } else if (type.isAnnotationPresent(EntityName.class)) {
            Methods.of(type).all().forEach(this::add);
        } else {
            membersOf(type).stream()
                    .filter(member -> !byKind.containsKey(member))
                    .map(Declarations::annotated)
                    .toList() // So that a mistake in one member registers none.
                    .forEach(this::add);
        }
    }

    /** Registers the reply before the call, so a thread that can send the call can also read its reply. */
    private void add(Signature method) {
        method.refusals.forEach(this::addRefusal);
        for (Layout layout : List.of(method.reply, method.call)) {
            if (!byKind.containsKey(layout)) {
                add(new Declaration(layout, layout.name, List.of(), layout.schema));
            }
        }
    }

    private void addRefusal(Class<? extends Refusal> type) {
        Refusal.create(type); // A caller must be able to.
        Class<?> known = refusals.putIfAbsent(type.getSimpleName(), type);
        if (known != null && known != type) {
            throw MotetException.of(
                    Code.INVALID,
                    "the refusal " + type.getSimpleName() + " is " + known.getName() + " already, it cannot be "
                            + type.getName() + " too; rename one of them");
        }
    }

    /** Returns null if no refusal with this name is registered. */
    Class<? extends Refusal> refusal(String name) {
        return refusals.get(name);
    }

    synchronized void add(String name, Class<?> type, List<String> was) {
        MessageType annotation = type.getAnnotation(MessageType.class);
        Declaration known = byKind.get(type);
        String present = known != null ? known.name : annotation != null ? annotation.value() : name;
        List<String> former = known != null ? known.was : annotation != null ? List.of(annotation.was()) : was;
        if (!present.equals(name) || !former.containsAll(was)) {
            throw MotetException.of(
                    Code.INVALID,
                    type.getName() + " is the message type \"" + present + "\" already. A class has"
                            + " one name for sending; list the names that it also reads with it: @MessageType(value = name, was = ...)");
        }
        if (known == null) {
            add(declarationOf(type, name, former));
        }
    }

    private synchronized void add(Declaration declaration) {
        for (String name : declaration.names()) {
            if (byName.containsKey(name)) {
                throw MotetException.of(
                        Code.INVALID,
                        "message type \"" + name + "\" is " + byName.get(name).source() + " already, it cannot be "
                                + declaration.source() + " too");
            }
        }
        String codec = Motet.type_codec(declaration.name);
        List<Class<?>> members = codec.equals("msgpack") || codec.equals("json")
                ? Forms.taggedBySimpleName(declaration.kind)
                : List.of();
        members.stream()
                .map(member -> member == declaration.kind ? declaration : byKind.get(member))
                .filter(Objects::nonNull)
                .forEach(Declarations::checkTag);
        if (taggedBySimpleName.contains(declaration.kind)) {
            checkTag(declaration);
        }
        declare.accept(declaration);
        taggedBySimpleName.addAll(members);
        byKind.put(declaration.kind, declaration);
        declaration.names().forEach(name -> byName.put(name, declaration));
    }

    /** A tag is the same in all systems, so it cannot follow a registration. Other languages would expect that. */
    private static void checkTag(Declaration member) {
        Class<?> type = (Class<?>) member.kind;
        String name = UnionForm.withoutCodec(member.name);
        if (!name.equals(type.getSimpleName())) {
            throw MotetException.of(
                    Code.INVALID,
                    type.getName() + " is the message type \"" + name + "\", but has the tag \""
                            + type.getSimpleName() + "\" in a union; choose its tag with an annotation: @Tag(\""
                            + name + "\")");
        }
    }

    /** Returns the classes of all values of a type: the type itself, unless it is a sealed interface. */
    static List<Class<?>> membersOf(Class<?> type) {
        return !Forms.isUnion(type)
                ? List.of(type)
                : Stream.of(type.getPermittedSubclasses())
                        .flatMap(member -> membersOf(member).stream())
                        .distinct()
                        .toList();
    }

    private static Declaration annotated(Class<?> type) {
        MessageType annotation = type.getAnnotation(MessageType.class);
        if (annotation == null) {
            throw MotetException.of(
                    Code.INVALID,
                    type.getName() + " has no message type: annotate the record with"
                            + " @MessageType(name), register it under a name, or send a Message(type, value)");
        }
        return declarationOf(type, annotation.value(), List.of(annotation.was()));
    }

    private static Declaration declarationOf(Class<?> type, String name, List<String> was) {
        MessageType annotation = type.getAnnotation(MessageType.class);
        Map<String, Object> keys = Map.of("was", was, "receive-only", annotation != null && annotation.receiveOnly());
        try {
            if (was.stream().anyMatch(former -> !Motet.type_codec(former).equals(Motet.type_codec(name)))) {
                throw new TypeMismatch("its former names must have the same codec");
            }
            String schema = schemaOf(name, keys, records -> Codecs.schemaOf(Motet.type_codec(name), type, records));
            return new Declaration(type, name, was, schema);
        } catch (TypeMismatch mismatch) {
            throw mismatch.as(Code.INVALID, "message type \"" + name + "\": ");
        }
    }

    /** Returns a verified schema. keys: its optional ones. type: returns its type, and adds the records that this uses. */
    static String schemaOf(String name, Map<String, Object> keys, Function<Map<String, Object>, Object> type) {
        Map<String, Object> schema = new LinkedHashMap<>();
        Map<String, Object> records = new LinkedHashMap<>();
        schema.put("name", name);
        schema.putAll(new TreeMap<>(keys));
        schema.put("language", "java");
        schema.put("type", type.apply(records));
        schema.put("records", records);
        String text = new String(Codecs.toJson(Encoder.encode(schema)), StandardCharsets.UTF_8);
        Motet.schema_verify(text);
        return text;
    }
}
