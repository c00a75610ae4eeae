package dev.motet;

import java.lang.reflect.Method;
import java.util.Arrays;

/** Finds a lifecycle hook with the wrong spelling or parameters. Without {@code @Override} it is never called. */
final class Hooks {
    private static final ClassValue<String> MISTAKES = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            boolean isEntity = Entity.class.isAssignableFrom(type);
            for (Method hook : (isEntity ? Entity.class : Actor.class).getDeclaredMethods()) {
                if (hook.getName().matches("(pre|post).*") && isOnlyOverloaded(type, hook)) {
                    return hook.getName() + " of " + type.getName()
                            + " would never be called: give it this exact name and the parameters "
                            + Arrays.stream(hook.getParameterTypes())
                                    .map(Class::getSimpleName)
                                    .toList()
                            + ", and mark it with @Override";
                }
            }
            return "";
        }
    };

    private Hooks() {}

    static void check(Object actor) {
        String mistake = actor == null ? "" : MISTAKES.get(actor.getClass());
        if (!mistake.isEmpty()) {
            throw MotetException.of(Code.INVALID, mistake);
        }
    }

    private static boolean isOnlyOverloaded(Class<?> type, Method hook) {
        boolean hasName = false;
        for (Class<?> each = type; each != null && each != Entity.class; each = each.getSuperclass()) {
            for (Method method : each.getDeclaredMethods()) {
                if (method.getName().replace("_", "").equalsIgnoreCase(hook.getName())) {
                    if (method.getName().equals(hook.getName())
                            && Arrays.equals(method.getParameterTypes(), hook.getParameterTypes())) {
                        return false;
                    }
                    hasName = true;
                }
            }
        }
        return hasName;
    }
}
