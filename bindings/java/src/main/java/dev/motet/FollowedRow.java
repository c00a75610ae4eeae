package dev.motet;

/**
 * What a follower of a {@link RowList} gets.
 *
 * @param <V> the type of the value
 * @param id the number of the row
 * @param cursor a short text of ASCII, with which a later {@link Feed} resumes after this row
 */
public record FollowedRow<V>(long id, V value, String cursor) {}
