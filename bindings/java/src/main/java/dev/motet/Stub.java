package dev.motet;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;

/**
 * What is behind a reference with methods. It turns each call into an ask, and waits for the reply.
 *
 * @param timeout null for the usual one of each kind of call
 */
record Stub(Methods methods, ActorRef target, Duration timeout) implements InvocationHandler {
    static <T> T create(Class<T> type, ActorRef target, Duration timeout) {
        Stub stub = new Stub(Methods.of(type), target, timeout);
        target.system().types().expect(type);
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, stub));
    }

    /** Returns null unless the value is a reference with methods. */
    static Stub of(Object value) {
        return value instanceof Proxy && Proxy.getInvocationHandler(value) instanceof Stub stub ? stub : null;
    }

    static Stub required(Object reference) {
        Stub stub = of(reference);
        if (stub == null) {
            throw MotetException.of(
                    Code.INVALID,
                    "a reference with methods is expected, from entity(Class, key), as(Class) or context().self(), not "
                            + (reference == null
                                    ? "null"
                                    : "a " + reference.getClass().getName()));
        }
        return stub;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        Signature called = methods.find(method);
        if (called != null) {
            return new Invocation<>(this, new Methods.Recorded(called, called.callWith(arguments))).call();
        }
        return switch (method.getName()) {
            case "equals" -> of(arguments[0]) != null && target.equals(of(arguments[0]).target);
            case "hashCode" -> target.hashCode();
            default -> target.toString();
        };
    }
}
