package dev.motet;

import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/**
 * The way for a method or handler to say no: {@code class NoFunds extends Refusal}. It undoes the step, and reaches the caller in
 * any language. Unlike another exception, it restarts nothing, is not logged, and a post that ends with it is not retried.
 *
 * <p>Only the simple name of the class and the message are sent. The caller gets the subclass if a {@code throws} clause of the
 * interface names it, or if it is registered; otherwise it gets this class. A subclass needs a constructor with one String, or one
 * without parameters.
 */
public class Refusal extends MotetException {
    private static final long serialVersionUID = 1;
    private static final String SEPARATOR = ": ";

    private String name = getClass().getSimpleName();
    private String text;

    /** Creates a refusal without a message. */
    protected Refusal() {
        this("");
    }

    /** Creates a refusal with a message for the caller, such as "only 70 left". */
    protected Refusal(String message) {
        super(Code.REFUSAL, null);
        text = message == null ? "" : message;
    }

    /** Returns the simple name of the class that was thrown, also if this program lacks that class. */
    public final String name() {
        return name;
    }

    /** Returns the message without the name; empty if there is none. */
    @Override
    public String getMessage() {
        return text;
    }

    /** Returns the name and the message, such as "NoFunds: only 70 left". */
    @Override
    public String toString() {
        return sent();
    }

    /** Returns the text of the failure that stands for this refusal. */
    final String sent() {
        String message = getMessage();
        return message == null || message.isEmpty() ? name : name + SEPARATOR + message.replace('\0', ' ');
    }

    /** Returns the refusal that an exception is, or that a future has wrapped in it; else null. */
    static Refusal in(Throwable thrown) {
        Throwable origin = thrown instanceof CompletionException || thrown instanceof ExecutionException
                ? thrown.getCause()
                : thrown;
        return origin instanceof Refusal refusal ? refusal : null;
    }

    /** The reverse of {@link #sent}. classes: returns the class with a name, or null. */
    static Refusal parse(String sent, Function<String, Class<? extends Refusal>> classes) {
        String[] parts = sent.split(SEPARATOR, 2);
        Class<? extends Refusal> type = classes.apply(parts[0]);
        Refusal refusal = type == null ? new Refusal() : create(type);
        refusal.name = parts[0];
        refusal.text = parts.length == 1 ? "" : parts[1]; // Not through the constructor, which may add to its argument.
        return refusal;
    }

    /** Returns an instance with any message, or fails with INVALID. */
    static Refusal create(Class<? extends Refusal> type) {
        Throwable failure = null;
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            Class<?>[] parameters = constructor.getParameterTypes();
            try {
                if (parameters.length == 0 || parameters.length == 1 && parameters[0] == String.class) {
                    constructor.setAccessible(true);
                    return (Refusal) (parameters.length == 0 ? constructor.newInstance() : constructor.newInstance(""));
                }
            } catch (InaccessibleObjectException closed) {
                throw Shape.notOpen(type);
            } catch (ReflectiveOperationException failed) {
                failure = failed;
            }
        }
        MotetException invalid = MotetException.of(
                Code.INVALID,
                "a caller cannot create the refusal " + type.getName() + ": make it a static class with a constructor"
                        + " that takes any String, or no parameters");
        invalid.initCause(failure);
        throw invalid;
    }
}
