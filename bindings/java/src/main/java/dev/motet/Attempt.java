package dev.motet;

/**
 * The entries that the engine puts at the start of the call of a task (motet/task.h).
 *
 * @param task its id; empty if the message is not such a call
 * @param number 0 if the message is not such a call
 */
record Attempt(String task, int number) {
    static final Attempt NONE = new Attempt("", 0);

    private static final byte[] TASK = Encoder.encode("$task");
    private static final byte[] NUMBER = Encoder.encode("$attempt");

    /** call: the payload of a call that has been decoded without an error. */
    static Attempt in(byte[] call) {
        try {
            Decoder in = new Decoder(call, null);
            in.expectMap(0);
            return in.readExactly(TASK)
                            && in.skip(1) instanceof String task
                            && in.readExactly(NUMBER)
                            && in.skip(1) instanceof Long number
                    ? new Attempt(task, number.intValue())
                    : NONE;
        } catch (TypeMismatch noMap) { // A call without parameters can be nil.
            return NONE;
        }
    }
}
