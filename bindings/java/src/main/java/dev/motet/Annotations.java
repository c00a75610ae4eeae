package dev.motet;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.stream.Stream;

/** The annotations of a component, constant or type. Those of other libraries are found by their simple names. */
final class Annotations {
    private final List<Annotation> all;

    Annotations(AnnotatedElement... places) {
        all = Stream.of(places)
                .flatMap(place -> Stream.of(place.getAnnotations()))
                .toList();
    }

    private Annotations(List<Annotation> all) {
        this.all = all;
    }

    /** The target of an annotation decides where a compiler puts it. Kotlin prefers the parameter of the constructor. */
    static Annotations of(RecordComponent component, Parameter parameter) throws NoSuchFieldException {
        return new Annotations(
                component,
                component.getAccessor(),
                component.getDeclaringRecord().getDeclaredField(component.getName()),
                parameter);
    }

    static Annotations of(Enum<?> constant) {
        try {
            return new Annotations(constant.getDeclaringClass().getField(constant.name()));
        } catch (NoSuchFieldException renamed) { // By an obfuscator.
            return new Annotations();
        }
    }

    /** Returns null if there is none. */
    <T extends Annotation> T find(Class<T> type) {
        return all.stream().filter(type::isInstance).map(type::cast).findFirst().orElse(null);
    }

    /** Returns those of one type. */
    Annotations only(Class<? extends Annotation> type) {
        return new Annotations(all.stream().filter(type::isInstance).toList());
    }

    boolean isNullable() {
        return named("Nullable") != null;
    }

    /** Returns the name of the annotation with which a container such as Spring sets this field; null if there is none. */
    String injection() {
        return Stream.of("Value", "Autowired", "Inject", "Resource")
                .filter(name -> named(name) != null)
                .findFirst()
                .orElse(null);
    }

    /** Returns the name in messages. */
    String name(String declared) {
        Field field = find(Field.class);
        return field != null && !field.name().isEmpty()
                ? field.name()
                : valueOf("JsonProperty") instanceof String name && !name.isEmpty() ? name : declared;
    }

    /** Returns the former names. */
    List<String> was() {
        Field field = find(Field.class);
        return field != null && field.was().length > 0
                ? List.of(field.was())
                : valueOf("JsonAlias") instanceof String[] aliases ? List.of(aliases) : List.of();
    }

    private Annotation named(String name) {
        return all.stream()
                .filter(each -> each.annotationType().getSimpleName().equals(name))
                .findFirst()
                .orElse(null);
    }

    private Object valueOf(String name) {
        Annotation annotation = named(name);
        if (annotation == null) {
            return null;
        }
        try {
            Method value = annotation.annotationType().getMethod("value");
            value.trySetAccessible();
            return value.invoke(annotation);
        } catch (ReflectiveOperationException unreadable) {
            throw new TypeMismatch("the value of @" + name + " cannot be read; use @Field");
        }
    }
}
