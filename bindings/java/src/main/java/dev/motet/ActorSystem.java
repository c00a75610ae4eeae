package dev.motet;

import dev.motet.internal.Changes;
import dev.motet.internal.Simulation;
import dev.motet.internal.Target;
import dev.motet.internal.ffi.Motet;
import dev.motet.map.ReplicatedMap;
import dev.motet.store.KeyPage;
import dev.motet.store.ListKeys;
import dev.motet.topic.Service;
import dev.motet.topic.Topic;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A running node. It owns actors, sockets and the membership in a cluster. All methods can be called from any thread,
 * also from virtual threads.
 *
 * <p>Its threads are daemons, so a program that only serves must wait in {@link #waitClosed()}. If the JVM ends while
 * the system is open, also after SIGTERM or {@code System.exit}, the system closes first, as by {@link #close()}. See
 * {@link Config#setCloseAtExit}.
 */
public final class ActorSystem implements AutoCloseable {
    static {
        Changes.setAtEnd((system, call) -> system.runner.atEnd(call));
    }

    private static final int MAX_ENTITY_NAMES = 256; // The references with further names have handles.

    private final LogReader log;
    private final TraceBridge bridge; // null: none
    private final BindingLog actorLog;
    private final BindingLog systemLog;
    private final long handle;
    private final String address;
    private final Types types;
    private final ActorRunner runner;
    private final Threads threads; // null: the executor of the program
    private final Shutdown shutdown = new Shutdown(this);
    private final Map<String, ActorRef> firstEntities = new ConcurrentHashMap<>(); // By name; see EntityKey.
    private final Thread atExit;
    private final ReentrantLock ending = new ReentrantLock();
    private volatile boolean closed; // written under ending

    private ActorSystem(Config config, Executor executor) {
        Simulation simulation = Simulation.current();
        bridge = config.traceBridge();
        log = new LogReader(config);
        atExit = new Thread(config.closesAtExit() ? this::closeAtExit : log::beforeExit, "motet-exit");
        handle = start(config, simulation, log);
        actorLog = new BindingLog(
                log,
                config,
                handle,
                "actor",
                thrown -> Motet.log_admit_stack_trace(handle(), Handler.describe(thrown)) != 0);
        systemLog = new BindingLog(log, config, handle, "system", thrown -> true);
        address = Buffers.text(buffer -> Motet.system_address(handle, buffer));
        String name = address.replaceAll("^.*://|@.*$", "");
        types = new Types(handle, this::ref);
        types.declarations().addAll(config.declarations());
        threads = executor == null && simulation == null ? new Threads(name) : null;
        Executor handlers = simulation != null
                ? simulation
                : threads != null ? threads.handlers : actor -> Threads.execute(executor, actor);
        Executor answers = simulation != null ? Runnable::run : threads != null ? threads.answers : executor;
        runner = new ActorRunner(this, name, handlers, answers);
        if (simulation == null) {
            Runtime.getRuntime().addShutdownHook(atExit);
        }
    }

    private static long start(Config config, Simulation simulation, LogReader log) {
        long[] out = new long[1];
        try {
            if (simulation == null) {
                Motet.system_start(config.handle(), out);
            } else {
                Motet.testkit_start(simulation.handle(), 0, config.handle(), out);
            }
        } catch (RuntimeException refused) {
            log.close();
            throw refused;
        }
        Reference.reachabilityFence(config);
        return out[0];
    }

    /** Starts a system with the default settings. */
    public static ActorSystem start() {
        return start(new Config());
    }

    /**
     * Starts a system. The settings are copied. If cluster.seed-nodes is set, the system begins to join the cluster.
     */
    public static ActorSystem start(Config config) {
        return new ActorSystem(config, null);
    }

    /** Starts a system whose handlers and futures run on this executor, instead of a small pool of its own. */
    public static ActorSystem start(Config config, Executor executor) {
        return new ActorSystem(config, executor);
    }

    /**
     * Registers message types after the start, as {@link Config#register(Class...)} does before it. The other nodes
     * compare them with their own types, but only after this node has joined.
     */
    public ActorSystem register(Class<?>... records) {
        for (Class<?> record : records) {
            types.declarations().add(record);
        }
        return this;
    }

    /** Registers a class under a name after the start, as {@link Config#register(String, Class, String...)} does before it. */
    public ActorSystem register(String type, Class<?> record, String... was) {
        types.declarations().add(type, record, List.of(was));
        return this;
    }

    /** Returns the schemas of all registered types as JSON, the file for {@code motet types --check} (docs/contracts.md). */
    public String schemas() {
        return Span.text(out -> Motet.system_schemas(handle, out));
    }

    /** Registers a codec for all message types whose names end with "+name". */
    public ActorSystem register(String name, Codec codec) {
        types.codecs().register(name, codec);
        return this;
    }

    /** Creates an actor below /user. The name must be unique there. */
    public ActorRef spawn(Props props, String name) {
        return runner.spawn(props, name, null);
    }

    /** Creates an actor below /user with a generated name. */
    public ActorRef spawn(Props props) {
        return spawn(props, null);
    }

    /**
     * Creates one instance of a class below /user, and returns its reference. Its fields are stored under this name, unless the class
     * declares that it is not durable. For other properties, spawn {@link Props#of(Class, Supplier)} and call {@link ActorRef#as(Class)}.
     */
    public <T> T spawn(Class<T> methods, Supplier<? extends Entity<T>> factory, String name) {
        return spawn(Props.of(methods, factory), name).as(methods);
    }

    /**
     * Makes this node a host of the entities with the methods of an interface: {@code host(Account.class, AccountEntity::new)}. The
     * class declares what all hosts share in its {@link EntityOptions}. See {@link Props#of(Class, Supplier)} for the factory and the
     * errors.
     */
    public <T> ActorRef host(Class<T> methods, Supplier<? extends Entity<T>> factory) {
        return host(methods, factory, HostOptions.of());
    }

    /** Does the same with options for this node. */
    public <T> ActorRef host(Class<T> methods, Supplier<? extends Entity<T>> factory, HostOptions options) {
        return host(Methods.of(methods).name, Props.of(methods, factory), options);
    }

    /**
     * Makes this node a host of the entities with a name: each key has an actor of its own, which its first message
     * creates on one of the hosts. A node that was not told to join a cluster starts one of its own. The result stands
     * for the share of this node, and is rarely needed (docs/entities.md).
     *
     * @param props plain actors, which are never durable and can have the options of {@link Props#entities}; or a class with this
     *     name that needs other properties, such as {@link Props#blocking}
     */
    public ActorRef host(String name, Props props) {
        return host(name, props, HostOptions.of());
    }

    /** Does the same with options for this node. */
    public ActorRef host(String name, Props props, HostOptions options) {
        Objects.requireNonNull(name, "name");
        if (props.factory instanceof EntityClass type) {
            type.checkName(name);
        }
        return spawn(props.with(options.settings), name);
    }

    /**
     * Makes this node run the tasks that call the methods of an interface: {@code serve(Model.class, LocalModel::new, 4)}. The
     * methods may block, and get their {@link Attempt} from the thread.
     *
     * @param factory is called now, and whenever a task needs a further object or follows a failure. It can always return the same
     *     one, such as a bean of Spring behind its proxy, if several threads may use that at once
     * @param limit how many of these tasks run at once on this node
     * @throws MotetException with {@link Code#INVALID} if the object is an {@link Entity}
     */
    public <T> ActorRef serve(Class<T> methods, Supplier<? extends T> factory, int limit) {
        return serve(methods, factory, ServeOptions.of(limit));
    }

    /** Does the same with options. */
    public <T> ActorRef serve(Class<T> methods, Supplier<? extends T> factory, ServeOptions options) {
        Methods served = Methods.of(methods);
        Props props = TaskActor.props(served, factory);
        types.expect(methods);
        return spawn(props.with(options.settings), served.name);
    }

    /** Returns the reference of an entity with its methods. See {@link #entity(String, String)} and {@link ActorRef#as(Class)}. */
    public <T> T entity(Class<T> methods, String key) {
        return entity(Methods.of(methods).name, key).as(methods);
    }

    /** Does the same with one timeout for all calls. */
    public <T> T entity(Class<T> methods, String key, Duration timeout) {
        return entity(Methods.of(methods).name, key).as(methods, timeout);
    }

    /**
     * Returns the lasting reference of the entity with a key, on any member or client. It sends nothing: messages wait
     * until a member hosts the name. Fails with {@link Code#BAD_NAME} for an empty or too long key, or one that is not Unicode.
     */
    public ActorRef entity(String name, String key) {
        try {
            Encoder.checkText(key); // Otherwise different keys could name the same entity.
        } catch (TypeMismatch refused) {
            throw MotetException.of(Code.BAD_NAME, "the key of an entity of " + name + ": " + refused.getMessage());
        }
        return entity(name, key.getBytes(StandardCharsets.UTF_8));
    }

    /** Does the same for a number, which stands for its decimal digits. */
    public ActorRef entity(String name, long key) {
        return entity(name, Long.toString(key));
    }

    /** Does the same for a key with any bytes. */
    public ActorRef entity(String name, byte[] key) {
        ActorRef sibling = name == null || key == null || closed ? null : firstEntities.get(name);
        if (sibling != null && key.length > 0 && key.length <= Motet.DIRECT_KEY_SIZE) {
            return new ActorRef(this, new EntityKey(sibling, key.clone()));
        }
        long[] out = new long[1];
        Motet.system_entity(handle, name, key, out);
        ActorRef entity = new ActorRef(this, out[0]);
        if (firstEntities.size() < MAX_ENTITY_NAMES) {
            firstEntities.putIfAbsent(name, entity);
        }
        return entity;
    }

    /**
     * Returns a page of the keys of durable entities that have a state, on any member. If the entities are not durable, it
     * has the keys that are live. It fails as an ask does.
     */
    public CompletableFuture<KeyPage> storedKeys(String name, ListKeys request, Duration timeout) {
        return entity(name, "keys").ask(request, timeout, KeyPage.class);
    }

    /** Does the same with the usual timeout of an ask. */
    public CompletableFuture<KeyPage> storedKeys(String name, ListKeys request) {
        return entity(name, "keys").ask(request, KeyPage.class);
    }

    /**
     * Registers a type of actors by name. Then {@link Props#ofType} can create such actors, on this node and from other
     * nodes. The settings remote.creation.allow and remote.creation.deny restrict which types other nodes can create.
     *
     * @param arguments the class of the arguments: a record, or {@code Object.class}; null if there are none
     * @param factory creates an instance, at the start and at each restart
     */
    public <T> ActorSystem registerActor(String type, Class<T> arguments, Function<T, ? extends Actor> factory) {
        Objects.requireNonNull(factory, "factory");
        try {
            Forms.of(arguments == null ? Object.class : arguments);
        } catch (TypeMismatch mismatch) {
            throw mismatch.as(Code.INVALID, "the arguments of \"" + type + "\": ");
        }
        runner.register(
                type,
                payload -> factory.apply(
                        payload.length == 0 ? null : arguments.cast(Decoder.decode(payload, arguments, this::ref))));
        return this;
    }

    /**
     * Returns a reference to the actor at a path. Does not check whether it exists. {@code /user/a} is an actor of this
     * node, and {@code motet.tcp://S@host:1/user/a} one of any node. A path with wildcards or ".." stands for every
     * actor that matches.
     */
    public ActorRef ref(String path) {
        long[] out = new long[1];
        Motet.system_ref(handle, path, out);
        return new ActorRef(this, out[0]);
    }

    /**
     * Returns a reference to the actor that exists at a path on any node. If several actors match, it is the first one
     * that replies. Fails with {@link Code#NOT_FOUND} if there is none, and like {@link ActorRef#ask(Object,
     * Duration)}.
     */
    public CompletableFuture<ActorRef> resolve(String path, Duration timeout) {
        return ref(path).ask(new Identify(null), timeout, ActorIdentity.class).thenApply(identity -> {
            if (identity.ref() == null) {
                throw MotetException.of(Code.NOT_FOUND, "no actor is at " + path);
            }
            return identity.ref();
        });
    }

    /** Does the same with a timeout of 30 s. */
    public CompletableFuture<ActorRef> resolve(String path) {
        return resolve(path, Target.TIMEOUT);
    }

    /**
     * Returns the topic with a name, such as "orders/eu" or "General Chat". Every node has all topics. It drops a message
     * without subscribers. Fails with {@link Code#BAD_NAME} for an invalid name.
     */
    public Topic topic(String name) {
        return topic(name, false);
    }

    /** Returns the same topic as {@link #topic}, but a message without subscribers is a dead letter. */
    public Topic requiredTopic(String name) {
        return topic(name, true);
    }

    private Topic topic(String name, boolean required) {
        long[] out = new long[1];
        Motet.system_topic(handle, Objects.requireNonNull(name, "name"), required ? 1 : 0, out);
        return new Topic(this, new ActorRef(this, out[0]));
    }

    /** Returns the service with a name. Names and failures are those of {@link #topic}. */
    public Service service(String name) {
        long[] out = new long[1];
        Motet.system_service(handle, Objects.requireNonNull(name, "name"), out);
        return new Service(this, new ActorRef(this, out[0]));
    }

    /**
     * Returns this node's copy of a replicated map. The first call with a name creates it, as /user/NAME. Fails with
     * {@link Code#BAD_NAME} if the name is not valid for an actor, and with {@link Code#ALREADY_EXISTS} if another
     * actor has it.
     */
    public ReplicatedMap replicatedMap(String name) {
        Props props = Props.ofType("", null).with("replicated-map", "on");
        return new ReplicatedMap(this, spawn(props, Objects.requireNonNull(name, "name")));
    }

    /** Returns all nodes with which this system has exchanged data or tried to, in the order of their addresses. */
    public List<Peer> peers() {
        return List.of((Peer[])
                Decoder.decode(Codecs.take(made -> Motet.system_peers(handle, made)), Peer[].class, this::ref));
    }

    /**
     * Reads remote.curve.key-file and remote.curve.authorized-keys-file again. A node whose key was removed from the
     * authorized keys file is ignored from then on. A node whose key was added can connect.
     *
     * <p>Fails with an exception that names the invalid file. A valid authorized keys file is applied even if the key
     * file is invalid. With {@link Code#INVALID_STATE}, the system has no keys, or the key file has a new key that the
     * system cannot use yet.
     */
    public void reloadKeys() {
        Motet.system_reload_keys(handle);
    }

    /** Returns the events of this system: publish and subscribe within it. */
    public Events events() {
        return new Events(this);
    }

    /**
     * Starts a span. Its parent is the current span of this thread; without one, it starts a new trace. Until it is
     * closed, messages of this thread belong to it.
     */
    public Span span(String name) {
        return new Span(this, name, trace());
    }

    /**
     * Starts a span whose parent is in the value of a traceparent header. If that is malformed, it starts a new trace.
     */
    public Span span(String name, String traceparent) {
        return new Span(this, name, Span.parse(traceparent));
    }

    /** Does the same, and keeps the value of the tracestate header of that request; null if it has none. */
    public Span span(String name, String traceparent, String tracestate) {
        byte[] parent = Span.parse(traceparent);
        if (parent != null && tracestate != null) {
            parent = importTrace(new TraceBridge.Headers(traceparent, tracestate.replace('\0', ' '), ""));
        }
        return new Span(this, name, parent);
    }

    /** Returns the value for the tracestate header of the current trace; empty if there is none. */
    public String tracestate() {
        return Span.text(out -> Motet.trace_state(handle(), trace(), out));
    }

    /** Returns the value of a key in the baggage of the current trace; empty if there is none. */
    public String baggage(String key) {
        return Span.text(out -> Motet.trace_baggage(handle(), trace(), key, out));
    }

    /** Returns the baggage of the current trace as the value of a baggage header; empty if there is none. */
    public String baggageHeader() {
        return Span.text(out -> Motet.trace_baggage_header(handle(), trace(), out));
    }

    /** Returns the shutdown of this system, and the tasks that run during it. */
    public Shutdown shutdown() {
        return shutdown;
    }

    /** Returns the membership of this node. */
    public Cluster cluster() {
        return new Cluster(this);
    }

    /** Returns the address, {@code motet.tcp://System@host:port}. */
    public String address() {
        return address;
    }

    /** Returns the uid of this instance of the node, 64 bits without a sign; 0 if the system is closed. */
    public long uid() {
        return Motet.system_uid(handle);
    }

    /**
     * Returns the time on the clock that reminders use: that of the machine, or of a test kit. A method uses {@link
     * EntityContext#now}. Fails with CLOSED after the close.
     */
    public Instant now() {
        long now = Motet.system_now(handle);
        if (now < 0) {
            throw MotetException.of(Code.of((int) now), Motet.code_text((int) now));
        }
        return Instant.EPOCH.plusNanos(now);
    }

    /** Returns the metrics of this node, as text for Prometheus (docs/metrics.md). */
    public String metrics() {
        return Buffers.text(buffer -> Motet.system_metrics(handle, buffer));
    }

    /**
     * Liveness probe: fails with {@link Code#INVALID_STATE} if the process must be restarted, because handlers block
     * (docs/health.md).
     */
    public void checkAlive() {
        Motet.system_check_alive(handle);
    }

    /**
     * Readiness probe: fails with {@link Code#INVALID_STATE} and the reason if this node should not receive work
     * (docs/health.md).
     */
    public void checkReady() {
        Motet.system_check_ready(handle);
    }

    /**
     * Reports a problem of a part of the program, such as "catalog", "is being loaded". The node is not ready until the
     * problem is null again.
     */
    public void reportHealth(String part, String problem) {
        Motet.system_report_health(handle, part, problem);
    }

    /**
     * Waits until the system has closed. A program that only serves calls this at the end of its main method.
     *
     * <p>Fails if the cluster ended the system: with {@link Code#UNREACHABLE} if it declared this node down, with
     * {@link Code#JOIN_REFUSED} or {@link Code#INCOMPATIBLE} if no cluster admitted it. Fails with {@link
     * Code#STOPPED} if the close has lost messages. If the main method does not catch this, the process ends with exit
     * code 1, so that it is started again. An interrupt ends the wait with a {@link
     * java.util.concurrent.CancellationException}.
     */
    public void waitClosed() {
        waitClosed(Duration.ofMillis(-1));
    }

    /** Does the same, but fails with a {@link MotetException.Timeout} if the system still runs after this time. */
    public void waitClosed(Duration timeout) {
        if (!runner.waitClosed(timeout)) {
            long millis = TimeUnit.MILLISECONDS.convert(timeout);
            throw MotetException.of(Code.TIMEOUT, "the system has not closed within " + millis + " ms");
        }
        shutdown.checkReason();
    }

    /** Closes the system in order. Each phase of the {@link #shutdown} has its own time. */
    @Override
    public void close() {
        shutDown(ShutdownReason.ACTOR_SYSTEM_TERMINATE, null, -1);
    }

    /**
     * Closes the system, and waits until it has closed. The node leaves its cluster, the actors handle the messages
     * that they already have, and other nodes receive what was sent to them.
     *
     * <p>If handlers still run at the end of this time, fails with a {@link MotetException.Timeout}. The node always
     * leaves its cluster in order, which can take up to 6 s more. Further calls join the first one; the shorter time
     * applies. In a handler or a task of the {@link #shutdown}, it only starts the close.
     *
     * <p>A close that has lost messages fails too: with a {@link MotetException.Timeout} if an actor has not handled
     * those that waited for it, and with {@link Code#UNREACHABLE} if another node has not acknowledged them.
     */
    public void close(Duration timeout) {
        shutDown(ShutdownReason.ACTOR_SYSTEM_TERMINATE, null, TimeUnit.NANOSECONDS.convert(timeout));
    }

    /** A negative timeout means that there is none. */
    void shutDown(ShutdownReason reason, String from, long timeoutNanos) {
        if (scope() == null) {
            shut(reason, from, timeoutNanos);
        } else if (Simulation.current() != null) {
            Motet.shutdown_begin(handle, reason.number(), from, timeoutNanos);
        } else {
            new Thread(() -> shut(reason, from, timeoutNanos), "motet-close").start();
        }
    }

    private void closeAtExit() {
        try {
            log.beforeExit();
            // The ask of a handler that has called System.exit gets no reply, so it would take the whole grace period.
            shutDown(ShutdownReason.PROCESS_EXIT, null, runner.endExiting() ? TimeUnit.SECONDS.toNanos(10) : -1);
        } catch (MotetException failed) {
            systemLog.write(
                    System.Logger.Level.WARNING,
                    () -> address + " was closed at the end of the JVM: " + failed.getMessage(),
                    null);
        }
    }

    /** Later calls join the same shutdown. If one has less time, its time applies. An interrupt does not end it. */
    private void shut(ShutdownReason reason, String from, long timeoutNanos) {
        if (closed) {
            return;
        }
        Motet.shutdown_begin(handle, reason.number(), from, timeoutNanos);
        runner.joinClose();
        end();
        shutdown.checkOutcome();
    }

    private void end() {
        ending.lock();
        try {
            if (closed) {
                return;
            }
            shutdown.remember();
            closed = true;
            runner.close();
            if (threads != null) {
                threads.end();
            }
            Motet.system_free(handle);
            log.close();
            removeExitHook();
        } finally {
            ending.unlock();
        }
    }

    private void removeExitHook() {
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException exiting) {
            // The JVM ends, and runs it.
        }
    }

    long handle() {
        return handle;
    }

    BindingLog actorLog() {
        return actorLog;
    }

    BindingLog systemLog() {
        return systemLog;
    }

    Types types() {
        return types;
    }

    ActorRunner runner() {
        return runner;
    }

    /** The scope of the handler, task or callback that this system runs on the present thread; null if there is none. */
    Scope scope() {
        Scope scope = Scope.current();
        return scope == null || scope.system() != this ? null : scope;
    }

    /** The trace for messages of the present thread; null if there is none. */
    byte[] trace() {
        return trace(Scope.current());
    }

    /** Does the same. scope: that of the present thread, or null. */
    byte[] trace(Scope scope) {
        return bridge != null ? importTrace(bridge.current()) : scope == null ? null : scope.trace();
    }

    private byte[] importTrace(TraceBridge.Headers headers) {
        if (headers.traceparent().isEmpty() && headers.baggage().isEmpty()) {
            return null;
        }
        try {
            byte[] trace = Codecs.take(out ->
                    Motet.trace_import(handle, headers.traceparent(), headers.tracestate(), headers.baggage(), out));
            return trace.length == 0 ? null : trace;
        } catch (MotetException.Closed ended) {
            return null; // The call with this trace reports it.
        }
    }

    /**
     * Makes a trace current in the library of the bridge; null stands for no trace. Returns a function that restores the
     * previous one, or null if there is no bridge.
     */
    Runnable shareTrace(byte[] trace) {
        return bridge == null
                ? null
                : bridge.enter(
                        headersOf(trace),
                        (kind, text, time, attributes) -> annotate(trace, List.of(kind, text, time, attributes)));
    }

    /** Does not throw, because the tracing of a handler must not make it fail. */
    private boolean annotate(byte[] trace, List<Object> change) {
        try {
            return trace != null && Motet.trace_annotate(handle, trace, Encoder.encode(change)) == 1;
        } catch (MotetException invalid) {
            actorLog.write(System.Logger.Level.WARNING, () -> "a change of the current span is lost", invalid);
            return false;
        }
    }

    private TraceBridge.Headers headersOf(byte[] trace) {
        if (trace == null) {
            return new TraceBridge.Headers("", "", "");
        }
        String traceparent = Objects.requireNonNullElse(Span.format(trace), "");
        try {
            String tracestate = Span.text(out -> Motet.trace_state(handle, trace, out));
            return new TraceBridge.Headers(
                    traceparent, tracestate, Span.text(out -> Motet.trace_baggage_header(handle, trace, out)));
        } catch (MotetException.Closed ended) {
            return new TraceBridge.Headers(traceparent, "", "");
        }
    }
}
