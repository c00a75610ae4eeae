package dev.motet;

/**
 * A failed call. It has a code, which is the same in every language, and a message, which names the values involved.
 */
public class MotetException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Code code;
    transient ActorRef deadlineOf; // The call whose deadline the ask with this failure has inherited; else null.
    transient boolean endedCall; // The engine has reported it as the end of an ask or a stream.

    MotetException(Code code, String message) {
        super(message);
        this.code = code;
    }

    /** Returns the exception for a code. It has the subclass for this code, if there is one. */
    public static MotetException of(Code code, String message) {
        return switch (code) {
            case INVALID, UNKNOWN_SETTING, BAD_VALUE, BAD_NAME, BAD_ADDRESS, ALREADY_EXISTS, NOT_FOUND ->
                new Invalid(code, message);
            case CLOSED, FORKED -> new Closed(code, message);
            case TIMEOUT -> new Timeout(message);
            case FAILED -> new Failed(message);
            case REFUSAL -> Refusal.parse(message, name -> null);
            default -> new MotetException(code, message);
        };
    }

    /** Returns the code. */
    public Code code() {
        return code;
    }

    /** Returns whether it is safe to repeat the call: it has had no effect, and may succeed later. */
    public boolean retriable() {
        return code.retriable();
    }

    /** An argument is not valid: a value, name, key or address. */
    public static final class Invalid extends MotetException {
        private static final long serialVersionUID = 1;

        Invalid(Code code, String message) {
            super(code, message);
        }
    }

    /** The system is closed, or belongs to the parent of this forked process. */
    public static final class Closed extends MotetException {
        private static final long serialVersionUID = 1;

        Closed(Code code, String message) {
            super(code, message);
        }
    }

    /** The call did not end within its time. */
    public static final class Timeout extends MotetException {
        private static final long serialVersionUID = 1;

        Timeout(String message) {
            super(Code.TIMEOUT, message);
        }
    }

    /** The handler of the actor that was asked has failed. The message is that of its error. */
    public static final class Failed extends MotetException {
        private static final long serialVersionUID = 1;

        Failed(String message) {
            super(Code.FAILED, message);
        }
    }
}
