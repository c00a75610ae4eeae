package dev.motet;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The names and the default of a component of a record in messages: {@code @Field(was = "cents") long amount}. On a
 * constant of an enum, it gives only the name. It also applies to the parameters and stored fields of an {@link Entity}.
 *
 * <p>Names match across styles without this annotation: {@code accountId} reads {@code account_id}. Jackson's {@code
 * JsonProperty} and {@code JsonAlias} apply where this annotation has no name or no former names.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.RECORD_COMPONENT, ElementType.PARAMETER, ElementType.FIELD})
public @interface Field {
    /** The name that is sent; empty: the name of the component. */
    String name() default "";

    /** Former names. They are read if a message lacks the present name. */
    String[] was() default {};

    /**
     * The value for a message that lacks the field, as JSON: {@code "3"}, {@code "[]"}, {@code "\"red\""}; empty: none.
     * For a {@code byte[]}, a text stands for its UTF-8.
     */
    String orElse() default "";
}
