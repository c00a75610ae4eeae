package dev.motet;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Demands an element type or a rank of each {@link NdArray} in a component: {@code @ArrayOf(dtype = DType.F32, rank = 2)}.
 * The sender and the receiver reject other arrays; they never convert them. On a method of an entity, it applies to the result.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.RECORD_COMPONENT, ElementType.PARAMETER, ElementType.FIELD, ElementType.METHOD})
public @interface ArrayOf {
    /** The element type, at most one; none: any. */
    DType[] dtype() default {};

    /** The number of dimensions, 0 to 32; -1: any. */
    int rank() default -1;
}
