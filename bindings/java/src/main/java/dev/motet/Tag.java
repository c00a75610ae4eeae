package dev.motet;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The name of a record in a component whose type is a sealed interface. It is sent as the field {@code $type}. The
 * default is the name in the record's {@link MessageType} without the codec, and otherwise its simple name. Such a
 * record needs this annotation if it is also registered under a name by a method.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Tag {
    /** The name. It is compared exactly. */
    String value();
}
