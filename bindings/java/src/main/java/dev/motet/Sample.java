package dev.motet;

import java.io.IOException;
import java.lang.StackWalker.StackFrame;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A new instance of an entity class, and whether its factory may have set a field. The class of a lambda does not show its code,
 * but the stack below the constructor does.
 */
final class Sample {
    private static final ScopedValue<Map<Entity<?>, List<StackFrame>>> CALLERS = ScopedValue.newInstance();

    final Entity<?> entity;

    /** Whether the factory returns the result of the constructor at once, as {@code () -> new Account(pool)} does. */
    final boolean isUntouched;

    Sample(Supplier<? extends Entity<?>> factory) {
        IdentityHashMap<Entity<?>, List<StackFrame>> callers = new IdentityHashMap<>();
        // Unlike a method reference, this lambda has a frame, which ends those of the factory.
        entity = ScopedValue.where(CALLERS, callers).call(() -> factory.get());
        isUntouched =
                callers.containsKey(entity) && callers.get(entity).stream().allMatch(Sample::returnsAtOnce);
    }

    static void noteConstructor(Entity<?> made) {
        if (CALLERS.isBound()) {
            List<StackFrame> ofFactory = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                    .walk(frames -> frames.skip(1)
                            .dropWhile(frame -> frame.getMethodName().equals("<init>")
                                    && frame.getDeclaringClass().isInstance(made))
                            .takeWhile(frame -> frame.getDeclaringClass() != Sample.class)
                            .toList());
            CALLERS.get().put(made, ofFactory);
        }
    }

    private static boolean returnsAtOnce(StackFrame frame) {
        try {
            var method = ClassFile.parse(frame.getDeclaringClass()).methods().stream()
                    .filter(each -> each.methodName().equalsString(frame.getMethodName())
                            && each.methodType().equalsString(frame.getDescriptor())
                            && each.code().isPresent())
                    .findAny();
            int position = 0;
            for (Instruction each : method.map(Constructors::instructionsOf).orElse(List.of())) {
                if (position > frame.getByteCodeIndex() && each.opcode() != Opcode.CHECKCAST) {
                    return each.opcode() == Opcode.ARETURN;
                }
                position += each.sizeInBytes();
            }
            return false;
        } catch (IOException | IllegalArgumentException unreadable) {
            return false;
        }
    }
}
