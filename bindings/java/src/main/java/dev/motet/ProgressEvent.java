package dev.motet;

/**
 * What {@link Feed#followProgress a follower of a task} gets.
 *
 * @param <V> the type of the items
 * @param value null unless the kind is {@link Kind#ITEM}
 */
public record ProgressEvent<V>(Kind kind, V value) {
    /** What has happened. */
    public enum Kind {
        /** A task or a repeated attempt starts over, so the earlier items are void. */
        BEGIN,
        /** The task has produced an item. */
        ITEM,
        /** The attempt has ended, or the task was canceled. */
        END
    }
}
