package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.stream.Stream;

/**
 * What a plain actor can do while it handles a message. Use it only inside the handler that received it, on its thread. A class has
 * an {@link EntityContext} instead.
 */
public final class Context {
    private static final int MAX_HANDLERS = 1000;

    // What few actors need is created at its first use, because a system can have millions of them.
    private final Cell cell;
    private Timers timers;
    private Deque<Actor> behaviors; // The first handles messages in place of the instance.
    private ActorRef self;
    private int row; // In a meter.
    private Actor instance;
    private Scope kept; // That of messages without a trace; for a durable class, that of its last step.
    private Slice slice; // Null while no thread runs the actor.

    Context(Cell cell) {
        this.cell = cell;
    }

    /** Returns the actor itself. */
    public ActorRef self() {
        return self;
    }

    /** Returns the parent of the actor, which supervises it. */
    public ActorRef parent() {
        long[] out = new long[1];
        Motet.ref_parent(self.handle(), out);
        return new ActorRef(system(), out[0]);
    }

    /** Returns the system of the actor. */
    public ActorSystem system() {
        return cell.runner().system();
    }

    /** Returns the sender of the current message; null if there is none. In a method, it fails with INVALID_STATE. */
    public ActorRef sender() {
        refuseInMethod("sender");
        return current().sender();
    }

    /** Returns the value of a traceparent header for the current message; null if there is no trace. */
    public String traceparent() {
        return Span.format(current().trace());
    }

    /** Sends a message with this actor as the sender, in the current trace. */
    public Code tell(ActorRef target, Object message) {
        Scope scope = Scope.current();
        Step step = Step.of(scope);
        if (step == null && Step.of(kept) != null) {
            throw outsideOfHandler(); // The message would leave before the step is stored.
        }
        return target.tell(message, self, target.system().trace(scope), step);
    }

    /**
     * Replies to the sender of the current message. If the reply cannot be delivered, it becomes a dead letter, and the
     * result is still OK.
     */
    public Code reply(Object message) {
        refuseInMethod("reply");
        return answer(message);
    }

    Code answer(Object message) {
        Incoming asked = current();
        return self.answer(asked.sender(), message, system().trace(), asked.step());
    }

    /**
     * Replies to {@link ActorRef#stream} with the items of a publisher. It subscribes now, and requests the items after the
     * handler has returned, as fast as the caller reads them. The actor handles other messages meanwhile, so the publisher must
     * not use its state.
     *
     * <p>An error of the publisher fails the stream, but not the actor. The subscription is canceled when the caller gives up,
     * and when the actor stops or restarts. An ask for one reply fails with {@link Code#INVALID_STATE}. A message that is not an ask
     * is {@link #unhandled}.
     *
     * <p>If the publisher is the stream of another actor, the caller gets the code and message of its failure, which is not logged.
     */
    public void replyStream(Flow.Publisher<?> items) {
        needMessage("replyStream");
        items.subscribe(newWriter(false));
    }

    /** Does the same with the elements of a stream, which may block. It takes one at a time, and closes the stream at the end. */
    public void replyStream(Stream<?> items) {
        Objects.requireNonNull(items, "items");
        needMessage("replyStream");
        newWriter(false).pull(items);
    }

    /** Returns the deadline and the cancellation of the current message. */
    public Call call() {
        return new Call(current().asker());
    }

    /**
     * Interrupts this handler if its call is canceled before it returns. A handler that ends with the exception of that
     * interrupt has not failed, so the actor continues with the state that it has left.
     */
    public void interruptOnCancel() {
        cell.interruptOnCancel(call(), slice);
    }

    /**
     * Passes the current message to another actor. The sender stays the same, so replies go to the first sender. The
     * sender of a timer's message is this actor.
     */
    public Code forward(ActorRef target) {
        needMessage("forward");
        Incoming message = current();
        if (message instanceof DirectMessage direct) {
            return target.tell(direct.message, direct.sender(), direct.trace(), null);
        }
        return slice.isTick
                ? tell(target, slice.decoded)
                : target.send(message.encode(cell.runner().types()), message.sender(), message.trace(), message.step());
    }

    /**
     * Reports that the actor does not handle the current message. It becomes a dead letter with the cause UNHANDLED.
     */
    public void unhandled() {
        refuseInMethod("unhandled");
        current();
        slice.handled = false;
    }

    /**
     * Keeps the current message for later. It can be any message, also a {@link Terminated} or that of a timer. Stashed
     * messages survive a restart, and become dead letters when the actor stops.
     *
     * <p>Fails with {@link Code#MAILBOX_FULL} if the stash is full. If the handler does not catch that, the message becomes
     * a dead letter, and the actor continues.
     */
    public void stash() {
        Incoming message = current();
        refuseInMethod("stash");
        refuseInEntity("stash does not work in a class: keep what must wait in a field");
        ActorRunner runner = cell.runner();
        if (slice.isTick) {
            timers().stash(slice.decoded, encoded -> runner.stash(cell.number(), self, message, encoded));
        } else {
            runner.stash(cell.number(), self, message, message.encode(runner.types()));
        }
    }

