package dev.motet;

import java.lang.invoke.MethodType;
import java.lang.reflect.AnnotatedArrayType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.AnnotatedWildcardType;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.nio.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.OffsetDateTime;
import java.time.chrono.ChronoZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Makes the {@link Form} of a class from its declaration. For a type that a message cannot have, a {@link TypeMismatch} names the cure. */
final class Forms {
    private static final Set<Class<?>> LISTS =
            Set.of(Collection.class, List.class, ArrayList.class, Set.class, HashSet.class, LinkedHashSet.class);
    private static final Set<Class<?>> MAPS = Set.of(Map.class, HashMap.class, LinkedHashMap.class);
    private static final int EXPANSIONS_MAX = 8; // Of a generic record within itself, each time with other arguments.

    private static final ClassValue<Form> KNOWN = new ClassValue<>() {
        @Override
        protected Form computeValue(Class<?> type) {
            return new Forms(false).root(type);
        }
    };

    private final boolean isStrict;
    private final Map<String, Form> made = new LinkedHashMap<>(); // Records and unions, which can contain themselves.
    private final List<Class<?>> unfinished = new ArrayList<>();

    private Forms(boolean isStrict) {
        this.isStrict = isStrict;
    }

    /** Returns the form for values of a class. Type arguments that are not known stand for any value. */
    static Form of(Class<?> type) {
        return type == Object.class ? ScalarForm.ANY : KNOWN.get(type);
    }

    /** Returns the form of a message type. All type arguments must be known. */
    static Form ofMessage(Class<?> record) {
        return new Forms(true).root(Shape.of(record).type);
    }

    /** Returns the form of a call, reply or state. name: that of its record in a schema. */
    static RecordForm ofLayout(Layout layout, String name) {
        Forms forms = new Forms(true);
        RecordForm form = forms.define(layout, name, Map.of());
        forms.verify();
        return form;
    }

    /** Returns the records in the unions of a class or layout whose tag is their simple name, because no annotation gives one. */
    static List<Class<?>> taggedBySimpleName(Object kind) {
        Forms forms = new Forms(false);
        if (kind instanceof Layout layout) {
            forms.define(layout, layout.name, Map.of());
        } else {
            forms.root((Class<?>) kind);
        }
        return forms.made.values().stream()
                .filter(UnionForm.class::isInstance)
                .flatMap(union -> Declarations.membersOf(union.type).stream())
                .filter(member ->
                        !member.isAnnotationPresent(Tag.class) && !member.isAnnotationPresent(MessageType.class))
                .toList();
    }

    private Form root(Class<?> type) {
        Form form = type.isArray() && type != byte[].class
                ? new ListForm(type, root(type.getComponentType()))
                : of(type, null, null);
        verify();
        return form;
    }

    private void verify() {
        for (Form each : made.values()) {
            if (each instanceof RecordForm record) {
                record.verify();
            }
        }
    }

    /** variables: the type arguments of the record around it. array: what the component demands of its arrays, or null. */
    private Form of(AnnotatedType declared, Map<Type, Form> variables, ArrayOf array) {
        Type type = declared.getType();
        Form form;
        if (declared instanceof AnnotatedWildcardType wildcard) {
            form = of(wildcard.getAnnotatedUpperBounds()[0], variables, array);
        } else if (type instanceof TypeVariable<?>) {
            form = variables.containsKey(type)
                    ? variables.get(type)
                    : unknown("the type " + type
                            + " is not known; register a record whose component gives it, such as Page<Item>");
        } else if (declared instanceof AnnotatedArrayType items && type != byte[].class) {
            Form item = of(items.getAnnotatedGenericComponentType(), variables, array);
            boolean isGeneric =
                    erase(type) != item.type.arrayType() && erase(type).isAssignableFrom(item.type.arrayType());
            form = new ListForm(
                    isGeneric ? item.type.arrayType() : erase(type), item); // The compiler casts a T[] to its argument.
        } else {
            List<Form> arguments = declared instanceof AnnotatedParameterizedType generic ? new ArrayList<>() : null;
            for (int i = 0; arguments != null && i < erase(type).getTypeParameters().length; i++) {
                arguments.add(of(
                        ((AnnotatedParameterizedType) declared).getAnnotatedActualTypeArguments()[i],
                        variables,
                        array));
            }
            form = of(erase(type), arguments, array);
        }
        return new Annotations(declared).isNullable() && !erase(type).isPrimitive()
                ? OptionalForm.nullable(form)
                : form;
    }

