package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Arrays;
import java.util.Objects;

/**
 * Runs one instance of an {@link Entity}: it calls its methods for messages, and keeps its fields equal to the state.
 *
 * <p>Fields are undone before their next use, and not when a method fails. That also covers a step which the engine drops after
 * its method has returned, and of which this class hears nothing.
 */
final class EntityActor implements Actor {
    private final EntityClass type;
    private final Entity<?> entity;
    private final byte[] initial;
    private Context context;
    private ActorRef address; // Null until it is needed.
    private ActorRef asker; // Of the present call.
    private Step step; // That of the present method; null if the actor is not durable.

    /** The encoding of the fields after the last method that has succeeded. It is never that of another release. */
    private byte[] saved;

    private boolean mustLoad; // Whether the last attempt to read the state has failed.
    private boolean mayDiffer; // Whether code has run that has changed the fields without a save, or may have.
    private boolean lacksDefault; // Whether the state lacks a default that the next instance could compute differently.
    private boolean hasStarted;
    private boolean runsMethod; // Whether the code that has begun last is a method.

    EntityActor(EntityClass type, Entity<?> entity, byte[] initial) {
        this.type = type;
        this.entity = entity;
        this.initial = initial;
        saved = initial;
    }

    /** A state that cannot be read must fail each call with its reason, so it does not fail the start. */
    @Override
    public void preStart(Context given) throws Exception {
        context = given;
        attach(entity);
        type.fields().collections.forEach(field -> field.in(entity).connect(field, this));
        if (context.current().step() == null) {
            mayDiffer = true; // So that the hook shares nothing with the factory.
            inherit();
        }
        if (begin()) {
            start();
            save();
        }
    }

    /** Takes the fields that the previous instance of a class in memory has left, before its restart or on its node. */
    private void inherit() {
        long self = context.self().handle();
        if (Motet.step_state_type(self, Motet.STEP_CURRENT) <= 0) {
            return;
        }
        byte[] payload = Codecs.take(out -> Motet.step_state(self, Motet.STEP_CURRENT, out));
        try {
            type.fields().restore(entity, payload, initial, context.system()::ref);
            saved = type.fields().encode(entity);
        } catch (RuntimeException unreadable) {
            Motet.step_reject_state(self, Motet.STEP_CURRENT, String.valueOf(unreadable.getMessage()));
        }
    }

    private void leaveFields() {
        if (context.current().step() == null) {
            Motet.step_save(context.self().handle(), Motet.STEP_CURRENT, 0, saved);
        }
    }

    private <T> void attach(Entity<T> typed) {
        typed.context = new EntityContext<>(this, context);
    }

    private void start() throws Exception {
        hasStarted = true;
        entity.preStart();
    }

    @Override
    public void postStop(Context given) throws Exception {
        if (hasStarted) {
            leaveFields(); // Also if the hook fails.
            boolean isLoaded = begin();
            lacksDefault = false; // A stop must not bring a deleted state back.
            entity.postStop();
            if (isLoaded) {
                save();
                leaveFields();
            }
        }
    }

    /** This is not a step, so the changes of its hook are not saved. */
    @Override
    public void preRestart(Context given, Failure reason) throws Exception {
        if (hasStarted) {
            leaveFields();
            begin();
            releasePosts();
            entity.postStop();
        }
    }

    @Override
    public void receive(Context given, Object message) throws Exception {
        Signature method = methods().calledBy(message);
        if (method == null && Layout.of(message) != null && Layout.of(message).isCall) {
            runsMethod = false; // It may still be set from the previous call.
            context.unhandled(); // A direct call, which has not passed the engine's check.
            return;
        }
        begin();
        runsMethod = method != null;
        try {
            if (!hasStarted) {
                start();
            }
            if (method == null) {
                entity.receive(message);
                if (context.slice().handled) {
                    save();
                }
            } else if (method.isStream) {
                stream(method, message);
            } else {
                finish(method, method.invoke(entity, message));
            }
        } finally {
            if (context.slice().stream == null) {
                releasePosts();
                asker = null;
            }
        }
    }

    /** A result that cannot be sent fails its method. In a durable class, the engine then drops the step. */
    private void finish(Signature method, Object result) {
        byte[] before = saved;
        save();
        try {
            context.answer(method.replyWith(result));
        } catch (RuntimeException unsent) {
            if (step == null) {
                saved = before;
                mayDiffer = true;
            }
            throw unsent;
        }
    }

