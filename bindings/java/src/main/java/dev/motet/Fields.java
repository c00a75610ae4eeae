package dev.motet;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/** Finds fields for atomic access. */
final class Fields {
    private Fields() {}

    static VarHandle of(MethodHandles.Lookup lookup, Class<?> owner, String name, Class<?> type) {
        try {
            return lookup.findVarHandle(owner, name, type);
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
