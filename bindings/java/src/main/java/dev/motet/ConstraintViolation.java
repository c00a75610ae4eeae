package dev.motet;

/**
 * The refusal of a step whose rows or published state violate an index or constraint of the database. The method has returned by
 * then, so only its caller can catch this. The step has had no effect.
 */
public final class ConstraintViolation extends Refusal {
    private static final long serialVersionUID = 1;

    ConstraintViolation() {}
}
