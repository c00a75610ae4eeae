package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The registered classes of a configuration or a system. A class has one name for sending, and a name has one class. */
final class Declarations {
    /** A class as a message type. was: its former names, for reading. schema: JSON for the engine. */
    record Declaration(Class<?> type, String name, List<String> was, String schema) {
        List<String> names() {
            return Stream.concat(Stream.of(name), was.stream()).toList();
        }
    }

    private static final ClassValue<Class<?>> REPLIES = new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
            Type reply = findArgument(type, Request.class, 1, Map.of());
            return reply == null ? Object.class : Forms.erase(reply);
        }
    };

    private final Consumer<Declaration> declare;
    private final Map<Class<?>, Declaration> byClass = new LinkedHashMap<>();
    private final Map<String, Declaration> byName = new HashMap<>();
    private final Set<Class<?>> taggedBySimpleName = new HashSet<>();

    /** declare: passes each new declaration to the engine, which can reject it. */
    Declarations(Consumer<Declaration> declare) {
        this.declare = declare;
    }

    synchronized Collection<Declaration> all() {
        return List.copyOf(byClass.values());
    }

    /** Registers a record with a {@link MessageType}, or all records of a sealed interface. */
    synchronized void add(Class<?> type) {
        Map<Class<?>, Declaration> planned = new LinkedHashMap<>();
        membersOf(type).forEach(member -> plan(member, planned));
        planned.values().forEach(this::add);
    }

    synchronized void add(String name, Class<?> type, List<String> was) {
        MessageType annotation = type.getAnnotation(MessageType.class);
        Declaration known = byClass.get(type);
        String present = known != null ? known.name : annotation != null ? annotation.value() : name;
        List<String> former = known != null ? known.was : annotation != null ? List.of(annotation.was()) : was;
        if (!present.equals(name) || !former.containsAll(was)) {
            throw MotetException.of(
                    Code.INVALID,
                    type.getName() + " is the message type \"" + present + "\" already. A class has"
                            + " one name for sending; list the names that it also reads with it: @MessageType(value = name, was = ...)");
        }
        if (known == null) {
            Map<Class<?>, Declaration> planned = new LinkedHashMap<>();
            plan(type, name, former, planned);
            planned.values().forEach(this::add);
        }
    }

    synchronized void add(Declaration declaration) {
        for (String name : declaration.names()) {
            if (byName.containsKey(name)) {
                throw MotetException.of(
                        Code.INVALID,
                        "message type \"" + name + "\" is "
                                + byName.get(name).type.getName() + " already, it cannot be "
                                + declaration.type.getName() + " too");
            }
        }
        String codec = Motet.type_codec(declaration.name);
        List<Class<?>> members = codec.equals("msgpack") || codec.equals("json")
                ? Forms.taggedBySimpleName(declaration.type)
                : List.of();
        members.stream()
                .map(member -> member == declaration.type ? declaration : byClass.get(member))
                .filter(Objects::nonNull)
                .forEach(Declarations::checkTag);
        if (taggedBySimpleName.contains(declaration.type)) {
            checkTag(declaration);
        }
        declare.accept(declaration);
        taggedBySimpleName.addAll(members);
        byClass.put(declaration.type, declaration);
        declaration.names().forEach(name -> byName.put(name, declaration));
    }

    /** A tag is the same in all systems, so it cannot follow a registration. Other languages would expect that. */
    private static void checkTag(Declaration member) {
        String name = UnionForm.withoutCodec(member.name);
        if (!name.equals(member.type.getSimpleName())) {
            throw MotetException.of(
                    Code.INVALID,
                    member.type.getName() + " is the message type \"" + name + "\", but has the tag \""
                            + member.type.getSimpleName() + "\" in a union; choose its tag with an annotation: @Tag(\""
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

    /** Returns the class of the reply to a {@link Request}; Object for other messages. */
    static Class<?> replyOf(Class<?> message) {
        return REPLIES.get(message);
    }

    /** Returns the type argument at this position that a type gives to one of its interfaces; null if it gives none. */
    private static Type findArgument(Type type, Class<?> wanted, int position, Map<Type, Type> outer) {
        Class<?> raw = Forms.erase(type);
        Map<Type, Type> variables = new HashMap<>();
        Type[] arguments = type instanceof ParameterizedType generic ? generic.getActualTypeArguments() : new Type[0];
        for (int i = 0; i < arguments.length; i++) {
            variables.put(raw.getTypeParameters()[i], outer.getOrDefault(arguments[i], arguments[i]));
        }
        if (raw == wanted) {
            return variables.get(raw.getTypeParameters()[position]);
        }
        return Stream.concat(Stream.of(raw.getGenericInterfaces()), Stream.ofNullable(raw.getGenericSuperclass()))
                .filter(parent -> wanted.isAssignableFrom(Forms.erase(parent)))
                .findFirst()
                .map(parent -> findArgument(parent, wanted, position, variables))
                .orElse(null);
    }

    private void plan(Class<?> type, Map<Class<?>, Declaration> planned) {
        if (byClass.containsKey(type) || planned.containsKey(type)) {
            return;
        }
        MessageType annotation = type.getAnnotation(MessageType.class);
        if (annotation == null) {
            throw MotetException.of(
                    Code.INVALID,
                    type.getName() + " has no message type: annotate the record with"
                            + " @MessageType(name), register it under a name, or send a Message(type, value)");
        }
        plan(type, annotation.value(), List.of(annotation.was()), planned);
    }

    /** Plans the replies before their request, so a thread that can send the request can also read its reply. */
    private void plan(Class<?> type, String name, List<String> was, Map<Class<?>, Declaration> planned) {
        planned.put(type, new Declaration(type, name, was, null)); // A reply can be a request again.
        Class<?> reply = replyOf(type);
        for (Class<?> member : membersOf(reply)) {
            if (member != Object.class && member != Message.class && !SignalTable.RECEIVED.containsValue(member)) {
                try {
                    plan(member, planned);
                } catch (MotetException invalid) {
                    throw MotetException.of(invalid.code(), "the reply to \"" + name + "\": " + invalid.getMessage());
                }
            }
        }
        String schema = schemaOf(type, name, was, byClass.getOrDefault(reply, planned.get(reply)));
        planned.remove(type);
        planned.put(type, new Declaration(type, name, was, schema));
    }

    private static String schemaOf(Class<?> type, String name, List<String> was, Declaration reply) {
        Map<String, Object> schema = new LinkedHashMap<>();
        Map<String, Object> records = new LinkedHashMap<>();
        MessageType annotation = type.getAnnotation(MessageType.class);
        schema.put("name", name);
        schema.put("was", was);
        if (reply != null) {
            schema.put("reply", reply.name);
        }
        Type protocol = findArgument(type, Command.class, 0, Map.of());
        if (protocol != null && Forms.erase(protocol) != Object.class) {
            schema.put("protocol", Forms.erase(protocol).getSimpleName());
        }
        schema.put("language", "java");
        schema.put("receive-only", annotation != null && annotation.receiveOnly());
        try {
            if (was.stream().anyMatch(former -> !Motet.type_codec(former).equals(Motet.type_codec(name)))) {
                throw new TypeMismatch("its former names must have the same codec");
            }
            schema.put("type", Codecs.schemaOf(Motet.type_codec(name), type, records));
        } catch (TypeMismatch mismatch) {
            throw mismatch.as(Code.INVALID, "message type \"" + name + "\": ");
        }
        schema.put("records", records);
        String text = new String(Codecs.toJson(Encoder.encode(schema)), StandardCharsets.UTF_8);
        Motet.schema_verify(text);
        return text;
    }
}