    /** arguments: null if the type has none. */
    private Form of(Class<?> type, List<Form> arguments, ArrayOf array) {
        Form scalar = ScalarForm.of(MethodType.methodType(type).wrap().returnType());
        if (scalar != null) {
            return scalar;
        } else if (type == NdArray.class) {
            return array == null
                    ? new ArrayForm(null, -1)
                    : new ArrayForm(array.dtype().length == 0 ? null : array.dtype()[0], array.rank());
        } else if (type.isAnnotationPresent(EntityName.class)) {
            return ScalarForm.reference(type);
        } else if (type.isEnum()) {
            return new EnumForm(type);
        } else if (isUnion(type) || Shape.fits(type)) {
            Map<Type, Form> variables = new HashMap<>();
            for (int i = 0; arguments != null && i < arguments.size(); i++) {
                variables.put(type.getTypeParameters()[i], arguments.get(i));
            }
            return isUnion(type) ? union(type, variables) : record(type, variables);
        } else if (type != Optional.class && !LISTS.contains(type) && !MAPS.contains(type)) {
            throw new TypeMismatch("a message cannot have a " + type.getName() + "; " + cure(type));
        }
        List<Form> parts = arguments != null
                ? arguments
                : Collections.nCopies(
                        2,
                        unknown("the raw type " + type.getSimpleName()
                                + " needs type arguments; use Object for any value"));
        return type == Optional.class
                ? OptionalForm.optional(parts.get(0))
                : LISTS.contains(type)
                        ? new ListForm(type, parts.get(0))
                        : new MapForm(type, parts.get(0), parts.get(1));
    }

    private Form unknown(String why) {
        if (isStrict) {
            throw new TypeMismatch(why);
        }
        return ScalarForm.ANY;
    }

    static boolean isUnion(Class<?> type) {
        return type.isInterface() && type.isSealed();
    }

    private static String cure(Class<?> type) {
        if (type.getName().matches("kotlin\\.(time\\.Duration|U[A-Z].*)")) {
            return "use java.time.Duration, or a number with a sign";
        }
        return Set.class.isAssignableFrom(type)
                ? "use a Set"
                : Iterable.class.isAssignableFrom(type) && type.getPackageName().matches("java\\.(util|lang).*")
                        ? "use a List"
                        : Map.class.isAssignableFrom(type)
                                ? "use a Map"
                                : Buffer.class.isAssignableFrom(type)
                                        ? "use a byte[] or an NdArray"
                                        : Date.class.isAssignableFrom(type)
                                                        || Calendar.class.isAssignableFrom(type)
                                                        || type == OffsetDateTime.class
                                                        || ChronoZonedDateTime.class.isAssignableFrom(type)
                                                ? "use an Instant"
                                                : type.getName().startsWith("java.util.Optional")
                                                        ? "use an Optional"
                                                        : type.getName().startsWith("java.")
                                                                ? "use a String, a number, a record, or another type of docs/values.md"
                                                                : type.isInterface()
                                                                        ? "make it a sealed interface of records"
                                                                        : "make it a record, in Kotlin with @JvmRecord";
    }

    private static String nameOf(Class<?> type, Map<Type, Form> variables) {
        return type.getName()
                + (variables.isEmpty()
                        ? ""
                        : List.of(type.getTypeParameters()).stream()
                                .map(variable -> variables.containsKey(variable) ? variables.get(variable).name : "?")
                                .collect(Collectors.joining(", ", "<", ">")));
    }

    private RecordForm record(Class<?> type, Map<Type, Form> variables) {
        String name = nameOf(type, variables);
        if (made.get(name) instanceof RecordForm known) {
            return known;
        }
        if (Collections.frequency(unfinished, type) == EXPANSIONS_MAX) {
            throw new TypeMismatch(type.getName() + " contains itself with ever new type arguments; use the same ones");
        }
        return define(Shape.of(type), name, variables);
    }

