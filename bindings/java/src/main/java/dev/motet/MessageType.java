package dev.motet;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The name of a record as a message. It is the same in every language: {@code @MessageType("demo.Job")}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface MessageType {
    /**
     * The name: 1 to 255 printable ASCII characters. Names that begin with "motet." are reserved. The part after a '+'
     * is the name of a {@link Codec}.
     */
    String value();

    /** Former names. Their messages also arrive as this record, which is always sent under its present name. */
    String[] was() default {};

    /** Whether this program never sends the type to other nodes. They then need not be able to read its version of it. */
    boolean receiveOnly() default false;
}
