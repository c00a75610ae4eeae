package dev.motet;

/**
 * The time in which one thread runs an actor without a pause. It has all that changes with each message. The fields of the
 * actor itself would share cache lines with those that its senders use.
 */
final class Slice {
    final Thread thread = Thread.currentThread();
    final DirectMailbox.Reader direct; // Null if the actor accepts no direct messages.

    Incoming current; // Null between two handlers.
    Object tick; // The current message, if it is that of a timer.
    boolean handled;
    boolean unstashed;
    boolean hadDirectMessage;
    boolean cancelled; // Under the lock of the cell, as is the next field.
    boolean runsHook;

    Slice(DirectMailbox mailbox) {
        direct = mailbox == null ? null : new DirectMailbox.Reader(mailbox);
    }

    /** Returns whether the actor accepts direct messages to its own reference. */
    boolean isPlain() {
        return direct != null && !direct.isFenced;
    }
}