    private RecordForm define(Shape shape, String name, Map<Type, Form> variables) {
        RecordForm form = new RecordForm(shape, name);
        made.put(name, form);
        unfinished.add(shape.type);
        for (int i = 0; i < shape.parts.length; i++) {
            try {
                form.define(
                        i,
                        component(shape, i, variables),
                        defaultOf(shape.parts[i].annotations().find(Field.class)));
            } catch (TypeMismatch mismatch) {
                throw mismatch.withinField(shape.parts[i].name());
            }
        }
        unfinished.removeLast();
        return form;
    }

    private Form component(Shape shape, int index, Map<Type, Form> variables) {
        Shape.Part component = shape.parts[index];
        if (shape.signal && component.type() == long.class && shape.keys[index].endsWith("uid")) {
            return ScalarForm.ID;
        }
        if (shape.signal && shape.keys[index].equals("ref")) { // The sender, which is not in the payload.
            return OptionalForm.nullable(ScalarForm.of(ActorRef.class));
        }
        ArrayOf array = component.annotations().find(ArrayOf.class);
        if (array != null
                && (array.dtype().length > 1
                        || array.rank() < -1
                        || array.rank() > NdArray.RANK_MAX
                        || !component.declared().getType().getTypeName().contains(NdArray.class.getName()))) {
            throw new TypeMismatch(
                    "@ArrayOf needs an NdArray, at most one dtype, and a rank from 0 to " + NdArray.RANK_MAX);
        }
        Form form = of(component.declared(), variables, array);
        if (component.isNullable() && component.type().isPrimitive()) {
            throw new TypeMismatch("a " + component.type() + " cannot be @Nullable; use " + form.name);
        }
        return component.isNullable() ? OptionalForm.nullable(form) : form;
    }

    private static byte[] defaultOf(Field field) {
        try {
            return field == null || field.orElse().isEmpty()
                    ? null
                    : Codecs.fromJson(field.orElse().getBytes(StandardCharsets.UTF_8));
        } catch (MotetException invalid) {
            throw new TypeMismatch("orElse must be JSON, with text in quotes: " + invalid.getMessage());
        }
    }

    private Form union(Class<?> type, Map<Type, Form> variables) {
        String name = nameOf(type, variables);
        if (!made.containsKey(name)) {
            UnionForm form = new UnionForm(type, name);
            made.put(name, form);
            addMembers(form, type, variables);
        }
        return made.get(name);
    }

    private void addMembers(UnionForm union, Class<?> type, Map<Type, Form> variables) {
        for (Class<?> member : type.getPermittedSubclasses()) {
            Map<Type, Form> inherited = new HashMap<>();
            for (Type parent : member.getGenericInterfaces()) {
                Type[] arguments = parent instanceof ParameterizedType generic && generic.getRawType() == type
                        ? generic.getActualTypeArguments()
                        : new Type[0];
                for (int i = 0; i < arguments.length; i++) {
                    if (arguments[i] instanceof TypeVariable<?> && variables.containsKey(type.getTypeParameters()[i])) {
                        inherited.put(arguments[i], variables.get(type.getTypeParameters()[i]));
                    }
                }
            }
            if (Shape.fits(member)) {
                union.add(record(member, inherited));
            } else if (isUnion(member)) {
                addMembers(union, member, inherited);
            } else {
                throw new TypeMismatch(
                        type.getName() + " permits " + member.getName() + "; make that a record or a sealed interface");
            }
        }
    }

    static Class<?> erase(Type type) {
        return switch (type) {
            case ParameterizedType generic -> (Class<?>) generic.getRawType();
            case GenericArrayType array ->
                erase(array.getGenericComponentType()).arrayType();
            case TypeVariable<?> variable -> erase(variable.getBounds()[0]);
            case WildcardType wildcard -> erase(wildcard.getUpperBounds()[0]);
            default -> (Class<?>) type;
        };
    }
}
