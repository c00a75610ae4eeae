package dev.motet;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the interface with the methods of an {@link Entity}: {@code @EntityName("accounts") interface Account}. A caller needs
 * only this interface. The methods of a {@link Task} are declared in the same way.
 *
 * <p>A call is a message that has the parameters by name. So compile the interface with {@code javac -parameters}, or name each
 * parameter with {@link Field}. For the same reason, methods cannot be overloaded. Parameters and results can have the types of
 * the components of a message. A method that returns a {@link java.util.stream.Stream} or a {@link
 * java.util.concurrent.Flow.Publisher} replies with a stream. Such a method can read the fields and rows, but not change them.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EntityName {
    /** The name under which the entities are hosted, in every language. It is also the message type of their state. */
    String value();
}
