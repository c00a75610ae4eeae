package dev.motet;

import java.util.List;
import java.util.Map;

/** Why a value cannot be sent or read, or why a type cannot be part of a message, and at which place. */
final class TypeMismatch extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String place;
    private final String why;

    TypeMismatch(String why) {
        this("", why);
    }

    private TypeMismatch(String place, String why) {
        super(null, null, false, false);
        this.place = place;
        this.why = why;
    }

    /** found: a value as the decoder returns it without a type. */
    static TypeMismatch expected(String what, Object found) {
        return new TypeMismatch(what + " is expected, not " + describe(found));
    }

    /** Errors reach the log and the console, so they quote no value and no key of a map. */
    static String describe(Object value) {
        return switch (value) {
            case null -> "nil";
            case String _ -> "the given text";
            case Boolean _ -> "a boolean";
            case Double _, Float _ -> "a float";
            case Number _ -> "the given integer";
            case byte[] _ -> "bytes";
            case List<?> _ -> "a list";
            case Map<?, ?> _ -> "a map";
            case Message message -> message.type();
            default -> "a value of " + value.getClass().getSimpleName();
        };
    }

    /** The same with an outer place before its own. */
    TypeMismatch within(String outer) {
        return new TypeMismatch(outer + place, why);
    }

    TypeMismatch withinField(String name) {
        return within("." + name);
    }

    TypeMismatch withinItem(int index) {
        return within("[" + index + "]");
    }

    TypeMismatch withinMap() {
        return within("[...]");
    }

    MotetException as(Code code, String prefix) {
        return MotetException.of(code, prefix + getMessage());
    }

    /** Without control characters, which the names in a message may have. */
    @Override
    public String getMessage() {
        String text = place.isEmpty() ? why : place.substring(place.startsWith(".") ? 1 : 0) + ": " + why;
        return text.replaceAll("\\p{Cntrl}", " ");
    }
}
