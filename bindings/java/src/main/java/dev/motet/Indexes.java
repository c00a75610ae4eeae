package dev.motet;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the indexes of a subclass of {@link Entity}, on its fields or on those of its rows (docs/rows.md). A class also has
 * the indexes of its superclasses, and those of its interface.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Indexes {
    /** One text for each index, such as {@code "unique lower(email)"}, {@code "plan, createdAt"} or {@code "logins: device"}. */
    String[] value();
}
