package dev.motet;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Array;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.stream.Stream;

/** One method of an entity, with the two messages that stand for it: its call and its reply. */
final class Signature {
    private static final Object[] NONE = {};

    /** Such as Account.getBalance. */
    final String title;

    final Class<?> returns;
    final boolean isStream;
    final Layout call;
    final Layout reply;
    final List<Class<? extends Refusal>> refusals;

    /** What the method returns while its call is only recorded: null, zero or false. */
    final Object placeholder;

    private final MethodHandle handle;
    private final int outcome; // The position of the parameter that the engine fills; negative: none.
    private final Layout sent; // The call without that parameter.

    /** Fails with INVALID if the method cannot be called with a message. */
    Signature(Class<?> owner, String entityName, Method method) {
        Kotlin.checkMethod(method);
        title = owner.getSimpleName() + "." + method.getName();
        returns = method.getReturnType();
        isStream = returns == Stream.class || returns == Flow.Publisher.class;
        String name = entityName + "." + Names.fold(method.getName());
        String source = owner.getName() + "." + method.getName();
        List<Shape.Part> parameters =
                Arrays.stream(method.getParameters()).map(this::parameter).toList();
        Map<String, Object> keys = Map.of("reply", name + ".reply", "method", title, "stream", isStream);
        call = new Layout(name, source, parameters, keys, false);
        outcome = parameters.stream()
                .map(part -> Names.fold(part.name()))
                .toList()
                .indexOf("outcome");
        sent = outcome < 0 ? call : new Layout(name, source, withoutOutcome(parameters), keys, false);
        if (outcome >= 0 && method.getParameterTypes()[outcome].isPrimitive()) {
            throw MotetException.of(
                    Code.INVALID, title + ": its outcome cannot have a primitive type; use one such as Long");
        }
        reply = new Layout(name + ".reply", source + ".reply", result(method), Map.of(), false);
        refusals = Arrays.stream(method.getExceptionTypes())
                .filter(Refusal.class::isAssignableFrom)
                .<Class<? extends Refusal>>map(type -> type.asSubclass(Refusal.class))
                .toList();
        placeholder =
                returns.isPrimitive() && returns != void.class ? Array.get(Array.newInstance(returns, 1), 0) : null;
        handle = handleOf(method);
    }

    private Shape.Part parameter(Parameter parameter) {
        Annotations annotations = new Annotations(parameter);
        if (!parameter.isNamePresent() && annotations.name("").isEmpty()) {
            throw MotetException.of(
                    Code.INVALID,
                    title + ": a call has its parameters by name, but the class file has no names. Compile with"
                            + " javac -parameters (kotlinc -java-parameters), or give each parameter a @Field(name = ...)");
        }
        String name = parameter.isNamePresent() ? parameter.getName() : annotations.name("");
        return new Shape.Part(name, parameter.getAnnotatedType(), annotations, annotations.isNullable());
    }

    private List<Shape.Part> result(Method method) {
        if (returns == void.class) {
            return List.of();
        }
        AnnotatedType type = method.getAnnotatedReturnType();
        if (isStream) {
            if (!(type instanceof AnnotatedParameterizedType generic)) {
                throw MotetException.of(Code.INVALID, title + ": a stream needs the type of its items");
            }
            type = generic.getAnnotatedActualTypeArguments()[0];
        }
        Annotations annotations = new Annotations(method);
        return List.of(new Shape.Part("value", type, annotations.only(ArrayOf.class), annotations.isNullable()));
    }

    private static MethodHandle handleOf(Method method) {
        try {
            method.setAccessible(true);
            return MethodHandles.lookup()
                    .unreflect(method)
                    .asFixedArity()
                    .asSpreader(Object[].class, method.getParameterCount())
                    .asType(MethodType.methodType(Object.class, Object.class, Object[].class));
        } catch (InaccessibleObjectException | IllegalAccessException closed) {
            throw Shape.notOpen(method.getDeclaringClass());
        }
    }

    /** arguments: null if there are none, as a proxy gives them. */
    Message callWith(Object[] arguments) {
        if (outcome >= 0) {
            return sent.make(withoutOutcome(Arrays.asList(arguments)).toArray());
        }
        return call.make(arguments == null ? NONE : arguments);
    }

    private <V> List<V> withoutOutcome(List<V> values) {
        List<V> others = new ArrayList<>(values);
        others.remove(outcome);
        return others;
    }

    Message replyWith(Object result) {
        return reply.make(returns == void.class ? NONE : new Object[] {result});
    }

    /** Returns the result in a reply or item. Fails with TYPE_MISMATCH for any other message. */
    Object resultOf(Object message) {
        if (Layout.of(message) == reply) {
            return returns == void.class ? null : reply.get(message, 0);
        }
        throw MotetException.of(
                Code.TYPE_MISMATCH,
                title + " was answered with " + TypeMismatch.describe(message) + ", not with " + reply.name);
    }

    Object invoke(Object entity, Object message) throws Exception {
        try {
            return (Object) handle.invokeExact(entity, Layout.valuesOf(message));
        } catch (Exception | Error thrown) {
            throw thrown;
        } catch (Throwable other) {
            throw new IllegalStateException(other);
        }
    }
}
