package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.List;

/**
 * The settings of a system. docs/configuration.md lists all keys. An unknown key or an invalid value fails with a
 * {@link MotetException.Invalid} that names the key, the value and what is accepted. Use a configuration in one thread
 * at a time.
 */
public final class Config implements AutoCloseable {
    private long handle; // 0 after close()
    private final Cleaner.Cleanable cleanable;
    private final Declarations declarations = new Declarations(type -> Motet.config_declare(handle(), type.schema()));
    private System.Logger logger;
    private TraceBridge traceBridge;
    private boolean closeAtExit = true;

    /** Creates a configuration with the defaults. */
    public Config() {
        handle = Motet.config_new();
        cleanable = Handles.freeWith(this, handle, Motet::config_free);
        set("system.language", "java");
    }

    /** Sets one value. */
    public Config set(String key, String value) {
        Motet.config_set(handle(), key, value);
        return kept();
    }

    /** Returns the value of a key, or the one that applies if it was not set; null for an unknown key. */
    public String get(String key) {
        String value = Motet.config_get(handle(), key);
        kept();
        return value;
    }

    /** Reads a TOML file. Its values replace the present ones; all others stay. */
    public Config loadFile(Path path) {
        Motet.config_load_file(handle(), path.toString());
        return kept();
    }

    /**
     * Every system reads the variables {@code MOTET_*}, but lets {@code set} win, and only warns about an unrelated one.
     * This reads them now, so that they replace what is set so far, and an unknown one is an error.
     */
    public Config loadEnvironment() {
        Motet.config_load_environment(handle());
        return kept();
    }

    /** Reads command line arguments of the form {@code --key=value}. */
    public Config loadArguments(String... arguments) {
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            if (!argument.startsWith("--") || equals < 0) {
                throw MotetException.of(Code.BAD_VALUE, "argument \"" + argument + "\" is not of the form --key=value");
            }
            set(argument.substring(2, equals), argument.substring(equals + 1));
        }
        return this;
    }

    /**
     * Registers records with a {@link MessageType}, so that their messages arrive as these records. A sealed interface
     * stands for all its records. The nodes compare these types when this one joins (docs/contracts.md). A record that is not
     * registered here is registered when it is first sent.
     *
     * <p>An interface with an {@link EntityName} stands for the calls and replies of its methods, and the refusals that they
     * declare. A subclass of {@link Refusal} can also be registered alone.
     *
     * <p>Fails with a {@link MotetException.Invalid} that names the component if a message cannot have its type.
     */
    public Config register(Class<?>... records) {
        for (Class<?> record : records) {
            declarations.add(record);
        }
        return kept();
    }

    /**
     * Registers a record without this annotation, or a class for a codec of the program. A class has one name for sending,
     * so another one is rejected.
     *
     * @param was former names, whose messages also arrive as this class
     */
    public Config register(String type, Class<?> record, String... was) {
        declarations.add(type, record, List.of(was));
        return kept();
    }

    Declarations declarations() {
        return declarations;
    }

    /** Sets the logger for systems that are started with these settings; null: the logger "dev.motet". */
    public Config setLogger(System.Logger logger) {
        this.logger = logger;
        return this;
    }

    /**
     * Lets systems share spans and baggage with a tracing library, such as {@link
     * dev.motet.opentelemetry.OpenTelemetryBridge}; null, the default: with none.
     */
    public Config setTraceBridge(TraceBridge bridge) {
        traceBridge = bridge;
        return this;
    }

    /**
     * Sets whether a shutdown hook closes systems when the JVM ends; by default it does. Turn this off if a framework
     * closes the system after its last request, as Spring does with a bean. Shutdown hooks run at the same time, so the
     * requests that are under way would fail.
     */
    public Config setCloseAtExit(boolean close) {
        closeAtExit = close;
        return this;
    }

    TraceBridge traceBridge() {
        return traceBridge;
    }

    boolean closesAtExit() {
        return closeAtExit;
    }

    System.Logger logger() {
        return logger;
    }

    /**
     * Frees the memory now, instead of when this object is collected. Systems that were started with it are not
     * affected.
     */
    @Override
    public void close() {
        cleanable.clean();
        handle = 0;
    }

    long handle() {
        if (handle == 0) {
            throw new IllegalStateException("the configuration is closed; create a new one");
        }
        return handle;
    }

    private Config kept() {
        Reference.reachabilityFence(this);
        return this;
    }
}
