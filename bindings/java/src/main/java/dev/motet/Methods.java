package dev.motet;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/** The methods of an interface with an {@link EntityName}. Made once for each interface. */
final class Methods {
    private static final ClassValue<Methods> KNOWN = new ClassValue<>() {
        @Override
        protected Methods computeValue(Class<?> type) {
            return new Methods(type);
        }
    };

    /** A call that has not been sent. */
    record Recorded(Signature method, Message message) {}

    final Class<?> type;
    final String name;
    private final Map<Method, Signature> byMethod = new LinkedHashMap<>();
    private final Map<Layout, Signature> byCall = new IdentityHashMap<>();

    private Methods(Class<?> type) {
        EntityName annotation = type.getAnnotation(EntityName.class);
        if (annotation == null || !type.isInterface() || type.isSealed()) {
            throw MotetException.of(
                    Code.INVALID,
                    type.getName() + " cannot declare the methods of an entity: that needs an interface that has"
                            + " @EntityName(name) and is not sealed");
        }
        this.type = type;
        name = annotation.value();
        Map<String, Method> byName = new HashMap<>();
        Method[] all = type.getMethods();
        Arrays.sort(all, Comparator.comparing(Method::getName));
        for (Method method : all) {
            if (Modifier.isStatic(method.getModifiers()) || method.isSynthetic()) {
                continue;
            }
            Method other = byName.put(Names.fold(method.getName()), method);
            if (other != null) {
                throw MotetException.of(
                        Code.INVALID,
                        type.getName() + " has the methods " + other.getName() + " and " + method.getName()
                                + ", but a call has only a name, in which case and '_' do not count; rename one of them");
            }
            Signature signature = new Signature(type, name, method);
            byMethod.put(method, signature);
            byCall.put(signature.call, signature);
        }
    }

    /** Fails with INVALID if the interface does not follow the rules. */
    static Methods of(Class<?> type) {
        return KNOWN.get(type);
    }

    Collection<Signature> all() {
        return byMethod.values();
    }

    /** Returns null for a method of Object. */
    Signature find(Method method) {
        return byMethod.get(method);
    }

    /** Returns null unless the message is the call of one of these methods. */
    Signature calledBy(Object message) {
        return byCall.get(Layout.of(message));
    }

    /** Returns the call that a function makes on its argument. The function must return the result of that call. */
    <T> Recorded record(Function<? super T, ?> function) {
        List<Recorded> calls = new ArrayList<>(1);
        @SuppressWarnings("unchecked")
        T recorder =
                (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, values) -> {
                    Signature called = find(method);
                    if (called == null) {
                        throw misuse("calls " + method.getName());
                    }
                    calls.add(new Recorded(called, called.callWith(values)));
                    return called.placeholder;
                });
        Object result;
        try {
            result = function.apply(recorder);
        } catch (NullPointerException failure) {
            throw calls.isEmpty() ? failure : misuse("uses the result, which does not exist yet");
        }
        if (calls.size() != 1) {
            throw misuse("makes " + calls.size() + " calls on it");
        }
        if (result != null && !Objects.equals(result, calls.get(0).method.placeholder)) {
            throw misuse("returns something else than the result of that call");
        }
        return calls.get(0);
    }

    /** Does the same for a function without a result. */
    <T> Recorded recordVoid(Consumer<? super T> action) {
        return this.<T>record(recorder -> {
            action.accept(recorder);
            return null;
        });
    }

    /** Returns the message for a call that the engine stores, and that has no caller. */
    <T> Message recordLater(Consumer<? super T> action) {
        Recorded call = this.<T>recordVoid(action);
        if (call.method.isStream) {
            throw MotetException.of(
                    Code.INVALID,
                    call.method.title + " returns a stream, so it cannot be a reminder or get an outcome");
        }
        return call.message;
    }

    private MotetException misuse(String what) {
        return MotetException.of(
                Code.INVALID,
                "the function must make exactly one call on its argument of the type " + type.getSimpleName()
                        + ", as in a -> a.deposit(10); this one " + what);
    }
}
