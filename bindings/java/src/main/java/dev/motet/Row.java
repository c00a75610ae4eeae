package dev.motet;

/**
 * One row of a {@link RowList} or {@link RowMap}. Its value is a copy, so a change needs a {@code put}.
 *
 * @param <I> {@code Long} in a list, and {@code String} in a map
 * @param <V> the type of the value
 */
public record Row<I, V>(I id, V value) {}
