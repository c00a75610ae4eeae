package dev.motet;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Runs tasks with the methods of a plain object. It never looks into that object, which can therefore be a proxy. */
record TaskActor(Methods methods, Object object) implements Actor {
    /** Creates the first object at once, so that a wrong class fails here, and not in each attempt. */
    static Supplier<Actor> factory(Methods methods, Supplier<?> objects) {
        AtomicReference<Actor> first = new AtomicReference<>(new TaskActor(methods, objects.get()));
        return () -> Objects.requireNonNullElseGet(first.getAndSet(null), () -> new TaskActor(methods, objects.get()));
    }

    TaskActor {
        if (Objects.requireNonNull(object, "the object that serves tasks") instanceof Entity) {
            throw entityCannotServe(methods);
        }
    }

    static MotetException entityCannotServe(Methods methods) {
        String name = methods.type.getSimpleName();
        return MotetException.of(
                Code.INVALID,
                "an Entity cannot serve the tasks of " + name + ": remove `extends Entity<" + name + ">`, use"
                        + " Attempt.current() in place of context(), and call serve(" + name
                        + ".class, factory, limit)");
    }

    @Override
    public void receive(Context context, Object message) throws Exception {
        Signature method = methods.calledBy(message);
        if (method == null) {
            context.unhandled();
            return;
        }
        Object result = method.invoke(object, message);
        if (method.isStream) {
            Objects.requireNonNull(result, "the stream of a method");
            StreamWriter writer = context.newWriter(true);
            writer.serve(method, () -> {});
            writer.take(result);
        } else {
            context.reply(method.replyWith(result));
        }
    }
}
