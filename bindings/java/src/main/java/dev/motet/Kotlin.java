package dev.motet;

import java.lang.reflect.Method;
import java.util.Arrays;

/**
 * Finds the value classes of Kotlin, such as Duration and UInt. The compiler replaces each by the value inside it, whose bits can
 * mean something else: those of 5 seconds read as 10. Reflection shows only that a method with such a type has a suffix with '-'.
 */
final class Kotlin {
    private static final String WHY =
            "a value class of Kotlin, such as Duration or UInt, would be sent as its raw bits;"
                    + " use java.time.Duration, a Long, or a @JvmRecord";

    private Kotlin() {}

    /** Fails with INVALID if a property has a value class around integers. Text and other values arrive unchanged. component: its position in a data class, from 1; else 0. */
    static void checkProperty(Class<?> owner, String name, Class<?> type, int component) {
        Class<?> item = type.isArray() ? type.getComponentType() : type;
        if (item != long.class && item != int.class && item != short.class && item != byte.class) {
            return;
        }
        String getter = "get" + Character.toUpperCase(name.charAt(0)) + name.substring(1) + "-";
        String ofDataClass = "component" + component + "-";
        if (Arrays.stream(owner.getDeclaredMethods())
                .map(Method::getName)
                .anyMatch(method -> method.startsWith(getter) || method.startsWith(ofDataClass))) {
            throw MotetException.of(Code.INVALID, owner.getName() + "." + name + ": " + WHY);
        }
    }

    /** Fails with INVALID if a parameter or the result has a value class. The suffix would also change the name of the call. */
    static void checkMethod(Method method) {
        if (method.getName().contains("-")) {
            String name = method.getName().substring(0, method.getName().indexOf('-'));
            throw MotetException.of(Code.INVALID, method.getDeclaringClass().getName() + "." + name + ": " + WHY);
        }
    }
}