    /** The code of the items reads the fields, so the actor handles nothing else until the stream has ended. */
    private void stream(Signature method, Object call) throws Exception {
        releasePosts(); // So the engine sees each post at once, and refuses it.
        Object items = Objects.requireNonNull(method.invoke(entity, call), "the stream of a method");
        StreamWriter writer = context.newWriter(true);
        writer.serve(method, () -> {
            if (!hasFields(saved)) {
                throw MotetException.of(
                        Code.INVALID_STATE,
                        method.title + " has changed the fields, but a method that returns a stream can only read"
                                + " them. Start a task instead, whose progress callers can follow");
            }
        });
        writer.take(items);
    }

    /**
     * Brings the fields up to date for code of the entity. If the stored state cannot be read, it returns false in a hook, and
     * otherwise fails with TYPE_MISMATCH.
     */
    private boolean begin() {
        Incoming message = context.current();
        runsMethod = false;
        asker = message.asker();
        step = message.step();
        if (step != null && (Motet.step_must_load(context.self().handle(), step.number()) != 0 || mustLoad)) {
            mustLoad = true;
            if (!load(((Delivery) message).isLifecycleSignal())) {
                return false;
            }
            mustLoad = false;
        } else if (mayDiffer) {
            undoTo(saved);
        }
        mayDiffer = true;
        if (step != null) {
            step.holdPosts();
        }
        return true;
    }

    private boolean load(boolean isHook) {
        long self = context.self().handle();
        int stored = Motet.step_state_type(self, step.number());
        boolean hasComputed = type.fields().hasComputed();
        if (stored == 0) {
            lacksDefault = hasComputed;
            undoTo(initial);
            saved = initial;
            return true;
        } else if (stored < 0 && isHook) {
            return false;
        }
        byte[] payload = Codecs.take(out -> Motet.step_state(self, step.number(), out));
        String name = context.system().types().name(stored);
        try {
            if (!name.equals(methods().name)) {
                throw new TypeMismatch(
                        "it is not a state of " + methods().name + "; a class must keep its stored name");
            }
            type.fields().restore(entity, payload, initial, context.system()::ref);
        } catch (TypeMismatch unreadable) {
            if (!isHook) {
                Motet.step_reject_state(self, step.number(), unreadable.getMessage()); // It always throws.
            }
            return false;
        }
        saved = type.fields().encode(entity);
        lacksDefault = hasComputed && type.fields().lacksComputed(payload, context.system()::ref);
        return true;
    }

    private void undoTo(byte[] earlier) {
        if (!hasFields(earlier)) { // Most refusals come before any change.
            type.fields().restore(entity, earlier, earlier, context.system()::ref);
        }
    }

    private boolean hasFields(byte[] payload) {
        try {
            return Arrays.equals(type.fields().settle(entity, context.system()::ref), payload);
        } catch (MotetException unfit) {
            return false; // A field has a value that cannot be encoded, so it differs.
        }
    }

    /** Ends the code of the entity that has succeeded. */
    private void save() {
        byte[] present = type.fields().settle(entity, context.system()::ref);
        if (step != null) {
            step.releasePosts().forEach(PostedCall::send);
        }
        if (!Arrays.equals(present, saved)
                || lacksDefault
                || step != null && Motet.step_must_save(context.self().handle(), step.number()) != 0) {
            if (step != null) {
                int number = context.system().types().number(methods().name);
                Motet.step_save(context.self().handle(), step.number(), number, present);
            }
            saved = present;
            lacksDefault = false;
        }
        mayDiffer = false;
    }

    /** Forgets the posts of code that has failed. */
    private void releasePosts() {
        if (step != null) {
            step.releasePosts();
        }
    }

    void deleteState() {
        if (step != null) {
            Motet.step_delete_state(context.self().handle(), inStep().number());
            lacksDefault = false;
            saved = initial;
        }
        undoTo(initial);
    }

    Step inStep() {
        return context.inStep();
    }

    boolean runsMethod() {
        return runsMethod;
    }

    Methods methods() {
        return type.methods;
    }

    Call call() {
        return new Call(asker);
    }

    /** Returns the reference with which others reach this instance. That of an entity outlasts its actor. */
    ActorRef address() {
        if (address == null) {
            boolean isEntity = context.cell().props().settings.containsKey("entities");
            address = isEntity
                    ? context.system().entity(methods().name, context.self().name())
                    : context.self();
        }
        return address;
    }

    boolean isAt(ActorRef target) {
        return address().equals(target);
    }
}
