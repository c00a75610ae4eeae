package dev.motet;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Runs tasks with the methods of a plain object. It never looks into that object, which can therefore be a proxy. */
record TaskActor(Methods methods, Object object) implements Actor {
    /** Creates the first object at once, so that a wrong class fails here, and not in each attempt. */
    static Props props(Methods methods, Supplier<?> objects) {
        TaskActor sample = new TaskActor(methods, objects.get());
        Map<String, String> options = ClassOptions.of(methods, sample.object.getClass());
        String retired = options.remove("durable.retired");
        if (!options.isEmpty()) {
            throw MotetException.of(
                    Code.INVALID,
                    "a class of tasks has only the option retired, but the @EntityOptions of " + methods.name + " set "
                            + options.keySet());
        }
        AtomicReference<Actor> first = new AtomicReference<>(sample);
        Props props = Props.of(() -> Objects.requireNonNullElseGet(
                        first.getAndSet(null), () -> new TaskActor(methods, objects.get())))
                .with("class", methods.name)
                .with("dispatcher", "pinned");
        return retired == null ? props : props.with("tasks.retired", retired);
    }

    TaskActor {
        if (Objects.requireNonNull(object, "the object that serves tasks") instanceof Entity) {
            String name = methods.type.getSimpleName();
            throw MotetException.of(
                    Code.INVALID,
                    "an Entity cannot serve the tasks of " + name + ": remove `extends Entity<" + name + ">`, and use"
                            + " Attempt.current() in place of context()");
        }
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