    /** Puts all stashed messages back in front of the waiting ones, in their order. Returns their number. */
    public int unstashAll() {
        current();
        int count = cell.runner().unstashAll(cell.number());
        slice.unstashed |= count > 0;
        return count;
    }

    /** Watches an actor on any node: when it stops or its node is lost, this actor receives a {@link Terminated}. */
    public void watch(ActorRef target) {
        current();
        self.watch(target);
    }

    /** Ends a watch. The actor receives no {@link Terminated} afterwards, even if one was already in its mailbox. */
    public void unwatch(ActorRef target) {
        current();
        self.unwatch(target);
    }

    /** Creates a child of this actor, which supervises it. */
    public ActorRef spawn(Props props, String name) {
        return cell.runner().spawn(props, name, self);
    }

    /** Creates a child of this actor with a generated name. */
    public ActorRef spawn(Props props) {
        return spawn(props, null);
    }

    /** Returns the child with this name; null if there is none. */
    public ActorRef child(String name) {
        long[] out = new long[1];
        try {
            Motet.ref_child(self.handle(), name, out);
            return new ActorRef(system(), out[0]);
        } catch (MotetException.Invalid none) {
            return null;
        }
    }

    /** Returns the present children of this actor, including those that are stopping, in no particular order. */
    public List<ActorRef> children() {
        long[] handles = {};
        long count = Motet.ref_children(self.handle(), handles);
        while (count > handles.length) { // More may be born meanwhile.
            handles = new long[(int) count];
            count = Motet.ref_children(self.handle(), handles);
        }
        return Arrays.stream(handles)
                .limit(count)
                .mapToObj(handle -> new ActorRef(system(), handle))
                .toList();
    }

    /**
     * Replaces the message handler by {@link Actor#receive} of another actor, until {@link #unbecome} or a restart. Its
     * other methods are not called. Up to 1,000 can be stacked; then it fails with {@link Code#INVALID_STATE}.
     */
    public void become(Actor behavior) {
        current();
        refuseInMethod("become");
        refuseInEntity("become would hide the methods of this class: keep its mode in a field");
        behaviors = behaviors == null ? new ArrayDeque<>() : behaviors;
        if (behaviors.size() == MAX_HANDLERS) {
            throw MotetException.of(Code.INVALID_STATE, "become: " + MAX_HANDLERS + " are stacked: unbecome first");
        }
        behaviors.push(Objects.requireNonNull(behavior, "behavior"));
    }

    /** The caller of a method must get its result and nothing else, and only after the commit. */
    private void refuseInMethod(String what) {
        if (instance instanceof EntityActor entity && entity.runsMethod()) {
            throw MotetException.of(
                    Code.INVALID_STATE,
                    "actor()." + what + " does not work in a method of " + entity.methods().name
                            + ": return the result, or throw a Refusal");
        }
    }

    private void needMessage(String what) {
        refuseInMethod(what);
        if (current() instanceof Delivery delivery && delivery.isLifecycleSignal()) {
            throw MotetException.of(
                    Code.INVALID_STATE, what + " needs a message, but a hook has none: use it in receive");
        }
    }

    private void refuseInEntity(String reason) {
        if (cell.props().factory instanceof EntityClass) throw MotetException.of(Code.INVALID_STATE, reason);
    }

    /** Returns to the handler before the last {@link #become}. Fails with INVALID_STATE if there is none. */
    public void unbecome() {
        current();
        if (behaviors == null || behaviors.isEmpty()) {
            throw MotetException.of(Code.INVALID_STATE, "unbecome without a become before");
        }
        behaviors.pop();
    }

    /** Stops this actor after the current message. */
    public void stop() {
        self.stop();
    }

    /**
     * Starts a timer, which sends this actor a message after a delay. A new timer with an equal key replaces the old
     * one. All timers end with the instance of the actor. The message can be any object; one with a message type must be
     * valid for sending.
     */
    public void timer(Object key, Duration delay, Object message) {
        startTimer(key, message, delay, null, false);
    }

    /**
     * Starts a timer that sends its message after a delay, and then repeatedly. Each interval begins when the actor
     * takes the previous message.
     */
    public void periodicTimer(Object key, Duration delay, Duration interval, Object message) {
        startTimer(key, message, delay, Objects.requireNonNull(interval, "interval"), false);
    }

    /**
     * Starts a timer that sends its message at a fixed rate. If the actor was busy, it receives the missed messages
     * afterwards, one by one.
     */
    public void fixedRateTimer(Object key, Duration delay, Duration interval, Object message) {
        startTimer(key, message, delay, Objects.requireNonNull(interval, "interval"), true);
    }

    /**
     * Sends this actor a {@link ReceiveTimeout} whenever it has handled no message for this time; {@link Duration#ZERO}
     * ends this. Messages of its own timers do not count.
     */
    public void setReceiveTimeout(Duration timeout) {
        current();
        timers().setReceiveTimeout(timeout);
    }

    /** Cancels a timer. The actor receives no message of it, even if one was already due. */
    public void cancelTimer(Object key) {
        current();
        timers().cancel(key);
    }

    // The following methods are for the cell of the actor.

    Cell cell() {
        return cell;
    }

    /** Returns the sender of the call that asks of this thread inherit; null: none. */
    ActorRef inherited() {
        Slice running = slice;
        boolean inherits = running != null && running.thread == Thread.currentThread();
        return inherits && running.current != null ? running.current.asker() : null;
    }

    void setSelf(ActorRef ref) {
        row = Meter.rowOf(ref.handle());
        self = ref;
    }

    int row() {
        return row;
    }

    void enter(Slice begun) {
        slice = begun;
    }

    void leave() {
        if (timers != null && slice.hadDirectMessage) {
            timers.restartReceiveTimeout();
        }
        slice = null;
    }

    /** Returns the scope for a handler. That of messages without a trace is kept, which saves an object for each. */
    Scope scope(byte[] trace) {
        if (trace != null) {
            return new Scope(system(), this, trace, null);
        }
        if (kept == null || !kept.isHandler(this, null)) {
            kept = new Scope(system(), this, null, null);
        }
        return kept;
    }

    /** Returns the scope for a method or hook of a durable class. */
    Scope beginStep(Delivery delivery) {
        delivery.step().begin(self);
        kept = new Scope(system(), this, delivery.trace(), delivery.step());
        return kept;
    }

    /** Returns null while no thread runs the actor. */
    Slice slice() {
        return slice;
    }

    /** Returns the present slice if its handler has called {@code System.exit}; else null. */
    Slice exiting() {
        Slice running = slice;
        boolean exits = running != null
                && Arrays.stream(running.thread.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals("java.lang.Shutdown"));
        return exits && running == slice ? running : null;
    }

    /** The message of the timer that is due; null if the timer no longer exists. */
    Object takeTick(Delivery due) {
        slice.isTick = true;
        return timers().take(due.payload());
    }

    /** Returns null if the actor has not started. */
    Actor instance() {
        return instance;
    }

    Actor createInstance() {
        instance = cell.props().factory.get();
        Hooks.check(instance);
        return instance;
    }

    /** Neither a restart nor a reference to a stopped actor may keep its data. */
    void dropInstance() {
        instance = null;
    }

    /** The actor that handles messages: the instance, or the one of the last {@link #become}. */
    Actor behavior() {
        return behaviors == null || behaviors.isEmpty() ? instance : behaviors.peek();
    }

    /** Removes what belongs to an instance. */
    void clear() {
        behaviors = null;
        if (timers != null) {
            timers.clear();
        }
    }

    /** holdsActor: whether the actor handles nothing else until the stream has ended, also if it is not durable. */
    StreamWriter newWriter(boolean holdsActor) {
        ActorRef asker = current().asker();
        Step step = slice.current.step();
        boolean isInStep = asker != null && step != null && Motet.call_is_stream(asker.handle()) != 0;
        StreamWriter writer = new StreamWriter(self, asker, system().trace(), isInStep ? step : null, cell.executor());
        slice.stream = isInStep || holdsActor ? writer : null;
        slice.handled &= asker != null;
        slice.afterHandler(writer::start);
        if (asker != null && step != null && !isInStep) {
            step.abort("it replies with a stream, but was asked for one reply");
        }
        return writer;
    }

    private Timers timers() {
        timers = timers == null ? new Timers(cell.runner(), cell.number()) : timers;
        return timers;
    }

    private void startTimer(Object key, Object message, Duration delay, Duration interval, boolean fixedRate) {
        current();
        timers().start(key, message, delay, interval, fixedRate, system().trace());
    }

    Incoming current() {
        Slice running = slice;
        if (running == null
                || running.thread != Thread.currentThread()) { // What another one reads may be of another message.
            throw outsideOfHandler();
        }
        // A thread that waits in a handler can run a function that an earlier step has chained to an ask.
        if (running.current instanceof Delivery delivery
                && delivery.step() != null
                && delivery.step() != Step.of(Scope.current())) {
            throw outsideOfHandler();
        }
        return running.current;
    }

    /** Returns the step that the thread works for, which may have ended. If the actor is not durable, the engine refuses it. */
    Step inStep() {
        Step step = Step.of(Scope.current());
        if (step != null && step.belongsTo(self)) {
            return step;
        }
        current();
        return new Step().begin(self);
    }

    /** Also logs the error, because a future drops the exceptions of its callbacks without a word. */
    private IllegalStateException outsideOfHandler() {
        IllegalStateException error = new IllegalStateException(
                cell.props().factory instanceof EntityClass
                        ? "context() works only while a method or hook runs, on its thread; to use the result of a"
                                + " future, wait for it with join(), or start a task"
                        : "a context can be used only inside the handler that was given it, on its thread; to reply"
                                + " later, as in the callback of a future, keep context.sender() in the handler and"
                                + " call its tell(), or wait for the future with join()");
        system().actorLog()
                .write(System.Logger.Level.ERROR, () -> self.publicPath() + ": " + error.getMessage(), error);
        return error;
    }
}
